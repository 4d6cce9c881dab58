#include "data/residence.h"

#include <math.h>
#include <string.h>

#include "data/ui_data.h"
#include "lib/util.h"
#include "text/request_routine.h"
#include "text/token_speed.h"

/* Ollama expresses "forever" as a time that is centuries away. */
#define FOREVER_NS	(INT64_C(3650) * 86400 * NS_PER_S)
/* A server logs nothing between a prompt's last batch and the 100th token. */
#define BATCH_TOKENS	2048

static void
add_node(struct residence *residence, const struct ui_data *data,
    const struct drover_model_row *replica)
{
	for (int i = 0; i < residence->node_count; i++) {
		const struct drover_model_row *known = data_row(data,
		    DROVER_TABLE_MODEL, residence->slots[i]);

		if (strcmp(known->node, replica->node) == 0)
			return;
	}
	if (residence->node_count == RESIDENCE_NODES)
		residence->has_more_nodes = true;
	else
		residence->slots[residence->node_count++] = data_slot(data,
		    DROVER_TABLE_MODEL, replica);
}

static int64_t
get_expiry(const struct drover_model_row *replica,
    const struct replica_use *use, int64_t now_ns)
{
	if (replica->expires == 0)
		return use->hides_expiry ? RESIDENCE_UNKNOWN : RESIDENCE_NEVER;
	return replica->expires > now_ns + FOREVER_NS ? RESIDENCE_NEVER :
	    replica->expires;
}

void
residence_add(struct residence *residence, const struct ui_data *data,
    const struct drover_model_row *replica)
{
	struct replica_use use = serving_replica_use(data, replica);
	bool is_loaded = replica->state == DROVER_MODEL_STATE_LOADED;
	int64_t last_used_ns = MAX(residence->last_used_ns, use.last_used);

	if (residence->count == 0 || (is_loaded && !residence->is_loaded))
		*residence = (struct residence){.is_loaded = is_loaded,
		    .size = NAN, .disk = NAN, .context = NAN, .speed = NAN,
		    .top_speed = NAN, .typical_speed = NAN};
	residence->last_used_ns = last_used_ns;
	if (is_loaded != residence->is_loaded)
		return;
	residence->count++;
	add_node(residence, data, replica);
	residence->size = fmax(residence->size, is_loaded &&
	    replica->memory > 0 ? replica->memory : replica->size);
	residence->disk = fmax(residence->disk, replica->size);
	residence->speed = fmin(residence->speed, use.speed);
	residence->top_speed = fmax(residence->top_speed, use.speed);
	residence->typical_speed = fmin(residence->typical_speed,
	    replica->speed_typical > 0 ? replica->speed_typical : use.speed);
	if (!is_loaded)
		return;
	residence->context = fmin(residence->context, replica->context);
	residence->expires_ns = MAX(residence->expires_ns,
	    get_expiry(replica, &use, data->now_ns));
}

double
request_speed(const struct drover_request_row *row)
{
	double generating = row->state == DROVER_REQUEST_STATE_DONE &&
	    row->generation_time > 0 ? row->generation_time :
	    row->duration - row->ttft;
	double speed = token_speed_of_stream(row->tokens, generating);

	/* Ollama divides all tokens by the time that follows the first one. */
	return row->state == DROVER_REQUEST_STATE_DONE && !isnan(speed) ?
	    token_speed(row->tokens, generating) : speed;
}

const struct drover_request_progress_row *
request_find_progress(const struct ui_data *data,
    const struct drover_request_row *row)
{
	if (row->state != DROVER_REQUEST_STATE_RUNNING)
		return NULL;
	ROW_EACH(progress, data, request_progress)
		if (strcmp(progress->id, row->id) == 0)
			return progress;
	return NULL;
}

double
request_current_tokens(const struct ui_data *data,
    const struct drover_request_row *row)
{
	const struct drover_request_progress_row *progress =
	    request_find_progress(data, row);

	return progress != NULL && progress->tokens > 0 ?
	    fmax(row->tokens, progress->tokens) : row->tokens;
}

const char *
request_get_phase(const struct ui_data *data,
    const struct drover_request_row *row)
{
	static const char *const words[] = {
#define WORD(dictionary, NAME, value, text)	[value] = (text),
		DROVER_DICTIONARY_REQUEST_PHASE(WORD)
#undef WORD
	};
	const struct drover_request_progress_row *progress =
	    request_find_progress(data, row);

	return progress == NULL || progress->phase >= ARRAY_SIZE(words) ||
	    progress->phase == DROVER_REQUEST_PHASE_UNKNOWN ? NULL :
	    words[progress->phase];
}

double
request_current_speed(const struct ui_data *data,
    const struct drover_request_row *row)
{
	const struct drover_request_progress_row *progress =
	    request_find_progress(data, row);

	if (progress != NULL && (progress->speed >= 0 ||
	    request_is_direct(row)))
		return progress->speed;
	/* The router gives one of these causes while a stream is silent. */
	if (row->state == DROVER_REQUEST_STATE_RUNNING &&
	    row->cause_time >= SPEED_SILENCE_MS &&
	    (row->cause == DROVER_DELAY_UNKNOWN ||
	    row->cause == DROVER_DELAY_CLIENT))
		return NAN;
	return request_speed(row);
}

bool
request_is_reading(const struct ui_data *data,
    const struct drover_request_row *row)
{
	const struct drover_request_progress_row *progress =
	    request_find_progress(data, row);

	if (request_get_phase(data, row) != NULL)
		return progress->phase == DROVER_REQUEST_PHASE_READING;
	return progress != NULL && row->prompt_tokens *
	    (100 - progress->prompt_read) / 100 > BATCH_TOKENS;
}

bool
request_was_buffered(const struct drover_request_row *row)
{
	return !row->early && row->state == DROVER_REQUEST_STATE_DONE &&
	    row->tokens > 1 && !(row->duration - row->ttft >= SPEED_SPAN_MS);
}
