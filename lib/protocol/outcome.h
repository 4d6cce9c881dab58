/*
 * Classifies a response by what it shows about the backend.  A server that
 * reports an error in its API's format is working, and the scheduler decides
 * who is at fault (blame.h).  A response that is truncated, or that has an
 * error after the first tokens, is a failure whatever its status.  Does no
 * I/O.
 */
#ifndef DROVER_PROTOCOL_OUTCOME_H
#define DROVER_PROTOCOL_OUTCOME_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "protocol/json_index.h"
#include "schedule/schedule.h"

/* Longer error bodies are truncated. */
#define OUTCOME_BYTES_MAX	((size_t)64 << 10)

/*
 * Check whether a response with this status must be buffered, because only its
 * body shows whether the backend is at fault.
 */
bool	outcome_is_held(int status);
/* Classify such a response from its complete body. */
enum ticket_outcome outcome_of_error(int status, const char *body,
	    size_t length);
/*
 * Classify the first bytes of a 200 response.  Returns TICKET_DONE if nothing
 * is wrong so far, TICKET_ERROR if it starts with an error, or TICKET_FAILED
 * if it should be JSON but is not.
 */
enum ticket_outcome outcome_of_start(bool json, const char *bytes,
	    size_t length);
/*
 * Classify a finished stream from its last bytes.  TICKET_NEUTRAL means that
 * the request was at fault, or that the model repeated itself and Ollama
 * stopped it, which it does without a final line.
 */
enum ticket_outcome outcome_of_stream(const char *tail, size_t length);

enum finish_reason {
	FINISH_NORMAL,
	FINISH_LENGTH,	/* at the token limit or the end of the context */
	FINISH_FAILED
};

/* The message for a failure that has only a finish reason. */
#define OUTCOME_ABORTED	"the server aborted the response"

/* Classify the finish_reason of a choice in the OpenAI API. */
enum finish_reason outcome_finish_reason(const char *word);
/* Check part of a response for a finish reason that means a failure. */
bool	outcome_was_aborted(const char *bytes, size_t length);
/* Check whether any choice in part of a response has a finish reason. */
bool	outcome_has_finish(const char *bytes, size_t length);
/* Check the end of a response for a sign that a token limit has ended it. */
bool	outcome_reached_limit(const char *bytes, size_t length);
/* Extract the error message as one line, or "" if there is none. */
void	outcome_message(const char *body, size_t length, char *message,
	    size_t size);
/* Check whether a stream that is still open has sent its successful end. */
bool	outcome_is_final(const char *path, const char *tail, size_t length);
/* Like outcome_message(), but reduce a traceback to its last line. */
void	outcome_summary(const char *body, size_t length, char *message,
	    size_t size);
/* Like outcome_message(), for the last bytes of a stream. */
void	outcome_last_message(const char *tail, size_t length, char *message,
	    size_t size);
/* Recognize the error that LM Studio sends with status 200 instead of 404. */
bool	outcome_is_unknown_path(const char *bytes, size_t length);

/*
 * Recognize the errors with which a healthy server declines a request that
 * another replica might accept.  Does no I/O.
 */

/*
 * Classify an error response.  Stores the missing capability, or the largest
 * number of tokens that the message mentions, in *demanded.
 */
enum ticket_declined decline_parse(int status, const char *body, size_t length,
	    uint32_t *demanded);
/* Check whether llama.cpp reports that the context of all slots is full. */
bool	decline_is_exhaustion(const char *message);
/* Check whether the token limit, not the prompt, exceeds the context. */
bool	decline_is_for_limit(const char *body, size_t length);
/* Return the delay in a Retry-After header line in ms, or 0. */
int64_t	decline_retry_after_ms(const char *lines, size_t length);

/*
 * Recognize the errors with which servers report that they cannot load a
 * model, and the request options that can provoke them.  No I/O is done here.
 */

/* The options of a request that change how Ollama loads a model. */
struct load_options {
	uint64_t	key;		/* hash of the options, or 0 */
	bool		demanding;	/* the options could make a load fail */
};

struct load_options load_options_parse(const struct json_index *body);
/*
 * Describe an error response, whose body may be JSON, a stream or plain text.
 * The message is one valid line, and is never empty.
 */
void	load_error_parse(struct ticket_error *error, int status,
	    const char *body, size_t length, bool demanding);
/* Check whether Ollama found its runner dead before passing a request on. */
bool	load_error_is_unreached(const struct ticket_error *error,
	    bool was_loaded);

#endif
