#include "core/changes/facts.h"

#include <math.h>
#include <string.h>

#include "core/publish/row_text.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/model_name.h"
#include "text/difference_text.h"
#include "text/text.h"
#include "text/value.h"

#define FORMAT_VERSION	1
/* A difference needs this many observations, after so many earlier ones. */
#define RUN		3
#define BASELINE	4
#define COUNT_MAX	1000
#define CHOICES_MAX	12
/* A range shrinks towards the observations with this time constant. */
#define MEMORY_S	(14 * 86400)
#define STEP_MAX_S	3600
/* Single amounts outside a range are counted, and slowly forgotten. */
#define STRAYS_MAX	1.5
#define STRAYS_KEPT	0.99
#define UNTESTED_NS	(7 * DIFFERENCE_RECENT_NS)
#define FORGOTTEN_S	(90 * 86400)
#define KEY_BYTES	384

#define ROW_TEXTS(X)	X(target) X(model) X(fact) X(text)
#define ROW_NUMBERS(X)	X(id) X(since) X(served) X(weight) X(dated)

static const struct fact_kind {
	const char		*name, *phrase;
	enum fact_comparison	 comparison;
	unsigned int		 scope, weight;
	enum unit		 unit;
	double			 factor, limit;
} kinds[] = {
#define FACT(NAME, name, COMPARISON, scope, weight, unit, factor, limit, text) \
	{ name, text, COMPARE_##COMPARISON, scope, weight, UNIT_##unit,	\
	    factor, limit },
#include "core/changes/facts.def"
#undef FACT
};

static const char *
or_empty(const char *text)
{
	return text != NULL ? text : "";
}

static void
set_integer(json_t *object, const char *name, int64_t value)
{
	(void)json_object_set_new(object, name, json_integer(value));
}

static void
set_text(json_t *object, const char *name, const char *text)
{
	(void)json_object_set_new(object, name, json_string(text));
}

/* Clients can invent subjects, so theirs make way for all others. */
static void
evict_fact(struct facts *facts)
{
	int64_t rank, lowest = INT64_MAX;
	const char *key, *victim = "";
	json_t *fact;

	json_object_foreach(facts->known, key, fact) {
		rank = json_get_integer(fact, "seen") / (str_has_suffix(key,
		    "|") ? 1 : 2);
		if (rank < lowest) {
			lowest = rank;
			victim = key;
		}
	}
	(void)json_object_del(facts->known, victim);
}

/* Return the state of a fact, and the seconds since it was last observed. */
static json_t *
open_fact(struct facts *facts, const struct fact_kind *kind,
    const struct fact_subject *subject, int64_t *age_s)
{
	int64_t now_s = facts->now_ns / NS_PER_S;
	char key[KEY_BYTES];
	json_t *fact;

	str_setf(key, sizeof(key), "%s|%s|%s|%s", kind->name,
	    kind->scope & BY_TARGET ? subject->target : "",
	    kind->scope & BY_MODEL ? or_empty(subject->model) : "",
	    kind->scope & BY_CLIENT ? or_empty(subject->client) : "");
	if (!json_is_object(json_object_get(facts->known, key))) {
		if (json_object_size(facts->known) >= FACTS_MAX)
			evict_fact(facts);
		(void)json_object_set_new(facts->known, key, json_object());
		facts->has_changed |= (kind->scope & BY_CLIENT) == 0;
	}
	fact = json_object_get(facts->known, key);
	*age_s = now_s - json_get_integer(fact, "seen");
	set_integer(fact, "seen", now_s);
	facts->has_learned |= (kind->scope & BY_CLIENT) != 0;
	return fact;
}

/* Count an observation.  Returns true if a baseline precedes the last RUN. */
static bool
count_observation(struct facts *facts, json_t *fact)
{
	int64_t count = json_get_integer(fact, "count");

	if (count < COUNT_MAX)
		set_integer(fact, "count", ++count);
	facts->has_learned |= count == BASELINE + RUN;
	return count >= BASELINE + RUN;
}

