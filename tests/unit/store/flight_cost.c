/* Check how much the flight log reader has to read to skip corrupt files. */
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "store/flight_reader.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

/* Return the number of bytes that this process has read. */
static long long
bytes_read(void)
{
	FILE *file = fopen("/proc/self/io", "r");
	char line[64] = "";

	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	CU_ASSERT_PTR_NOT_NULL(fgets(line, sizeof(line), file));
	fclose(file);
	return strtoll(line + strlen("rchar:"), NULL, 10);
}

static void
zeroed_files_are_not_loaded(void)
{
	const off_t file_bytes = 1 << 20;
	struct flight_reader *reader;
	long long before;
	char directory[SCRATCH_BYTES], path[SCRATCH_BYTES + 64];
	int i;

	scratch_make(directory, "flight");
	for (i = 1; i <= 5; i++) {
		snprintf(path, sizeof(path), "%s/%08d-1790000100000.flight",
		    directory, i);
		close(open(path, O_WRONLY | O_CREAT, 0600));
		CU_ASSERT_EQUAL(truncate(path, file_bytes), 0);
	}
	before = bytes_read();
	CU_ASSERT_EQUAL_FATAL(flight_reader_open(&reader, directory), 0);
	CU_ASSERT_EQUAL(flight_reader_next(reader), 0);
	CU_ASSERT_EQUAL(flight_reader_damaged(reader), 5);
	CU_ASSERT_TRUE(bytes_read() - before < file_bytes);
	flight_reader_close(reader);
	scratch_remove(directory);
}

static const struct suite_test tests[] = {
	{ "zeroed files are not loaded", zeroed_files_are_not_loaded },
};

SUITE_MAIN("flight log cost", tests)
