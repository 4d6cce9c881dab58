/*
 * Fuzz the translation between Ollama clients and llama-server.  The client
 * must get JSON objects, of which only the last is final or an error.
 * Embeddings are passed through unchecked.  The first input byte selects the
 * path, the rest of the first line is the request, and the remainder is the
 * response.
 */
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "fuzz.h"
#include "protocol/json_index.h"
#include "translate/ollama.h"

static void
require(bool condition)
{
	if (!condition)
		abort();
}

/* Return true if the object is final or an error. */
static bool
ends(const char *line, size_t length)
{
	json_t *object = json_loadb(line, length, JSON_ALLOW_NUL, NULL);
	bool end;

	require(json_is_object(object));
	end = json_object_get(object, "error") != NULL ||
	    !json_is_false(json_object_get(object, "done"));
	json_decref(object);
	return end;
}

struct client_text {
	char	*text;
	size_t	 length;
};

static void
hear(struct client_text *heard, const char *said, size_t length)
{
	require(said != NULL);
	heard->text = realloc(heard->text, heard->length + length + 1);
	require(heard->text != NULL);
	memcpy(heard->text + heard->length, said, length);
	heard->length += length;
}

static void
check_lines(const struct client_text *heard)
{
	const char *line = heard->text, *end;
	size_t left = heard->length;

	while ((end = memchr(line, '\n', left)) != NULL) {
		left -= (size_t)(end + 1 - line);
		require(ends(line, (size_t)(end - line)) == (left == 0));
		line = end + 1;
	}
	require(left == 0 || (left == heard->length && ends(line, left)));
}

static void
answer(struct translation *translation, int status, const char *bytes,
    size_t size, size_t step, bool vectors)
{
	struct client_text heard = { 0 };
	const char *said;
	size_t length, part;

	translation_begin(translation, status);
	for (; size > 0; bytes += part, size -= part) {
		part = size < step ? size : step;
		said = translation_part(translation, bytes, part, &length);
		hear(&heard, said, length);
	}
	said = translation_end(translation, &length);
	hear(&heard, said, length);
	if (!vectors)
		check_lines(&heard);
	require(heard.length > 0);
	free(heard.text);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const char *const paths[] = { "/api/chat", "/api/generate",
		"/api/embed", "/api/embeddings" };
	const char *bytes = (const char *)data + 1, *end, *target = NULL;
	const char *why = NULL;
	struct translation *translation = NULL;
	struct json_index index;
	struct json_part body;
	bool vectors = size > 0 && data[0] % 4 > 1;
	char *text;

	if (size == 0)
		return 0;
	end = memchr(bytes, '\n', size - 1);
	if (end == NULL)
		end = bytes + size - 1;
	body = (struct json_part){ bytes, (size_t)(end - bytes) };
	if (json_syntax_error(body) != NULL)
		return 0;
	text = translation_make(&translation, paths[data[0] % 4],
	    json_index_build(&index, body), "tiny", &target, &why);
	require((text == NULL) == (why != NULL));
	if (text != NULL) {
		require(json_syntax_error((struct json_part){ text,
		    strlen(text) }) == NULL);
		size -= (size_t)(end - (const char *)data);
		answer(translation, 200, end, size, SIZE_MAX, vectors);
		answer(translation, 200, end, size, 7, vectors);
		answer(translation, 500, end, size, 100, vectors);
	}
	free(text);
	translation_free(translation);
	return 0;
}
