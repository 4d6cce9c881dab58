/*
 * Check how startup handles damaged Raft log files: what is recovered, what is
 * reported, and that a log is rejected if it lacks entries that a persistent
 * state machine has already applied.
 */
#include "tests/unit/cluster/server.h"

#include <sys/wait.h>

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "tests/unit/suite.h"

#define ENTRIES		20
#define ENTRY_BYTES	256

static struct server server;
static char path[512];
static unsigned char bytes[8 * 1024 * 1024];
static size_t length;

/* Propose entries one by one in a child that exits without closing the log. */
static void
fill_and_die(uint32_t count, size_t size)
{
	uint32_t i;
	int status;
	pid_t child;

	child = fork();
	if (child == 0) {
		if (server_start(&server) != 0)
			_exit(2);
		for (i = 0; i < count; i++)
			server_fill(&server, 1, size);
		_exit(0);
	}
	CU_ASSERT_EQUAL_FATAL(waitpid(child, &status, 0), child);
	CU_ASSERT_EQUAL_FATAL(status, 0);
}

/* Set "path" to the first or last log file, by name, with this prefix. */
static bool
find(const char *prefix, bool last)
{
	char directory[128], name[256] = "";
	struct dirent *entry;
	DIR *files;

	snprintf(directory, sizeof(directory), "%s/log", server.directory);
	files = opendir(directory);
	while (files != NULL && (entry = readdir(files)) != NULL) {
		if (strncmp(entry->d_name, prefix, strlen(prefix)) != 0)
			continue;
		if (name[0] == '\0' ||
		    (strcmp(entry->d_name, name) > 0) == last)
			snprintf(name, sizeof(name), "%s", entry->d_name);
	}
	if (files != NULL)
		closedir(files);
	snprintf(path, sizeof(path), "%s/%s", directory, name);
	return name[0] != '\0';
}

static void
read_file(void)
{
	int file = open(path, O_RDONLY);
	ssize_t got;

	CU_ASSERT_FATAL(file != -1);
	got = read(file, bytes, sizeof(bytes));
	CU_ASSERT_FATAL(got > 0);
	length = (size_t)got;
	close(file);
}

static void
write_file(size_t size)
{
	int file = open(path, O_WRONLY | O_TRUNC);

	CU_ASSERT_FATAL(file != -1);
	CU_ASSERT_EQUAL(write(file, bytes, size), (ssize_t)size);
	close(file);
}

/* Return the length of the file without its trailing zeros. */
static size_t
end_of_data(void)
{
	size_t end = length;

	while (end > 0 && bytes[end - 1] == 0)
		end--;
	return end;
}

/* Read the open segment that holds the entries into "bytes". */
static void
open_segment(void)
{
	CU_ASSERT_TRUE_FATAL(find("open-", false));
	read_file();
	CU_ASSERT_TRUE_FATAL(end_of_data() > ENTRIES * ENTRY_BYTES);
}

static void
expect_first(uint64_t count)
{
	CU_ASSERT_EQUAL(server.ledger.state.count, count);
	CU_ASSERT_EQUAL(server.ledger.state.chain,
	    server_chain(count, ENTRY_BYTES));
}

static void
killed_process_leaves_intact_log(void)
{
	server_make(&server);
	fill_and_die(ENTRIES, ENTRY_BYTES);
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	expect_first(ENTRIES);
	CU_ASSERT_STRING_EQUAL(server.notice, "");
	server_close(&server);
	server_remove(&server);
}

static void
torn_last_entry_removed_and_reported(void)
{
	size_t end;

	server_make(&server);
	fill_and_die(ENTRIES, ENTRY_BYTES);
	open_segment();
	end = end_of_data();
	memset(bytes + end - 100, 0, 100);
	write_file(length);
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	expect_first(ENTRIES - 1);
	CU_ASSERT_PTR_NOT_NULL(strstr(server.notice, "non-zero trail"));
	/* The truncated log must accept new entries. */
	server_fill(&server, 1, ENTRY_BYTES);
	expect_first(ENTRIES);
	server_close(&server);
	server_forget(&server);
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	expect_first(ENTRIES);
	server_close(&server);
	server_remove(&server);
}

static void
truncated_segment_keeps_complete_entries(void)
{
	server_make(&server);
	fill_and_die(ENTRIES, ENTRY_BYTES);
	open_segment();
	write_file(end_of_data() - 3 * ENTRY_BYTES);
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	CU_ASSERT_TRUE(server.ledger.state.count >= ENTRIES - 4);
	expect_first(server.ledger.state.count);
	server_close(&server);
	server_remove(&server);
}

static void
log_truncated_before_flipped_bit(void)
{
	server_make(&server);
	fill_and_die(ENTRIES, ENTRY_BYTES);
	open_segment();
	bytes[end_of_data() / 2] ^= 0x10;
	write_file(length);
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	CU_ASSERT_TRUE(server.ledger.state.count >= ENTRIES / 2 - 2);
	CU_ASSERT_TRUE(server.ledger.state.count <= ENTRIES / 2 + 1);
	expect_first(server.ledger.state.count);
	CU_ASSERT_PTR_NOT_NULL(strstr(server.notice, "non-zero trail"));
	server_close(&server);
	server_remove(&server);
}

