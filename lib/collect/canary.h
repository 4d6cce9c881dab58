/*
 * Canaries.  A canary is a request for a few tokens that drover itself sends
 * to a model server.  It is the only proof that the engine works, because
 * /health still responds when the engine hangs (vllm#39863, ollama#15950).
 * The prompt needs no template, and almost any model can continue it.  A model
 * that cannot generate text is asked for an embedding of the prompt instead.
 *
 * A canary goes only to a loaded model.  It never makes a server load or wake
 * a model, and canary_stay.h keeps it from holding one in memory.  Canaries are
 * sent one at a time over a separate connection.  A late one counts as failed
 * but stays pending, so that at most one is queued on a hung server.
 *
 * All functions must be called from the loop's thread.
 */
#ifndef DROVER_COLLECT_CANARY_H
#define DROVER_COLLECT_CANARY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <uv.h>

#include "collect/sample.h"
#include "http/http_url.h"
#include "replica/model_name.h"

#define CANARY_PROMPT	"1, 2, 3, 4, 5, 6,"
#define CANARY_TOKENS	16
/* Minimum time between two canaries. */
#define CANARY_PAUSE_MS	5000
/* Parameters of canary_extra_ms(). */
#define CANARY_REST_FACTOR	250
#define CANARY_REST_MIN_MS	60000
#define CANARY_REST_MAX_MS	600000

enum canary_outcome {
	CANARY_OUTCOME_NONE,	/* none yet, or inconclusive */
	CANARY_OUTCOME_GOOD,	/* tokens were generated */
	CANARY_OUTCOME_FAILED,	/* error or timeout */
	CANARY_OUTCOME_WRONG	/* garbled output twice in a row */
};

/* The model to send a canary to, and its current settings. */
struct canary_question {
	char				model[MODEL_NAME_BYTES];
	/* For the request. */
	char				id[MODEL_ID_BYTES];
	double				context_tokens;	/* NaN if unknown */
	/* When the model will be unloaded, in UNIX time, or 0. */
	int64_t				expires_ns;
	bool				several;	/* multi-model server */
	bool				is_marked;	/* see log_path.h */
	bool				identifies;	/* see identity.h */
	enum drover_backend_kind	kind;
};

struct canary;
struct canary_stays;

int	canary_open(struct canary **canary, uv_loop_t *loop,
	    const struct http_url *url);
/* Close the canary.  Memory is freed once its handles are closed. */
void	canary_close(struct canary *canary);
/* See http_client_key(). */
void	canary_key(struct canary *canary, const char *key);

/*
 * Send a canary.  Returns -EBUSY if one is pending or has just ended, -ENOTSUP
 * if the server has rejected canaries since the last canary_forget(), or
 * -EINVAL if there is no suitable model or it may not be tested now.
 */
int	canary_ask(struct canary *canary,
	    const struct canary_question *question, uint64_t timeout_ms);
/* Abandon the canary that is waiting, if any, without recording an outcome. */
void	canary_cancel(struct canary *canary);
/* Forget that the server rejected canaries, for example after a restart. */
void	canary_forget(struct canary *canary);

/* Return the limits on the canaries for each model, which the canary owns. */
struct canary_stays *canary_get_stays(struct canary *canary);
/*
 * Check whether the model is past the expiry time that its clients have set,
 * when a canary would keep it loaded.  Ollama renews that time only when the
 * model's last request ends.
 */
bool	canary_is_withheld(const struct canary *canary,
	    const struct canary_question *question);

/*
 * Return true, once, if a canary that was to identify the weights has ended.
 * If it has succeeded, store its probe and model, unless "probe" is NULL,
 * which means that the server may have been replaced.
 */
bool	canary_take_probe(struct canary *canary, char *probe, char *model);
bool	canary_is_pending(const struct canary *canary);
/* Check whether a canary is past its timeout and still unanswered. */
bool	canary_is_late(const struct canary *canary);
/* Return the model that canary_outcome() is about, or "". */
const char *canary_model(const struct canary *canary);
/*
 * Return the number of consecutive canaries for that model that got an error
 * response, and set *message to the last error.
 */
unsigned int canary_errors(const struct canary *canary, const char **message);
/* Check whether the server has rejected a canary since canary_forget(). */
bool	canary_is_refused(const struct canary *canary);
/* Return true if a second canary must confirm a garbled response. */
bool	canary_is_in_doubt(const struct canary *canary);
/*
 * Return the last outcome.  *at_ms is set to the start of a failed canary or
 * the end of any other, in CLOCK_BOOTTIME.
 */
enum canary_outcome canary_outcome(const struct canary *canary, int64_t *at_ms);
/* Return the time of the outcome as UNIX time, or 0 if there is none. */
int64_t	canary_wall_ns(const struct canary *canary);
/*
 * Return how much longer than interval_ms to wait after a canary that took
 * took_ms, so that routine canaries use at most 0.4% of a slow server's time.
 * An interval below a minute is never extended.  This is a pure function.
 */
uint64_t canary_extra_ms(uint64_t interval_ms, uint64_t took_ms);
/* Return the duration of the last canary if it succeeded, or else 0. */
uint64_t canary_took_ms(const struct canary *canary);
/* Return the socket, to exclude it from connection counts, or -1. */
int	canary_socket(const struct canary *canary);

/*
 * Classify the body of a 200 response.  This is a pure function.  The result
 * is WRONG if the body is not a completion, has no tokens, or repeats a single
 * character, which is what a model produces when its values have become NaN.
 */
enum canary_outcome canary_judge_response(const char *body, size_t length);

#endif
