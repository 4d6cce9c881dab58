#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "call.h"
#include "config/backend_kind.h"
#include "input/input.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/weights.h"
#include "state/command_table.h"
#include "state/flow.h"
#include "state/ui.h"
#include "status/sections.h"
#include "status/status.h"
#include "view/view.h"

#define WORDS_MAX	64

/* The screen that shows the result of each query verb. */
static const struct {
	enum verb_id	 verb;
	enum screen	 screen;
	const char	*section;	/* NULL for the top of the screen */
} reads[] = {
	{VERB_STATUS, SCREEN_NODES, NULL},
	{VERB_NODES, SCREEN_NODES, NULL},
	{VERB_NODE, SCREEN_NODE, NULL},
	{VERB_DEVICES, SCREEN_NODE, "GPUs"},
	{VERB_BACKENDS, SCREEN_NODE, "backends"},
	{VERB_PEERS, SCREEN_NODES, NULL},
	{VERB_MODELS, SCREEN_NODE, "models"},
	{VERB_ROUTE, SCREEN_MODELS, NULL},
	{VERB_QUEUES, SCREEN_MODELS, NULL},
	{VERB_TRANSFERS, SCREEN_MODELS, NULL},
	{VERB_REQUESTS, SCREEN_REQUESTS, NULL},
	{VERB_TRACE, SCREEN_REQUEST, NULL},
	{VERB_PROCESSES, SCREEN_NODE, "drover processes"},
	{VERB_FAULTS, SCREEN_FAULTS, NULL},
	{VERB_PREDICTIONS, SCREEN_PREDICTIONS, NULL},
	{VERB_ACCURACY, SCREEN_PREDICTIONS, NULL},
	{VERB_PLANS, SCREEN_PLANS, NULL},
	{VERB_EVENTS, SCREEN_EVENTS, NULL},
	{VERB_AUDIT, SCREEN_AUDIT, NULL},
	{VERB_CLUSTER, SCREEN_CONSENSUS, "members"},
	{VERB_HOLDS, SCREEN_CONSENSUS, "holds"},
	{VERB_NOTES, SCREEN_CONSENSUS, "notes"},
	{VERB_HELP, SCREEN_HELP, NULL},
};
#define READS	ARRAY_SIZE(reads)

bool
verb_line_begins(const char *word, bool *whole)
{
	size_t length = strlen(word);
	bool begins = false;
	int i;

	*whole = false;
	for (i = 0; i < VERBS; i++) {
		const char *name = verbs[i].name;
		size_t first = strcspn(name, " ");

		if (length > first || strncmp(name, word, length) != 0)
			continue;
		begins = begins || !command_exists(name);
		*whole = *whole || length == first;
	}
	return begins;
}

/* Select the object that the verb names, or turn its options into a filter. */
static void
apply_selection(struct ui *ui, const struct verb_call *call, enum screen screen)
{
	char object[VERB_OBJECT_BYTES];
	const char *text = verb_object(call, object);

	if (screen == SCREEN_NODE && call->options[VERB_OPTION_NODE] != NULL)
		ui_show_node(ui, call->options[VERB_OPTION_NODE]);
	else if (call->verb->id == VERB_NODE)
		ui_show_node(ui, call->arguments[0]);
	else if (call->verb->id == VERB_TRACE)
		ui_show_request(ui, call->arguments[0]);
	else if (call->verb->id == VERB_ROUTE && call->count > 0)
		ui_show_model(ui, call->arguments[0]);
	if (text == NULL)
		text = call->options[VERB_OPTION_ACTOR];
	if (text != NULL)
		str_clip(ui->filter[screen], sizeof(ui->filter[screen]), text);
}

/* The Audit screen has only recent records, so these options need a query. */
static bool
needs_query(const struct verb_call *call)
{
	return call->options[VERB_OPTION_BEFORE] != NULL ||
	    call->options[VERB_OPTION_AFTER] != NULL ||
	    call->options[VERB_OPTION_LIMIT] != NULL;
}

static bool
show_screen(struct ui *ui, const struct verb_call *call)
{
	struct ui_list *list;
	size_t i;

	for (i = 0; i < READS && reads[i].verb != call->verb->id; i++)
		;
	if (i == READS || needs_query(call))
		return false;
	ui_show(ui, reads[i].screen);
	apply_selection(ui, call, reads[i].screen);
	list = &ui->list[reads[i].screen];
	list->frozen = 0;
	list->cursor_key = reads[i].section == NULL ? 0 :
	    section_key(reads[i].screen == SCREEN_CONSENSUS, reads[i].section);
	if (reads[i].section == NULL)
		list->cursor = list->top = 0;
	return true;
}

