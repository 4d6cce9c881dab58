/*
 * Fuzz the readers of Ollama's model store.  The input has three parts, which
 * are separated by form feeds: a model's name or a Modelfile, the manifest of
 * the model "tiny", and a blob.  In the manifest, each "@" stands for the
 * digest of that blob, so that a list can refer to it.
 */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backend/manifest_file.h"
#include "lib/buf.h"
#include "lib/str.h"
#include "lib/util.h"
#include "rules/digest.h"
#include "tests/fuzz/support.h"

#define LIBRARY	"manifests/registry.ollama.ai/library"
#define TINY	"manifests/registry.ollama.ai/library/tiny"

static void
make_store(void)
{
	static const char *const directories[] = { "blobs", "manifests",
		"manifests/registry.ollama.ai", LIBRARY, TINY };

	fuzz_enter_scratch();
	for (size_t i = 0; i < ARRAY_SIZE(directories); i++)
		REQUIRE(mkdir(directories[i], 0700) == 0);
}

static bool
is_blob_name(const char *name)
{
	return str_has_prefix(name, BLOB_PREFIX) &&
	    strlen(name) == BLOB_NAME_BYTES - 1 &&
	    strspn(name + strlen(BLOB_PREFIX), "0123456789abcdef") ==
	    BLOB_DIGITS;
}

/* No name may lead out of its tree. */
static void
check_name(const char *name)
{
	char path[PATH_MAX], store[MANIFEST_STORE_BYTES], host[NAME_MAX + 1];

	for (int tree = 0; tree < MANIFEST_TREES; tree++) {
		if (manifest_name_path(path, tree, name) != 0)
			continue;
		REQUIRE(str_has_prefix(path, manifest_tree_name(tree)));
		REQUIRE(path[strlen(manifest_tree_name(tree))] == '/');
		REQUIRE(strstr(path, "/.") == NULL);
	}
	if (manifest_blob_name(path, name))
		REQUIRE(is_blob_name(path));
	if (manifests_parse_store(name, store))
		REQUIRE(strchr(store, '\n') == NULL &&
		    strstr(name, store) != NULL);
	if (strlen(name) > NAME_MAX)
		return;
	manifest_decode_host(host, name);
	REQUIRE(IS_TERMINATED(host));
}

static int
list_blob(void *context, const struct manifest_blob *blob)
{
	REQUIRE(IS_TERMINATED(blob->name) && is_blob_name(blob->name));
	REQUIRE(strcmp(blob->model, "registry.ollama.ai/library/tiny:latest") ==
	    0);
	buf_text(context, blob->name);
	return 0;
}

/* A cleanup deletes the blobs that a successful walk has not visited. */
static void
check_layer(const json_t *layer, const char *visited)
{
	const char *text = json_string_value(json_object_get(layer, "digest"));
	char name[BLOB_NAME_BYTES];

	REQUIRE(text != NULL);
	if (text[0] != '\0')
		REQUIRE(manifest_blob_name(name, text) &&
		    strstr(visited, name) != NULL);
}

static void
check_store(void)
{
	struct buf visited = { .grows = true };
	int walk_error = manifests_walk(AT_FDCWD, list_blob, &visited);
	struct manifest_file file;
	int error = manifest_read_model_at(&file, AT_FDCWD, "tiny");
	json_t *layer, *again;
	size_t i;

	buf_add(&visited, "", 1);
	REQUIRE(!visited.failed && walk_error <= 0 && error <= 0);
	if (error == 0) {
		REQUIRE(manifest_variants(file.json) == NULL);
		REQUIRE(file.blob[0] == '\0' || is_blob_name(file.blob));
		/* Other nodes get the bytes, and must see the same layers. */
		again = json_loadb(file.bytes, file.length, 0, NULL);
		REQUIRE(json_equal(again, file.json));
		json_decref(again);
	}
	if (walk_error == 0) {
		REQUIRE(error == 0);
		check_layer(json_object_get(file.json, "config"), visited.text);
		json_array_foreach(json_object_get(file.json, "layers"), i,
		    layer)
			check_layer(layer, visited.text);
	}
	manifest_free(&file);
	free(visited.text);
}

static void
write_manifest(struct fuzz_input text, const char *digits)
{
	struct buf manifest = { .grows = true };

	for (size_t i = 0; i < text.size; i++)
		if (text.data[i] == '@')
			buf_text(&manifest, digits);
		else
			buf_add(&manifest, (const char *)&text.data[i], 1);
	buf_text(&manifest, "\n");
	REQUIRE(!manifest.failed);
	fuzz_write_file(TINY "/latest", (struct fuzz_input){
	    (const uint8_t *)manifest.text, manifest.length });
	free(manifest.text);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static char path[sizeof("blobs/") + BLOB_NAME_BYTES];
	struct fuzz_input input = { data, size };
	char *name = fuzz_text(fuzz_part(&input, '\f'));
	struct fuzz_input manifest = fuzz_part(&input, '\f');
	char digits[DIGEST_TEXT], former[sizeof(path)];
	unsigned char sum[DIGEST_BYTES];

	if (path[0] == '\0')
		make_store();
	check_name(name);
	free(name);
	REQUIRE(digest(input.data, input.size, sum) == 0);
	digest_text(sum, sizeof(sum), digits);
	memcpy(former, path, sizeof(former));
	snprintf(path, sizeof(path), "blobs/" BLOB_PREFIX "%s", digits);
	REQUIRE(former[0] == '\0' || rename(former, path) == 0);
	fuzz_write_file(path, input);
	write_manifest(manifest, digits);
	check_store();
	return 0;
}
