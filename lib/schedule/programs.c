#include "schedule/programs.h"

#include <stdlib.h>

#include "lib/hash.h"
#include "schedule/rules.h"

/* A program may delay the others by this long before they must catch up. */
#define PROGRAM_DEBT_MS	10000
/* The same for a program's small requests, which get 1/SMALL_SHARE as much. */
#define SMALL_DEBT_MS	2000
#define SMALL_SHARE	4
/* A request is small beside one of this multiple of its size. */
#define SMALL_FACTOR	4

struct programs {
	struct program {
		uint64_t	id;
		/* Its place in the rotation; the lowest goes first. */
		uint64_t	place;
		uint32_t	queued;
		int64_t		debt_ms, small_debt_ms;
		/* The latest arrival that has passed its requests, or 0. */
		int64_t		passed_ms, small_passed_ms;
	}		at[PROGRAMS_MAX];
	struct ordering	by_size;	/* grouped by the index in "at" */
	uint64_t	last_place;
	uint32_t	queued;
};

static uint64_t
group_of(const struct ticket *ticket, size_t index)
{
	return ticket->caller * PROGRAMS_MAX + index;
}

static struct program *
program_of(const struct ticket *ticket)
{
	return &ticket->wait.programs->at[ticket->wait.by_size.group];
}

/* Return the state of the ticket's caller, or NULL if it has none. */
static struct programs *
find_programs(const struct ordering *by_caller, const struct ticket *ticket)
{
	struct order_node *node = order_find(by_caller,
	    group_of(ticket, PROGRAMS_MAX - 1), INT64_MAX);
	const struct ticket *other;

	if (node == NULL)
		return NULL;
	other = container_of(node, struct ticket, wait.by_caller);
	return other->caller == ticket->caller ? other->wait.programs : NULL;
}

static uint64_t
identify(struct ticket *ticket)
{
	if (ticket->wait.program == 0)
		ticket->wait.program = hash_mix(hash_string(HASH_START,
		    ticket->get_user_agent(ticket))) | 1;
	return ticket->wait.program;
}

static struct program *
find_program(struct programs *programs, uint64_t id)
{
	for (size_t i = 0; i < PROGRAMS_MAX; i++)
		if (programs->at[i].id == id)
			return &programs->at[i];
	return NULL;
}

/* Replace the program that has been idle for longest, or else share one. */
static struct program *
add_program(struct programs *programs, uint64_t id)
{
	struct program *one, *idle = NULL;

	for (one = programs->at; one < programs->at + PROGRAMS_MAX; one++)
		if (one->queued == 0 &&
		    (idle == NULL || one->place < idle->place))
			idle = one;
	if (idle == NULL)
		return &programs->at[id / 2 % PROGRAMS_MAX];
	*idle = (struct program){ .id = id };
	return idle;
}

uint64_t
programs_join(const struct ordering *by_caller, struct ticket *ticket)
{
	struct programs *programs;
	struct program *program;
	size_t index;

	ticket->wait.programs = NULL;
	ticket->wait.passes_program = ticket->wait.passes_larger = false;
	if (ticket->get_user_agent == NULL)
		return ticket->caller;
	programs = find_programs(by_caller, ticket);
	if (programs == NULL &&
	    (programs = calloc(1, sizeof(*programs))) == NULL)
		return ticket->caller;
	program = find_program(programs, identify(ticket));
	if (program == NULL)
		program = add_program(programs, ticket->wait.program);
	if (program->queued++ == 0)
		program->place = ++programs->last_place;
	programs->queued++;
	index = (size_t)(program - programs->at);
	order_insert(&programs->by_size, &ticket->wait.by_size, index,
	    ticket->wait.size);
	ticket->wait.programs = programs;
	return group_of(ticket, index);
}

static void
note_start(struct programs *programs, const struct ticket *ticket)
{
	struct program *own = program_of(ticket), *one;

	own->place = ++programs->last_place;
	if (ticket->wait.passes_larger)
		own->small_passed_ms = MAX(ticket->requested_ms,
		    own->small_passed_ms);
	if (!ticket->wait.passes_program)
		return;
	for (one = programs->at; one < programs->at + PROGRAMS_MAX; one++)
		if (one != own)
			one->passed_ms = MAX(ticket->requested_ms,
			    one->passed_ms);
}

void
programs_leave(struct ticket *ticket)
{
	struct programs *programs = ticket->wait.programs;

	if (programs == NULL)
		return;
	if (ticket->state == TICKET_RUNS)
		note_start(programs, ticket);
	program_of(ticket)->queued--;
	order_remove(&programs->by_size, &ticket->wait.by_size);
	ticket->wait.programs = NULL;
	if (--programs->queued == 0)
		free(programs);
}

