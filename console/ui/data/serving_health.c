/* Judges the health of a model from its totals. */
#include <math.h>

#include "data/serving.h"
#include "data/ui_data.h"

#define STALLED_MS	10000	/* the period over which rates are averaged */

bool
served_is_missing(const struct model_summary *served)
{
	return served->expected == 0 && served->routes == 0 &&
	    served->replicas[REPLICA_PULLING] == 0;
}

const struct drover_model_row *
served_broken(const struct model_summary *served, const struct ui_data *data)
{
	return data_row(data, DROVER_TABLE_MODEL, served->broken);
}

bool
served_is_unavailable(const struct model_summary *served)
{
	return served->ready == 0 && !served->peered && (served->expected > 0 ||
	    (served->routes == 0 && served->errors > 0));
}

double
error_percent(double errors, double requests)
{
	/* A request can fail long after it arrived, so cap the share at 100. */
	if (errors > 0)
		return requests > errors ? fmin(100 * errors / requests, 100) :
		    100;
	return errors;
}

double
served_error_percent(const struct model_summary *served)
{
	/* For a failing model, show 0% only if it has produced tokens. */
	if ((served->has_failure_fault || served_is_unavailable(served)) &&
	    served->errors == 0 && !(served->tokens > 0))
		return NAN;
	return served_mask(served, UNSEEN_ERRORS,
	    error_percent(served->errors, served->requests));
}

bool
served_is_stalled(const struct model_summary *served)
{
	/* Embeddings have no tokens, and abandoned requests have no TTFT. */
	bool responds = served->tokens > 0 || served->errors > 0 ||
	    (served->requests > 0 && served->ttft_p95 > 0);

	return served->longest >= STALLED_MS && served->ready > 0 &&
	    served->replicas[REPLICA_LOADING] == 0 && !responds;
}

static bool
has_unserved_requests(const struct model_summary *served)
{
	return served->errors > 0 || served->waiting > 0;
}

/* Until the core opens a fault, a warning keeps the header from saying "ok". */
unsigned int
served_severity(const struct model_summary *served)
{
	if (served->fault_severity > DROVER_SEVERITY_INFO)
		return served->fault_severity;
	if (served_is_unavailable(served) &&
	    (served->used || has_unserved_requests(served)))
		return DROVER_SEVERITY_WARNING;
	return served_is_stalled(served) ? DROVER_SEVERITY_WARNING :
	    DROVER_SEVERITY_INFO;
}

bool
served_is_worse(const struct model_summary *one,
    const struct model_summary *other)
{
	if (other == NULL)
		return true;
	if (served_is_unavailable(one) != served_is_unavailable(other))
		return served_is_unavailable(one);
	return served_severity(one) > served_severity(other);
}

/* A drained server that responds still serves its direct clients. */
const char *
served_outage_phrase(const struct model_summary *served)
{
	return served->replicas[REPLICA_DRAINED] == served->expected &&
	    served->mute < served->replica_count &&
	    !has_unserved_requests(served) &&
	    served->fault_severity <= DROVER_SEVERITY_WARNING ?
	    "is not routed" : "is unavailable";
}

bool
served_is_mute(const struct model_summary *served)
{
	return served->replica_count > 0 &&
	    served->mute == served->replica_count;
}
