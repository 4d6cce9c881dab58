#include "text/stored/legacy_text.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/json_scan.h"
#include "lib/str.h"
#include "lib/util.h"
#include "stored/stored_text.h"
#include "text/fault_text.h"

/* The bytes of an operand that a text includes. */
#define OPERAND_MAX	240

#define DIGITS		"0123456789"
#define OFFER		"offer="
#define CUT_OFF		"cut off"
#define STOPPED		"droverd was stopped"
#define ASLEEP		"suspended while idle; Wake-on-LAN address "

/* Advance past a prefix.  Returns false, without moving, if it is absent. */
static bool
skip(const char **at, const char *prefix)
{
	if (!str_has_prefix(*at, prefix))
		return false;
	*at += strlen(prefix);
	return true;
}

/* Return the text that follows the first occurrence of a phrase, or "". */
static const char *
text_after(const char *text, const char *phrase)
{
	const char *at = strstr(text, phrase);

	return at == NULL ? "" : at + strlen(phrase);
}

/* Read a decimal number, multiplied by a power of ten up to 10,000. */
static bool
read_decimal(const char **at, int64_t scale, int64_t *value)
{
	size_t digits = strspn(*at, DIGITS);

	if (digits == 0 || digits > 12)
		return false;
	*value = strtoll(*at, NULL, 10) * scale;
	*at += digits;
	if (!skip(at, "."))
		return true;
	for (; **at >= '0' && **at <= '9'; (*at)++) {
		scale /= 10;
		*value += (**at - '0') * scale;
	}
	return true;
}

/* Read a label and the number that follows it into a set. */
static bool
read_figure(const char **at, const char *label, int64_t scale,
    struct measurements *set, enum measurement_key key)
{
	int64_t value;

	if (!skip(at, label) || !read_decimal(at, scale, &value))
		return false;
	measurements_set(set, key, value);
	return true;
}

/* Nodes. */

/* The duration of a silence is the one with a decimal place: "for 3.2 s". */
static void
find_silence(const char *reason, struct absence *absence)
{
	const char *start = text_after(reason, " for "), *end;
	int64_t silent_ms;

	for (; *start != '\0'; start = text_after(start, " for ")) {
		end = start;
		if (!read_decimal(&end, MS_PER_S, &silent_ms) ||
		    end[-2] != '.' || !skip(&end, " s"))
			continue;
		absence->silent_ms = silent_ms;
		absence->silent_offset = start - reason;
		absence->silent_bytes = end - start;
		return;
	}
}

struct absence
legacy_parse_absence(const char *reason)
{
	struct absence absence = { .kind = ABSENCE_NONE };

	find_silence(reason, &absence);
	if (str_has_prefix(reason, CUT_OFF)) {
		absence.kind = ABSENCE_CUT_OFF;
	} else if (str_has_prefix(reason, STOPPED)) {
		absence.kind = ABSENCE_STOPPED;
	} else if (skip(&reason, ASLEEP)) {
		absence.kind = ABSENCE_ASLEEP;
		stored_copy(absence.wake_address, sizeof(absence.wake_address),
		    reason);
	}
	return absence;
}

/* Faults and predictions. */

const char *
legacy_parse_fault(const char *text, size_t *symptom_bytes)
{
	const char *end = strstr(text, LEGACY_NOT_REPAIRED);

	*symptom_bytes = end == NULL ? strlen(text) : (size_t)(end - text);
	return text_after(text, LEGACY_NOT_REPAIRED);
}

bool
legacy_is_unproven(const char *text)
{
	return str_has_prefix(text, LEGACY_UNPROVEN);
}

/* Read "40 s", "12 min" or "3.5 h". */
static bool
read_duration(const char **at, int64_t *ms)
{
	if (!read_decimal(at, MS_PER_S, ms))
		return false;
	if (skip(at, " min"))
		*ms *= 60;
	else if (skip(at, " h"))
		*ms *= 3600;
	else
		return skip(at, " s");
	return true;
}

