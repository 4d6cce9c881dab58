/*
 * Separates a server's own words in an error message from a prompt or response
 * that it repeats.  No function does I/O or keeps state.
 */
#ifndef DROVER_LIB_ERROR_WORDS_H
#define DROVER_LIB_ERROR_WORDS_H

#include <stdbool.h>
#include <stddef.h>

/* The characters that end a path, an address or a similar token. */
#define ERROR_TOKEN_ENDS	" \t\"'`,;()[]{}<>"

struct word_filter {
	/* The text before this offset is kept. */
	size_t		 start;
	bool		 keeps_paths;
	/* If set, returns true for further words to keep. */
	bool		(*is_public)(const void *context, const char *word,
			    size_t length);
	const void	*context;
};

/*
 * Replace the words that are not in error_words.def with "[...]", in a buffer
 * of the given size.  Options, sizes and short numbers are kept.
 */
void	error_words_filter(char *text, size_t size,
	    const struct word_filter *filter);
/* Return true if a quotation mark or bracket opens at this place in a text. */
bool	error_words_starts_quotation(const char *text, const char *at);
/*
 * If the message is known to repeat a model's output, return the start of that
 * output.  Otherwise return NULL.
 */
const char *error_words_find_output(const char *text);
/* Replace such output, and all that follows it, with "[...]". */
void	error_words_cut_output(char *text, size_t size);

#endif
