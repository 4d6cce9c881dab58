#include <string.h>

#include "draw/format.h"
#include "call.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "request.h"
#include "state/ui.h"

#define AUDIT_LIMIT	"200"	/* records per request */

/* Return true if each argument is a name, not a word of a sentence. */
static bool
takes_several_names(const struct verb *verb)
{
	return verb->id == VERB_DRAIN || verb->id == VERB_UNDRAIN ||
	    verb->id == VERB_CLUSTER_REMOVE;
}

static bool
is_plan_verb(const struct verb *verb)
{
	return strstr(verb->pattern, "/plans/:name/") != NULL;
}

/* Build a title such as "drain n1, n2" or "approve P412". */
static void
format_title(const struct verb_call *call, char title[FLOW_TITLE_BYTES])
{
	bool names = takes_several_names(call->verb);

	str_clip(title, FLOW_TITLE_BYTES, call->verb->name);
	if (verb_decides_several(call)) {
		if (call->count > 1)
			str_add(title, FLOW_TITLE_BYTES, " %d plans",
			    call->count);
		else if (call->count == 1)
			str_add(title, FLOW_TITLE_BYTES, " the plans of %s",
			    call->arguments[0]);
		return;
	}
	for (int i = 0; i < call->count; i++)
		str_add(title, FLOW_TITLE_BYTES, "%s %s%s",
		    i > 0 && names ? "," : "",
		    is_plan_verb(call->verb) ? "P" : "", call->arguments[i]);
}

/* Build the message that is shown on success. */
static void
format_success(const struct verb_call *call, const char *title,
    char done[FLOW_TITLE_BYTES])
{
	size_t name = strlen(call->verb->name) + 1;
	bool one = call->count == 1;

	if (call->verb->id == VERB_DRAIN)
		str_fmt(done, FLOW_TITLE_BYTES, "%s %s",
		    CLIP(title + name, 160),
		    one ? "is draining" : "are draining");
	else if (call->verb->id == VERB_UNDRAIN)
		str_fmt(done, FLOW_TITLE_BYTES, "%s %s back in service",
		    CLIP(title + name, 160), one ? "is" : "are");
	else if (call->verb->id == VERB_CLUSTER_REMOVE)
		str_fmt(done, FLOW_TITLE_BYTES,
		    "%s %s no longer in the cluster",
		    CLIP(title + name, 140), one ? "is" : "are");
	else if (call->verb->id == VERB_APPROVE)
		/* The plan may still need another approval. */
		str_fmt(done, FLOW_TITLE_BYTES, "approval of %s recorded",
		    CLIP(title + name, 160));
	else if (call->verb->id == VERB_RESTART ||
	    call->verb->id == VERB_START || call->verb->id == VERB_LOAD ||
	    call->verb->id == VERB_UNLOAD || verb_is_per_node(call->verb))
		str_clip(done, FLOW_TITLE_BYTES, title);
	else if (call->verb->id == VERB_BENCH || call->verb->id == VERB_ROLLOUT)
		str_fmt(done, FLOW_TITLE_BYTES, "%s started; see :%s",
		    CLIP(title, 140),
		    call->verb->id == VERB_BENCH ? "benchmarks" :
		    "rollouts");
	else if (call->verb->id == VERB_NOTIFY_TEST)
		str_fmt(done, FLOW_TITLE_BYTES,
		    "%s: see :notify for the result", CLIP(title, 140));
	else if (call->verb->id == VERB_REJECT)
		str_fmt(done, FLOW_TITLE_BYTES, "%s rejected",
		    CLIP(title + name, 160));
	else if (call->verb->id == VERB_ROLLBACK)
		str_fmt(done, FLOW_TITLE_BYTES, "%s %s being rolled back",
		    CLIP(title + name, 160),
		    verb_decides_several(call) ? "are" : "is");
	else
		str_fmt(done, FLOW_TITLE_BYTES, "%s: done", CLIP(title, 180));
}

