/* Assertions, input handling and scratch files for the fuzzers. */
#ifndef DROVER_TESTS_FUZZ_SUPPORT_H
#define DROVER_TESTS_FUZZ_SUPPORT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "tests/fuzz/fuzz.h"

/* Abort with the text of the condition if it is false. */
#define REQUIRE(condition)						\
	((condition) ? (void)0 : fuzz_fail(__FILE__, __LINE__, #condition))
#define IS_TERMINATED(array)	(memchr(array, '\0', sizeof(array)) != NULL)

_Noreturn void fuzz_fail(const char *file, int line, const char *condition);

/* The unread part of an input. */
struct fuzz_input {
	const uint8_t	*data;
	size_t		 size;
};

/* Consume one byte, or return 0 at the end of the input. */
uint8_t	fuzz_byte(struct fuzz_input *input);
/* Consume "size" bytes, or as many as are left. */
struct fuzz_input fuzz_bytes(struct fuzz_input *input, size_t size);
/* Consume the bytes up to the next separator, and the separator itself. */
struct fuzz_input fuzz_part(struct fuzz_input *input, char separator);
/*
 * Return a copy with a final NUL, which the caller frees.  It has no spare
 * bytes, so that ASan detects overruns.
 */
char	*fuzz_text(struct fuzz_input input);

/* Return true if a text is valid UTF-8. */
bool	fuzz_is_utf8(const char *text);
/* Return true if a text has no ASCII control characters. */
bool	fuzz_is_line(const char *text);

/*
 * Change to a new directory, which is removed when the program exits.  The
 * paths on the fuzzer's command line must therefore be absolute.
 */
void	fuzz_enter_scratch(void);
/* Create or replace a file. */
void	fuzz_write_file(const char *path, struct fuzz_input contents);

#endif
