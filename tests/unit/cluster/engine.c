/* Check what drover assumes about the linked C-Raft library. */
#include <sys/mman.h>
#include <sys/stat.h>

#include <fcntl.h>
#include <unistd.h>

#include "raft/engine.h"
#include "tests/unit/suite.h"

/* Search the library's own file, because this program has the phrases too. */
static void
library_has_every_phrase(void)
{
	int fd = open(RAFT_LIBRARY_FILE, O_RDONLY | O_CLOEXEC);
	struct stat status = { 0 };
	const char *phrase;
	void *library;
	size_t size;

	CU_ASSERT_FATAL(fd != -1 && fstat(fd, &status) == 0);
	size = (size_t)status.st_size;
	library = mmap(NULL, size, PROT_READ, MAP_PRIVATE, fd, 0);
	CU_ASSERT_FATAL(library != MAP_FAILED);
	for (int i = 0; i < ENGINE_CONDITIONS; i++) {
		phrase = engine_phrase((enum engine_condition)i);
		if (memmem(library, size, phrase, strlen(phrase)) != NULL)
			continue;
		printf("\n%s lacks \"%s\"\n", RAFT_LIBRARY_FILE, phrase);
		CU_FAIL("a phrase is missing");
	}
	munmap(library, size);
	close(fd);
}

static void
library_matches_header(void)
{
	CU_ASSERT(engine_matches_header());
}

static const struct suite_test tests[] = {
	{"the library has every phrase", library_has_every_phrase},
	{"the library matches its header", library_matches_header},
};

SUITE_MAIN("cluster engine", tests)
