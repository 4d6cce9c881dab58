/*
 * Forwards a request to a backend and relays the response.  The scheduler
 * selects a backend for the request's ticket, and another if the first fails
 * before anything has reached the client.  A request from a peer is pinned to
 * the backend named in its headers.
 *
 * If the first backend is unusually slow to start, the request is also sent to
 * a second one (router.hedging).  It then has two forwards, each with its own
 * ticket.  The first to deliver a byte wins, and the other is cancelled.
 *
 * If a backend fails in the middle of a response that another can continue
 * (router.resume), the ticket moves there and the client sees one stream.
 * Without another backend, the request waits for a lost one to come back.
 */
#ifndef DROVER_ROUTER_PROXY_FORWARD_H
#define DROVER_ROUTER_PROXY_FORWARD_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "protocol/token_count.h"
#include "schedule/schedule.h"

struct buf;
struct request;

/*
 * The end of a response is kept for its last event.  The size is chosen so
 * that a forward fits in WORKER_BLOCK_BYTES.
 */
#define FORWARD_TAIL_BYTES	800
/* The size of a small read, whose filtered output still fits in 4 KiB. */
#define FORWARD_READ_BYTES	((size_t)3 << 10)
/* How long a peer's request waits for a slot before it is rejected. */
#define FORWARD_PEER_WAIT_MS	250

struct forward_adapter;
struct resume;
struct upstream_events;
struct upstream_request;
struct usage_filter;
struct held_output;
struct worker;

/* How an error can be added to a response that has stalled. */
enum forward_stall {
	FORWARD_STALL_NONE, /* not stalled, or the connection must be aborted */
	FORWARD_STALL_LINES,	/* as a line of JSON */
	FORWARD_STALL_EVENTS	/* as a server-sent event */
};

/* What the last backend would have ignored in the request. */
enum forward_loss {
	FORWARD_LOSS_NONE,
	FORWARD_LOSS_TOOLS,
	FORWARD_LOSS_THINKING,
	FORWARD_LOSS_STOPS
};

struct forward {
	/*
	 * The fields used for every token and sweep come first; see struct
	 * request.
	 */
	struct request	*request;
	struct usage_filter *usage;	/* NULL if nothing is filtered */
	struct resume	*resume;	/* NULL if not resumable */
	struct held_output *check;	/* NULL unless output is held back */
	uint64_t	 progress_ms;	/* last stream progress, in loop time */
	struct activity	 activity;	/* detects stream progress */
	struct repeats	 repeats;	/* counts tokens and repeats */
	uint16_t	 tail_at;	/* next write position */
	uint16_t	 tail_bytes;
	bool		 direct;	/* bypasses the scheduler */
	bool		 in_remote_cluster;	/* goes to a remote cluster */
	bool		 is_error;	/* the response is a backend error */
	bool		 streams;	/* the response is a stream */
	bool		 began;		/* the first token was reported */
	bool		 paused;
	bool		 held;		/* paused since the last sweep */
	struct upstream_request	*outgoing;	/* NULL while queued */
	struct worker	*worker;
	struct ticket	*ticket; /* the request's, or its own if hedged */
	struct forward	*rival;		/* the other hedged forward, or NULL */
	/* The ticket's state as last returned under the dispatch mutex. */
	enum ticket_state decision;
	bool		 ended;
	bool		 is_hedge;
	bool		 busy;
	bool		 no_backend;	/* the peer's backend is down */
	bool		 failed_on_peer; /* it has failed during the request */
	bool		 framed; /* the stream is NDJSON or SSE */
	bool		 json;
	bool		 cannot_resume;
	bool		 probing;	/* a resume probe is in flight */
	bool		 key_rejected;	/* the backend rejects drover's key */
	bool		 lacks_api;	/* some backend needs a translation */
	bool		 awaits;	/* see forward_await() */
	uint8_t		 loss;		/* enum forward_loss */
	uint8_t		 probed;	/* the next enum resume_probe */
	uint8_t		 stall;		/* enum forward_stall */
	int		 status;
	uint32_t	 earlier_tokens;
	unsigned int	 kind;		/* the API, such as SCHEDULE_OLLAMA */
	struct forward_adapter *adapter;	/* NULL if not adapted */
	char		*attempt_body;	/* request body for this attempt only */
	char		*body;		/* replaces the client's body */
	size_t		 body_bytes;
	/* The response head, held until the first part of the body arrives. */
	char		*lines;
	size_t		 lines_bytes;
	int64_t		 length;
	char		*patch_text; /* replacement text for the body patch */
	char		*error;		/* error body */
	size_t		 error_bytes;
	/*
	 * The last bytes of the response, in a ring buffer.  It must be the
	 * last field, because forward_create() does not clear it.
	 */
	char		 tail[FORWARD_TAIL_BYTES];
};

/*
 * Attach a forward to a request.  A non-NULL body replaces the client's body,
 * and the forward takes ownership of it.  If memory runs out, rejects the
 * request and returns NULL.
 */
