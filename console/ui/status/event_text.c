#include "status/event_text.h"

#include <string.h>

#include "lib/str.h"
#include "lib/util.h"

static const struct {
	const char	*kind;
	const char	*page;
	const char	*help;
} kinds[] = {
#define EVENT(NAME, kind, severity, page, help)	{kind, page, help},
#include <drover/tables/events.def>
#undef EVENT
	{"", "", ""}
};

/* An unknown kind, from a newer version, gets the empty last entry. */
static size_t
find_kind(const char *kind)
{
	size_t i = 0;

	while (i + 1 < ARRAY_SIZE(kinds) && strcmp(kinds[i].kind, kind) != 0)
		i++;
	return i;
}

const char *
event_page(const char *kind)
{
	return kinds[find_kind(kind)].page;
}

const char *
event_help(const char *kind)
{
	return kinds[find_kind(kind)].help;
}

const char *
event_whole_node(const struct drover_event *event)
{
	static const char node[] = "node/";

	return strncmp(event->object, node, strlen(node)) == 0 ?
	    event->object + strlen(node) : NULL;
}

bool
event_is_healing(const struct drover_event *event)
{
	return str_has_prefix(event->object, "fault/") ||
	    str_has_prefix(event->object, "hold/") ||
	    str_has_prefix(event->object, "plan/");
}

const char *
event_node(const struct drover_event *event)
{
	const char *node = event_whole_node(event);

	return node != NULL ? node : event_is_healing(event) ? "cluster" :
	    event->node;
}

const char *
event_text_complete(const struct ui_data *data,
    const struct drover_event *event, char text[EVENT_FULL_BYTES])
{
	const struct data_table *audit = &data->table[DROVER_TABLE_AUDIT];
	const struct data_table *faults = &data->table[DROVER_TABLE_FAULT];
	const struct data_table *plans = &data->table[DROVER_TABLE_PLAN];

	return event_records_complete(&(struct event_records){
	    .audit = (void *)audit->rows, .audit_count = audit->slots,
	    .faults = (void *)faults->rows, .fault_count = faults->slots,
	    .plans = (void *)plans->rows, .plan_count = plans->slots },
	    event, text);
}
