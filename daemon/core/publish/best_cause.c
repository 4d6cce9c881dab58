#include "core/publish/best_cause.h"

#include "core/publish/publish.h"
#include "core/publish/row_text.h"
#include "lib/str.h"
#include "lib/vec.h"
#include "text/fault_text.h"

#define EARLIER	"in an earlier occurrence, "

struct best_cause {
	int64_t			fault;
	bool			is_needed;	/* since the last sweep */
	/* The diagnosis is of an occurrence that has ended. */
	bool			has_ended;
	int64_t			flaps;		/* at that end */
	struct diagnosis	diagnosis;
};

static int
rank_diagnosis(const struct diagnosis *diagnosis)
{
	if (diagnosis->explanation[0] == '\0')
		return 0;
	/* An operator often stops a server in order to repair it. */
	if (diagnosis->cause == DIAGNOSIS_STOPPED)
		return 1;
	return 2 + 2 * (int)diagnosis->weight + (diagnosis->change[0] != '\0');
}

static struct best_cause *
find_best(const struct publisher *publisher, int64_t fault)
{
	for (size_t i = 0; i < publisher->best_cause_count; i++)
		if (publisher->best_causes[i].fault == fault)
			return &publisher->best_causes[i];
	return NULL;
}

static struct best_cause *
update_best(struct publisher *publisher, int64_t fault,
    const struct diagnosis *current)
{
	struct best_cause *best = find_best(publisher, fault);

	if (current == NULL || rank_diagnosis(current) <
	    (best != NULL && !best->has_ended ?
	    rank_diagnosis(&best->diagnosis) : 1))
		return best;
	if (best == NULL)
		best = vec_append(&publisher->best_causes,
		    &publisher->best_cause_count,
		    &publisher->best_cause_capacity);
	if (best != NULL) {
		best->fault = fault;
		best->has_ended = false;
		best->diagnosis = *current;
	}
	return best;
}

static void
store_cause(struct drover_fault_row *row, const struct diagnosis *diagnosis,
    const struct diagnosis *best)
{
	COPY(row->diagnosis, diagnosis_word(diagnosis->cause));
	COPY(row->explanation, diagnosis->explanation);
	COPY(row->server, diagnosis->server);
	COPY(row->summary, diagnosis->summary);
	COPY(row->known_error, diagnosis->known_error);
	COPY(row->quotation, diagnosis->quotation);
	COPY(row->change, diagnosis->change);
	COPY(row->evidence, diagnosis->evidence);
	if (best->summary[0] != '\0' &&
	    strcmp(best->summary, diagnosis->summary) != 0)
		str_fmt(row->evidence, sizeof(row->evidence),
		    "earlier cause: %s%s%s", best->summary,
		    diagnosis->evidence[0] != '\0' ? "; " : "",
		    diagnosis->evidence);
}

/* A recurrence without a known cause must not claim the earlier one. */
static void
store_last_cause(struct drover_fault_row *row, const struct best_cause *best)
{
	struct diagnosis last = best->diagnosis;

	if (row->flaps > best->flaps) {
		str_fmt(last.explanation, sizeof(last.explanation),
		    EARLIER "%s", best->diagnosis.explanation);
		if (last.summary[0] != '\0')
			str_fmt(last.summary, sizeof(last.summary),
			    EARLIER "%s", best->diagnosis.summary);
	}
	store_cause(row, &last, &last);
}

static bool
may_need_cause(const struct drover_fault_row *row)
{
	return row->ended == 0 || row->state == DROVER_FAULT_STATE_CLEARED ||
	    row->state == DROVER_FAULT_STATE_RESOLVED;
}

void
best_cause_fill(struct publisher *publisher, struct drover_fault_row *row,
    const struct drover_fault_row *published, const struct diagnosis *current)
{
	struct best_cause *best = update_best(publisher, row->id, current);

	if (best != NULL)
		best->is_needed = may_need_cause(row);
	if (best != NULL && row->ended != 0 && !best->has_ended) {
		best->has_ended = true;
		best->flaps = row->flaps;
	}
	if (current != NULL) {
		store_cause(row, current, best != NULL ? &best->diagnosis :
		    current);
		COPY(row->advice, current->advice);
	} else if (best != NULL && row->ended != 0) {
		store_last_cause(row, best);
	} else if (published != NULL && published->explanation[0] != '\0') {
#define KEEP(name)	COPY(row->name, published->name);
		FAULT_CAUSE_COLUMNS(KEEP)
	}
}

void
best_cause_sweep(struct publisher *publisher)
{
	struct best_cause *all = publisher->best_causes;

	for (size_t i = publisher->best_cause_count; i-- > 0;)
		if (all[i].is_needed)
			all[i].is_needed = false;
		else if (i != --publisher->best_cause_count)
			all[i] = all[publisher->best_cause_count];
}
