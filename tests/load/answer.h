/*
 * The requests and responses of a mock backend.  A response is derived from
 * the id in the prompt, so a client can verify every byte and identify the
 * backend.
 *
 *	load ID TOKENS GAP_MS			the prompt
 *	b001-9f3c21aa b001-07d1e5b2 ...		one token every GAP_MS
 */
#ifndef DROVER_LOAD_ANSWER_H
#define DROVER_LOAD_ANSWER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* A placeholder for a backend's name.  Every name has this length. */
#define ANSWER_ANYBODY		"????"
#define ANSWER_NAME_BYTES	(sizeof(ANSWER_ANYBODY))
#define ANSWER_PART_BYTES	512

struct answer_form;

struct answer {
	const struct answer_form	*form;
	uint64_t			 id;
	uint32_t			 tokens;
	uint32_t			 gap_ms;
	bool				 stream;
	char				 backend[ANSWER_NAME_BYTES];
};

/* Return the format for a path, or NULL if it is not a generation endpoint. */
const struct answer_form *answer_form(const char *path);
const char *answer_type(const struct answer *answer);

/*
 * Write the response part with that index, NUL-terminated.  A stream has one
 * part per token and a final part, and a non-streaming response has only one.
 * Returns the length, or 0 after the last part.
 */
size_t	answer_part(const struct answer *answer, uint32_t index,
	    char part[ANSWER_PART_BYTES]);

/*
 * Write a request body whose prompt is padded with filler bytes.  Returns the
 * length, or -1 if it does not fit.
 */
int	answer_ask(const struct answer *answer, const char *model,
	    size_t filler, char *body, size_t size);
/* Parse the id, token count, gap and stream flag from a request body. */
void	answer_read(struct answer *answer, const char *body);

#endif
