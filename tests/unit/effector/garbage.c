/* Test the cleanup of a model store, with real files. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "backend/manifests.h"
#include "effector/builtin.h"
#include "lib/json_get.h"
#include "lib/util.h"
#include "rules/plan.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

static char place[SCRATCH_BYTES];

static const char *
path_of(const char *name)
{
	static char path[4][512];
	static int at;

	at = (at + 1) % 4;
	snprintf(path[at], sizeof(path[at]), "%s/%s", place, name);
	return path[at];
}

static void
begin(void)
{
	scratch_make(place, "effector-test");
}

static void
end(void)
{
	scratch_remove(place);
}

static void
write_file(const char *name, const char *text, mode_t mode)
{
	FILE *stream = fopen(path_of(name), "w");

	CU_ASSERT_PTR_NOT_NULL_FATAL(stream);
	fputs(text, stream);
	fclose(stream);
	CU_ASSERT_EQUAL(chmod(path_of(name), mode), 0);
}

#define A								\
	"sha256-aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"			\
	"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
#define B								\
	"sha256-bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"			\
	"bbbbbbbbbbbbbbbbbbbbbbbbbbbbbbbb"
#define C								\
	"sha256-cccccccccccccccccccccccccccccccc"			\
	"cccccccccccccccccccccccccccccccc"

static void
write_old(const char *name)
{
	const struct timespec times[2] = { { .tv_sec = 1000000 },
		{ .tv_sec = 1000000 } };

	write_file(name, "x", 0644);
	CU_ASSERT_EQUAL(utimensat(AT_FDCWD, path_of(name), times, 0), 0);
}

static bool
is_there(const char *name)
{
	return access(path_of(name), F_OK) == 0;
}

static void
make_store(void)
{
	CU_ASSERT_EQUAL(mkdir(path_of("blobs"), 0755), 0);
	CU_ASSERT_EQUAL(mkdir(path_of("manifests"), 0755), 0);
	CU_ASSERT_EQUAL(mkdir(path_of("manifests/host"), 0755), 0);
	write_file("manifests/host/latest", "{\"config\":{\"digest\":"
	    "\"sha256:aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa"
	    "aaaaaaaaa\"},\"layers\":[]}", 0644);
	write_old("blobs/" A);
	write_old("blobs/" B);
	write_old("blobs/" A "-partial-3");
	write_old("blobs/mine");
	/*
	 * When run as root, the cleanup uses the owner's rights, which suffice.
	 */
	CU_ASSERT_EQUAL(chmod(place, 0755), 0);
	if (geteuid() == 0)
		CU_ASSERT_EQUAL(chown(path_of("blobs"), 65534, 65534), 0);
}

/* A digest of -1 approves the files that are unused now. */
static int
clean_with(const char *argument, int64_t digest)
{
	static struct config config;
	struct step_context asked = { .config = &config, .directory = place,
		.state_directory = place, .target = "n1",
		.argument = argument, .number = digest };
	struct garbage found;

	if (digest < 0 && garbage_find(place, &found) == 0)
		asked.number = found.digest;
	config.collect.model_store = place;
	return disk_clean(&asked);
}

#define clean()	clean_with(place, -1)

static void
only_unreferenced_files_removed(void)
{
	struct garbage found;

	begin();
	make_store();
	write_old("blobs/sha256-4039455774");
	write_old("blobs/sha256-1.mine");
	/* A dry run reports the garbage without removing it. */
	CU_ASSERT_EQUAL(garbage_find(place, &found), 0);
	CU_ASSERT_EQUAL(found.files, 3);
	CU_ASSERT_EQUAL(clean_with(place, 0), STEP_CODE_REFUSED);
	CU_ASSERT_TRUE(is_there("blobs/" B));
	CU_ASSERT_EQUAL(clean(), STEP_CODE_DONE);
	CU_ASSERT_EQUAL(garbage_find(place, &found), 0);
	CU_ASSERT_EQUAL(found.files, 0);
	CU_ASSERT_TRUE(is_there("blobs/" A));
	CU_ASSERT_FALSE(is_there("blobs/" B));
	CU_ASSERT_FALSE(is_there("blobs/" A "-partial-3"));
	CU_ASSERT_FALSE(is_there("blobs/sha256-4039455774"));
	CU_ASSERT_TRUE(is_there("blobs/sha256-1.mine"));
	CU_ASSERT_TRUE(is_there("blobs/mine"));
	end();
}