/* Read "12 min:", "12 min (9 min to 3.5 h):" or "12 min (9 min to never):". */
static bool
read_forecast(const char *at, struct measurements *set)
{
	int64_t expected_ms, soonest_ms, latest_ms;
	bool unbounded = false;

	if (!read_duration(&at, &expected_ms))
		return false;
	soonest_ms = latest_ms = expected_ms;
	if (skip(&at, " (")) {
		if (!read_duration(&at, &soonest_ms) || !skip(&at, " to "))
			return false;
		unbounded = skip(&at, "never");
		if ((!unbounded && !read_duration(&at, &latest_ms)) ||
		    !skip(&at, ")"))
			return false;
	}
	if (*at != ':' || soonest_ms > expected_ms || expected_ms > latest_ms)
		return false;
	measurements_set(set, MEASUREMENT_EXPECTED, expected_ms);
	measurements_set(set, MEASUREMENT_SOONEST, soonest_ms);
	if (!unbounded)
		measurements_set(set, MEASUREMENT_LATEST, latest_ms);
	return true;
}

struct measurements
legacy_parse_forecast(const char *text)
{
	struct measurements set = { .version = "" };

	do {
		text = text_after(text, " in ");
	} while (*text != '\0' && !read_forecast(text, &set));
	return set;
}

/* Plans. */

bool
legacy_is_withdrawn(const char *end_reason)
{
	return str_has_prefix(end_reason, LEGACY_WITHDRAWN);
}

bool
legacy_is_halted(const char *end_reason)
{
	return str_has_prefix(end_reason, LEGACY_HALTED);
}

bool
legacy_explains_guard(const char *text, const char *guard_id)
{
	return skip(&text, guard_id) && *text == ' ';
}

/* Return a member of an object in "why", or an empty text. */
static struct json_part
why_member(const char *why, const char *object, const char *name)
{
	struct json_part whole = { why, strlen(why) }, outer, inner;

	if (json_members(whole, &object, &outer, 1, NULL) != 0 ||
	    outer.at == NULL ||
	    json_members(outer, &name, &inner, 1, NULL) != 0 ||
	    inner.at == NULL)
		return (struct json_part){ "", 0 };
	return inner;
}

static void
copy_json_text(struct json_part part, char *to, size_t size)
{
	if (part.length == 0 || json_part_text(part, to, size) < 0)
		to[0] = '\0';
}

struct measurements
legacy_parse_why(const char *why)
{
	static const struct {
		const char		*object, *name;
		enum measurement_key	 key;
	} members[] = {
		{ "risk", "base", MEASUREMENT_RISK_BASE },
		{ "risk", "scope", MEASUREMENT_RISK_SCOPE },
		{ "risk", "state", MEASUREMENT_RISK_STATE },
		{ "risk", "novelty", MEASUREMENT_RISK_NOVELTY },
		{ "risk", "trust", MEASUREMENT_RISK_TRUST },
		{ "slots", "target", MEASUREMENT_SLOTS_TARGET },
		{ "slots", "ready", MEASUREMENT_SLOTS_READY },
		{ "slots", "needed", MEASUREMENT_SLOTS_NEEDED },
	};
	struct measurements set = { .version = "" };
	const char *at;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(members); i++) {
		at = why_member(why, members[i].object, members[i].name).at;
		(void)read_figure(&at, "", 1, &set, members[i].key);
	}
	return set;
}

void
legacy_parse_series(const char *why, struct plan_series *series)
{
	struct json_part key, item;
	struct json_scan scan;
	char target[129];
	size_t length;

	memset(series, 0, sizeof(*series));
	series->id = strtoll(why_member(why, "series", "id").at, NULL, 10);
	series->tolerance = strtoll(why_member(why, "series", "tolerance").at,
	    NULL, 10);
	copy_json_text(why_member(why, "series", "model"), series->model,
	    sizeof(series->model));
	copy_json_text(why_member(why, "series", "version"), series->version,
	    sizeof(series->version));
	/* Older nodes continue a series only if "rest" comes first. */
	if (!str_has_prefix(why, "{\"series\":{\"rest\":") ||
	    json_scan_begin(&scan, why_member(why, "series", "rest"), '[') != 0)
		return;
	while (json_scan_next(&scan, &key, &item) == 1) {
		copy_json_text(item, target, sizeof(target));
		length = strlen(series->rest);
		stored_format(series->rest + length, sizeof(series->rest) -
		    length, "%s%s", length > 0 ? " " : "", target);
	}
}

/* Steps. */