static void
remove_difference(struct facts *facts, struct drover_difference_row *row)
{
	facts->count--;
	memmove(row, row + 1, (size_t)(facts->differences + facts->count -
	    row) * sizeof(*row));
	facts->has_changed = true;
}

#define DIFFERENCE_EACH(row, facts)					\
	for ((row) = (facts)->differences;				\
	    (row) < (facts)->differences + (facts)->count; (row)++)

/* A full list loses the oldest of its least relevant differences. */
static void
add_difference(struct facts *facts, struct drover_difference_row *new)
{
	struct drover_difference_row *row, *least = facts->differences;
	const char *backend = strchr(new->target, '/');
	char object[sizeof(new->target) + 8];

	if (facts->count == DIFFERENCES_MAX) {
		DIFFERENCE_EACH(row, facts)
			if (row->weight < least->weight)
				least = row;
		remove_difference(facts, least);
	}
	new->id = ++facts->last_id;
	facts->differences[facts->count++] = *new;
	facts->has_changed = true;
	if (facts->sink == NULL || backend == NULL ||
	    (new->weight < FACT_WEIGHT_MARKED &&
	    strcmp(new->fact, kinds[FACT_OTHER].name) != 0))
		return;
	str_fmt(object, sizeof(object), "backend%s", backend);
	event_emit(facts->sink, EVENT_SERVER_CHANGED, object, "%s", new->text);
}

static struct drover_difference_row
describe(const struct facts *facts, const struct fact_kind *kind,
    const struct fact_subject *subject, const char *former, const char *present)
{
	static const char letters[] = "mcdon";
	const char *values[] = { subject->model, subject->client_name,
		subject->detail, former, present };
	struct drover_difference_row row;
	char text[2 * sizeof(row.text)] = "";

	for (const char *at = kind->phrase; *at != '\0'; at++)
		if (*at == '%')
			str_add(text, sizeof(text), "%s",
			    or_empty(values[strchr(letters, *++at) - letters]));
		else
			str_add(text, sizeof(text), "%c", *at);
	memset(&row, 0, sizeof(row));
	text_clean(row.text, sizeof(row.text), text);
	COPY(row.target, subject->target);
	model_name_shorten(row.model, or_empty(subject->model));
	COPY(row.fact, kind->name);
	row.since = facts->now_ns;
	row.weight = kind->weight;
	return row;
}

static void
report(struct facts *facts, const struct fact_kind *kind,
    const struct fact_subject *subject, const char *former, const char *present)
{
	struct drover_difference_row row = describe(facts, kind, subject,
	    former, present);

	add_difference(facts, &row);
}

/* A value can be the name of a model. */
static bool
has_text(const json_t *value, const char *text)
{
	return json_is_string(value) &&
	    model_name_identical(json_string_value(value), text);
}

/* Withdraw the last difference of a fact.  Returns false if it stays. */
static bool
withdraw(struct facts *facts, const json_t *fact, bool even_if_served)
{
	struct drover_difference_row *row;

	DIFFERENCE_EACH(row, facts)
		if (row->id == json_get_integer(fact, "row") &&
		    (row->served == 0 || even_if_served)) {
			remove_difference(facts, row);
			return true;
		}
	return false;
}

/* Compare with the value that last served, and not with one in between. */
static void
compare_value(struct facts *facts, const struct fact_kind *kind,
    const struct fact_subject *subject, json_t *fact, const char *text)
{
	json_t *former = json_object_get(fact, "value");

	if (has_text(former, text))
		return;
	if (withdraw(facts, fact, false))
		former = json_object_get(fact, "former");
	if (json_is_string(former) && !has_text(former, text)) {
		report(facts, kind, subject, json_string_value(former), text);
		set_integer(fact, "row", facts->last_id);
		(void)json_object_set(fact, "former", former);
	}
	set_text(fact, "value", text);
	facts->has_changed = true;
}

