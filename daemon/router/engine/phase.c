#include "router/engine/phase.h"

#include <stddef.h>

#include "process/log.h"
#include "router/engine/request.h"
#include "router/engine/worker.h"

static const char *const phase_names[PHASES] = {
#define PHASE(NAME, name, handler)	name,
#include "router/engine/phases.def"
#undef PHASE
};

void
phase_enter(struct request *request, enum request_phase phase)
{
	if (phase != request->phase)
		log_debug("%s: phase %s -> %s", request->id,
		    phase_names[request->phase], phase_names[phase]);
	request->phase = phase;
}

void
phase_run(struct request *request, enum request_phase phase)
{
	const struct phase_handler *handler;

	while (phase < PHASES) {
		phase_enter(request, phase);
		handler = &request->worker->router->phases[phase];
		phase = handler->run == NULL ? PHASE_AGAIN :
		    handler->run(request);
		if (phase == PHASE_NEXT)
			phase = request->phase + 1;
	}
}
