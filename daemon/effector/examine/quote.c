/*
 * Removes secrets and prompts from a message, which then leaves the node in
 * notifications.  In case of doubt, a word is removed.
 */
#include "effector/examine/examine.h"

#include <ctype.h>
#include <stdio.h>

#include "effector/log_request.h"
#include "lib/json_get.h"
#include "lib/secret.h"
#include "lib/str.h"
#include "lib/utf8.h"
#include "lib/util.h"

#define WORK_BYTES	(2 * LOG_LINE_BYTES)
#define TOKEN_ENDS	" \t\"'`,;()[]{}<>"
/* A word of this length that mixes letters and digits may be a key. */
#define RANDOM_BYTES_MIN 16
#define NUMBER_DIGITS_MAX 5
#define QUOTED_NAME_MAX	64

/* The words of error messages.  Any other word may be part of a prompt. */
static const char vocabulary[] =
    "a abort aborted accept access address after alloc allocate allocated "
    "allocating allocation allowed already an and apply architecture are "
    "argument assert assertion assign at attempted available backend bad "
    "batch be been bind block bounds broken buffer bus busy by bytes cache "
    "call called can canceled cannot cgo characters chat check closed code "
    "compute connect connection context core corrupt corrupted could couldn "
    "cpu create creation cublas cuda data deadline decode defined denied "
    "dereference device dial directory disk does driver due dumped during "
    "embedding embeddings empty encountered end eof errno error exceed "
    "exceeded exceeds exception exec execution exist exit exiting expected "
    "failed failure fatal fault file files find flag for fork format found "
    "from function gb ggml gguf gib go gpu graph has have header hip host "
    "hostname http illegal image in incomplete index init initialize input "
    "instance instruction insufficient internal invalid io is it kernel key "
    "killed kv large layer layers left length libraries library limit listen "
    "llama load loading log long lookup magic main malloc many map mb memory "
    "mib missing mkdir mmap model more must new nil no not null number object "
    "of offset ollama on only open operation option or os out output panic "
    "parse parsing path peer permission permitted pipe pointer port process "
    "provided quantization quota range read refused request requested "
    "required requires reserve reset resource retrying rocm runner running "
    "runtime s segment segmentation server shared signal size slot small "
    "socket space srv start starting startup stat status std stopped such "
    "support supported symbol system t tcp template temporarily tensor "
    "terminate terminated than the this thread threads throwing time timed "
    "timeout to token tokens too type unable unavailable undefined unexpected "
    "unexpectedly unknown unsupported use v value version violation vulkan "
    "waiting was what while with within write wrong";

static bool
is_secret_name(const char *name, size_t length)
{
	static const char *const parts[] = { "key", "token", "secret", "pass",
		"auth", "credential", "bearer", "cookie" };
	char copy[64];

	snprintf(copy, sizeof(copy), "%.*s", (int)MIN(length, 63), name);
	for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
		if (strcasestr(copy, parts[i]) != NULL)
			return true;
	return false;
}

/* Mask the values that follow secret names in a list of words. */
static void
mask_definition(char *text, const char *words)
{
	bool follows_name = false;
	size_t length, name;
	char value[256];

	for (; *(words += strspn(words, " \"")) != '\0'; words += length) {
		length = strcspn(words, " \"");
		name = strcspn(words, " \"=");
		snprintf(value, sizeof(value), "%.*s", (int)length, words);
		if (follows_name && value[0] != '/' && value[0] != '-')
			secret_mask(text, strlen(text), value);
		else if (name < MIN(length, sizeof(value) - 1) &&
		    is_secret_name(words, name) && value[name + 1] != '/')
			secret_mask(text, strlen(text), value + name + 1);
		follows_name = words[0] == '-' && name == length &&
		    is_secret_name(words, name);
	}
}

static void
mask_list(char *text, const json_t *list)
{
	char words[WORK_BYTES] = "";

	for (size_t i = 0; i < json_array_size(list); i++)
		if (json_is_string(json_array_get(list, i)))
			APPEND(words, "%s ", json_string_value(
			    json_array_get(list, i)));
	mask_definition(text, words);
}

