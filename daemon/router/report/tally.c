/* Describes the router's finished requests to store/tally.h. */
#include <math.h>

#include "router/report/publish.h"
#include "text/token_speed.h"

/* Return the mean time between the tokens of a response, or NaN. */
static double
per_token_ms(const struct journal_entry *entry, double ttft_ms)
{
	const struct drover_request_row *request = &entry->row;

	if (request->tokens < SPEED_TOKENS_MIN)
		return NAN;
	if (entry->streams)
		return (request->duration - ttft_ms) / (request->tokens - 1);
	return (entry->first_byte_ms - ttft_ms) / request->tokens;
}

void
tally_ended(struct tally *tally, const struct journal_entry *entry,
    int64_t now_ms)
{
	const struct drover_request_row *row = &entry->row;
	bool is_cancelled = row->state == DROVER_REQUEST_STATE_CANCELLED;
	double ttft_ms = entry->streams || (row->tokens > 0 &&
	    row->state == DROVER_REQUEST_STATE_DONE) ?
	    row->ttft + entry->token_delay_ms : NAN;

	tally_count(tally, row, &(struct tally_ending){ .ttft_ms = ttft_ms,
	    .tpot_ms = per_token_ms(entry, ttft_ms),
	    .is_error = (is_cancelled && entry->timed_out) ||
	    request_log_is_error(row->state, row->status),
	    .is_abandoned = is_cancelled && isnan(row->ttft),
	    .has_response = row->status == 200 }, now_ms);
}
