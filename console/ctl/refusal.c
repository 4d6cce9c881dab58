#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "act.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "text.h"

#define PART_BYTES	256
/* The refusal of a setting can list all the parameters of a section. */
#define DETAIL_BYTES	512

/* Advice for reply codes whose remedy is not obvious from their text. */
static const struct {
	int		 number;
	const char	*advice;
} advices[] = {
	{ NUMBER_NOT_TYPED, "give --force that name or, for a rollback, the "
	    "plan's number" },
	{ NUMBER_DRAINED_BY_ANOTHER, "use --replace to take over the drain" },
	{ NUMBER_STALE_FACTS, "preview it again with -p" },
	{ NUMBER_NOT_DRAINING,
	    "droverctl nodes shows which nodes are drained" },
	{ NUMBER_REQUEST_ID_TAKEN, "omit --request or use a different ID" },
	{ NUMBER_NOT_PENDING,
	    "only config reload --confirm-within needs confirmation" },
	{ NUMBER_PENDING, "use droverctl config confirm to keep it, or config "
	    "rollback to undo it" },
	{ NUMBER_NO_CLUSTER, "create one with droverctl cluster init NAME" },
	{ NUMBER_IN_SERVICE, "use --force with its name to override" },
	{ NUMBER_NO_INVITATION, "droverctl cluster tokens lists them" },
	{ NUMBER_NO_REASON, "give a reason with -r" },
	{ NUMBER_NO_NODE, "droverctl nodes lists them" },
	{ NUMBER_NO_BACKEND, "droverctl backends lists them" },
	{ NUMBER_NO_HOLD, "droverctl holds lists them" },
	{ NUMBER_NO_NOTE, "droverctl notes lists them" },
	{ NUMBER_NO_FAULT, "droverctl faults lists them" },
	{ NUMBER_NO_BAR, "droverctl fault thresholds lists those that do" },
	{ NUMBER_NO_GROUP, "droverctl faults shows the group of each fault" },
	{ NUMBER_NO_ACCOUNT, "droverctl accounts lists them" },
	{ NUMBER_NO_TOKEN, "droverctl accounts lists them" },
	{ NUMBER_NO_KEY, "droverctl keys lists them" },
	{ NUMBER_NO_ALIAS, "droverctl aliases lists them" },
	{ NUMBER_NO_HOST, "droverctl hosts lists them" },
	{ NUMBER_NO_SETTING, "droverctl settings lists them" },
	{ NUMBER_UNCONFIRMED,
	    "check droverctl audit to see whether it was applied" },
	{ NUMBER_STATE_DAMAGED, "see drover-backup(7)" },
	{ NUMBER_NO_ROOM, "see drover-disk-full(7)" },
};

json_int_t
refusal_number(const json_t *document)
{
	return json_get_integer(json_object_get(document, "reply"), "number");
}

int
refusal_status(json_int_t number)
{
	switch (number / 1000) {
	case 1: return CTL_EXIT_DONE;
	case 3: return CTL_EXIT_REFUSED;
	case 4: return CTL_EXIT_WRONG;
	case 5: return CTL_EXIT_UNABLE;
	}
	return CTL_EXIT_PROTOCOL;
}

static const char *
get_text(const json_t *object, const char *name, char text[PART_BYTES])
{
	text_clean(text, PART_BYTES, json_get_text(object, name));
	return text;
}

static const char *
first_argument(const struct ctl_options *options)
{
	return options->call.count > 0 ? options->call.arguments[0] : "";
}

/* After an authentication failure, say where the token came from. */
static void
advise_token(const struct ctl_options *options, char advice[PART_BYTES])
{
	const char *file = options->place.token_file != NULL ?
	    options->place.token_file : getenv("DROVER_TOKEN_FILE");

	if (options->place.connect == NULL)
		return;
	if (file != NULL && file[0] != '\0')
		str_fmt(advice, PART_BYTES, "the token was read from %s; "
		    "an admin can create a new one with droverctl account "
		    "token", CLIP(file, 100));
	else
		str_fmt(advice, PART_BYTES,
		    "give a token file with --token-file");
}

/* The user ID determines the role only on the local socket, without a token. */
static bool
may_use_sudo(const struct ctl_options *options)
{
	return options->place.connect == NULL &&
	    options->place.token_file == NULL && geteuid() != 0;
}