struct forward *forward_create(struct request *request, char *body,
	    size_t length);
/* Cancel and free a forward, which may be NULL. */
void	forward_free(struct forward *forward);

/*
 * These functions are internal to the forward*.c files.
 *
 * forward_request.c: send the request to the ticket's backend.  Returns false
 * if it is unreachable.
 */
bool	forward_send(struct forward *forward);
/* Store the model name to send to a backend whose replica has this ID. */
void	forward_choose_name(char name[MODEL_ID_BYTES], const char *requested,
	    const char *id, bool ollama);
/*
 * Check whether drover sends its own key to the backend.  The client's key is
 * never sent.
 */
bool	forward_sends_key(const struct forward *forward);
/* Hide that key in the backend's error, which is about to be passed on. */
void	forward_mask_key(struct forward *forward);
/* Remove the client's data from a backend's message; see redact_message(). */
void	forward_redact(const struct forward *forward, char *message,
	    size_t size);
/* forward_error.c: append to the error body, up to OUTCOME_BYTES_MAX. */
void	forward_save_error(struct forward *forward, const char *bytes,
	    size_t length);
/* Classify a response that was not relayed to the client. */
enum ticket_outcome forward_classify_error(const struct forward *forward);
/* Log the saved error, and settle the status and body that the client gets. */
void	forward_prepare_error(struct forward *forward);
/* Check for an error that is relayed at once, but also saved for the log. */
bool	forward_observes_error(const struct forward *forward);
/* Record such an error at its end.  Redaction needs the request's body. */
void	forward_record_observed_error(struct forward *forward);
/*
 * Return the name of the known error in the held response, or at the end of the
 * stream if is_late is set.  Returns NULL if the catalogue has no such error.
 */
const char *forward_name_error(const struct forward *forward, bool is_late);
/* Keep that name and the redacted message for the request's log entry. */
void	forward_keep_error(struct request *request, const char *name,
	    const char *quotation);
/*
 * Classify the error that ends a stream, and keep its facts for the request's
 * log entry.  Stores the redacted message, or "" if there is none.
 */
void	forward_record_late_error(struct forward *forward, char *message,
	    size_t size);
/* forward_response.c: the response callbacks, whose context is the forward. */
extern const struct upstream_events forward_events;
/* Fingerprint the request body, which must happen before it is freed. */
void	forward_record_shape(struct forward *forward);
/* Reset the response state before trying another backend. */
void	forward_reset(struct forward *forward);
/*
 * Send the last backend's error to the client, when no other backend is left.
 */
void	forward_reply_error(struct forward *forward);
/* Report that the backend rejects drover's key, which the client cannot fix. */
void	forward_refuse_key(struct forward *forward);
/* forward.c: the response has started, so cancel the other hedged forward. */
void	forward_end_hedge(struct forward *forward);
/* Try another backend.  The upstream request must already have ended. */
void	forward_retry(struct forward *forward, enum ticket_outcome outcome);
/* Handle a failure of the upstream request.  The context is the forward. */
void	forward_failed(void *context, bool unreached, const char *why);
/* Stop the upstream request, and handle that as a failure. */
void	forward_abort(struct forward *forward, const char *why);
/* Return the number of tokens that the current backend has generated. */
uint32_t forward_token_count(const struct forward *forward);
/*
 * Count a stream as complete if its client has left after the final event, but
 * before the end of the HTTP response, as Codex does.  Likewise, record the
 * error after which the client of an unscheduled request, such as a push, left.
 */
void	forward_accept_delivered(struct forward *forward);
/* Abort a response that cannot be resumed. */
void	forward_interrupt(struct forward *forward, const char *why);

/* forward_incomplete.c: give up on a response whose backend is hung. */
void	forward_stalled(struct forward *forward);
/* End a response that has started, because an operator has cancelled it. */
void	forward_cancel(struct forward *forward);
/* Let the stream end normally after its error, if it is between two lines. */
void	forward_note_format(struct forward *forward);
/* End the response so that the client can tell that it is incomplete. */
void	forward_end_incomplete(struct forward *forward, const char *why);
/*
 * After the end of a backend's stream, add an error if the stream has stopped
 * short without one, or has one in a form that the client ignores.
 */
void	forward_frame_error(struct forward *forward);

/*
 * forward_outage.c: when no backend or fallback is left, let the request wait
 * for a server that is coming back.  Returns true if there is a new decision.
 */
bool	forward_await(struct forward *forward);
/* End that wait if droverd is stopping.  Returns true if the request ended. */
bool	forward_stop_awaiting(struct forward *forward);

/* forward_resume.c: start recording a new response, if it can be resumed. */
void	forward_resume_begin(struct forward *forward);
/*
 * Record stream data, and return the bytes to send to the client.  Returns NULL
 * on failure, in which case the forward may have been freed.
 */
const char *forward_resume_record(struct forward *forward, const char *bytes,
	    size_t *length);
/* Return the data that is still held back at the end of the stream. */
const char *forward_resume_rest(struct forward *forward, size_t *length);
/*
 * Resume an interrupted response on another backend, or on the same one.
 * Returns false if that is not possible.
 */
