/*
 * Parses and sums the JSON progress lines that Ollama sends while it pulls or
 * creates a model.  Does no I/O.
 */
#ifndef DROVER_ROUTER_TRANSFER_PROGRESS_H
#define DROVER_ROUTER_TRANSFER_PROGRESS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define PROGRESS_LAYERS_MAX	64
/* An error can contain a whole page from a registry. */
#define PROGRESS_LINE_BYTES_MAX	((size_t)64 << 10)
#define PROGRESS_MESSAGE_BYTES	96

/* Zero it before use. */
struct progress {
	struct progress_layer {
		uint64_t	digest;		/* hash of the digest */
		double		size, done;	/* bytes */
	}		 layers[PROGRESS_LAYERS_MAX];
	size_t		 layer_count;
	/* Includes the newline. */
	char		 line[PROGRESS_LINE_BYTES_MAX];
	size_t		 line_bytes;
	bool		 complete;	/* the line has been returned */
	bool		 too_long;
	char		 message[PROGRESS_MESSAGE_BYTES];
	bool		 success;	/* Ollama reported success */
	bool		 failed; /* Ollama reported an error */
	char		 error[PROGRESS_LINE_BYTES_MAX];
};

/*
 * Consume input up to the end of a line.  Returns true if a line is complete;
 * it stays in progress->line until the next call.  Call this until it returns
 * false.
 */
bool	progress_line(struct progress *progress, const char **bytes,
	    size_t *length);
/*
 * At the end of input, complete a last line that has no newline.  Returns as
 * above.
 */
bool	progress_finish(struct progress *progress);
/* Sum the sizes of all layers so far.  Returns false if there are none. */
bool	progress_bytes(const struct progress *progress, double *size,
	    double *done);

#endif