static void
mask_process(char *text, pid_t pid, const char *file)
{
	char words[FAMILY_WORDS_BYTES];
	size_t length = process_read_file(pid, file, words, sizeof(words));

	for (size_t i = 0; i < length; i++)
		if (words[i] == '\0')
			words[i] = ' ';
	words[length] = '\0';
	mask_definition(text, words);
}

static void
mask_known_secrets(char *text, const struct examination *exam)
{
	mask_definition(text, json_get_text(exam->unit, "Environment"));
	mask_definition(text, json_get_text(exam->unit, "ExecStart"));
	mask_list(text, json_object_get(exam->container, "Args"));
	mask_list(text, json_object_get(json_object_get(exam->container,
	    "Config"), "Env"));
	if (exam->backend != NULL)
		mask_definition(text, exam->backend->command);
	if (exam->server != 0) {
		mask_process(text, exam->server, "environ");
		mask_process(text, exam->server, "cmdline");
	}
}

static bool
looks_random(const char *token)
{
	size_t length;
	bool digits, letters;

	if (str_has_prefix(token, "sk-") || str_has_prefix(token, "hf_"))
		return true;
	for (; *token != '\0'; token += MAX(length, 1)) {
		digits = letters = false;
		for (length = 0; isalnum((unsigned char)token[length]);
		    length++) {
			digits |= isdigit((unsigned char)token[length]) != 0;
			letters |= isalpha((unsigned char)token[length]) != 0;
		}
		if (length >= RANDOM_BYTES_MIN && digits && letters)
			return true;
	}
	return false;
}

/* Reduce a URL to its scheme and host. */
static void
append_url(char out[WORK_BYTES], const char *token)
{
	const char *host = strstr(token, "://") + 3, *at = strrchr(host, '@');

	clue_append(out, WORK_BYTES, "%.*s", (int)(host - token), token);
	if (at != NULL)
		host = at + 1;
	clue_append(out, WORK_BYTES, "%.*s", (int)strcspn(host, "/?#"), host);
}

