/*
 * Test the layouts of Ollama's model store.  The stores follow the package
 * "manifest" in Ollama's source.
 */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "backend/manifest_file.h"
#include "lib/file.h"
#include "lib/str.h"
#include "rules/digest.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

#define V1	"manifests/registry.ollama.ai/library/tiny/latest"
#define V2	"manifests-v2/ollama.com/library/tiny/latest"

struct test_blob {
	char	digits[DIGEST_TEXT];
	char	path[96];
	char	text[1024];
};

static char store[SCRATCH_BYTES];
static struct test_blob unused;

static void
make_parents(const char *path)
{
	char parent[PATH_MAX];

	for (const char *at = path; (at = strchr(at, '/')) != NULL; at++) {
		str_clip(parent, (size_t)(at - path) + 1, path);
		(void)mkdir(parent, 0755);
	}
}

static void
write_old(const char *path, const char *text)
{
	const struct timespec old[2] = { { .tv_sec = 1 }, { .tv_sec = 1 } };
	const struct file_piece piece = { text, strlen(text) };

	make_parents(path);
	CU_ASSERT_EQUAL(file_replace(path, 0644, &piece, 1, FILE_UNSYNCED), 0);
	CU_ASSERT_EQUAL(utimensat(AT_FDCWD, path, old, 0), 0);
}

static struct test_blob
add_blob(const char *text)
{
	unsigned char sum[DIGEST_BYTES];
	struct test_blob blob;

	CU_ASSERT_EQUAL(digest(text, strlen(text), sum), 0);
	digest_text(sum, sizeof(sum), blob.digits);
	snprintf(blob.path, sizeof(blob.path), "blobs/sha256-%s", blob.digits);
	str_clip(blob.text, sizeof(blob.text), text);
	write_old(blob.path, text);
	return blob;
}

static struct test_blob
add_manifest(const char *weights)
{
	char text[512];

	snprintf(text, sizeof(text), "{\"config\":{\"digest\":\"sha256:%s\"},"
	    "\"layers\":[{\"digest\":\"sha256:%s\"}]}", add_blob("{}").digits,
	    add_blob(weights).digits);
	return add_blob(text);
}

static struct test_blob
add_list(const struct test_blob *ggml, const struct test_blob *llamacpp)
{
	char text[512];

	snprintf(text, sizeof(text), "{\"mediaType\":\"application/vnd.ollama."
	    "manifest.list.v2+json\",\"manifests\":["
	    "{\"digest\":\"sha256:%s\",\"runner\":\"ggml\"},"
	    "{\"digest\":\"sha256:%s\",\"runner\":\"llamacpp\"}]}",
	    ggml->digits, llamacpp->digits);
	return add_blob(text);
}

static void
link_name(const char *name, const char *blob_path)
{
	char target[128];

	snprintf(target, sizeof(target), "../../../../%s", blob_path);
	make_parents(name);
	CU_ASSERT_EQUAL(symlink(target, name), 0);
}

static void
make_store(void)
{
	scratch_make(store, "store-layouts");
	CU_ASSERT_EQUAL_FATAL(chdir(store), 0);
	unused = add_blob("unused");
}

static void
remove_store(void)
{
	CU_ASSERT_EQUAL(chdir("/"), 0);
	scratch_remove(store);
}

/* Return the number of files that a cleanup removes, or its error. */
static long long
clean(void)
{
	struct garbage found;
	int directory = open(store, O_RDONLY | O_DIRECTORY);
	int error = garbage_find_at(directory, &found);

	if (error == 0)
		error = garbage_remove_at(directory, found.digest, &found);
	close(directory);
	CU_ASSERT_EQUAL(access(unused.path, F_OK) == 0, error != 0);
	return error != 0 ? error : found.files;
}

static bool
resolves_to(const char *model, const struct test_blob *manifest)
{
	struct manifest_file file;
	bool same = manifest_read_model(&file, store, model) == 0 &&
	    file.length == strlen(manifest->text) &&
	    memcmp(file.bytes, manifest->text, file.length) == 0;

	manifest_free(&file);
	return same;
}

static void
links_and_copies_keep_their_blobs(void)
{
	struct test_blob linked, copied;

	make_store();
	linked = add_manifest("linked");
	copied = add_manifest("copied");
	link_name(V2, linked.path);
	write_old("manifests-v2/host%3A5000/me/other/7b", copied.text);
	CU_ASSERT_EQUAL(link(add_blob("shared").path, "shared.gguf"), 0);
	CU_ASSERT_EQUAL(clean(), 1);
	CU_ASSERT(resolves_to("tiny", &linked));
	CU_ASSERT(resolves_to("registry.ollama.ai/library/tiny", &linked));
	CU_ASSERT(resolves_to("host:5000/me/other:7b", &copied));
	CU_ASSERT_FALSE(resolves_to("other:7b", &copied));
	remove_store();
}

