/* Lets a test check that a call leaves no descriptor open. */
#ifndef DROVER_TESTS_DESCRIPTORS_H
#define DROVER_TESTS_DESCRIPTORS_H

#include <fcntl.h>

#define DESCRIPTORS_MAX	1024

/* The kernel assigns the lowest free number, so a leak shows among these. */
static inline int
descriptors_count(void)
{
	int count = 0;

	for (int fd = 0; fd < DESCRIPTORS_MAX; fd++)
		count += fcntl(fd, F_GETFD) != -1;
	return count;
}

#endif
