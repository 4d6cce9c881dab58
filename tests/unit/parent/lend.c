/*
 * Check that a service's router gets copies of key files that its user cannot
 * read, and that a reload finds the right files.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "config/key_file.h"
#include "lib/file.h"
#include "parent/run.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

static void
router_gets_copies_of_server_keys(void)
{
	static const struct process_identity root = { .uid = 0 };
	static struct lend lend;
	char directory[SCRATCH_BYTES], run[96], state[96], path[128];
	char text[1024], key[KEY_FILE_BYTES];
	struct config_errors errors = { 0 };
	struct config *config;
	FILE *file;

	/* Only root can switch between users. */
	if (geteuid() != 0) {
		suite_skip("acting as another user requires root");
		return;
	}
	scratch_make(directory, "drover-lend");
	snprintf(run, sizeof(run), "%s/run", directory);
	snprintf(state, sizeof(state), "%s/state", directory);
	CU_ASSERT_EQUAL_FATAL(mkdir(run, 0700), 0);
	CU_ASSERT_EQUAL_FATAL(mkdir(state, 0700), 0);
	snprintf(path, sizeof(path), "%s/key", directory);
	file = fopen(path, "w");
	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	fputs("sesame\n", file);
	fclose(file);
	snprintf(text, sizeof(text), "backends:\n  - name: big\n"
	    "    url: http://127.0.0.1:1\n    key_file: %s\n"
	    "  - {name: far, url: 'https://u:p@h/a', ca: %s}\n"
	    "peers:\n  - name: europe\n    url: https://eu.example.org\n"
	    "    key_file: %s\nrpc: {command: rpc --token sesame}\n"
	    "notify: [{name: chat, webhook: 'https://h/sesame'}]\n", path, path,
	    path);
	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", text,
	    strlen(text), &errors), 0);

	CU_ASSERT_EQUAL_FATAL(lend_begin(&lend, run, state, &root, &root), 0);
	lend_configuration(&lend, config);
	CU_ASSERT_STRING_EQUAL(config->peers[0].key_file, path);
	config_free(config);
	snprintf(path, sizeof(path), "%s/lent/", run);
	CU_ASSERT_EQUAL_FATAL(config_load(&config, lend.configuration,
	    &errors), 0);
	CU_ASSERT_EQUAL(strncmp(config->backends[0].key_file, path,
	    strlen(path)), 0);
	CU_ASSERT_EQUAL(key_file_read(config->backends[0].key_file, key), 0);
	CU_ASSERT_STRING_EQUAL(key, "sesame");
	CU_ASSERT_EQUAL(config->notify_count, 0);
	CU_ASSERT_STRING_EQUAL(config->rpc.command, "***");
	CU_ASSERT_STRING_EQUAL(config->backends[1].url_secret,
	    "https://u:p@h/a");
	CU_ASSERT_EQUAL(strncmp(config->backends[1].ca, path, strlen(path)), 0);
	CU_ASSERT_EQUAL(key_file_read(config->backends[1].ca, key), 0);
	CU_ASSERT_EQUAL(strncmp(config->peers[0].key_file, path,
	    strlen(path)), 0);
	CU_ASSERT_EQUAL(key_file_read(config->peers[0].key_file, key), 0);
	CU_ASSERT_STRING_EQUAL(key, "sesame");
	config_free(config);
	config_errors_free(&errors);
	scratch_remove(directory);
}

static void
write_text(const char *path, const char *text)
{
	const struct file_piece piece = { text, strlen(text) };

	CU_ASSERT_EQUAL(file_replace(path, 0600, &piece, 1, FILE_UNSYNCED), 0);
}

/* Lend one key for a backend and a peer.  Returns the router's settings. */
static struct config *
lend_key(struct lend *lend, const char *directory, const char *name)
{
	struct config_errors errors = { 0 };
	char path[128], text[512];
	struct config *config;

	snprintf(path, sizeof(path), "%s/%s", directory, name);
	write_text(path, name);
	snprintf(text, sizeof(text), "backends: [{name: %s, key_file: %s, "
	    "url: 'http://127.0.0.1:1'}]\npeers: [{name: %s, key_file: %s, "
	    "url: 'https://127.0.0.1:2'}]\n", name, path, name, path);
	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", text,
	    strlen(text), &errors), 0);
	lend_configuration(lend, config);
	config_free(config);
	CU_ASSERT_EQUAL_FATAL(config_load(&config, lend->configuration,
	    &errors), 0);
	config_errors_free(&errors);
	return config;
}

static void
reload_gives_no_server_another_key(void)
{
	static const struct process_identity root = { .uid = 0 };
	static struct lend lend;
	char directory[SCRATCH_BYTES], run[96], key[KEY_FILE_BYTES];
	struct config *before;

	if (geteuid() != 0) {
		suite_skip("acting as another user requires root");
		return;
	}
	scratch_make(directory, "drover-lend");
	snprintf(run, sizeof(run), "%s/run", directory);
	CU_ASSERT_EQUAL_FATAL(mkdir(run, 0700), 0);
	CU_ASSERT_EQUAL_FATAL(lend_begin(&lend, run, directory, &root, &root),
	    0);
	before = lend_key(&lend, directory, "first");
	config_free(lend_key(&lend, directory, "second"));
	CU_ASSERT_EQUAL(key_file_read(before->backends[0].key_file, key), 0);
	CU_ASSERT_STRING_EQUAL(key, "first");
	CU_ASSERT_EQUAL(key_file_read(before->peers[0].key_file, key), 0);
	CU_ASSERT_STRING_EQUAL(key, "first");
	config_free(before);
	scratch_remove(directory);
}