static void
choose_advice(const struct ctl_options *options, int number,
    const json_t *leader, char advice[PART_BYTES])
{
	const struct verb *verb = options->call.verb;
	const char *name = json_string_value(leader);
	char clean[80], role[16] = "";
	size_t i;

	advice[0] = '\0';
	for (i = 0; i < ARRAY_SIZE(advices); i++)
		if (advices[i].number == number)
			str_clip(advice, PART_BYTES, advices[i].advice);
	for (i = 0; verb->role[i] != '\0' && i < sizeof(role) - 1; i++)
		role[i] = (char)tolower((unsigned char)verb->role[i]);
	text_clean(clean, sizeof(clean), name != NULL ? name :
	    first_argument(options));
	if (number == NUMBER_LAST_COPY && verb_decides_several(&options->call))
		str_fmt(advice, PART_BYTES, "to override, roll back one plan "
		    "at a time with --force ID");
	else if (number == NUMBER_LAST_COPY && (options->call.count == 1 ||
	    verb->id == VERB_UNLOAD || verb->id == VERB_MODEL_REMOVE ||
	    verb->id == VERB_ROLLOUT || verb->id == VERB_DRILL))
		str_fmt(advice, PART_BYTES, "use --force %s to override",
		    clean);
	else if (number == NUMBER_LAST_COPY)
		str_fmt(advice, PART_BYTES,
		    "to override, drain one node at a time with --force NAME");
	else if (number == NUMBER_ROLE && strcmp(role, "none") != 0)
		str_fmt(advice, PART_BYTES, "%s requires the role %s%s",
		    verb->name, role,
		    may_use_sudo(options) ? "; try sudo" : "");
	else if (number == NUMBER_NO_LINK && verb->id == VERB_LOGS)
		str_fmt(advice, PART_BYTES,
		    "\"droverctl backends\" lists the model servers");
	else if (number == NUMBER_BAD_NAME && verb->id == VERB_KEY_PUT &&
	    options->call.options[VERB_OPTION_SUBJECT] == NULL)
		str_fmt(advice, PART_BYTES, "if it is the subject of a JSON "
		    "Web Token, add --subject");
	else if (number == NUMBER_NOT_LEADER && name != NULL)
		str_fmt(advice, PART_BYTES, "the leader is %s", clean);
	else if (number == NUMBER_NO_CREDENTIALS ||
	    number == NUMBER_BAD_CREDENTIALS || number == NUMBER_EXPIRED)
		advise_token(options, advice);
}

/* Name the conflicting plan, and say how to stop it. */
static void
advise_plan(long long id, char detail[PART_BYTES], char advice[PART_BYTES])
{
	if (id == 0)
		return;
	str_fmt(detail, PART_BYTES, "plan %lld", id);
	str_fmt(advice, PART_BYTES, "stop it with droverctl rollback %lld, or "
	    "reject %lld if it has not started", id, id);
}

/* The state is empty if the detail gives another reason. */
static void
explain_rollback(const char *state, char text[PART_BYTES],
    char detail[PART_BYTES], char advice[PART_BYTES])
{
	str_clip(text, PART_BYTES, "cannot roll back the plan");
	if (state[0] != '\0')
		str_fmt(detail, PART_BYTES, "its state is \"%s\"", state);
	if (strcmp(state, "proposed") == 0)
		str_clip(advice, PART_BYTES,
		    "it has not started, so cancel it with droverctl reject");
}

const char *
refusal_line(const struct ctl_options *options, const json_t *reply,
    const json_t *result, char line[REFUSAL_BYTES])
{
	json_int_t number = json_get_integer(reply, "number");
	long long replacement = json_get_integer(result, "replaced_by");
	char name[PART_BYTES], text[PART_BYTES], detail[DETAIL_BYTES];
	char advice[PART_BYTES], state[PART_BYTES], code[64];

	get_text(result, "plan_state", state);
	get_text(reply, "name", name);
	get_text(reply, "text", text);
	text_clean(detail, sizeof(detail), json_get_text(reply, "detail"));
	/*
	 * Show the ID that was given; the detail of these replies adds nothing.
	 */
	if (number == NUMBER_NO_HOLD || number == NUMBER_NO_NOTE ||
	    number == NUMBER_NO_FAULT || number == NUMBER_NO_BAR)
		text_clean(detail, sizeof(detail), first_argument(options));
	/* A mark outlives its fault, so the node looks only for the mark. */
	if (number == NUMBER_NO_BAR)
		str_clip(text, sizeof(text), "there is no such fault, or it "
		    "does not have a threshold or mark");
	/* The request may exist; the detail says why it cannot be cancelled. */
	if (number == NUMBER_NO_REQUEST && detail[0] != '\0' &&
	    options->call.verb->id == VERB_CANCEL)
		str_clip(text, sizeof(text), "cannot cancel the request");
	choose_advice(options, (int)number, json_object_get(result, "leader"),
	    advice);
	if (number == NUMBER_PLANNED)
		advise_plan(json_get_integer(result, "have"), detail, advice);
	if (number == NUMBER_PLAN_STATE &&
	    options->call.verb->id == VERB_ROLLBACK)
		explain_rollback(state, text, detail, advice);
	if (replacement != 0)
		str_fmt(advice, sizeof(advice), "plan %lld replaces it; "
		    "review it with droverctl plan %lld", replacement,
		    replacement);
	str_fmt(code, sizeof(code), " (%" JSON_INTEGER_FORMAT "%s%s)", number,
	    name[0] != '\0' ? " " : "", CLIP(name, 32));
	/* Scripts look for the code, so a long text must not displace it. */
	str_fmt(line, REFUSAL_BYTES - strlen(code), "%s%s%s%s%s", text,
	    text[0] != '\0' && detail[0] != '\0' ? ": " : "", detail,
	    advice[0] != '\0' ? "; " : "", advice);
	str_add(line, REFUSAL_BYTES, "%s", code);
	return line;
}
