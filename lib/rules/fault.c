#include <stddef.h>

#include "lib/util.h"
#include "rules/fault.h"

static const struct {
	enum fault_state	from;
	enum fault_event	event;
	enum fault_state	to;
} edges[] = {
#define FAULT_EDGE(FROM, EVENT, TO)					\
	{ FAULT_STATE_##FROM, FAULT_EVENT_##EVENT, FAULT_STATE_##TO },
#include <drover/tables/fault_edges.def>
#undef FAULT_EDGE
};

static const struct {
	enum fault_state	 state;
	const char		*word;
	bool			 live;
} states[] = {
#define FAULT_STATE(NAME, number, word, live, help)			\
	{ FAULT_STATE_##NAME, word, live },
#include <drover/tables/fault_states.def>
#undef FAULT_STATE
};

enum fault_state
fault_next(enum fault_state state, enum fault_event event)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(edges); i++)
		if (edges[i].from == state && edges[i].event == event)
			return edges[i].to;
	return FAULT_STATE_NONE;
}

enum fault_state
fault_void(enum fault_state state)
{
	static const enum fault_event way[] = {
		FAULT_EVENT_UNPLAN, FAULT_EVENT_CLEAR, FAULT_EVENT_QUIET
	};
	enum fault_state next;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(way); i++) {
		next = fault_next(state, way[i]);
		state = next == FAULT_STATE_NONE ? state : next;
	}
	return state;
}

bool
fault_is_live(int64_t state)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(states); i++)
		if ((int64_t)states[i].state == state)
			return states[i].live;
	return false;
}

int64_t
fault_start_ms(const struct row_fault *fault)
{
	return fault->flaps > 0 || fault->since_ms <= fault->first_ms ||
	    (fault->open_ms != 0 && fault->open_ms < fault->since_ms) ?
	    fault->first_ms : fault->since_ms;
}

int64_t
fault_start_wall_ms(const struct row_fault *fault)
{
	if (fault_start_ms(fault) == fault->first_ms)
		return fault->first_wall_ms;
	return fault->since_wall_ms != 0 ? fault->since_wall_ms :
	    fault->first_wall_ms + fault->since_ms - fault->first_ms;
}

const char *
fault_state_word(int64_t state)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(states); i++)
		if ((int64_t)states[i].state == state)
			return states[i].word;
	return "none";
}