/* Make a value the most recent familiar one.  Returns false if it was new. */
static bool
learn_choice(json_t *fact, const char *text)
{
	json_t *familiar = json_object_get(fact, "familiar");
	bool was_familiar = json_object_del(familiar, text) == 0;

	if (!json_is_object(familiar))
		(void)json_object_set_new(fact, "familiar",
		    familiar = json_object());
	if (json_object_size(familiar) >= CHOICES_MAX)
		(void)json_object_del(familiar,
		    json_object_iter_key(json_object_iter(familiar)));
	(void)json_object_set_new(familiar, text, json_true());
	return was_familiar;
}

static void
compare_choice(struct facts *facts, const struct fact_kind *kind,
    const struct fact_subject *subject, json_t *fact, const char *text,
    bool is_symptom)
{
	bool has_baseline = count_observation(facts, fact);
	int64_t run = json_get_integer(fact, "run");

	if (!has_text(json_object_get(fact, "value"), text)) {
		/* A choice that has passed was only one of several. */
		(void)withdraw(facts, fact, true);
		if (run > 0)
			(void)learn_choice(fact, json_get_text(fact, "value"));
		set_text(fact, "former", json_get_text(fact, "value"));
		set_text(fact, "value", text);
		run = 0;
	}
	if (run >= RUN)
		return;
	set_integer(fact, "run", ++run);
	if (run < RUN || (learn_choice(fact, text) && !is_symptom) ||
	    !has_baseline)
		return;
	report(facts, kind, subject, json_get_text(fact, "former"), text);
	if (!is_symptom)
		set_integer(fact, "row", facts->last_id);
}

static void
note_text(struct facts *facts, const struct fact_kind *kind,
    const struct fact_subject *subject, const char *text, bool is_symptom)
{
	int64_t age_s;
	json_t *fact = text[0] == '\0' ? NULL :
	    open_fact(facts, kind, subject, &age_s);

	if (fact != NULL && kind->comparison == COMPARE_VALUE)
		compare_value(facts, kind, subject, fact, text);
	else if (fact != NULL)
		compare_choice(facts, kind, subject, fact, text, is_symptom);
}

void
facts_note_text(struct facts *facts, enum fact_id id,
    const struct fact_subject *subject, const char *text)
{
	note_text(facts, &kinds[id], subject, text, false);
}

void
facts_note_symptom(struct facts *facts, enum fact_id id,
    const struct fact_subject *subject, const char *text)
{
	note_text(facts, &kinds[id], subject, text, true);
}

/* Name the bound that was crossed, and the nearest of the new observations. */
static void
report_amount(struct facts *facts, const struct fact_kind *kind,
    const struct fact_subject *subject, const char *side, double bound,
    double amount)
{
	bool is_extreme = bound <= 0 ||
	    (kind->unit == UNIT_percent && bound >= 100);
	char number[32], former[48], present[32];

	/* Single observations may have been beyond the bound. */
	str_fmt(former, sizeof(former), "a usual %s%s",
	    value_format_real(number, sizeof(number), bound, kind->unit,
	    STYLE_LONG), is_extreme ? "" : side);
	report(facts, kind, subject, former, value_format_real(present,
	    sizeof(present), amount, kind->unit, STYLE_LONG));
}

/* Return -1 or 1 if an amount is far enough below or above a range, else 0. */
static int
find_side(const struct fact_kind *kind, double factor, double low, double high,
    double amount)
{
	if (kind->comparison != COMPARE_RISE &&
	    amount * factor < fmin(low, kind->limit))
		return -1;
	return kind->comparison != COMPARE_FALL &&
	    amount > fmax(high, kind->limit) * factor;
}