static void
flipped_bits_detected_anywhere(void)
{
	size_t end, at;

	server_make(&server);
	fill_and_die(2, 64);
	CU_ASSERT_TRUE_FATAL(find("open-", false));
	read_file();
	end = end_of_data();
	/* Startup closes the segment, so each round needs a new log. */
	for (at = 8; at < end; at += 23) {
		CU_ASSERT_TRUE_FATAL(find("open-", false));
		bytes[at] ^= 1;
		write_file(length);
		bytes[at] ^= 1;
		server_forget(&server);
		CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
		CU_ASSERT_TRUE(server.ledger.state.count < 2);
		CU_ASSERT_EQUAL(server.ledger.state.chain,
		    server_chain(server.ledger.state.count, 64));
		server_close(&server);
		server_remove(&server);
		server_make(&server);
		fill_and_die(2, 64);
	}
	server_remove(&server);
}

static void
log_shorter_than_state_rejected(void)
{
	server_make(&server);
	fill_and_die(ENTRIES, ENTRY_BYTES);
	open_segment();
	bytes[end_of_data() / 2] ^= 0x10;
	write_file(length);
	/* Pretend that a persistent state machine has applied every entry. */
	server.ledger.state.index = ENTRIES + 1;
	CU_ASSERT_EQUAL(server_start(&server), -ESTALE);
	CU_ASSERT_PTR_NOT_NULL(strstr(server.complaint.text,
	    "but entry 21 was applied: entries have been lost"));
	CU_ASSERT_EQUAL(server.ledger.applies, 0);
	server_remove(&server);
}

/* Write enough entries to fill and close several segments. */
static void
make_closed_segments(void)
{
	server_make(&server);
	server.options.segment_bytes = 256 * 1024;
	fill_and_die(64, 16384);
	CU_ASSERT_TRUE_FATAL(find("0000", false));
}

static void
damaged_middle_segment_prevents_startup(void)
{
	make_closed_segments();
	/* Use the second segment; the first has only the configuration. */
	CU_ASSERT_TRUE_FATAL(find("0000000000000002", false));
	read_file();
	bytes[length / 2] ^= 0x10;
	write_file(length);
	CU_ASSERT_EQUAL(server_start(&server), -EUCLEAN);
	CU_ASSERT_PTR_NOT_NULL(strstr(server.complaint.text,
	    "load closed segment 0000000000000002"));
	CU_ASSERT_EQUAL(server.ledger.applies, 0);
	server_remove(&server);
}

/* A short read must be treated as corruption, not as a disk error. */
static void
truncated_closed_segment_corruption(void)
{
	make_closed_segments();
	CU_ASSERT_TRUE_FATAL(find("0000", true));
	read_file();
	write_file(length / 2 + 100);
	CU_ASSERT_EQUAL(server_start(&server), -EUCLEAN);
	CU_ASSERT_PTR_NOT_NULL(strstr(server.complaint.text, "short read"));
	CU_ASSERT_EQUAL(server.ledger.applies, 0);
	server_remove(&server);
}

static void
damaged_last_closed_segment_set_aside(void)
{
	make_closed_segments();
	CU_ASSERT_TRUE_FATAL(find("0000", true));
	read_file();
	bytes[length / 2] ^= 0x10;
	write_file(length);
	CU_ASSERT_EQUAL_FATAL(server_start(&server), 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(server.notice, "set aside"));
	CU_ASSERT_TRUE(find("corrupt-", false));
	CU_ASSERT_TRUE(server.ledger.state.count > 0);
	CU_ASSERT_TRUE(server.ledger.state.count < 64);
	CU_ASSERT_EQUAL(server.ledger.state.chain,
	    server_chain(server.ledger.state.count, 16384));
	server_close(&server);
	server_remove(&server);
}

static void
damaged_metadata_prevents_startup(void)
{
	server_make(&server);
	fill_and_die(1, 64);
	CU_ASSERT_TRUE_FATAL(find("metadata1", false));
	read_file();
	/* Corrupt the format version; the other fields have no checksum. */
	bytes[0] ^= 0x10;
	write_file(length);
	CU_ASSERT_EQUAL(server_start(&server), -EUCLEAN);
	CU_ASSERT_PTR_NOT_NULL(strstr(server.complaint.text, "metadata1"));
	server_remove(&server);
}

static const struct suite_test tests[] = {
	{ "a killed process leaves an intact log",
	    killed_process_leaves_intact_log },
	{ "a torn last entry is removed and reported",
	    torn_last_entry_removed_and_reported },
	{ "a truncated segment keeps complete entries",
	    truncated_segment_keeps_complete_entries },
	{ "the log is truncated before a flipped bit",
	    log_truncated_before_flipped_bit },
	{ "flipped bits are detected anywhere",
	    flipped_bits_detected_anywhere },
	{ "a log shorter than the state is rejected",
	    log_shorter_than_state_rejected },
	{ "a damaged middle segment prevents startup",
	    damaged_middle_segment_prevents_startup },
	{ "a truncated closed segment is corruption",
	    truncated_closed_segment_corruption },
	{ "a damaged last closed segment is set aside",
	    damaged_last_closed_segment_set_aside },
	{ "damaged metadata prevents startup",
	    damaged_metadata_prevents_startup },
};

SUITE_MAIN("cluster damage", tests)
