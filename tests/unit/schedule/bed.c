#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "tests/unit/schedule/bed.h"

void
bed_make(struct bed *bed, size_t backends)
{
	size_t i;

	memset(bed, 0, sizeof(*bed));
	bed->now_ms = 1000000;
	bed->rule = (struct schedule_rule){
		.model = "*", .policy = SCHEDULE_AUTO,
		.ttft_ms = 1000, .tpot_ms = 60
	};
	bed->options = (struct schedule_options){
		.rules = &bed->rule, .rule_count = 1, .node = "here",
		.zone = "", .queue_ms = 30000, .breaker_failures = 10,
		.breaker_reset_ms = 30000, .breaker_trials = 3
	};
	bed->backend_count = bed->model_count = backends;
	for (i = 0; i < backends; i++) {
		struct schedule_backend *backend = &bed->backends[i];

		snprintf(backend->node, sizeof(backend->node), "here");
		snprintf(backend->name, sizeof(backend->name), "%c",
		    (char)('a' + i));
		backend->kind = SCHEDULE_OLLAMA;
		backend->in_service = true;
		backend->slots = 2;
		backend->memory_free = NAN;
		backend->canary_ms = INT64_MIN;
		snprintf(bed->models[i].name, sizeof(bed->models[i].name),
		    "tiny:latest");
		bed->models[i].backend = (uint32_t)i;
		bed->models[i].loaded = true;
		bed->models[i].size = NAN;
	}
	if (schedule_make(&bed->schedule, &bed->options, 1) != 0)
		abort();
	bed_take(bed);
}

void
bed_free(struct bed *bed)
{
	schedule_free(bed->schedule);
}

void
bed_take(struct bed *bed)
{
	if (schedule_change(bed->schedule, &bed->options) != 0 ||
	    schedule_table(bed->schedule, bed->backends, bed->backend_count,
	    bed->models, bed->model_count, bed->now_ms) != 0)
		abort();
}

struct ticket
bed_ticket(void)
{
	return (struct ticket){
		.model = "tiny", .kinds = SCHEDULE_ANY,
		.class = SCHEDULE_NORMAL, .prompt_tokens = 100,
		.deadline_ms = INT64_MAX
	};
}

enum ticket_state
bed_ask(struct bed *bed, struct ticket *ticket)
{
	return ticket_ask(bed->schedule, ticket, bed->now_ms);
}

enum ticket_state
bed_end(struct bed *bed, struct ticket *ticket, enum ticket_outcome outcome,
    bool again)
{
	return ticket_end(bed->schedule, ticket, outcome, again, 20,
	    bed->now_ms);
}

bool
bed_moves(struct bed *bed, const struct ticket *ticket)
{
	return ticket_check(bed->schedule, ticket, false, bed->now_ms) ==
	    TICKET_MOVE;
}

bool
bed_refuses(struct bed *bed, const struct ticket *ticket)
{
	return ticket_check(bed->schedule, ticket, false, bed->now_ms) ==
	    TICKET_REFUSE;
}

bool
bed_interrupts(struct bed *bed, const struct ticket *ticket)
{
	return ticket_check(bed->schedule, ticket, true, bed->now_ms) ==
	    TICKET_INTERRUPT;
}

size_t
bed_takers(struct bed *bed, const char *model, unsigned int kinds)
{
	struct replica_needs needs = { .embeds = true };

	return schedule_takers(bed->schedule, model, kinds, &needs,
	    bed->now_ms);
}

unsigned int
bed_usable_kinds(struct bed *bed)
{
	const struct replica_needs needs = { 0 };

	return schedule_usable_kinds(bed->schedule, "tiny", &needs,
	    bed->now_ms);
}
