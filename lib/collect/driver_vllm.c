/*
 * The driver for vLLM, which serves one model and its adapters.  Of the
 * endpoints used here, only /v1/models requires the key.
 */
#include <math.h>

#include "backend/backend_json.h"
#include "collect/backend_driver.h"
#include "lib/util.h"

/*
 * Scale factor that keeps a small change in KV cache usage visible when it is
 * added to large counters.
 */
#define KV_USAGE_SCALE	1e6

static enum verdict
take_metrics(struct backend_watch *watch, const struct http_result *result)
{
	/* There are no metrics with --disable-log-stats. */
	watch->metrics_known = vllm_parse_metrics(result->body,
	    result->body_bytes, &watch->metrics) == 0;
	if (watch->metrics_known && !isnan(watch->metrics.awake))
		watch->props.sleeping = watch->metrics.awake == 0;
	return VERDICT_NEXT;
}

/*
 * Before version 0.12, /metrics lacks the sleep state.  /is_sleeping is the
 * fallback, but exists only in development mode.
 */
static bool
sleep_wanted(const struct backend_watch *watch)
{
	return !watch->metrics_known || isnan(watch->metrics.awake);
}

static enum verdict
take_sleep(struct backend_watch *watch, const struct http_result *result)
{
	json_t *root = backend_json_parse(result->body, result->body_bytes);
	const json_t *sleeps = json_object_get(root, "is_sleeping");
	bool known = json_is_boolean(sleeps);

	watch->props.sleeping = json_is_true(sleeps);
	json_decref(root);
	return known ? VERDICT_NEXT : VERDICT_FAILED;
}

static const struct backend_endpoint vllm_endpoints[] = {
	/* The status is 503 once the engine has died. */
	{ .path = "/health", .probe = true, .essential = true,
	    .take = backend_ignore_body, .rest_turns = 1 },
	{ .path = "/v1/models", .essential = true,
	    .wanted = backend_in_slow_round, .take = openai_handle_models,
	    .rest_turns = 5 },
	{ .path = "/version", .wanted = backend_in_slow_round,
	    .take = backend_parse_version },
	{ .path = "/metrics", .take = take_metrics, .rest_turns = 2 },
	{ .path = "/is_sleeping", .wanted = sleep_wanted,
	    .take = take_sleep, .rest_turns = 3 },
};

int
vllm_parse_metrics(const char *body, size_t length,
    struct server_metrics *metrics)
{
	static const struct metric_name names[] = {
		METRIC_NAME("vllm:generation_tokens_total",
		    tokens_predicted_total),
		METRIC_NAME("vllm:prompt_tokens_total", prompt_tokens_total),
		METRIC_NAME("vllm:request_success_total", requests_total),
		METRIC_NAME("vllm:num_requests_running",
		    requests_processing),
		METRIC_NAME("vllm:num_requests_waiting", requests_deferred),
		METRIC_NAME("vllm:kv_cache_usage_perc", kv_cache_usage_ratio,
		    .highest = true),
		/* vLLM used this name until shortly after version 0.9. */
		METRIC_NAME("vllm:gpu_cache_usage_perc", kv_cache_usage_ratio,
		    .highest = true),
		METRIC_NAME("vllm:num_preemptions_total", preemptions_total),
		METRIC_NAME("vllm:engine_sleep_state", awake,
		    .label = "sleep_state=\"awake\"", .highest = true),
		/* Sum over all engines, so that progress in any is seen. */
		METRIC_NAME("vllm:kv_cache_usage_perc", steps),
		METRIC_NAME("vllm:gpu_cache_usage_perc", steps),
	};
	int error = server_metrics_parse(body, length, names,
	    ARRAY_SIZE(names), metrics);

	/*
	 * No counter advances while a prompt is processed in chunks, because
	 * the prompt is counted with its first output token.  However, each
	 * chunk allocates KV cache blocks, and the KV cache gauge changes only
	 * when the engine makes progress.  fmax() maps NaN to 0.
	 */
	metrics->steps = metrics->tokens_predicted_total +
	    fmax(metrics->prompt_tokens_total, 0) +
	    KV_USAGE_SCALE * fmax(metrics->steps, 0);
	return error;
}

const struct backend_driver vllm_driver = {
	.endpoints = vllm_endpoints,
	.endpoint_count = ARRAY_SIZE(vllm_endpoints),
	.has_slots = true,
	.conclude = openai_conclude,
	.canary_path = "/v1/completions",
	.canary = openai_question,
};