/* Append one token.  Returns true if the next token is its secret value. */
static bool
append_token(char out[WORK_BYTES], const char *token, const char *rest,
    bool is_secret)
{
	size_t name = strcspn(token, "="), length = strlen(token);
	const char *url = strstr(token, "://");
	bool is_setting = name > 0 && name < length &&
	    (url == NULL || url > token + name) && (token[0] == '-' ||
	    strspn(token, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_") == name ||
	    is_secret_name(token, name));

	if (is_setting)
		clue_append(out, WORK_BYTES, "%.*s=" OMISSION, (int)name,
		    token);
	else if (!is_secret && url != NULL)
		append_url(out, token);
	else if (is_secret || (token[0] != '/' && (looks_random(token) ||
	    strchr(token, '@') != NULL)))
		clue_append(out, WORK_BYTES, OMISSION);
	else
		clue_append(out, WORK_BYTES, "%s", token);
	if (is_setting)
		return name + 1 == length;
	return strcasecmp(token, "bearer") == 0 || (token[0] != '/' &&
	    is_secret_name(token, length) &&
	    (token[0] == '-' || token[length - 1] == ':' ||
	    str_has_prefix(rest, "\":")));
}

static void
remove_secrets(char text[WORK_BYTES])
{
	char out[WORK_BYTES] = "", token[WORK_BYTES];
	bool is_secret = false;
	size_t length;

	for (const char *at = text; *at != '\0'; at += length) {
		length = strspn(at, TOKEN_ENDS);
		if (length > 0) {
			APPEND(out, "%.*s", (int)length, at);
			continue;
		}
		length = strcspn(at, TOKEN_ENDS);
		snprintf(token, sizeof(token), "%.*s", (int)length, at);
		if (is_secret && (strcmp(token, ":") == 0 ||
		    strcasecmp(token, "basic") == 0 ||
		    strcasecmp(token, "bearer") == 0))
			APPEND(out, "%s", token);
		else
			is_secret = append_token(out, token, at + length,
			    is_secret);
	}
	str_copy(text, WORK_BYTES, out);
}

/*
 * A server puts the parts of a request in quotes or brackets.  While it loads a
 * model, a quoted name is that of a file, a tensor or an architecture.
 */
static void
remove_quotations(char *text)
{
	const char *load = strcasestr(text, "load");
	size_t length;

	for (char *at = text; *at != '\0'; at++) {
		if (strchr("\"'`{[<", *at) == NULL || (*at == '\'' &&
		    at > text && isalpha((unsigned char)at[-1])) ||
		    str_has_prefix(at, "<= "))
			continue;
		length = strcspn(at + 1, TOKEN_ENDS);
		if (load == NULL || load > at || at[length + 1] != *at ||
		    (length > QUOTED_NAME_MAX && at[1] != '/')) {
			strcpy(at, OMISSION);
			return;
		}
		at += length + 1;
	}
}

static size_t
word_length(const char *text)
{
	const unsigned char *at = (const unsigned char *)text;

	while (isalnum(*at) || *at == '_' || *at >= 0x80)
		at++;
	return (size_t)((const char *)at - text);
}

static bool
is_public_word(const char *word, size_t length)
{
	static const char *const prefixes[] = { "llama_", "ggml_", "gguf_",
		"GGML_", "common_", "pthread_", "cudaMalloc", "bad_alloc",
		"load_model", "SIG" };
	char lower[16];

	if (strspn(word, "0123456789") == length)
		return length <= NUMBER_DIGITS_MAX;
	for (size_t i = 0; i < ARRAY_SIZE(prefixes); i++)
		if (str_has_prefix(word, prefixes[i]))
			return true;
	for (size_t i = 0; i < length && i < sizeof(lower); i++)
		lower[i] = (char)tolower((unsigned char)word[i]);
	return length <= sizeof(lower) &&
	    str_lists_word(vocabulary, lower, length);
}

/* Replace everything from the first to the last unknown word. */
static void
remove_unknown_words(char text[WORK_BYTES])
{
	bool keeps_paths = message_classify(text) != NULL;
	char *first = NULL, *rest = NULL;
	size_t length;

	for (char *at = text; *at != '\0'; at += MAX(length, 1)) {
		length = word_length(at);
		if (keeps_paths && *at == '/' &&
		    (at == text || strchr(TOKEN_ENDS, at[-1]) != NULL)) {
			length = strcspn(at, TOKEN_ENDS);
		} else if (at > text && str_has_prefix(at - 1, " --")) {
			length = strspn(at, "-abcdefghijklmnopqrstuvwxyz");
		} else if (length > 0 && !is_public_word(at, length)) {
			if (first == NULL)
				first = at;
			rest = at + length;
		}
	}
	if (first == NULL)
		return;
	memmove(first + strlen(OMISSION), rest, strlen(rest) + 1);
	memcpy(first, OMISSION, strlen(OMISSION));
}

void
quote_make(char quote[QUOTE_BYTES], const char *text, enum quote_trust trust,
    const struct examination *exam)
{
	const size_t head = QUOTE_BYTES / 4;
	char work[WORK_BYTES] = "";
	size_t length;

	/* The rest of the buffer is for omissions that lengthen the text. */
	str_copy(work, LOG_LINE_BYTES, text);
	if (trust == QUOTE_MESSAGE)
		remove_quotations(work);
	else if (trust == QUOTE_UNKNOWN)
		remove_unknown_words(work);
	mask_known_secrets(work, exam);
	remove_secrets(work);
	for (length = strlen(work); length > 0 && work[length - 1] == ' ';)
		work[--length] = '\0';
	if (length < QUOTE_BYTES) {
		str_copy(quote, QUOTE_BYTES, work);
		return;
	}
	/* Wrapped errors have their cause at the end. */
	quote[0] = '\0';
	clue_append(quote, QUOTE_BYTES, "%.*s" OMISSION "%s",
	    (int)utf8_boundary(work, head), work, work + utf8_boundary(work,
	    length - (QUOTE_BYTES - head - 2 * sizeof(OMISSION))));
}
