#include "router/transfer/store_path.h"

#include <fnmatch.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include <jansson.h>

#include "lib/json_get.h"
#include "lib/str.h"
#include "replica/model_name.h"

/* The naming scheme of llama-gguf-split. */
#define PART_NAME	"*-[0-9][0-9][0-9][0-9][0-9]-of-[0-9]*.gguf"

static const char *
text_of(const json_t *value)
{
	return json_is_string(value) ? json_string_value(value) : "";
}

/* Find the path in the command line of the model's server. */
static const char *
path_in_list(const json_t *list, const char *model)
{
	const json_t *one, *words, *word;
	size_t i, k;

	json_array_foreach(list, i, one) {
		if (!model_name_same(json_get_text(one, "id"), model))
			continue;
		words = json_object_get(json_object_get(one, "status"), "args");
		json_array_foreach(words, k, word)
			if (strcmp(text_of(word), "--model") == 0 ||
			    strcmp(text_of(word), "-m") == 0)
				return text_of(json_array_get(words, k + 1));
	}
	return "";
}

const char *
gguf_path(char path[PATH_MAX], const char *response, size_t length,
    const char *model, bool *several)
{
	json_t *object = json_loadb(response, length, 0, NULL);
	const json_t *list = json_object_get(object, "data");
	const char *reported = list != NULL ? path_in_list(list, model) :
	    json_get_text(object, "model_path");
	const char *why = NULL;

	*several = list == NULL &&
	    strcmp(json_get_text(object, "role"), "router") == 0;
	if (*several)
		why = "llama-server has several models";
	else if (reported[0] == '\0' || strlen(reported) >= PATH_MAX)
		why = "llama-server does not report its model file";
	else if (reported[0] != '/')
		why = "llama-server was not started with an absolute model "
		    "path";
	else if (fnmatch(PART_NAME, reported, 0) == 0 &&
	    strstr(reported, "-of-00001.gguf") == NULL)
		why = "llama-server's model is split into several files, "
		    "which Ollama cannot pull";
	else
		memcpy(path, reported, strlen(reported) + 1);
	json_decref(object);
	return why;
}

size_t
gguf_manifest(char manifest[GGUF_MANIFEST_BYTES], const char *digest,
    int64_t size)
{
	str_setf(manifest, GGUF_MANIFEST_BYTES,
	    "{\"schemaVersion\":2,\"mediaType\":\"application/vnd.docker."
	    "distribution.manifest.v2+json\",\"layers\":[{\"mediaType\":"
	    "\"application/vnd.ollama.image.model\",\"digest\":\"%s\","
	    "\"size\":%" PRId64 "}]}", digest, size);
	return strlen(manifest);
}

bool
gguf_of_manifest(char digest[STORE_DIGEST_BYTES], const char *manifest,
    size_t length)
{
	json_t *object = json_loadb(manifest, length, 0, NULL);
	const json_t *layers = json_object_get(object, "layers");
	const char *reported = json_get_text(json_array_get(layers, 0),
	    "digest");
	bool is = json_object_get(object, "config") == NULL &&
	    json_array_size(layers) == 1 && store_is_digest(reported);

	if (is)
		memcpy(digest, reported, STORE_DIGEST_BYTES);
	json_decref(object);
	return is;
}