bool	forward_resume(struct forward *forward, enum ticket_outcome outcome,
	    const char *why);
/* Check whether forward_resume() would succeed, without changing anything. */
bool	forward_can_resume(const struct forward *forward);
/*
 * At the end of a stream, resume it if it is incomplete.  Returns false if it
 * is complete or cannot be resumed.
 */
bool	forward_resume_incomplete(struct forward *forward);
/*
 * Replace the request with a probe, if it is unknown whether the new backend
 * can resume the response.  Returns false if the backend cannot.
 */
struct upstream;
struct upstream_options;
bool	forward_probe_begin(struct forward *forward,
	    const struct upstream *upstream, struct upstream_options *options);
/*
 * Handle part of the response to a probe, and its end.  If the response is
 * invalid, the request is aborted and forward_probe_part() returns false.
 */
bool	forward_probe_part(struct forward *forward, const char *bytes,
	    size_t length);
void	forward_probe_end(struct forward *forward);

/*
 * forward_charge.c: compute the charge when the response is complete, or when
 * the request ends before that.  Sets usage.charged if it costs anything.
 */
void	forward_charge(struct forward *forward, bool complete);

/*
 * forward_measure.c: measure the prompt of a request to Ollama, at most once in
 * each attempt, and before its body is freed.
 */
void	forward_measure_prompt(struct forward *forward);
/* Complete that when the response starts, and record a change of context. */
void	forward_record_prompt(struct forward *forward);

/* forward_adapt.c */

/*
 * Check whether the client's Content-Type must be replaced.  Ollama and
 * llama-server read JSON with any type, so clients often send a wrong one.
 */
bool	forward_needs_json_type(const struct forward *forward);
/*
 * Rewrite the body for the backend, after all other changes to it.  Returns
 * false, and sets forward->loss, if the backend would ignore a part of it.
 */
bool	forward_adapt(struct forward *forward, const struct upstream *upstream,
	    struct upstream_options *options);
/* Return the outcome to report after forward_send() has failed. */
enum ticket_outcome forward_unsent_outcome(const struct forward *forward);
/* Reject the request, and name forward->loss as the reason. */
void	forward_refuse_loss(struct forward *forward);
/*
 * After an error response, send the request to the same backend again without
 * what it has refused.  This does not count as an attempt.  Returns false if no
 * change would help.  Otherwise the forward may have been freed.
 */
bool	forward_amend(struct forward *forward);
/* Forget what the current backend has refused. */
void	forward_adapt_end(struct forward *forward);

/* dispatch_ticket.c */

/* Each of these calls the ticket_*() function of the same name. */
enum ticket_state dispatch_submit(struct forward *forward);
void	dispatch_began(struct forward *forward);
void	dispatch_first_token(struct forward *forward);
/*
 * Check whether to abandon the backend, using ticket_check(), and store the
 * outcome to report.  If the response has begun, only report its progress with
 * ticket_goes_on(), and return false.
 */
bool	dispatch_is_lost(struct forward *forward, bool began,
	    enum ticket_outcome *outcome);
/* As schedule_hangs(), for the backend that the request was sent to. */
bool	dispatch_hangs(struct forward *forward);
/* As ticket_end().  Also wakes the requests that can now proceed. */
enum ticket_state dispatch_end(struct forward *forward,
	    enum ticket_outcome outcome, bool again);

/*
 * Respond to a request that was refused as TICKET_FAILING with the error that
 * the backend last returned.
 */
void	dispatch_repeat_error(struct forward *forward);

/* upload.c */

/* Add Content-Length or Transfer-Encoding to the head for the backend. */
void	upload_add_framing(const struct request *request, struct buf *lines);
/* The callback for upstream_options.more, whose context is the forward. */
void	upload_more(void *context);
/* Handle the body and request events of struct httpd_events. */
bool	upload_part(struct request *request, const char *bytes, size_t length);
void	upload_end(struct request *request);

/* load_keeper.c */

/*
 * Take over the upstream request of a departed client, if it is loading a
 * model.
 */
void	load_take_over(struct forward *forward);
/* Load the model on the ticket's Ollama in the background. */
void	load_start(const struct forward *forward);

/* Query the ticket's llama-server for its --models-max in the background. */
void	load_query_limit(const struct forward *forward);

/* Abandons the loads that time out. */
extern const struct router_module load_keeper_module;

/* stored_response.c */

/* Record the backend, if the first bytes of its response contain an ID. */
void	stored_response_record(const struct forward *forward, const char *bytes,
	    size_t length);
/* Check whether this model generated the request's previous_response_id. */
bool	stored_response_continues(const struct request *request,
	    const char *model);
/* Pin the request's ticket to the backend that has its previous_response_id. */
void	stored_response_pin(struct request *request);
/* Forward a request for the response with this ID, or respond with 404. */
void	stored_response_forward(struct request *request, const char *id,
	    size_t length);

#endif
