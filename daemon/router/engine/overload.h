/*
 * Keeps a worker useful when it is offered more than its CPU time allows.
 * Without a limit, every request would wait until its client has given up.
 *
 * A busy worker alone is no reason to refuse anything, because clients that
 * wait for their responses are all served.  The worker limits its requests only
 * when it is short of CPU time and requests are being lost as well.
 *
 * A refusal costs CPU time too, so finished requests earn the credit for it.
 * Without credit, the worker closes the connections that it refuses and stops
 * accepting new ones, which leaves the excess to the kernel.
 *
 * Only overload_read_busy_ms() does I/O.  Use the struct on one thread.
 */
#ifndef DROVER_ROUTER_ENGINE_OVERLOAD_H
#define DROVER_ROUTER_ENGINE_OVERLOAD_H

#include <stdbool.h>
#include <stdint.h>

/* The loop's delay that the limit aims for. */
#define OVERLOAD_LAG_MS		200

/* What a worker measures at a sweep. */
struct overload_sample {
	int64_t		now_ms;
	int64_t		lag_ms;		/* how late the sweep is */
	double		busy_ms;	/* from overload_read_busy_ms() */
	unsigned int	in_flight;
	unsigned int	running;	/* in flight, and sent to a backend */
};

/* Zero it before use. */
struct overload {
	unsigned int	limit;		/* on requests in flight; 0: none */
	double		running;	/* a moving average */
	/* The previous sample, if sampled_ms is not 0. */
	int64_t		sampled_ms;
	double		busy_ms;
	double		share;		/* of the time that it was busy */
	/* Since when the worker has been short of CPU time, or 0. */
	int64_t		starved_ms;
	/* Requests that have ended recently, and those that were lost. */
	double		ended, lost;
	double		credit;		/* for refusals and connections */
	int64_t		refused_ms;	/* the last refusal or delay */
};

/*
 * Return the total time for which the calling thread has run or has waited for
 * a CPU, which includes throttling by its control group.
 */
double	overload_read_busy_ms(void);

/*
 * Record a finished request.  It is lost if it has waited in vain: its client
 * has given up, or the queue has refused it.
 */
void	overload_count(struct overload *overload, bool lost);

/* Check whether the next overload_update() uses the sample's busy_ms. */
bool	overload_is_suspected(const struct overload *overload,
	    unsigned int in_flight);
/* Adjust the limit.  Call this at every sweep. */
void	overload_update(struct overload *overload,
	    const struct overload_sample *sample);

enum overload_verdict {
	OVERLOAD_ADMIT,
	OVERLOAD_REFUSE,
	OVERLOAD_CLOSE		/* refuse, and close the connection */
};

struct overload_request {
	int64_t		now_ms;
	unsigned int	in_flight;	/* including this request */
	bool		urgent;		/* it may exceed the limit by half */
};

enum overload_verdict overload_judge(struct overload *overload,
	    const struct overload_request *request);
/* Return true if the worker can afford a new connection, and charge for it. */
bool	overload_accept(struct overload *overload, unsigned int in_flight);

#endif
