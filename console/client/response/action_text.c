#include "action_text.h"

#include "lib/json_get.h"
#include "lib/str.h"
#include "reply_detail.h"

#define VALUE_BYTES_MAX	511

/* Counts that come from metrics are real numbers. */
static long long
get_count(const json_t *object, const char *member)
{
	return (long long)json_number_value(json_object_get(object, member));
}

static struct action_slots
get_slots(const json_t *preview, const char *when)
{
	const json_t *slots =
	    json_object_get(json_object_get(preview, "slots"), when);

	return (struct action_slots){ json_is_object(slots),
		get_count(slots, "total"), get_count(slots, "free") };
}

struct action_capacity
action_text_get_capacity(const json_t *preview)
{
	const json_t *nodes = json_object_get(preview, "nodes");

	return (struct action_capacity){
		.nodes_before = get_count(nodes, "before"),
		.nodes_after = get_count(nodes, "after"),
		.before = get_slots(preview, "before"),
		.after = get_slots(preview, "after"),
		.remainder = get_count(nodes, "after") == 0 ? "none" : "unknown"
	};
}

bool
action_text_get_plan_slots(const json_t *plan, struct action_plan_slots *slots)
{
	const json_t *given =
	    json_object_get(json_object_get(plan, "why"), "slots");

	slots->ready = get_count(given, "ready");
	slots->during = slots->ready - get_count(given, "target");
	slots->needed = get_count(given, "needed");
	return json_is_object(given);
}

const char *
action_text_plan_slots(const struct action_plan_slots *slots,
    char text[ACTION_TEXT_BYTES])
{
	str_fmt(text, ACTION_TEXT_BYTES,
	    "%lld ready now, %lld during the plan; %lld required",
	    slots->ready, slots->during, slots->needed);
	return text;
}

const char *
action_text_in_flight(const json_t *node, char text[ACTION_TEXT_BYTES])
{
	if (!json_is_number(json_object_get(node, "in_flight")))
		return NULL;
	str_fmt(text, ACTION_TEXT_BYTES, "%s%lld",
	    json_get_flag(node, "in_flight_bound") ? "at most " : "",
	    get_count(node, "in_flight"));
	return text;
}

const char *
action_text_limit(const json_t *limit, char text[ACTION_TEXT_BYTES])
{
	const char *name = json_get_text(limit, "limit");
	const char *subject = json_get_text(limit, "subject");

	str_fmt(text, ACTION_TEXT_BYTES, "%s%s%s: %s", name,
	    *subject != '\0' ? " of " : "", subject, reply_limit_effect(name));
	return text;
}

static const char *
get_setting(const json_t *change, const char *member)
{
	const char *value = json_get_text(change, member);

	return *value != '\0' ? value : "(none)";
}

const char *
action_text_change(const json_t *change, char text[ACTION_TEXT_BYTES])
{
	str_fmt(text, ACTION_TEXT_BYTES, "%s: %s -> %s",
	    json_get_text(change, "path"),
	    CLIP(get_setting(change, "old"), VALUE_BYTES_MAX),
	    CLIP(get_setting(change, "new"), VALUE_BYTES_MAX));
	if (!json_get_flag(change, "live"))
		str_add(text, ACTION_TEXT_BYTES, " (requires a restart)");
	return text;
}

const char *
action_text_confirm_by(const char *deadline, const char *prefix,
    char text[ACTION_TEXT_BYTES])
{
	str_fmt(text, ACTION_TEXT_BYTES, "the change will be rolled back at %s "
	    "unless you run %sconfig confirm", deadline, prefix);
	return text;
}
