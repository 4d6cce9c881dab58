/*
 * A request on its way to a backend and the answer on its way back: the
 * ticket of the exchange is asked for a backend, and for another one where
 * that fails before anything has reached the client.  What came from the
 * router of another node is pinned by its headers.
 *
 * Where the first backend is unusually slow to begin a second one is asked as
 * well (router.hedging): two forwards of one request, each with its ticket.
 * The first byte decides; who is late is stopped, and the client sees one
 * answer.
 *
 * Where a backend breaks off within an answer that another one can go on with
 * (router.resume) the ticket goes there, and the client sees one stream.
 */
#ifndef DROVER_ROUTER_FORWARD_H
#define DROVER_ROUTER_FORWARD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "router/activity.h"
#include "router/alike.h"
#include "schedule/schedule.h"

/* The end of an answer, where it says how many tokens there were: so much
   that a forward has WORKER_BLOCK_BYTES at most. */
#define FORWARD_TAIL_BYTES	816
/* The router of another node is told so soon that there is no slot. */
#define FORWARD_PEER_WAIT_MS	250

struct upstream_events;
struct upstream_request;
struct request;
struct resume;
struct usage_filter;
struct worker;

/* How an error can be added to a response that has stalled. */
enum forward_stall {
	FORWARD_STALL_NONE,	/* it has not stalled, or must be cut */
	FORWARD_STALL_LINES,	/* as a line of JSON */
	FORWARD_STALL_EVENTS	/* as a server-sent event */
};

struct forward {
	/* First what each token needs, and each sweep: see struct request. */
	struct request	*request;
	struct usage_filter *usage;	/* NULL: the client gets all of it */
	struct resume	*resume;	/* NULL: no other goes on with it */
	uint64_t	 progress_ms;	/* of a stream, in loop time */
	struct activity	 activity;	/* of a stream */
	struct alike	 alike;		/* of one that streams */
	uint16_t	 tail_at;	/* where its next byte goes */
	uint16_t	 tail_bytes;
	bool		 direct;	/* without a ticket */
	bool		 abroad;	/* goes to another cluster */
	bool		 fails;		/* it is an error of the backend */
	bool		 streams;	/* lines or events */
	bool		 began;		/* the schedule knows it */
	bool		 paused;
	bool		 held;		/* it was, since the last sweep */
	struct upstream_request	*outgoing;	/* NULL: it waits */
	struct worker	*worker;
	struct ticket	*ticket;	/* that of the exchange, or its own */
	struct forward	*rival;		/* the other one; NULL */
	struct forward	*woken_next;	/* under the mutex of the dispatch */
	bool		 woken;
	bool		 over;		/* the schedule has its ticket back */
	bool		 second;	/* of two that were asked */
	bool		 busy;
	bool		 marked;	/* and the last line can be told */
	bool		 json;
	bool		 unable;	/* to go on with an answer */
	bool		 asks;		/* resume_question(), */
	bool		 open;		/* and that was the answer */
	bool		 keyless;	/* it refuses the key of drover */
	uint8_t		 stall;		/* enum forward_stall */
	int		 status;
	uint32_t	 earlier;	/* tokens of other backends */
	unsigned int	 kind;		/* of the backend: SCHEDULE_OLLAMA */
	char		*question;
	char		*body;		/* in the place of the client's */
	size_t		 body_bytes;
	/* The head of the answer, until its first part is there. */
	char		*lines;
	size_t		 lines_bytes;
	int64_t		 length;
	char		*context;	/* as context_set() has it */
	char		*error;		/* what it says */
	size_t		 error_bytes;
	/* Goes round, until the answer has ended.  Last: not cleared. */
	char		 tail[FORWARD_TAIL_BYTES];
};

/* A request of the router of another node, for a backend of this one. */
void	forward_peer(struct request *request);
/* One that waited has a backend, or none. */
void	forward_woken(struct forward *forward);
/* The client takes more. */
void	forward_drained(struct forward *forward);
/* Time limits, and whether another backend would do better. */
void	forward_look(struct forward *forward);
/* Ends what is under way; NULL: nothing. */
void	forward_free(struct forward *forward);

/* Between the steps.  forward_request.c: to the backend that the ticket names;
   false: it is not reached. */
bool	forward_send(struct forward *forward);
/* Is that backend shown a key of drover's own?  That of the client never is. */
bool	forward_shows_key(const struct forward *forward);
/* forward_answer.c: what comes back; the context is the forward. */
extern const struct upstream_events forward_events;
/* Another backend will answer. */
void	forward_forget(struct forward *forward);
/* No other backend can help: what the last one said is the answer. */
void	forward_answer_error(struct forward *forward);
/* The same where it refuses the key of drover, which no client can mend. */
void	forward_refuse_key(struct forward *forward);
/* The client sees that the answer has no end. */
void	forward_break(struct forward *forward);
/* forward.c: it answers, and a second backend that was asked is let go. */
void	forward_begins(struct forward *forward);
/* It will not answer, and the request to it is gone: another one may. */
void	forward_give_up(struct forward *forward, enum ticket_outcome outcome);
/* As the event failed(). */
void	forward_failed(struct forward *forward, bool unreached,
	    const char *why);
/* Nobody goes on with it. */
void	forward_break_off(struct forward *forward, const char *why);
/* forward_stall.c: give up on a response whose backend is hung. */
void	forward_stalled(struct forward *forward);
/* End a stalled stream with an error in the format of its API.  Returns false
   if the response has not stalled or cannot carry an error. */
bool	forward_report_stall(struct forward *forward);
/* Tokens of this backend alone. */
uint32_t forward_made(const struct forward *forward);

/* forward_resume.c.  Its answer begins: it may be one to go on with. */
void	forward_keep(struct forward *forward);
/* What of it is for the client; NULL: it has failed, and may be gone. */
const char *forward_take(struct forward *forward, const char *bytes,
	    size_t *length);
/* The same at its end. */
const char *forward_rest(struct forward *forward, size_t *length);
/* The backend has broken off within it.  False: it is none that another one
   could go on with. */
bool	forward_resume(struct forward *forward, enum ticket_outcome outcome,
	    const char *why);
/* It has ended.  False: as it should, or as above. */
bool	forward_goes_on(struct forward *forward);
/* Another backend has been chosen, and may have to be asked first whether it
   can; false: it cannot. */
struct upstream;
struct upstream_options;
bool	forward_asks(struct forward *forward, const struct upstream *upstream,
	    struct upstream_options *options);
/* More of what it says to that comes; false: it is something else, and the
   forward has ended. */
bool	forward_hears(struct forward *forward);
void	forward_heard(struct forward *forward);

#endif
