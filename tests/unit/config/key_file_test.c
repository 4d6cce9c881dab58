/* Check how API keys for other servers are read from files. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "../suite.h"
#include "config/key_file.h"

/*
 * Write text to a temporary file and read it as a key.  Returns the error
 * code.
 */
static int
read_text(const char *text, size_t length, char key[KEY_FILE_BYTES])
{
	char path[] = "/tmp/drover-key-XXXXXX";
	int fd = mkstemp(path), error;

	CU_ASSERT_TRUE_FATAL(fd != -1);
	CU_ASSERT_EQUAL(write(fd, text, length), (ssize_t)length);
	close(fd);
	memset(key, 'x', KEY_FILE_BYTES);
	error = key_file_read(path, key);
	unlink(path);
	return error;
}

static void
the_first_word_is_the_key(void)
{
	char key[KEY_FILE_BYTES];

	CU_ASSERT_EQUAL(read_text("sk-1\n", 5, key), 0);
	CU_ASSERT_STRING_EQUAL(key, "sk-1");
	CU_ASSERT_EQUAL(read_text("\r\n sk-2 of coder\n", 17, key), 0);
	CU_ASSERT_STRING_EQUAL(key, "sk-2");
	CU_ASSERT_EQUAL(key_file_read("", key), 0);
	CU_ASSERT_STRING_EQUAL(key, "");
}

static void
invalid_key_reported_and_not_sent(void)
{
	char key[KEY_FILE_BYTES], text[KEY_FILE_BYTES + 1];

	CU_ASSERT_EQUAL(read_text(" \n", 2, key), -ENODATA);
	CU_ASSERT_STRING_EQUAL(key, "");
	CU_ASSERT_EQUAL(read_text("a\x01" "b", 3, key), -EBADMSG);
	CU_ASSERT_STRING_EQUAL(key, "");
	memset(text, 'k', sizeof(text));
	CU_ASSERT_EQUAL(read_text(text, sizeof(text), key), -EMSGSIZE);
	CU_ASSERT_STRING_EQUAL(key, "");
	CU_ASSERT_EQUAL(read_text(text, KEY_FILE_BYTES - 2, key), 0);
	CU_ASSERT_EQUAL(strlen(key), KEY_FILE_BYTES - 2);
	/* The limit falls within a character. */
	memcpy(text + KEY_FILE_BYTES - 2, "\xc3\xa9", 2);
	CU_ASSERT_EQUAL(read_text(text, KEY_FILE_BYTES, key), -EMSGSIZE);
	CU_ASSERT_EQUAL(key_file_read("/nowhere/key", key), -ENOENT);
	CU_ASSERT_EQUAL(key_file_read("/", key), -EISDIR);
	CU_ASSERT_STRING_EQUAL(key, "");
}

static void
other_encodings_and_labels_are_refused(void)
{
#define FORM(text, error)	{ text, sizeof(text) - 1, error }
	static const struct {
		const char	*text;
		size_t		 length;
		int		 error;
	} forms[] = {
		FORM("\xef\xbb\xbfsk\r\n", 0), FORM("sk caf\xc3\xa9", 0),
		FORM("\xff\xfes\0k\0\r\0\n\0", -EILSEQ),
		FORM("\xfe\xff\0s\0k", -EILSEQ), FORM("s\0k\0", -EILSEQ),
		FORM("sk caf\xe9", -EILSEQ), FORM("Bearer sk\n", -EBADMSG),
		FORM("\"sk\" \n", -EBADMSG), FORM("AI21_API_KEY=sk", -EBADMSG),
		FORM("bearer sk", -EBADMSG), FORM("api_key=sk", -EBADMSG),
		FORM("Authorization: Bearer sk", -EBADMSG),
		FORM("API_KEY: sk", -EBADMSG), FORM("API_KEY:sk", -EBADMSG),
		FORM("key=sk", -EBADMSG), FORM("api_key : sk", -EBADMSG),
		FORM("# mine\nsk", -EBADMSG), FORM("{\"a\":\"sk\"}", -EBADMSG),
		FORM("API_KEY = sk", -EBADMSG), FORM("API_KEY= sk", -EBADMSG),
		FORM("export OPENAI_API_KEY='sk'\n", -EBADMSG),
	};
	char key[KEY_FILE_BYTES];

	for (size_t i = 0; i < sizeof(forms) / sizeof(forms[0]); i++) {
		CU_ASSERT_EQUAL(read_text(forms[i].text, forms[i].length, key),
		    forms[i].error);
		CU_ASSERT_STRING_EQUAL(key, forms[i].error == 0 ? "sk" : "");
	}
}

static const struct suite_test tests[] = {
	{ "other encodings and labels are refused",
	    other_encodings_and_labels_are_refused },
	{ "the first word is the key", the_first_word_is_the_key },
	{ "an invalid key is reported and not sent",
	    invalid_key_reported_and_not_sent },
};

SUITE_MAIN("config key file", tests)
