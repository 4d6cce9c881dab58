/*
 * A bounded queue of log lines that wait for a writer thread.  Lines that do
 * not fit are dropped and counted.  Any thread may call these functions.
 */
#ifndef DROVER_PROCESS_LINE_QUEUE_H
#define DROVER_PROCESS_LINE_QUEUE_H

#include <pthread.h>
#include <stddef.h>

struct line_batch {
	char	*text;		/* not NUL-terminated */
	size_t	 length, capacity;
	size_t	 dropped;	/* lines that were lost after this text */
};

struct line_queue {
	pthread_mutex_t		mutex;
	struct line_batch	batch;
	size_t			limit;
};

/* Lines are dropped once the queue holds "limit" bytes. */
void	line_queue_init(struct line_queue *queue, size_t limit);
/* Append a text that consists of the given number of complete lines. */
void	line_queue_add(struct line_queue *queue, const char *text,
	    size_t length, size_t lines);
/* Likewise, but take ownership of the text, which often avoids a copy. */
void	line_queue_give(struct line_queue *queue, char *text, size_t length,
	    size_t lines);
/* Empty the queue and return its contents.  The caller frees the text. */
struct line_batch line_queue_drain(struct line_queue *queue);

#endif
