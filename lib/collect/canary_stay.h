/*
 * Keeps canaries from holding a model in memory.  Every request restarts the
 * timer after which a server unloads an idle model, and no parameter avoids
 * that: Ollama would apply a shorter keep_alive to the clients' later requests
 * too.  The canaries that a model gets between two uses by clients are
 * therefore limited.  The functions do no I/O and read no clock.
 */
#ifndef DROVER_COLLECT_CANARY_STAY_H
#define DROVER_COLLECT_CANARY_STAY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "backend/backend_models.h"

#define CANARY_STAYS_MAX	16
/* Ollama has set a model's expiry time this long after a request has ended. */
#define CANARY_STAY_SETTLE_MS	2000

/* The models that no client has used since a canary; zero it before use. */
struct canary_stays {
	struct canary_stay {
		uint64_t	model;
		/* Expiry times before the first canary, and as last listed. */
		int64_t		limit_ns, expires_ns;
		/* The start of the first canary, and the end of the last. */
		uint64_t	first_ms, ended_ms;
		bool		pending;
		/* expires_ns includes the effect of the last canary. */
		bool		settled;
		/* Nothing has cast doubt on the last canary's result. */
		bool		current;
		bool		passed;
		bool		answered;
		bool		has_worked;	/* since the last canary */
	}	list[CANARY_STAYS_MAX];
	size_t	count;
};

/* Record the start of a canary.  expires_ns is 0 if the server reports none. */
void	canary_stay_begin(struct canary_stays *stays, const char *model,
	    int64_t expires_ns, uint64_t now_ms);
/* Record the end of the canary, and whether the server responded to it. */
void	canary_stay_end(struct canary_stays *stays, bool answered, bool passed,
	    uint64_t now_ms);
/*
 * Compare the records with the models that a poll at polled_ms has listed.  An
 * expiry time that no canary explains shows that a client has used the model.
 */
void	canary_stay_compare(struct canary_stays *stays,
	    const struct model_list *models, uint64_t polled_ms);
/* Lift the limits of a model, or of all models if it is NULL. */
void	canary_stay_forget(struct canary_stays *stays, const char *model);
/* Let the models that have passed a canary get one more. */
void	canary_stay_doubt(struct canary_stays *stays);

/*
 * Likewise while a request is running, since it can hang long after a canary
 * has passed.  "is_working" means that the only loaded model is computing.  An
 * old result lapses only after such work, which shows that the model is in use.
 */
void	canary_stay_age(struct canary_stays *stays, bool is_working,
	    uint64_t now_ms);

/* Check whether a model has had a canary since a client last used it. */
bool	canary_stay_is_tested(const struct canary_stays *stays,
	    const char *model);
/*
 * Return the time at which a model would expire without the canaries, given its
 * listed expiry time.  No canary may follow it, so all of them together add at
 * most one keep-alive time.
 */
int64_t	canary_stay_limit_ns(const struct canary_stays *stays,
	    const char *model, int64_t expires_ns);
/*
 * Check whether a canary would only repeat a result.  A success is not
 * repeated.  If the server may have a timer that it does not report, the pause
 * after an invalid response keeps doubling, so that the timer can run out.
 */
bool	canary_stay_rests(const struct canary_stays *stays, const char *model,
	    bool hides_timer, uint64_t now_ms);

#endif