int
verb_line_show_fault(struct ui *ui, const char *id)
{
	const char *digits = id + (*id == 'F' || *id == 'f');
	size_t length = strspn(digits, "0123456789");

	if (length == 0 || length > 18 || digits[length] != '\0') {
		ui_say(ui, true, "invalid fault ID \"%s\": expected a "
		    "number, such as 12 or F12", CLIP(id, 40));
		return -EINVAL;
	}
	ui_show_fault(ui, strtoll(digits, NULL, 10));
	return 0;
}

static int
show_plan(struct ui *ui, const struct verb_call *call)
{
	const char *name = call->arguments[0];
	size_t length = strspn(name, "0123456789");

	if (length == 0 || length > 18 || name[length] != '\0')
		return ui_refuse(ui, "expected a plan ID, such as 412");
	if (call->options[VERB_OPTION_REASON] != NULL)
		return ui_refuse(ui,
		    "review the plan first, then press a to approve it and "
		    "enter a reason");
	ui_show_plan(ui, strtoll(name, NULL, 10));
	return 0;
}

static bool
has_different_replicas(const struct ui_data *data, const char *name)
{
	const struct drover_model_row *first = NULL;

	ROW_EACH_WITH_DOWN(row, data, model) {
		if (row->digest[0] == '\0' || !model_name_same(row->name, name))
			continue;
		first = first != NULL ? first : row;
		if (!weights_match(first->digest, first->definition,
		    row->digest, row->definition))
			return true;
	}
	return false;
}

void
verb_line_expand_all(struct ui *ui, const struct ui_data *data)
{
	struct flow_action *action = &ui->flow.action;

	if (action->rest != NULL || !verb_is_per_node(&verbs[action->verb]) ||
	    strcmp(json_get_text(action->body, "node"), "all") != 0)
		return;
	if (action->verb == VERB_MODEL_REMOVE && has_different_replicas(data,
	    json_get_text(action->body, "model"))) {
		flow_escape(ui);
		(void)ui_refuse(ui, "the replicas may have different weights "
		    "or settings; name the backends instead of \"all\"");
		return;
	}
	action->rest = json_array();
	/* As in droverctl, no backend is left out silently. */
	ROW_EACH_WITH_DOWN(row, data, backend)
		if (backend_traits(row->kind)->manages_models &&
		    row->repair != DROVER_REPAIR_AGENTLESS)
			json_array_append_new(action->rest,
			    json_sprintf("%s/%s", row->node, row->name));
	if (json_array_size(action->rest) > 0)
		flow_next(ui);
}

int
verb_line_run(struct ui *ui, int count, char **words)
{
	char *argv[WORDS_MAX + 2], diagnostic[VERB_DIAGNOSTIC_BYTES];
	struct verb_call call;
	int first;

	if (count > WORDS_MAX)
		return ui_refuse(ui, "too many words");
	argv[0] = words[0];
	memcpy(argv + 1, words, (size_t)count * sizeof(*argv));
	argv[count + 1] = NULL;
	first = verb_read_options(&call, count + 1, argv, NULL, diagnostic);
	if (first < 0 || verb_read_words(&call, count + 1 - first,
	    argv + first, diagnostic) != 0)
		return ui_refuse(ui, diagnostic);
	if (!verb_is_offered(call.verb)) {
		str_fmt(diagnostic, sizeof(diagnostic),
		    "use droverctl %s for this", call.verb->name);
		return ui_refuse(ui, diagnostic);
	}
	/* Only droverctl resolves these names. */
	if (call.verb->id == VERB_STATUS && call.count > 0)
		return ui_refuse(ui, "use droverctl status NAME for this");
	if (call.verb->id == VERB_LOGS && call.count == 0)
		return ui_refuse(ui, "logs: expected NODE or NODE/BACKEND");
	if (call.verb->id == VERB_FAULT)
		return verb_line_show_fault(ui, call.arguments[0]);
	/* Show a plan before it can be approved. */
	if (call.verb->id == VERB_PLAN || (call.verb->id == VERB_APPROVE &&
	    call.options[VERB_OPTION_HASH] == NULL &&
	    !verb_decides_several(&call)))
		return show_plan(ui, &call);
	return show_screen(ui, &call) ? 0 : flow_begin_verb(ui, &call);
}
