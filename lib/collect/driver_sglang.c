/*
 * The driver for SGLang.  Its /health takes a second and generates a token, so
 * that check is left to canaries.  /metrics requires --enable-metrics.
 */
#include <math.h>

#include "backend/backend_json.h"
#include "collect/backend_driver.h"
#include "lib/util.h"

static enum verdict
take_metrics(struct backend_watch *watch, const struct http_result *result)
{
	watch->metrics_known = sglang_parse_metrics(result->body,
	    result->body_bytes, &watch->metrics) == 0;
	return watch->metrics_known ? VERDICT_NEXT : VERDICT_FAILED;
}

/* Return the maximum number of concurrent requests, over all schedulers. */
static double
count_slots(const json_t *info)
{
	json_t *states = json_object_get(info, "internal_states"), *state;
	double sum = 0, slots;
	size_t i;

	json_array_foreach(states, i, state) {
		slots = backend_json_amount(state,
		    "effective_max_running_requests_per_dp");
		sum += isnan(slots) ? 0 : slots;
	}
	return sum > 0 ? sum : backend_json_amount(info,
	    "max_running_requests");
}

static enum verdict
take_info(struct backend_watch *watch, const struct http_result *result)
{
	json_t *info = backend_json_parse(result->body, result->body_bytes);
	bool known = json_is_string(json_object_get(info, "version"));

	backend_json_text(info, "version", watch->status.version,
	    sizeof(watch->status.version));
	watch->props.slots_total = count_slots(info);
	/* Without a parser, the server returns tool calls as plain text. */
	watch->props.unsupported = json_is_null(json_object_get(info,
	    "tool_call_parser")) ? MODEL_TOOLS : 0;
	json_decref(info);
	return known ? VERDICT_NEXT : VERDICT_FAILED;
}

/*
 * Use the endpoint's old name only if /server_info is absent, because new
 * versions log a warning for the old name.  No other endpoint can be marked
 * absent at this point.
 */
static bool
old_info_wanted(const struct backend_watch *watch)
{
	return watch->slow_round && watch->absent != 0;
}

static const struct backend_endpoint sglang_endpoints[] = {
	{ .path = "/v1/models", .probe = true, .essential = true,
	    .take = openai_handle_models, .rest_turns = 1 },
	{ .path = "/server_info", .wanted = backend_in_slow_round,
	    .take = take_info },
	{ .path = "/get_server_info", .wanted = old_info_wanted,
	    .take = take_info },
	{ .path = "/metrics", .take = take_metrics, .rest_turns = 2 },
};

int
sglang_parse_metrics(const char *body, size_t length,
    struct server_metrics *metrics)
{
	static const struct metric_name names[] = {
		METRIC_NAME("sglang:generation_tokens_total",
		    tokens_predicted_total),
		METRIC_NAME("sglang:prompt_tokens_total",
		    prompt_tokens_total),
		METRIC_NAME("sglang:num_requests_total", requests_total),
		METRIC_NAME("sglang:num_running_reqs", requests_processing,
		    .has_total = true),
		METRIC_NAME("sglang:num_queue_reqs", requests_deferred,
		    .has_total = true),
		METRIC_NAME("sglang:token_usage", kv_cache_usage_ratio,
		    .highest = true),
		METRIC_NAME("sglang:num_retracted_requests_total",
		    preemptions_total),
		METRIC_NAME("sglang:realtime_tokens_total",
		    live_predicted_total, .label = "mode=\"decode\""),
		METRIC_NAME("sglang:realtime_tokens_total",
		    live_prompt_total, .label = "mode=\"prefill_compute\""),
	};
	int error = server_metrics_parse(body, length, names,
	    ARRAY_SIZE(names), metrics);

	/*
	 * Only realtime_tokens advances while a request runs.  Versions without
	 * that metric give no progress signal.
	 */
	if (isnan(metrics->live_predicted_total) &&
	    isnan(metrics->live_prompt_total))
		return error;
	/* A series appears only after its first token; fmax() maps NaN to 0. */
	metrics->live_predicted_total = fmax(metrics->live_predicted_total, 0);
	metrics->live_prompt_total = fmax(metrics->live_prompt_total, 0);
	metrics->steps = metrics->live_predicted_total +
	    metrics->live_prompt_total;
	return error;
}

static void
conclude(struct backend_watch *watch)
{
	size_t i;

	for (i = 0; i < watch->loaded.count; i++)
		watch->loaded.models[i].unsupported = watch->props.unsupported;
	openai_conclude(watch);
}

const struct backend_driver sglang_driver = {
	.endpoints = sglang_endpoints,
	.endpoint_count = ARRAY_SIZE(sglang_endpoints),
	.has_slots = true,
	.conclude = conclude,
	.canary_path = "/v1/completions",
	.canary = openai_question,
};