static void
format_outcome(const struct verb_call *call, char outcome[FLOW_TITLE_BYTES])
{
	enum verb_id verb = call->verb->id;

	if (call->count < 2)
		return;
	if (verb == VERB_LOAD || verb == VERB_UNLOAD)
		str_fmt(outcome, FLOW_TITLE_BYTES, "%s was %s %s",
		    CLIP(call->arguments[1], 96), verb == VERB_LOAD ?
		    "loaded on" : "unloaded from", call->arguments[0]);
	else if (verb == VERB_MODEL_PULL || verb == VERB_MODEL_REMOVE)
		str_fmt(outcome, FLOW_TITLE_BYTES, "%s was %s %s",
		    CLIP(call->arguments[0], 96), verb == VERB_MODEL_PULL ?
		    "pulled to" : "deleted from", call->arguments[1]);
}

/* These everyday actions destroy nothing, so the user need not justify them. */
static bool
has_default_reason(enum verb_id verb)
{
	return verb == VERB_LOAD || verb == VERB_UNLOAD ||
	    verb == VERB_MODEL_PULL;
}

/* Adopt the body, removing the members that were added only for the preview. */
static void
adopt_body(struct flow_action *action, const struct verb_call *call,
    json_t *body)
{
	bool given = call->options[VERB_OPTION_REASON] != NULL;

	action->body = body;
	json_object_del(body, "preview");
	action->reason = FLOW_NO;
	if (!verb_takes(call->verb, VERB_OPTION_REASON))
		return;
	/*
	 * If a reason is required, verb_request() has inserted a placeholder.
	 */
	action->reason = !given && json_object_get(body, "reason") != NULL ?
	    FLOW_MUST : FLOW_MAY;
	if (!given && has_default_reason(action->verb))
		json_object_set_new(body, "reason",
		    json_string(FLOW_DEFAULT_REASON));
	else if (!given)
		json_object_del(body, "reason");
}

/* Show the configuration in file syntax. */
static void
show_config(struct ui *ui, json_t *response)
{
	const char *path = json_string_value(json_object_get(response, "path"));

	flow_add(ui, ROLE_DIM, "", "# %s", path != NULL ? path :
	    "defaults; no configuration file");
	flow_add_text(ui, json_get_text(response, "text"));
}

/* Show one audit record: time, actor, action, object, change and reason. */
static void
show_record(struct ui *ui, const json_t *action)
{
	long long reply = json_get_integer(action, "reply");
	const char *old = json_get_text(action, "old");
	const char *new = json_get_text(action, "new");
	const char *note = json_get_text(action, "note");
	char what[256];
	bool refused = reply >= FLOW_REFUSED;

	if (refused)
		str_fmt(what, sizeof(what), "! refused %lld", reply);
	else
		str_fmt(what, sizeof(what), "%s -> %s",
		    CLIP(*old != '\0' ? old : "-", 120),
		    CLIP(*new != '\0' ? new : "-", 120));
	flow_add(ui, refused ? ROLE_MAJOR : ROLE_TEXT, "",
	    "%s  %s  %s  %s  %s%s%s",
	    FORMAT_DATE(json_get_integer(action, "time")), json_get_text(action,
	    "actor"), json_get_text(action, "verb"),
	    json_get_text(action, "object"),
	    what, *note != '\0' ? ": " : "", note);
}

/* Show audit records, followed by the command that fetches older ones. */
static void
show_records(struct ui *ui, const json_t *response, const char *command,
    const char *option)
{
	const json_t *before = json_object_get(response, "next_before");
	const json_t *action;
	size_t i;

	json_array_foreach(json_object_get(response, "audit"), i, action)
		show_record(ui, action);
	if (i > 0 && json_is_integer(before))
		flow_add(ui, ROLE_DIM, "", "older records: %s --before %lld%s",
		    command, (long long)json_integer_value(before), option);
}

static void
show_whole_audit(struct ui *ui, json_t *response)
{
	show_records(ui, response, ":audit", "");
}

static void
show_people_audit(struct ui *ui, json_t *response)
{
	show_records(ui, response, ":audit", " --people");
}

