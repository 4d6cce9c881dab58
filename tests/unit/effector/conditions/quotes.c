/* What remains of a message when it is quoted. */
#include "tests/unit/effector/conditions/scene.h"

#include "effector/log_request.h"

#define UNKNOWN(expected, text)	CHECK_TEXT(expected, quote(text, QUOTE_UNKNOWN))
#define MESSAGE(expected, text)	CHECK_TEXT(expected, quote(text, QUOTE_MESSAGE))
#define PLAIN(expected, text)	CHECK_TEXT(expected, quote(text, QUOTE_PLAIN))
#define KEPT(text)		UNKNOWN(text, text)

static const char *
quote(const char *text, enum quote_trust trust)
{
	static char result[QUOTE_BYTES];

	quote_make(result, text, trust, &exam);
	return result;
}

static void
terms_are_known_in_every_form(void)
{
	scene_make();
	KEPT("loads matches loaded closed loading closing locally");
	KEPT("retried retries occurred stopped permitted running mapping");
	KEPT("larger smaller longer fewer");
	KEPT("CUDAOutOfMemory outOfMemory GPUError out_of_memory CUDA0");
	KEPT("llama_zebra ggml_zebra SIGSEGV");
	UNKNOWN("error [...]", "error zebra_llama");
	UNKNOWN("error [...]", "error OutOfZebra");
	UNKNOWN("error [...]", "error SIGZEBRA");
	/* Only terms have endings. */
	UNKNOWN("error [...]", "error abouts");
	UNKNOWN("error [...]", "error z\xc3\xa9");
	UNKNOWN("error [...]", "error \xc2\x80");
	UNKNOWN("error [...]", "error loadloadloadloadloadload");
}

static void
long_numbers_remain_only_as_sizes(void)
{
	scene_make();
	KEPT("error 12345");
	KEPT("error a1b2c3");
	UNKNOWN("error [...]", "error 123456");
	UNKNOWN("error [...]", "error a1b2c3d");
	KEPT("error 1234567890123 bytes");
	KEPT("error 1234567 tokens");
	KEPT("size 123456789012");
	KEPT("invalid (size = 1234567)");
	KEPT("invalid offset: 1234567");
	UNKNOWN("size [...]", "size 1234567890123");
	UNKNOWN("size [...]", "size 1234567z");
	UNKNOWN("size, [...]", "size, 1234567");
	UNKNOWN("[...] error", "1234567 error");
	UNKNOWN(" [...] error", " 1234567 error");
}

static void
places_options_and_files_are_technical(void)
{
	scene_make();
	KEPT("zebra.py:1234567 failed");
	KEPT("error in zebra.c:1");
	KEPT("error (zebra.cpp:12)");
	UNKNOWN("[...].py failed", "zebra.py failed");
	UNKNOWN("[...].py 12 failed", "zebra.py 12 failed");
	UNKNOWN("[...].py:x failed", "zebra.py:x failed");
	UNKNOWN("[...] failed", "zebra.txt:12 failed");
	UNKNOWN("[...] failed", "zebra:12 failed");
	KEPT("invalid option --zebra-stripes");
	UNKNOWN("error--[...]", "error--zebra");
	KEPT("open /zebra/x.gguf: error");
	KEPT("open /zebra/x.so");
	UNKNOWN("open /[...]", "open /zebra/x.txt");
	UNKNOWN("open /[...]", "open /zebra");
	UNKNOWN("open [...].so", "open zebra/x.so");
	/* A recognized error makes its path relevant. */
	KEPT("open /zebra/x.txt: permission denied");
	UNKNOWN("permission denied \"[...]", "permission denied \"zebra /yak");
}

static void
only_clauses_remain_between_unknown_words(void)
{
	scene_make();
	UNKNOWN("[...]", "zebra load the model yak");
	UNKNOWN("[...] load model failed [...]", "zebra load model failed yak");
	UNKNOWN("[...] x.c:1 [...]", "zebra x.c:1 yak");
	UNKNOWN("[...] failed", "zebra 12 failed");
	UNKNOWN("[...] failed 12", "zebra failed 12");
	UNKNOWN("\"[...]", "\"zebra load model failed yak");
	UNKNOWN("'[...]", "'zebra load model failed yak");
	UNKNOWN("a '[...]", "a 'zebra load model failed yak");
	UNKNOWN("it's [...] load model failed [...]",
	    "it's zebra load model failed yak");
	UNKNOWN("a < [...] load model failed [...]",
	    "a < zebra load model failed yak");
	UNKNOWN("a <= [...] load model failed [...]",
	    "a <= zebra load model failed yak");
	UNKNOWN("a <[...]", "a <zebra load model failed yak");
	UNKNOWN("[x.c:1] [...] load model failed [...]",
	    "[x.c:1] zebra load model failed yak");
	UNKNOWN("\"x.c:1 [...]", "\"x.c:1 zebra load model failed yak");
}

static void
quotations_remain_only_as_names_while_loading(void)
{
	const char *longest;

	scene_make();
	MESSAGE("zebra", "zebra");
	MESSAGE("bad [...]", "bad \"zebra\" here");
	MESSAGE("bad [...]", "bad 'zebra' to load");
	MESSAGE("load 'zebra' here", "load 'zebra' here");
	MESSAGE("load 'zebra' [...]", "load 'zebra' {yak}");
	MESSAGE("load [...]", "load 'zebra yak' here");
	longest = print("load \"%s%s\" x", "zebra-zebra-zebra-zebra-zebra-ze",
	    "zebra-zebra-zebra-zebra-zebra-ze");
	MESSAGE(longest, longest);
	MESSAGE("load [...]", print("load \"z%s", longest + 6));
	longest = print("load \"/%s", longest + 6);
	MESSAGE(longest, longest);
	MESSAGE("invalid [...]", "invalid role zebra");
	MESSAGE("invalid tool [...]", "invalid tool zebra");
	PLAIN("invalid role 'zebra'", "invalid role 'zebra'");
	exam.secrets.is_incomplete = true;
	PLAIN("invalid [...]", "invalid zebra");
}

static void
addresses_prefixes_and_padding_are_removed(void)
{
	char text[LOG_LINE_BYTES] = "";

	scene_make();
	PLAIN("to [...], failed", "to a@b.example, failed");
	PLAIN("@b.example a@b a.b@c /a@b.c user@1.service",
	    "@b.example a@b a.b@c /a@b.c user@1.service");
	PLAIN("failed", "(Worker_0 pid=12) ERROR 01-02 03:04:05 [a.py:1] "
	    "[rank0]: failed  ");
	PLAIN("failed", "(Worker_0 pid=12) failed");
	PLAIN("", "  ");
	while (strlen(text) < QUOTE_BYTES - 1)
		APPEND(text, "%c", "load on "[strlen(text) % 8]);
	PLAIN(text, text);
	APPEND(text, "e");
	PLAIN(print("%.96s[...]%s", text, text + 108), text);
}

const struct suite_test quotes_tests[] = {
	{ "terms are known in every form", terms_are_known_in_every_form },
	{ "long numbers remain only as sizes",
	    long_numbers_remain_only_as_sizes },
	{ "places, options and files are technical",
	    places_options_and_files_are_technical },
	{ "only clauses remain between unknown words",
	    only_clauses_remain_between_unknown_words },
	{ "quotations remain only as names while loading",
	    quotations_remain_only_as_names_while_loading },
	{ "addresses, prefixes and padding are removed",
	    addresses_prefixes_and_padding_are_removed },
	{ NULL, NULL },
};