/* Return when the oldest queued request of a program arrived. */
static int64_t
oldest_ms(const struct ordering *by_caller, const struct ticket *ticket,
    size_t index)
{
	return order_first_of(by_caller, group_of(ticket, index))->time_ms;
}

size_t
programs_order(const struct ordering *by_caller, const struct ticket *ticket,
    bool may_pass, uint64_t groups[PROGRAMS_MAX])
{
	const struct programs *programs = ticket->wait.programs;
	int64_t arrived_ms[PROGRAMS_MAX], first_ms = INT64_MAX;
	uint64_t ranks[PROGRAMS_MAX], rank;
	size_t i, at, count = 0;

	if (programs == NULL ||
	    program_of(ticket)->queued == programs->queued) {
		groups[0] = ticket->wait.by_caller.group;
		return 1;
	}
	may_pass = may_pass && rule_is_on(RULE_PROGRAM_TURNS);
	for (i = 0; i < PROGRAMS_MAX; i++) {
		arrived_ms[i] = programs->at[i].queued == 0 ? INT64_MAX :
		    oldest_ms(by_caller, ticket, i);
		first_ms = MIN(arrived_ms[i], first_ms);
	}
	for (i = 0; i < PROGRAMS_MAX; i++) {
		if (programs->at[i].queued == 0)
			continue;
		/* The programs that must not pass follow by their age. */
		rank = arrived_ms[i] == first_ms || (may_pass &&
		    programs->at[i].debt_ms <= PROGRAM_DEBT_MS) ?
		    programs->at[i].place : programs->last_place +
		    (uint64_t)(arrived_ms[i] - first_ms);
		for (at = count++; at > 0 && ranks[at - 1] > rank; at--) {
			ranks[at] = ranks[at - 1];
			groups[at] = groups[at - 1];
		}
		ranks[at] = rank;
		groups[at] = group_of(ticket, i);
	}
	return count;
}

struct ticket *
programs_find_small(const struct ticket *ticket)
{
	struct order_node *node;

	if (ticket->wait.programs == NULL || !rule_is_on(RULE_SMALL_FIRST) ||
	    program_of(ticket)->small_debt_ms > SMALL_DEBT_MS)
		return NULL;
	node = order_first_of(&ticket->wait.programs->by_size,
	    ticket->wait.by_size.group);
	if (SMALL_FACTOR * node->time_ms >= ticket->wait.size)
		return NULL;
	return container_of(node, struct ticket, wait.by_size);
}

void
programs_note_pick(const struct ordering *by_caller, struct ticket *ticket,
    bool is_small)
{
	const struct programs *programs = ticket->wait.programs;

	ticket->wait.passes_larger = is_small;
	ticket->wait.passes_program = false;
	for (size_t i = 0; programs != NULL && i < PROGRAMS_MAX; i++)
		ticket->wait.passes_program |= programs->at[i].queued > 0 &&
		    i != ticket->wait.by_size.group &&
		    oldest_ms(by_caller, ticket, i) < ticket->requested_ms;
}

void
programs_charge(const struct ordering *by_caller, struct ticket *ticket,
    int64_t ms)
{
	struct programs *programs = ticket->get_user_agent == NULL ? NULL :
	    find_programs(by_caller, ticket);
	struct program *own, *one;

	if (programs == NULL)
		return;
	own = find_program(programs, identify(ticket));
	for (one = programs->at; one < programs->at + PROGRAMS_MAX; one++)
		if (one != own && !ticket->wait.passes_program)
			one->debt_ms = MAX(0, one->debt_ms - ms);
	if (own == NULL)
		return;
	/* A program that arrived during this request gets the free slot. */
	own->place = ++programs->last_place;
	if (ticket->wait.passes_program)
		own->debt_ms += ms;
	else if (own->debt_ms > PROGRAM_DEBT_MS)
		own->debt_ms = MAX(PROGRAM_DEBT_MS + ms, own->debt_ms);
	own->small_debt_ms = MAX(0, own->small_debt_ms +
	    (ticket->wait.passes_larger ? ms : -ms / SMALL_SHARE));
}

enum hold
programs_explain(const struct ticket *ticket, enum hold hold)
{
	if (ticket->wait.programs == NULL || (hold != HOLD_SLOTS &&
	    hold != HOLD_RAMP && hold != HOLD_QUEUEING && hold != HOLD_PROMPTS))
		return hold;
	if (ticket->wait.passes_program)
		return HOLD_AHEAD_OF_PROGRAM;
	if (ticket->wait.passes_larger)
		return HOLD_AHEAD_OF_LARGER;
	if (program_of(ticket)->passed_ms > ticket->requested_ms)
		return HOLD_BEHIND_PROGRAM;
	return program_of(ticket)->small_passed_ms > ticket->requested_ms ?
	    HOLD_BEHIND_SMALLER : hold;
}