/* A drill's word precedes the operand, and the other words follow it. */
static const struct {
	const char	*operation;
	const char	*word;
	enum step_flag	 flag;
} flag_words[] = {
	{ "model.unload", " by-force", STEP_FORCE },
	{ "model.unload", " unhurried", STEP_UNHURRIED },
	{ "model.bench", " peer", STEP_PEER },
	{ "drill.begin", " kill ", STEP_KILL },
	{ "drill.begin", " freeze ", STEP_FREEZE },
	{ "drill.begin", " router ", STEP_ROUTER },
};

struct step_input
legacy_parse_argument(const char *operation, const char *argument)
{
	bool is_drill = strcmp(operation, "drill.begin") == 0;
	struct step_input input = { .flags = 0 };
	size_t suffix_bytes = 0, i;
	const char *word;

	if (is_drill || strcmp(operation, "rollout.check") == 0) {
		(void)read_decimal(&argument, 1, &input.number);
		(void)skip(&argument, "%");
	}
	for (i = 0; i < ARRAY_SIZE(flag_words) && input.flags == 0; i++) {
		if (strcmp(flag_words[i].operation, operation) != 0)
			continue;
		word = flag_words[i].word;
		if (is_drill && skip(&argument, word)) {
			input.flags = flag_words[i].flag;
		} else if (!is_drill && str_has_suffix(argument, word)) {
			input.flags = flag_words[i].flag;
			suffix_bytes = strlen(word);
		}
	}
	stored_format(input.operand, sizeof(input.operand), "%.*s",
	    (int)(strlen(argument) - suffix_bytes), argument);
	return input;
}

void
legacy_parse_offer(const char *operation, struct step_input *input)
{
	const char *at = input->operand;

	if (strcmp(operation, "settings.restore") != 0 || !skip(&at, OFFER))
		return;
	input->number = strtoll(at, NULL, 16);
	at = text_after(at, " ");
	memmove(input->operand, at, strlen(at) + 1);
}

void
legacy_format_argument(char *text, size_t size, const char *operation,
    const struct step_input *input)
{
	const char *word = NULL;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(flag_words); i++)
		if ((input->flags & flag_words[i].flag) != 0 &&
		    strcmp(flag_words[i].operation, operation) == 0)
			word = flag_words[i].word;
	if (strcmp(operation, "rollout.check") == 0)
		stored_format(text, size, "%" PRId64 "%%", input->number);
	else if (strcmp(operation, "settings.restore") == 0)
		stored_format(text, size, OFFER "%" PRIx64 "%s%s",
		    (uint64_t)input->number,
		    input->operand[0] != '\0' ? " " : "", input->operand);
	else if (word == NULL)
		stored_copy(text, size, input->operand);
	else if (strcmp(operation, "drill.begin") == 0)
		stored_format(text, size, "%" PRId64 "%s%s", input->number,
		    word, input->operand);
	else
		stored_format(text, size, "%.*s%s", OPERAND_MAX, input->operand,
		    word);
}

static const struct {
	const char		*label;
	enum measurement_key	 key;
	int64_t			 scale;
} bench_figures[] = {
	{ "first token ", MEASUREMENT_FIRST_TOKEN, 1000 },
	{ " ms +-", MEASUREMENT_FIRST_TOKEN_NOISE, 10000 },
	{ "%, prompt ", MEASUREMENT_PROMPT, 1000 },
	{ " tok/s +-", MEASUREMENT_PROMPT_NOISE, 10000 },
	{ "%, generation ", MEASUREMENT_GENERATION, 1000 },
	{ " tok/s +-", MEASUREMENT_GENERATION_NOISE, 10000 },
};
static const char *const bench_outputs[] = { "%, output degenerate",
	"%, output plausible", "%, output correct" };

static bool
read_bench(const char *at, struct measurements *set)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(bench_figures); i++)
		if (!read_figure(&at, bench_figures[i].label,
		    bench_figures[i].scale, set, bench_figures[i].key))
			return false;
	for (i = 0; i < ARRAY_SIZE(bench_outputs); i++)
		if (skip(&at, bench_outputs[i]))
			measurements_set(set, MEASUREMENT_OUTPUT, (int64_t)i);
	(void)read_figure(&at, ", GPU ", 1, set, MEASUREMENT_GPU);
	stored_copy(set->version, sizeof(set->version),
	    text_after(at, ", version "));
	return set->has[MEASUREMENT_OUTPUT];
}

