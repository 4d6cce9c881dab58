/*
 * An asynchronous API client. A worker thread sends the requests in order and
 * signals a descriptor when a response is ready. No function blocks on the
 * network; asker_close() waits only for the thread to exit.
 *
 * The connection is opened for the first request and reopened after a failure,
 * which also rereads the token file. All functions must be called from the same
 * thread.
 */
#ifndef DROVER_VERB_ASKER_H
#define DROVER_VERB_ASKER_H

#include "client.h"

#define ASKER_REQUESTS_MAX	8	/* active plus queued */

struct asker;

struct asker_request {
	/* chosen by the caller to match responses */
	uint32_t	 number;
	const char	*method;
	const char	*target;
	const char	*body;		/* NULL if there is no body */
};

struct asker_answer {
	uint32_t		number;
	enum client_fault	fault;
	bool			sent;	/* see struct api_client */
	char			problem[CLIENT_COMPLAINT_BYTES];
	struct answer		answer;
};

/*
 * Start the worker. The strings in "place" must stay valid until asker_close().
 * Returns 0, or a negative errno with *asker set to NULL.
 */
int	asker_open(struct asker **asker, const struct client_place *place,
	    uint32_t timeout_ms);
/*
 * Stop the worker. droverd may still execute a request that was already sent.
 */
void	asker_close(struct asker *asker);

/* Return a descriptor that signals a response, or -1 if asker is NULL. */
int	asker_descriptor(const struct asker *asker);
/* Queue a copy of a request. Returns 0, -ENOMEM, or -EBUSY if full. */
int	asker_ask(struct asker *asker, const struct asker_request *request);
/* Cancel a request and discard its response. */
void	asker_drop(struct asker *asker, uint32_t number);
/*
 * Take the next response, or return false if none is ready. The caller must
 * release answer->answer, even if the request failed.
 */
bool	asker_receive(struct asker *asker, struct asker_answer *answer);

#endif