/* Such a difference is listed only while it lasts. */
static void
compare_excess(struct facts *facts, const struct fact_kind *kind,
    const struct fact_subject *subject, json_t *fact, double amount)
{
	int64_t run = amount > kind->limit ?
	    MIN(json_get_integer(fact, "run"), RUN) + 1 : 0;
	char present[32];

	set_integer(fact, "run", run);
	if (run == 0)
		(void)withdraw(facts, fact, true);
	if (run != RUN)
		return;
	report(facts, kind, subject, "", value_format_real(present,
	    sizeof(present), round(amount), kind->unit, STYLE_LONG));
	set_integer(fact, "row", facts->last_id);
}

void
facts_note_amount(struct facts *facts, enum fact_id id,
    const struct fact_subject *subject, double amount)
{
	const struct fact_kind *kind = &kinds[id];
	double low, high, least = amount, most = amount, oldest = amount, pull;
	double factor = kind->factor, strays;
	int64_t age_s;
	json_t *fact = isfinite(amount) ? open_fact(facts, kind, subject,
	    &age_s) : NULL;
	json_t *recent = json_object_get(fact, "recent");
	bool has_baseline;

	if (fact == NULL)
		return;
	if (kind->comparison == COMPARE_EXCESS) {
		compare_excess(facts, kind, subject, fact, amount);
		return;
	}
	if (!json_is_array(recent))
		(void)json_object_set_new(fact, "recent",
		    recent = json_array());
	has_baseline = count_observation(facts, fact);
	for (size_t i = json_array_size(recent); i-- > 0;) {
		oldest = json_number_value(json_array_get(recent, i));
		least = fmin(least, oldest);
		most = fmax(most, oldest);
	}
	(void)json_array_append_new(recent, json_real(amount));
	if (json_array_size(recent) < RUN)
		return;
	(void)json_array_remove(recent, 0);
	low = json_get_number(fact, "low");
	high = json_get_number(fact, "high");
	/* A few scattered observations understate the range. */
	if (kind->comparison == COMPARE_SIZE)
		factor *= pow(high / low, (BASELINE + RUN) /
		    json_get_number(fact, "count"));
	/* If single amounts often stray, three in a row do so by chance. */
	strays = fmax(json_get_number(fact, "strays"), 0);
	has_baseline &= strays < STRAYS_MAX;
	if (has_baseline && find_side(kind, factor, low, high, most) < 0)
		report_amount(facts, kind, subject, " or more", low, most);
	else if (has_baseline && find_side(kind, factor, low, high, least) > 0)
		report_amount(facts, kind, subject, " or less", high, least);
	if (kind->comparison == COMPARE_SIZE)
		least = most = oldest;
	pull = (double)MIN(MAX(age_s, 0), STEP_MAX_S) / MEMORY_S;
	low = fmin(low + (most - low) * pull, most);
	high = fmax(high + (least - high) * pull, least);
	(void)json_object_update_new(fact, json_pack("{s:f, s:f, s:f}",
	    "low", low, "high", high, "strays", strays * STRAYS_KEPT +
	    (find_side(kind, factor, low, high, oldest) != 0)));
}

void
facts_note_models(struct facts *facts, const char *target, json_t *names)
{
	static const char listed[] = "appeared in", gone[] = "disappeared from";
	const struct fact_kind *kind = &kinds[FACT_MODEL];
	struct fact_subject subject = { .target = target, .model = "" };
	int64_t age_s;
	json_t *list = open_fact(facts, kind, &subject, &age_s), *fact, *unused;
	json_t *former = json_object_get(list, "names"), *all;

	if (json_equal(former, names))
		return;
	all = former == NULL ? NULL : json_copy(names);
	(void)json_object_update_missing(all, former);
	former = json_incref(former);
	(void)json_object_set(list, "names", names);
	facts->has_changed = true;
	json_object_foreach(all, subject.model, unused) {
		bool was = json_object_get(former, subject.model) != NULL;

		if (was == (json_object_get(names, subject.model) != NULL))
			continue;
		fact = open_fact(facts, kind, &subject, &age_s);
		set_text(fact, "value", was ? listed : gone);
		compare_value(facts, kind, &subject, fact, was ? gone : listed);
	}
	json_decref(former);
	json_decref(all);
}

