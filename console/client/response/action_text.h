/*
 * Interpret the preview and the result of an action, for droverctl and the
 * console, which only add their own layout.  The functions that format a text
 * return the buffer.  They do not sanitize the text.
 */
#ifndef DROVER_ANSWER_ACTION_TEXT_H
#define DROVER_ANSWER_ACTION_TEXT_H

#include <stdbool.h>

#include <jansson.h>

/* The warning before a rollback that needs a confirmation, given the model. */
#define ACTION_TEXT_INTERRUPTS						\
	"The rollback interrupts service: %s will be unavailable."

#define ACTION_TEXT_BYTES	1280

enum {
#define REPLY(number, NAME, http, text)	REPLY_CODE_##NAME = (number),
#include <drover/tables/replies.def>
#undef REPLY
};

struct action_slots {
	bool		known;
	long long	total;
	long long	free;
};

/* The capacity of the cluster before and after a drain. */
struct action_capacity {
	long long		nodes_before, nodes_after;
	struct action_slots	before, after;
	/* "none" or "unknown", to be shown if after.known is false. */
	const char		*remainder;
};

/* The slots that are ready before and during a plan, and those required. */
struct action_plan_slots {
	long long	ready, during, needed;
};

struct action_capacity action_text_get_capacity(const json_t *preview);
/* Read the slots of a plan.  Returns false if the plan has none. */
bool	action_text_get_plan_slots(const json_t *plan,
	    struct action_plan_slots *slots);

/* Format the slots as "8 ready now, 4 during the plan; 5 required". */
const char *action_text_plan_slots(const struct action_plan_slots *slots,
	    char text[ACTION_TEXT_BYTES]);
/* Format a node's requests as "3" or "at most 3".  Returns NULL if unknown. */
const char *action_text_in_flight(const json_t *node,
	    char text[ACTION_TEXT_BYTES]);
/* Name a limit that an action would violate, and describe the effect. */
const char *action_text_limit(const json_t *limit,
	    char text[ACTION_TEXT_BYTES]);
/* Format a setting's change as "PATH: OLD -> NEW", with any need to restart. */
const char *action_text_change(const json_t *change,
	    char text[ACTION_TEXT_BYTES]);
/* Warn that a change needs confirmation.  The prefix introduces a command. */
const char *action_text_confirm_by(const char *deadline, const char *prefix,
	    char text[ACTION_TEXT_BYTES]);

#endif
