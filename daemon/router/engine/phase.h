/* The phases of a request (phases.def), and the code that runs them. */
#ifndef DROVER_ROUTER_ENGINE_PHASE_H
#define DROVER_ROUTER_ENGINE_PHASE_H

struct request;

enum request_phase {
#define PHASE(NAME, name, handler)	PHASE_##NAME,
#include "router/engine/phases.def"
#undef PHASE
	PHASES,

	/* A handler returns one of these, or the phase to continue at. */
	PHASE_NEXT,	/* continue with the following phase */
	PHASE_AGAIN,	/* waiting; an event will continue or end the request */
	PHASE_DONE	/* the request has ended, or a handler has taken over */
};

struct phase_handler {
	/* NULL if the phase only waits. */
	enum request_phase	(*run)(struct request *request);
};

/*
 * Run a request from the given phase until a handler returns PHASE_AGAIN or
 * PHASE_DONE.  The request may have been freed when this returns.  Passing
 * either of those two values does nothing.
 */
void	phase_run(struct request *request, enum request_phase phase);
/* Record and log a change of phase, without running its handler. */
void	phase_enter(struct request *request, enum request_phase phase);

#endif