void
facts_note_change(struct facts *facts, enum fact_id id, const char *target,
    const char *text, int64_t since_ns)
{
	struct drover_difference_row *row, new = describe(facts, &kinds[id],
	    &(struct fact_subject){ .target = target }, "", text);

	new.dated = since_ns > 0;
	if (new.dated)
		new.since = MIN(since_ns, facts->now_ns);
	/* An upgrade is found again when the server restarts. */
	DIFFERENCE_EACH(row, facts)
		if ((row->since == new.since || (new.dated && !row->dated)) &&
		    strcmp(row->target, new.target) == 0 &&
		    strcmp(row->text, new.text) == 0)
			return;
	add_difference(facts, &new);
}

void
facts_note_service(struct facts *facts, const char *target, const char *model,
    int64_t started_ns)
{
	struct drover_difference_row *row;

	DIFFERENCE_EACH(row, facts) {
		if (row->served != 0 || row->since > started_ns ||
		    (strchr(row->target, '/') != NULL &&
		    strcmp(row->target, target) != 0) ||
		    (row->model[0] != '\0' &&
		    !model_name_same(row->model, model)))
			continue;
		row->served = started_ns;
		facts->has_changed = true;
	}
}

void
facts_expire(struct facts *facts)
{
	struct drover_difference_row *row;
	const char *key;
	json_t *fact;
	void *next;

	for (size_t i = facts->count; i-- > 0;) {
		row = &facts->differences[i];
		if (facts->now_ns - MAX(row->since, row->served) >
		    (row->served != 0 ? DIFFERENCE_RECENT_NS : UNTESTED_NS))
			remove_difference(facts, row);
	}
	json_object_foreach_safe(facts->known, next, key, fact)
		if (json_get_integer(fact, "seen") <
		    facts->now_ns / NS_PER_S - FORGOTTEN_S)
			(void)json_object_del(facts->known, key);
}

void
facts_init(struct facts *facts, const json_t *saved)
{
	struct drover_difference_row *row;
	json_t *object;
	size_t i;

	memset(facts, 0, sizeof(*facts));
	if (json_get_integer(saved, "version") != FORMAT_VERSION)
		saved = NULL;
	object = json_object_get(saved, "facts");
	facts->known = json_is_object(object) ? json_incref(object) :
	    json_object();
	facts->last_id = json_get_integer(saved, "last_id");
	json_array_foreach(json_object_get(saved, "differences"), i, object) {
		if (i == DIFFERENCES_MAX)
			break;
		row = &facts->differences[facts->count++];
#define LOAD_TEXT(name)		COPY(row->name, json_get_text(object, #name));
#define LOAD_NUMBER(name) row->name = MAX(json_get_integer(object, #name), 0);
		ROW_TEXTS(LOAD_TEXT)
		ROW_NUMBERS(LOAD_NUMBER)
	}
}

json_t *
facts_to_json(const struct facts *facts)
{
	const struct drover_difference_row *row;
	json_t *list = json_array(), *object;

	DIFFERENCE_EACH(row, facts) {
		object = json_object();
#define SAVE_TEXT(name)		set_text(object, #name, row->name);
#define SAVE_NUMBER(name)	set_integer(object, #name, row->name);
		ROW_TEXTS(SAVE_TEXT)
		ROW_NUMBERS(SAVE_NUMBER)
		(void)json_array_append_new(list, object);
	}
	return json_pack("{s:i, s:I, s:O, s:o}", "version", FORMAT_VERSION,
	    "last_id", (json_int_t)facts->last_id, "facts", facts->known,
	    "differences", list);
}

void
facts_free(struct facts *facts)
{
	json_decref(facts->known);
	facts->known = NULL;
}
