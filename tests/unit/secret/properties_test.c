/* Seeded properties of the recogniser of secrets.  Failures print the seed. */
#include <stdlib.h>

#include "lib/hash.h"
#include "lib/secret.h"
#include "lib/str.h"
#include "lib/util.h"
#include "tests/unit/suite.h"

#define ROUNDS		5000
#define TEXT_BYTES	1024
#define KEY_BYTES	65
#define SMALL		"abcdefghijklmnopqrstuvwxyz"
#define BASE62		SMALL "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789"
#define PICK(array)	(array)[draw(ARRAY_SIZE(array))]

static uint64_t state;

static size_t
draw(size_t limit)
{
	return (size_t)(random_draw(&state) % limit);
}

static void
make_key(char key[KEY_BYTES], const char *alphabet, size_t length)
{
	for (size_t i = 0; i < length; i++)
		key[i] = alphabet[draw(strlen(alphabet))];
	key[length] = '\0';
}

/* Append random fragments of the syntax to which the rules react. */
static void
add_noise(struct buf *text)
{
	static const char *const fragments[] = { " ", " ", "\"", "'", "\\", "=",
		":", "://", "@", "/", "[", "]", ",", "?", "-", "--api-key",
		"token", "Bearer", "password", "is", "KEY", "id", "sk-", "eyJ",
		"sha256-", "localhost", "\xc3\xab", "\xe2\x82\xac", "0", "." };

	for (size_t count = draw(12); count > 0; count--)
		buf_text(text, PICK(fragments));
}

static void
surround(char text[TEXT_BYTES], const char *middle)
{
	struct buf out = { .text = text, .capacity = TEXT_BYTES - 1 };

	add_noise(&out);
	buf_text(&out, middle);
	add_noise(&out);
	text[out.length] = '\0';
}

static void
expect(bool holds, uint64_t seed, const char *text)
{
	if (!holds)
		printf("\nseed %llu: %s", (unsigned long long)seed, text);
	CU_ASSERT_TRUE_FATAL(holds);
}

static void
known_keys_vanish_in_any_context(void)
{
	static const char *const forms[][3] = {
		{ "serve --api-key ", " ", " --port 1" },
		{ "serve --api-key=", ",", "" },
		{ "API_KEYS='", " ", "' serve" },
		{ "sh -c \"exec serve --api-key ", " ", "\"" },
		{ "'ARGS=--api-key ", " ", "'" },
		{ "HF_TOKEN=", " http://ann:", "@proxy" } };
	char keys[2][KEY_BYTES], command[TEXT_BYTES], text[TEXT_BYTES], *key;
	struct secret_set set = { .digest_count = 0 };
	const char *const *form;

	for (uint64_t seed = 0; seed < ROUNDS; seed++) {
		state = seed;
		for (size_t i = 0; i < 2; i++)
			make_key(keys[i], draw(2) ? SMALL : BASE62,
			    8 + draw(40));
		form = PICK(forms);
		snprintf(command, sizeof(command), "%s%s%s%s%s", form[0],
		    keys[0], form[1], keys[1], form[2]);
		secret_set_add_command(&set, command);
		key = PICK(keys);
		/* A message may have only the start of the key. */
		key[SECRET_PIECE_BYTES + draw(40)] = '\0';
		surround(text, key);
		secret_remove(text, sizeof(text), &set, SECRET_MARK);
		for (size_t i = 0; i + SECRET_BYTES_MIN <= strlen(key); i++)
			expect(memmem(text, strlen(text), key + i,
			    SECRET_BYTES_MIN) == NULL, seed, text);
		secret_set_free(&set);
	}
}

static void
digests_find_whole_words(void)
{
	char key[KEY_BYTES], word[KEY_BYTES + 2], text[TEXT_BYTES];
	struct secret_set set = { .digest_count = 0 };

	for (uint64_t seed = 0; seed < ROUNDS; seed++) {
		state = seed;
		make_key(key, SMALL, 8 + draw(40));
		secret_set_add_digest(&set, secret_digest_of(key, strlen(key)));
		snprintf(word, sizeof(word), " %s ", key);
		surround(text, word);
		secret_remove(text, sizeof(text), &set, SECRET_MARK);
		expect(strstr(text, key) == NULL, seed, text);
	}
	CU_ASSERT_EQUAL(set.digest_count, SECRET_DIGESTS_MAX);
}

