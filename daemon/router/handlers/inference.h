/* The phases that prepare an inference request; see engine/phases.def. */
#ifndef DROVER_ROUTER_HANDLERS_INFERENCE_H
#define DROVER_ROUTER_HANDLERS_INFERENCE_H

#include "router/engine/phase.h"

enum request_phase inference_parse(struct request *request);
enum request_phase inference_resolve(struct request *request);
enum request_phase inference_unload(struct request *request);
enum request_phase inference_fill_ticket(struct request *request);
enum request_phase inference_translate(struct request *request);

#endif