static void
only_previewed_files_removed(void)
{
	struct garbage found;

	begin();
	make_store();
	CU_ASSERT_EQUAL(garbage_find(place, &found), 0);
	/* The model's file becomes unused after the preview. */
	CU_ASSERT_EQUAL(unlink(path_of("manifests/host/latest")), 0);
	CU_ASSERT_EQUAL(clean_with(place, found.digest), STEP_CODE_REFUSED);
	CU_ASSERT_TRUE(is_there("blobs/" A) && is_there("blobs/" B));
	CU_ASSERT_EQUAL(unlink(path_of("blobs/" A)), 0);
	CU_ASSERT_EQUAL(clean_with(place, found.digest), STEP_CODE_DONE);
	CU_ASSERT_FALSE(is_there("blobs/" B));
	end();
}

/* Ollama does not touch the progress file of a part that it has finished. */
static void
resumed_download_keeps_its_parts(void)
{
	begin();
	make_store();
	write_file("blobs/" B "-partial", "x", 0644);
	write_old("blobs/" B "-partial-0");
	CU_ASSERT_EQUAL(clean(), STEP_CODE_DONE);
	CU_ASSERT_TRUE(is_there("blobs/" B "-partial-0"));
	CU_ASSERT_FALSE(is_there("blobs/" A "-partial-3"));
	write_old("blobs/" B "-partial");
	CU_ASSERT_EQUAL(clean(), STEP_CODE_DONE);
	CU_ASSERT_FALSE(is_there("blobs/" B "-partial"));
	CU_ASSERT_FALSE(is_there("blobs/" B "-partial-0"));
	end();
}

static void
the_largest_unused_files_are_named(void)
{
	static char content[100000];
	const struct timespec old[2] = { { .tv_sec = 1 }, { .tv_sec = 1 } };
	char name[128], text[192], totals[64];
	struct garbage found;
	int i;

	begin();
	make_store();
	for (i = 1; i <= 5; i++) {
		snprintf(name, sizeof(name), "blobs/" C "-partial-%d", i);
		memset(content, 'x', (size_t)i * 16384);
		write_file(name, content, 0644);
		CU_ASSERT_EQUAL(utimensat(AT_FDCWD, path_of(name), old, 0), 0);
	}
	CU_ASSERT_EQUAL(garbage_find(place, &found), 0);
	CU_ASSERT_STRING_EQUAL(found.largest[0].name,
	    "sha256-cccccccccccc*-partial-5");
	CU_ASSERT_STRING_EQUAL(found.largest[3].name,
	    "sha256-cccccccccccc*-partial-2");
	garbage_format(&found, "removes", text, sizeof(text));
	snprintf(totals, sizeof(totals), "removes 7 files, %lld bytes (",
	    found.bytes);
	CU_ASSERT_PTR_EQUAL(strstr(text, totals), text);
	CU_ASSERT_PTR_NOT_NULL(strstr(text, found.largest[2].name));
	CU_ASSERT_PTR_NOT_NULL(strstr(text, ") and 4 more"));
	/* A file name is never truncated. */
	garbage_format(&found, "removed", text, 128);
	CU_ASSERT_PTR_NOT_NULL(strstr(text, ") and 6 more"));
	end();
}

static void
unreadable_manifest_prevents_cleanup(void)
{
	begin();
	make_store();
	write_file("manifests/host/other", "{", 0644);
	CU_ASSERT_EQUAL(clean(), STEP_CODE_REFUSED);
	CU_ASSERT_TRUE(is_there("blobs/" B));
	unlink(path_of("manifests/host/other"));
	CU_ASSERT_EQUAL(symlink("latest", path_of("manifests/host/link")),
	    0);
	CU_ASSERT_EQUAL(clean(), STEP_CODE_REFUSED);
	CU_ASSERT_TRUE(is_there("blobs/" B));
	end();
}

static const struct suite_test tests[] = {
	{ "only unreferenced files are removed",
	    only_unreferenced_files_removed },
	{ "only previewed files are removed", only_previewed_files_removed },
	{ "a resumed download keeps its parts",
	    resumed_download_keeps_its_parts },
	{ "the largest unused files are named",
	    the_largest_unused_files_are_named },
	{ "an unreadable manifest prevents cleanup",
	    unreadable_manifest_prevents_cleanup },
};

SUITE_MAIN("effector-garbage", tests)
