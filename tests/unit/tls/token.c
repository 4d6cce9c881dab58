/* Check the encoding and decoding of join tokens. */
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "../suite.h"
#include "tls/token.h"

#define FINGERPRINT							\
    "00112233445566778899aabbccddeeff0f1e2d3c4b5a69788796a5b4c3d2e1f0"

static const struct token invitation = { FINGERPRINT, "i3-Zm9vYmFy",
	{ "192.0.2.7:7420", "[2001:db8::7]:7420", "n1.example.org:7420" },
	3 };

static void
token_round_trip(void)
{
	struct token read;
	char word[TOKEN_BYTES];

	CU_ASSERT_EQUAL(token_encode(&invitation, word), 0);
	CU_ASSERT_EQUAL(strncmp(word, "drover1.", 8), 0);
	CU_ASSERT_EQUAL(strspn(word + 8, "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	    "abcdefghijklmnopqrstuvwxyz0123456789-_"), strlen(word) - 8);
	CU_ASSERT_EQUAL(token_decode(word, &read), 0);
	CU_ASSERT_EQUAL(memcmp(&read, &invitation, sizeof(read)), 0);
}

static void
largest_token_fits(void)
{
	struct token token = { .fingerprint = FINGERPRINT,
		.address_count = TOKEN_ADDRESSES_MAX }, read;
	char word[TOKEN_BYTES];
	size_t i;

	memset(token.secret, 's', TOKEN_TEXT_BYTES - 1);
	for (i = 0; i < TOKEN_ADDRESSES_MAX; i++) {
		memset(token.addresses[i], 'a', TOKEN_TEXT_BYTES - 1);
		memcpy(token.addresses[i] + TOKEN_TEXT_BYTES - 7, ":65535",
		    6);
	}
	CU_ASSERT_EQUAL(token_encode(&token, word), 0);
	CU_ASSERT_EQUAL(token_decode(word, &read), 0);
	CU_ASSERT_EQUAL(memcmp(&read, &token, sizeof(read)), 0);
}

/* Changing any character or truncating anywhere must be detected. */
static void
modified_token_detected(void)
{
	char word[TOKEN_BYTES], changed[TOKEN_BYTES];
	struct token read;
	size_t i;

	CU_ASSERT_EQUAL(token_encode(&invitation, word), 0);
	for (i = 8; word[i] != '\0'; i++) {
		strcpy(changed, word);
		changed[i] = word[i] == 'x' ? 'y' : 'x';
		CU_ASSERT_EQUAL(token_decode(changed, &read), -EBADMSG);
		strcpy(changed, word);
		changed[i] = '\0';
		CU_ASSERT_EQUAL(token_decode(changed, &read), -EBADMSG);
	}
	strcat(word, "A");
	CU_ASSERT_EQUAL(token_decode(word, &read), -EBADMSG);
}

static void
other_text_not_token(void)
{
	struct token read;

	CU_ASSERT_EQUAL(token_decode("", &read), -EINVAL);
	CU_ASSERT_EQUAL(token_decode("drover-ann-secret", &read), -EINVAL);
	CU_ASSERT_EQUAL(token_decode("drover", &read), -EINVAL);
	CU_ASSERT_EQUAL(token_decode("drover2.AAAA", &read), -ENOTSUP);
	CU_ASSERT_EQUAL(token_decode("drover1.", &read), -EBADMSG);
}

static void
an_address_has_a_host_and_a_port(void)
{
	static const char *const others[] = { "", ":", "n1", "n1:", ":7420",
		"n1:0", "n1:65536", "n1:742000", "n1:http", "2001:db8::7:7420",
		"[]:7420", "[::1]7420", "[::1:7420", "n 1:7420", "n1:+7420" };
	char host[TOKEN_TEXT_BYTES], port[TOKEN_PORT_BYTES];
	struct token token = invitation;
	char word[TOKEN_BYTES];
	size_t i;

	CU_ASSERT_EQUAL(token_address("[2001:db8::7]:7420", host, port), 0);
	CU_ASSERT_STRING_EQUAL(host, "2001:db8::7");
	CU_ASSERT_STRING_EQUAL(port, "7420");
	for (i = 0; i < sizeof(others) / sizeof(others[0]); i++) {
		CU_ASSERT_EQUAL(token_address(others[i], host, port),
		    -EINVAL);
		strcpy(token.addresses[1], others[i]);
		CU_ASSERT_EQUAL(token_encode(&token, word), -EINVAL);
	}
}

static void
token_found_in_pasted_text(void)
{
	static const char *const pasted[] = { "drover1.QUJD", " drover1.QUJD\n",
		"n4# droverd join drover1.QUJD", "drover1.QU\r\n  JD\n",
		"droverd join --service \\\n\tdrover1.QUJD" };
	char word[TOKEN_BYTES], large[2 * TOKEN_BYTES];
	size_t i;

	for (i = 0; i < sizeof(pasted) / sizeof(pasted[0]); i++) {
		token_find(pasted[i], word);
		CU_ASSERT_STRING_EQUAL(word, "drover1.QUJD");
	}
	token_find("drover-ann-secret", word);
	CU_ASSERT_STRING_EQUAL(word, "drover-ann-secret");
	memset(large, 'a', sizeof(large) - 1);
	large[sizeof(large) - 1] = '\0';
	token_find(large, word);
	CU_ASSERT_EQUAL(strlen(word), TOKEN_BYTES - 1);
}

static const struct suite_test tests[] = {
	{ "a token is found in pasted text", token_found_in_pasted_text },
	{ "a token survives a round trip", token_round_trip },
	{ "the largest token fits", largest_token_fits },
	{ "a modified token is detected", modified_token_detected },
	{ "other text is not a token", other_text_not_token },
	{ "an address has a host and a port",
	    an_address_has_a_host_and_a_port },
};

SUITE_MAIN("tls-token", tests)
