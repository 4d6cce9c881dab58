/*
 * Estimates how long the direct requests for one model may run before the
 * server's log shows progress again.  The log has a line for each batch of a
 * prompt, but none for the first hundred tokens of a response.  Does no I/O.
 */
#ifndef DROVER_CORE_SAMPLE_LOGGED_WORK_H
#define DROVER_CORE_SAMPLE_LOGGED_WORK_H

#include "collect/backend.h"
#include "serverlog/request_report.h"

/*
 * The prompt length at which the cost of attention roughly halves the average
 * processing speed.
 */
#define SLOWDOWN_TOKENS	16384.0

/* Zero it before use. */
struct logged_work {
	/* The requests that the engine has begun and not finished. */
	unsigned int	requests;
	double		needed_s;	/* NaN if the speeds are unknown */
	/* The request that has advanced last, and when it was last listed. */
	int64_t		id, advanced_ns, listed_ms;
	bool		is_listed;	/* in this tick */
	/* Tokens per second or 0, and the share of the model then on a GPU. */
	double		prompt_speed, output_speed, gpu_share;
};

/* Forget the speeds if the model is now loaded differently. */
void	logged_work_place(struct logged_work *work,
	    const struct backend_model *model);
/* Take the speeds from a request that has been served. */
void	logged_work_measure(struct logged_work *work,
	    const struct request_report *report);
/*
 * At each tick, pass the requests for any model that have ended, call
 * logged_work_begin(), and add the running requests for this model.
 */
void	logged_work_end(struct logged_work *work,
	    const struct request_report *report);
void	logged_work_begin(struct logged_work *work,
	    const struct backend_status *status);
/* Returns true if the request is new or has advanced. */
bool	logged_work_add(struct logged_work *work,
	    const struct request_report *report, int64_t now_ms);

#endif
