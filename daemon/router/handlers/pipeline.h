/* The handlers of all request phases, for router->phases. */
#ifndef DROVER_ROUTER_HANDLERS_PIPELINE_H
#define DROVER_ROUTER_HANDLERS_PIPELINE_H

#include "router/engine/phase.h"

extern const struct phase_handler pipeline_phases[PHASES];

#endif