static struct measurements
parse_drill(const char *result)
{
	static const struct {
		const char		*label;
		enum measurement_key	 key;
	} times[] = {
		{ "avoided after ", MEASUREMENT_AVOIDED },
		{ "detected after ", MEASUREMENT_DETECTED },
		{ "notified after ", MEASUREMENT_NOTIFIED },
		{ "repaired after ", MEASUREMENT_REPAIRED },
		{ "cleared after ", MEASUREMENT_CLEARED },
		{ "restarted after ", MEASUREMENT_RESTARTED },
		{ "replaced it after ", MEASUREMENT_RESTARTED },
	};
	struct measurements set = { .version = "" }, counted;
	const char *at;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(times); i++) {
		at = text_after(result, times[i].label);
		(void)read_figure(&at, "", MS_PER_S, &set, times[i].key);
	}
	counted = set;
	for (at = result; *at != '\0'; at = text_after(at, "; "))
		if (read_figure(&at, "", 1, &counted, MEASUREMENT_LOST) &&
		    read_figure(&at, " of ", 1, &counted,
		    MEASUREMENT_REQUESTS) &&
		    read_figure(&at, " requests lost, ", 1, &counted,
		    MEASUREMENT_DELAYED))
			return counted;
	return set;
}

struct measurements
legacy_parse_result(const char *operation, const char *result)
{
	struct measurements set = { .version = "" };

	if (str_has_prefix(operation, "drill."))
		return parse_drill(result);
	if (strcmp(operation, "model.bench") == 0 && read_bench(result, &set))
		return set;
	return (struct measurements){ .version = "" };
}

/* Notifications. */

/* The oldest releases read every text with a colon as a delivery. */
static const char *const delivery_words[] = {
	[DELIVERY_NONE] = "",
	[DELIVERY_PENDING] = " pending",
	[DELIVERY_OPEN] = ": open",
	[DELIVERY_PLAN] = ": plan",
	[DELIVERY_AGAIN] = ": again",
	[DELIVERY_OVER] = ": over",
};

struct notice_delivery
legacy_parse_delivery(const char *text)
{
	struct notice_delivery delivery = { .severity = -1 };
	const char *at = NULL;
	int64_t severity;
	int kind;

	for (kind = DELIVERY_OVER; kind > DELIVERY_NONE; kind--)
		if ((at = strstr(text, delivery_words[kind])) != NULL)
			break;
	if (at == NULL)
		return delivery;
	delivery.kind = (enum delivery_kind)kind;
	stored_format(delivery.receiver, sizeof(delivery.receiver), "%.*s",
	    (int)(at - text), text);
	delivery.plan = strtoll(text_after(at, " P"), NULL, 10);
	at = text_after(at, " as ");
	for (severity = 0; severity <= DROVER_SEVERITY_CRITICAL; severity++)
		if (strcmp(at, severity_word(severity)) == 0)
			delivery.severity = severity;
	return delivery;
}

enum drover_request_outcome
legacy_request_outcome(unsigned int outcome, const char *why, int64_t status)
{
	if (outcome != DROVER_REQUEST_OUTCOME_UNRECORDED)
		return (enum drover_request_outcome)outcome;
	if (str_has_prefix(why, "interrupted: "))
		return DROVER_REQUEST_OUTCOME_INTERRUPTED;
	if (strstr(why, ": ") != NULL)
		return DROVER_REQUEST_OUTCOME_BACKEND_ERROR;
	if (strcmp(why, "the router ended") == 0)
		return DROVER_REQUEST_OUTCOME_ROUTER_ENDED;
	if (str_has_prefix(why, "no backend that has the model is") ||
	    str_has_prefix(why, "all backends that have the model have failed"))
		return DROVER_REQUEST_OUTCOME_NO_BACKEND;
	if (strstr(why, "slots free") == NULL &&
	    (str_has_suffix(why, " failed") ||
	    str_has_suffix(why, " could not be reached")))
		return DROVER_REQUEST_OUTCOME_BACKEND_FAILED;
	return status >= 400 ? DROVER_REQUEST_OUTCOME_REFUSED :
	    DROVER_REQUEST_OUTCOME_NONE;
}

/* A repeated load error lacks the prefix "BACKEND on NODE: ". */
const char *
legacy_request_error(const char *why)
{
	const char *at = why + strcspn(why, " ");

	if (!skip(&at, " on "))
		return "";
	at += strcspn(at, " ");
	return at[-1] == ':' && *at == ' ' ? at + 1 : "";
}