static void
show_filtered_audit(struct ui *ui, json_t *response)
{
	show_records(ui, response, "repeat the command with", "");
}

/* The command for older records must keep the filters of this one. */
static void
choose_audit_format(struct flow_action *action, const struct verb_call *call)
{
	if (call->options[VERB_OPTION_ACTOR] != NULL ||
	    call->options[VERB_OPTION_OBJECT] != NULL ||
	    call->options[VERB_OPTION_AFTER] != NULL)
		action->show = show_filtered_audit;
	else if (call->options[VERB_OPTION_PEOPLE] != NULL)
		action->show = show_people_audit;
	else
		action->show = show_whole_audit;
}

int
flow_begin_verb(struct ui *ui, struct verb_call *call)
{
	struct verb_request request;
	struct flow_action action = {.count = 1};
	char diagnostic[VERB_DIAGNOSTIC_BYTES], id[VERB_ID_BYTES];
	int i, count = call->count;

	if (ui->no_acts != NULL)
		return ui_refuse(ui, ui->no_acts);
	/* Each node needs its own plan; flow_next() requests the others. */
	if (verb_is_per_node(call->verb) && count > 2)
		call->count = 2;
	action.reads = strcmp(call->verb->method, "GET") == 0;
	action.previews = verb_takes(call->verb, VERB_OPTION_PREVIEW);
	if (action.previews)
		call->options[VERB_OPTION_PREVIEW] = "";
	if (verb_request(&request, call, diagnostic) != 0)
		return ui_refuse(ui, diagnostic);
	if (call->verb->id == VERB_LOGS &&
	    call->options[VERB_OPTION_POLLS] == NULL &&
	    verb_query(request.target, "polls", "no") != 0)
		return ui_refuse(ui, "the name of the log is too long");
	action.verb = call->verb->id;
	format_title(call, action.title);
	format_success(call, action.title, action.done);
	format_outcome(call, action.outcome);
	str_set(action.method, sizeof(action.method), request.method);
	str_set(action.target, sizeof(action.target), request.target);
	if (verb_is_action(call->verb) && verb_new_id(id) == 0)
		str_set(action.id, sizeof(action.id), id);
	action.deadline = verb_takes(call->verb, VERB_OPTION_DEADLINE);
	action.guarded = verb_takes(call->verb, VERB_OPTION_FORCE) &&
	    !verb_decides_several(call);
	action.forced = call->options[VERB_OPTION_FORCE] != NULL;
	if (call->count > 0)
		str_set(action.name, sizeof(action.name), call->arguments[0]);
	action.thing = call->verb->id == VERB_RELEASE ? FLOW_HOLD :
	    verb_decides_several(call) ? FLOW_PLANS :
	    is_plan_verb(call->verb) ? FLOW_PLAN : FLOW_NODE;
	if (takes_several_names(call->verb))
		action.count = call->count;
	if (call->verb->id == VERB_CONFIG)
		action.show = show_config;
	else if (call->verb->id == VERB_AUDIT)
		choose_audit_format(&action, call);
	else if (call->verb->id == VERB_LOGS)
		action.show = flow_show_log;
	action.follows = call->verb->id == VERB_LOGS;
	action.rest = count > call->count ? json_array() : NULL;
	for (i = call->count; i < count; i++)
		json_array_append_new(action.rest,
		    json_string(call->arguments[i]));
	adopt_body(&action, call, request.body);
	flow_begin(ui, &action);
	return 0;
}

void
flow_ask_audit(struct ui *ui, int64_t before)
{
	char id[32];
	struct verb_call call = {.verb = &verbs[VERB_AUDIT]};

	str_setf(id, sizeof(id), "%lld", (long long)before);
	call.options[VERB_OPTION_BEFORE] = id;
	call.options[VERB_OPTION_LIMIT] = AUDIT_LIMIT;
	call.options[VERB_OPTION_PEOPLE] = ui->timeline.audit_all ? NULL : "";
	flow_begin_verb(ui, &call);
}