/* A random word can happen to be pronounceable, so a few are missed. */
static void
generated_keys_are_recognized(void)
{
	static const struct {
		const char	*alphabet;
		size_t		 length;
	} kinds[] = { { "0123456789abcdef", 32 }, { "0123456789abcdef", 64 },
		{ BASE62, 32 }, { BASE62 "-_", 43 }, { BASE62 "+/", 64 } };
	char key[KEY_BYTES], text[TEXT_BYTES];
	size_t missed;

	for (size_t i = 0; i < ARRAY_SIZE(kinds); i++) {
		missed = 0;
		for (uint64_t seed = 0; seed < ROUNDS; seed++) {
			state = seed;
			make_key(key, kinds[i].alphabet, kinds[i].length);
			snprintf(text, sizeof(text), "bad argument: %s", key);
			secret_remove(text, sizeof(text), NULL, SECRET_MARK);
			missed += strcmp(text, "bad argument: [...]") != 0;
		}
		printf("\n%zu of %d missed ", missed, ROUNDS);
		CU_ASSERT_TRUE(missed <= ROUNDS / 100);
	}
}

static void
ordinary_text_is_unchanged(void)
{
	static const char *const words[] = { "failed", "error:", "(3.6/24.0",
		"GiB)", "max_tokens=4096", "--ctx-size", "'blk.0.ffn.weight'",
		"Qwen2_5_VLForConditionalGeneration", "Phi4MMForCausalLM",
		"/var/lib/models/a.gguf", "bos_token_id:", "0x00007f3a9c1e52bd",
		"127.0.0.1:11434", "llama3.1:8b-instruct-q4_K_M", "tokenizer:",
		"unsloth/Qwen3-30B-A3B-Instruct-2507-GGUF", "OLLAMA_DEBUG=INFO",
		"2026-01-01T00:00:00.123456789Z", "monkey:7b", "bypass=always",
		"17179869184", "user@1000.service", "hf_hub_download" };
	char text[TEXT_BYTES], before[TEXT_BYTES];
	struct buf out;

	for (uint64_t seed = 0; seed < ROUNDS; seed++) {
		state = seed;
		out = (struct buf){ .text = text, .capacity = TEXT_BYTES };
		for (size_t count = draw(10); count > 0; count--) {
			buf_text(&out, PICK(words));
			buf_text(&out, " ");
		}
		buf_add(&out, "", 1);
		str_clip(before, sizeof(before), text);
		secret_remove(text, sizeof(text), NULL, SECRET_MARK);
		expect(strcmp(text, before) == 0, seed, text);
	}
}

/* The noise has only characters of up to three bytes. */
static bool
has_whole_characters(const char *text)
{
	size_t length;

	for (; *text != '\0'; text += length) {
		length = *text == '\xc3' ? 2 : *text == '\xe2' ? 3 : 1;
		if (strnlen(text, length) < length ||
		    (length == 1 && (unsigned char)*text >= 0x80))
			return false;
	}
	return true;
}

/* The buffer has no spare byte, so that the sanitizers see any overrun. */
static void
a_full_buffer_gets_the_start_of_the_result(void)
{
	struct secret_set set = { .digest_count = 0 };
	char text[TEXT_BYTES], *tight;

	for (uint64_t seed = 0; seed < 10 * (uint64_t)ROUNDS; seed++) {
		state = seed;
		surround(text, " KEY=");
		secret_set_add_command(&set, text);
		surround(text, "");
		tight = strdup(text);
		CU_ASSERT_PTR_NOT_NULL_FATAL(tight);
		secret_remove(tight, strlen(tight) + 1, &set, SECRET_MARK);
		secret_remove(text, sizeof(text), &set, SECRET_MARK);
		expect(str_has_prefix(text, tight) &&
		    has_whole_characters(tight), seed, tight);
		free(tight);
		secret_set_free(&set);
	}
}

static const struct suite_test tests[] = {
	{ "known keys vanish in any context",
	    known_keys_vanish_in_any_context },
	{ "digests find whole words", digests_find_whole_words },
	{ "generated keys are recognized", generated_keys_are_recognized },
	{ "ordinary text is unchanged", ordinary_text_is_unchanged },
	{ "a full buffer gets the start of the result",
	    a_full_buffer_gets_the_start_of_the_result },
};

SUITE_MAIN("secret-properties", tests)
