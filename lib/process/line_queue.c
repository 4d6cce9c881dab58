#include "process/line_queue.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "lib/vec.h"

void
line_queue_init(struct line_queue *queue, size_t limit)
{
	*queue = (struct line_queue){ .limit = limit };
	pthread_mutex_init(&queue->mutex, NULL);
}

void
line_queue_add(struct line_queue *queue, const char *text, size_t length,
    size_t lines)
{
	struct line_batch *batch = &queue->batch;

	pthread_mutex_lock(&queue->mutex);
	if (length == 0 || batch->length >= queue->limit || vec_reserve(
	    &batch->text, &batch->capacity, batch->length + length) != 0) {
		batch->dropped += lines;
	} else {
		memcpy(batch->text + batch->length, text, length);
		batch->length += length;
	}
	pthread_mutex_unlock(&queue->mutex);
}

void
line_queue_give(struct line_queue *queue, char *text, size_t length,
    size_t lines)
{
	struct line_batch *batch = &queue->batch;
	bool adopted;

	pthread_mutex_lock(&queue->mutex);
	adopted = batch->text == NULL && length > 0;
	if (adopted) {
		batch->text = text;
		batch->length = batch->capacity = length;
	}
	pthread_mutex_unlock(&queue->mutex);
	if (adopted)
		return;
	line_queue_add(queue, text, length, lines);
	free(text);
}

struct line_batch
line_queue_drain(struct line_queue *queue)
{
	struct line_batch batch;

	pthread_mutex_lock(&queue->mutex);
	batch = queue->batch;
	queue->batch = (struct line_batch){ 0 };
	pthread_mutex_unlock(&queue->mutex);
	return batch;
}
