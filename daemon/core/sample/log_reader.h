/* Request log lines from the local effector; see log_request.h. */
#ifndef DROVER_CORE_LOG_READER_H
#define DROVER_CORE_LOG_READER_H

#include <limits.h>

#include <jansson.h>
#include <uv.h>

struct log_reading;

struct log_reader {
	uv_loop_t		*loop;
	char			 path[PATH_MAX];
	struct log_reading	*readings;	/* requests in progress */
};

/* Called with the JSON response, or with NULL if there was none. */
typedef void	log_reader_done(void *context, const char *json);

void	log_reader_start(struct log_reader *reader, uv_loop_t *loop,
	    const char *runtime_directory);
/* Send a request. done is called exactly once, possibly before this returns. */
void	log_reader_ask(struct log_reader *reader, const json_t *request,
	    log_reader_done *done, void *context);
/* Fail all pending requests.  The caller must then run the loop. */
void	log_reader_stop(struct log_reader *reader);

#endif
