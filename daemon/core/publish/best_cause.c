#include "core/publish/best_cause.h"

#include "core/publish/publish.h"
#include "core/publish/row_text.h"
#include "lib/str.h"
#include "lib/vec.h"
#include "text/stored/fault_parts.h"

struct best_cause {
	int64_t			fault;
	bool			is_open;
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
	    (best != NULL ? rank_diagnosis(&best->diagnosis) : 1))
		return best;
	if (best == NULL)
		best = vec_append(&publisher->best_causes,
		    &publisher->best_cause_count,
		    &publisher->best_cause_capacity);
	if (best != NULL) {
		best->fault = fault;
		best->diagnosis = *current;
	}
	return best;
}

static void
store_cause(struct drover_fault_row *row, const struct diagnosis *diagnosis,
    const struct diagnosis *best)
{
	struct fault_parts parts;

	COPY(row->diagnosis, diagnosis_word(diagnosis->cause));
	COPY(row->explanation, diagnosis->explanation);
	COPY(parts.server, diagnosis->server);
	COPY(parts.summary, diagnosis->summary);
	COPY(parts.known_error, diagnosis->known_error);
	COPY(parts.quotation, diagnosis->quotation);
	COPY(parts.change, diagnosis->change);
	COPY(parts.evidence, diagnosis->evidence);
	if (best->summary[0] != '\0' &&
	    strcmp(best->summary, diagnosis->summary) != 0)
		str_fmt(parts.evidence, sizeof(parts.evidence),
		    "earlier cause: %s%s%s", best->summary,
		    diagnosis->evidence[0] != '\0' ? "; " : "",
		    diagnosis->evidence);
	fault_parts_store(row, &parts);
}

void
best_cause_fill(struct publisher *publisher, struct drover_fault_row *row,
    const struct drover_fault_row *published, const struct diagnosis *current)
{
	struct best_cause *best = update_best(publisher, row->id, current);

	if (best != NULL)
		best->is_open = row->ended == 0;
	if (current != NULL) {
		store_cause(row, current, best != NULL ? &best->diagnosis :
		    current);
		COPY(row->advice, current->advice);
	} else if (best != NULL && !best->is_open) {
		store_cause(row, &best->diagnosis, &best->diagnosis);
	} else if (published != NULL && published->explanation[0] != '\0') {
		COPY(row->diagnosis, published->diagnosis);
		COPY(row->explanation, published->explanation);
		COPY(row->evidence, published->evidence);
		row->parts = published->parts;
	}
}

void
best_cause_sweep(struct publisher *publisher)
{
	struct best_cause *all = publisher->best_causes;

	for (size_t i = publisher->best_cause_count; i-- > 0;)
		if (all[i].is_open)
			all[i].is_open = false;
		else if (i != --publisher->best_cause_count)
			all[i] = all[publisher->best_cause_count];
}