static int
count_required(void *context, const struct manifest_blob *blob)
{
	CU_ASSERT_STRING_EQUAL(blob->model,
	    "registry.ollama.ai/library/tiny:latest");
	*(int *)context += !blob->optional;
	return 0;
}

static void
lists_keep_every_variant(void)
{
	struct test_blob ggml, llamacpp;
	int required = 0;

	make_store();
	ggml = add_manifest("ggml");
	llamacpp = add_manifest("llamacpp");
	link_name(V2, add_list(&ggml, &llamacpp).path);
	write_old(V1, add_manifest("for a downgrade").text);
	CU_ASSERT_EQUAL(clean(), 1);
	CU_ASSERT(resolves_to("tiny", &llamacpp));
	/* The list, and one variant with its configuration and weights. */
	CU_ASSERT_EQUAL(manifests_walk(AT_FDCWD, count_required, &required), 0);
	CU_ASSERT_EQUAL(required, 4);

	CU_ASSERT_EQUAL(unlink(llamacpp.path), 0);
	CU_ASSERT(resolves_to("tiny", &ggml));
	CU_ASSERT_EQUAL(clean(), 1);
	CU_ASSERT_EQUAL(unlink(ggml.path), 0);
	unused = add_blob("unused");
	CU_ASSERT_EQUAL(clean(), -ENOENT);
	remove_store();
}

static void
damaged_manifests_prevent_cleanup(void)
{
	struct test_blob manifest;

	make_store();
	manifest = add_manifest("weights");
	link_name(V2, manifest.path);
	write_old(manifest.path, add_manifest("other weights").text);
	CU_ASSERT_EQUAL(clean(), -EBADMSG);
	CU_ASSERT_EQUAL(unlink(manifest.path), 0);
	CU_ASSERT_EQUAL(clean(), -ENOENT);
	write_old(V2, "{\"schemaVersion\":3,\"config\":{\"digest\":\"\"},"
	    "\"layers\":[]}");
	CU_ASSERT_EQUAL(clean(), -EBADMSG);
	remove_store();
}

static void
unknown_layouts_prevent_cleanup(void)
{
	make_store();
	CU_ASSERT_EQUAL(clean(), -ENOENT);
	write_old(V1, add_manifest("weights").text);
	CU_ASSERT_EQUAL(mkdir("manifests-v3", 0755), 0);
	CU_ASSERT_EQUAL(clean(), -EPROTO);
	CU_ASSERT_EQUAL(rename("manifests-v3", "lost+found"), 0);
	write_old("models.db", "");
	CU_ASSERT_EQUAL(clean(), -EPROTO);
	CU_ASSERT_EQUAL(rename("models.db", "notes.txt"), 0);
	CU_ASSERT_EQUAL(mkdir("metadata", 0755), 0);
	write_old("metadata/sha256-0.json", "{\"kv\":{}}");
	CU_ASSERT_EQUAL(clean(), 1);
	remove_store();
}

/* A pull downloads another layer, and then verifies it. */
static void
resumed_download_keeps_its_layers(void)
{
	struct test_blob next;
	struct garbage found;
	char partial[128];

	make_store();
	CU_ASSERT_EQUAL(mkdir("manifests", 0755), 0);
	next = add_blob("next");
	snprintf(partial, sizeof(partial), "%s-partial", next.path);
	CU_ASSERT_EQUAL(rename(next.path, partial), 0);
	CU_ASSERT_EQUAL(utimensat(AT_FDCWD, partial, NULL, 0), 0);
	CU_ASSERT(garbage_find(store, &found) == 0 && found.files == 0);
	CU_ASSERT_EQUAL(rename(partial, next.path), 0);
	CU_ASSERT(garbage_find(store, &found) == 0 && found.files == 0);
	write_old(next.path, next.text);
	CU_ASSERT_EQUAL(clean(), 2);
	remove_store();
}

static const struct suite_test tests[] = {
	{ "links and copies keep their blobs",
	    links_and_copies_keep_their_blobs },
	{ "lists keep every variant", lists_keep_every_variant },
	{ "damaged manifests prevent cleanup",
	    damaged_manifests_prevent_cleanup },
	{ "unknown layouts prevent cleanup", unknown_layouts_prevent_cleanup },
	{ "a resumed download keeps its layers",
	    resumed_download_keeps_its_layers },
};

SUITE_MAIN("store layouts", tests)