static void
unused_copies_are_removed(void)
{
	static const struct process_identity root = { .uid = 0 };
	static struct lend lend;
	char directory[SCRATCH_BYTES], run[96], path[128];
	struct config *before, *after;

	if (geteuid() != 0) {
		suite_skip("acting as another user requires root");
		return;
	}
	scratch_make(directory, "drover-lend");
	snprintf(run, sizeof(run), "%s/run", directory);
	CU_ASSERT_EQUAL_FATAL(mkdir(run, 0700), 0);
	CU_ASSERT_EQUAL_FATAL(lend_begin(&lend, run, directory, &root, &root),
	    0);
	before = lend_key(&lend, directory, "first");
	(void)waitpid(lend.copying, NULL, 0);
	after = lend_key(&lend, directory, "second");
	(void)waitpid(lend.copying, NULL, 0);

	/* The router may not have reloaded its configuration yet. */
	for (int i = 1; i < LEND_PRUNE_CALLS; i++)
		lend_prune(&lend);
	CU_ASSERT_EQUAL(access(before->backends[0].key_file, F_OK), 0);
	lend_prune(&lend);
	CU_ASSERT_EQUAL(access(before->backends[0].key_file, F_OK), -1);
	CU_ASSERT_EQUAL(access(before->peers[0].key_file, F_OK), -1);
	CU_ASSERT_EQUAL(access(after->backends[0].key_file, F_OK), 0);
	CU_ASSERT_EQUAL(access(after->peers[0].key_file, F_OK), 0);
	CU_ASSERT_EQUAL(access(lend.configuration, F_OK), 0);
	snprintf(path, sizeof(path), "%s/lent/access.log", run);
	CU_ASSERT_EQUAL(access(path, F_OK), 0);
	config_free(before);
	config_free(after);
	scratch_remove(directory);
}

static void
reload_follows_a_changed_link(void)
{
	struct settings settings = { 0 };
	char directory[SCRATCH_BYTES];

	scratch_make(directory, "drover-settings");
	CU_ASSERT_EQUAL_FATAL(chdir(directory), 0);
	write_text("old", "router: {queue_time: 7s}\n");
	write_text("new", "router: {queue_time: 8s}\n");
	CU_ASSERT_EQUAL(symlink("old", "link"), 0);
	CU_ASSERT_EQUAL(settings_find(&settings, "./link"), 0);
	CU_ASSERT_EQUAL_FATAL(settings_load(&settings), 0);
	CU_ASSERT_EQUAL(unlink("link"), 0);
	CU_ASSERT_EQUAL(symlink("new", "link"), 0);
	CU_ASSERT_EQUAL(chdir("/"), 0);
	CU_ASSERT_EQUAL(settings_load(&settings), 0);
	CU_ASSERT_EQUAL(settings.config->router.queue_time_ms, 8000);
	config_free(settings.config);
	scratch_remove(directory);
}

/* The descriptor has another meaning in the processes that read the path. */
static void
descriptor_path_is_resolved(void)
{
	struct settings settings = { 0 };
	char directory[SCRATCH_BYTES], path[96];
	FILE *file;

	scratch_make(directory, "drover-settings");
	snprintf(path, sizeof(path), "%s/drover.conf", directory);
	file = fopen(path, "w");
	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fileno(file));
	CU_ASSERT_EQUAL_FATAL(settings_find(&settings, path), 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(settings.file, "/drover.conf"));
	fclose(file);
	scratch_remove(directory);
}

static void
files_of_all_backends_copied(void)
{
	static const struct process_identity root = { .uid = 0 };
	static struct lend lend;
	char directory[SCRATCH_BYTES], run[96], path[128], *text;
	struct config_errors errors = { 0 };
	struct config *config;
	size_t length;
	FILE *stream;

	if (geteuid() != 0) {
		suite_skip("acting as another user requires root");
		return;
	}
	scratch_make(directory, "drover-lend");
	snprintf(run, sizeof(run), "%s/run", directory);
	CU_ASSERT_EQUAL_FATAL(mkdir(run, 0700), 0);
	stream = open_memstream(&text, &length);
	fputs("backends:\n", stream);
	for (int i = 0; i < 256; i++) {
		snprintf(path, sizeof(path), "%s/%d", directory, i);
		write_text(path, "sesame");
		fprintf(stream, "- {name: b%d, url: 'https://127.0.0.1:%d', "
		    "key_file: %s, ca: %s}\n", i, i + 1, path, path);
	}
	fclose(stream);
	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", text, length,
	    &errors), 0);
	free(text);
	CU_ASSERT_EQUAL_FATAL(lend_begin(&lend, run, directory, &root, &root),
	    0);
	lend_configuration(&lend, config);
	config_free(config);
	/* On a loaded machine, the copier may still be running. */
	(void)waitpid(lend.copying, NULL, 0);
	CU_ASSERT_EQUAL_FATAL(config_load(&config, lend.configuration,
	    &errors), 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(config->backends[255].ca, "/lent/"));
	CU_ASSERT_EQUAL(access(config->backends[255].ca, R_OK), 0);
	config_free(config);
	config_errors_free(&errors);
	scratch_remove(directory);
}

static const struct suite_test tests[] = {
	{ "the files of all backends are copied",
	    files_of_all_backends_copied },
	{ "the router gets copies of server keys",
	    router_gets_copies_of_server_keys },
	{ "a reload gives no server the key of another",
	    reload_gives_no_server_another_key },
	{ "unused copies are removed", unused_copies_are_removed },
	{ "a reload follows a changed link", reload_follows_a_changed_link },
	{ "the path of a descriptor is resolved", descriptor_path_is_resolved },
};

SUITE_MAIN("lend", tests)
