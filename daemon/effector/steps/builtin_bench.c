/* Measures the speed of one replica; see drover-rollout(7). */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "backend/backend_json.h"
#include "backend/bench.h"
#include "effector/builtin.h"
#include "lib/clock.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/time_scale.h"
#include "plan/trial.h"
#include "replica/model_name.h"
#include "rules/line.h"
#include "rules/plan.h"
#include "rules/target.h"

/*
 * Requests are repeated for a whole window, so that even a small model is
 * measured for long enough to see the noise of its machine.  A slow model gets
 * fewer windows once BUDGET_MS has passed.
 */
#define WINDOW_MS	policy_time(500)
#define WINDOWS		10
#define WINDOWS_MIN	4
#define BUDGET_MS	60000
#define LOAD_MS		600000
#define REQUEST_MS	120000
#define STATUS_MS	10000
#define SENTENCES	16
#define SENTENCE	" The river runs past the old mill today."
/* Any working language model continues this text with 11. */
#define COUNTING	"1, 2, 3, 4, 5, 6, 7, 8, 9, 10,"
#define TOKENS		32
#define PERIOD_MAX	8

struct bench_run {
	const struct config_backend_entry	*backend;
	char					 model[MODEL_ID_BYTES];
	bool					 ollama;
	bool					 embeds;
	long					 timeout_ms;
	long					 status;
	char					 error[129];
	struct bench				 result;
};

/* Send one request.  Returns the response, or NULL after saving the error. */
static json_t *
send_prompt(struct bench_run *run, const char *prompt, int tokens, double *ms)
{
	int64_t start_ns = clock_ns(CLOCK_MONOTONIC);
	const char *path = "/v1/completions";
	json_t *body, *response;

	if (run->embeds) {
		path = run->ollama ? "/api/embed" : "/v1/embeddings";
		body = json_pack("{s:s, s:s}", "model", run->model, "input",
		    prompt);
	} else if (run->ollama) {
		path = "/api/generate";
		body = json_pack("{s:s, s:s, s:b, s:b, s:{s:i, s:i}}", "model",
		    run->model, "prompt", prompt, "raw", 1, "stream", 0,
		    "options", "num_predict", tokens, "temperature", 0);
	} else {
		body = json_pack("{s:s, s:s, s:i, s:i}", "model", run->model,
		    "prompt", prompt, "max_tokens", tokens, "temperature", 0);
	}
	run->status = ask_with(run->backend, path, body, run->timeout_ms,
	    &response);
	*ms = (double)(clock_ns(CLOCK_MONOTONIC) - start_ns -
	    ask_get_overhead_ns()) / 1e6;
	if (run->status == 200 && response != NULL &&
	    ask_error(response)[0] == '\0')
		return response;
	if (run->error[0] == '\0')
		str_fmt(run->error, sizeof(run->error), run->status == 0 ?
		    "no response" : "HTTP %ld %s", run->status,
		    CLIP(ask_error(response), 100));
	json_decref(response);
	return NULL;
}

/*
 * Return tokens per second, or NaN.  The server's own timing is preferred to
 * the elapsed time, because it excludes the wait for a slot.
 */
static double
speed_of(const json_t *response, bool prompt, double elapsed_ms)
{
	double tokens = fmax(json_get_number(response,
	    prompt ? "prompt_eval_count" : "eval_count"),
	    json_get_number(json_object_get(response, "usage"),
	    prompt ? "prompt_tokens" : "completion_tokens"));
	double ms = fmax(json_get_number(response,
	    prompt ? "prompt_eval_duration" : "eval_duration") / 1e6,
	    json_get_number(json_object_get(response, "timings"),
	    prompt ? "prompt_ms" : "predicted_ms"));

	return 1000 * tokens / (ms > 0 ? ms : elapsed_ms);
}

/* A broken engine typically produces nothing, or repeats one token. */
static enum bench_output
rate_output(const json_t *response)
{
	const json_t *choices = json_object_get(response, "choices");
	const char *text = choices == NULL ?
	    json_get_text(response, "response") :
	    json_get_text(json_array_get(choices, 0), "text");
	size_t length = strlen(text), period;

	for (period = 1; period <= PERIOD_MAX && 4 * period <= length; period++)
		if (memcmp(text, text + period, length - period) == 0)
			return BENCH_DEGENERATE;
	if (str_has_prefix(text + strspn(text, " \n"), "11"))
		return BENCH_CORRECT;
	return length == 0 ? BENCH_DEGENERATE : BENCH_PLAUSIBLE;
}

/* Measure each metric once, and add its logarithm to "sums". */
static bool
add_sample(struct bench_run *run, double sums[BENCH_METRICS])
{
	char prompt[16 + SENTENCES * sizeof(SENTENCE)];
	json_t *response;
	size_t i;
	double ms;

	/* A new first word keeps the server from using its prompt cache. */
	str_fmt(prompt, sizeof(prompt), "%06d",
	    (int)(clock_ns(CLOCK_MONOTONIC) % 999983));
	for (i = 0; i < SENTENCES; i++)
		str_add(prompt, sizeof(prompt), SENTENCE);
	response = send_prompt(run, prompt, 1, &ms);
	if (response == NULL)
		return false;
	sums[BENCH_FIRST_TOKEN] += log(ms);
	sums[BENCH_PROMPT] += log(speed_of(response, true, ms));
	json_decref(response);
	if (run->embeds) {
		sums[BENCH_GENERATION] = NAN;
		return true;
	}
	response = send_prompt(run, COUNTING, TOKENS, &ms);
	if (response == NULL)
		return false;
	sums[BENCH_GENERATION] += log(speed_of(response, false, ms));
	run->result.output = rate_output(response);
	json_decref(response);
	return true;
}

/* Load the model, and find out whether it only computes embeddings. */
static bool
warm_up(struct bench_run *run)
{
	double unused[BENCH_METRICS] = { 0 };

	if (add_sample(run, unused))
		return true;
	run->embeds = backend_cannot_generate(run->status, run->error);
	return run->embeds && add_sample(run, unused);
}

static bool
measure(struct bench_run *run)
{
	int64_t start_ms = clock_ms(CLOCK_MONOTONIC), now_ms = start_ms, end_ms;
	double windows[BENCH_METRICS][WINDOWS], sums[BENCH_METRICS], mean;
	size_t count, samples, i;

	run->timeout_ms = REQUEST_MS;
	run->error[0] = '\0';
	for (count = 0; count < WINDOWS &&
	    (count < WINDOWS_MIN || now_ms - start_ms < BUDGET_MS); count++) {
		memset(sums, 0, sizeof(sums));
		end_ms = now_ms + WINDOW_MS;
		for (samples = 0; samples == 0 || now_ms < end_ms; samples++) {
			if (!add_sample(run, sums))
				return false;
			now_ms = clock_ms(CLOCK_MONOTONIC);
		}
		for (i = 0; i < BENCH_METRICS; i++)
			windows[i][count] = sums[i] / (double)samples;
	}
	for (i = 0; i < BENCH_METRICS; i++) {
		mean = trial_estimate(windows[i], count, &run->result.noise[i]);
		if (isfinite(mean))
			run->result.value[i] = exp(mean);
		else
			run->result.noise[i] = 0;
	}
	return true;
}

static void
read_gpu_share(struct bench_run *run)
{
	json_t *response, *model;
	double share;
	size_t i;

	(void)ask(run->backend, "/api/ps", NULL, STATUS_MS, &response);
	json_array_foreach(json_object_get(response, "models"), i, model) {
		share = json_get_number(model, "size_vram") /
		    json_get_number(model, "size");
		if (model_name_same(json_get_text(model, "name"), run->model) &&
		    share >= 0 && share <= 1)
			run->result.gpu_percent = (int)(100 * share);
	}
	json_decref(response);
}

static void
describe_result(const struct bench *bench, char text[BENCH_TEXT_BYTES])
{
	const double *value = bench->value, *noise = bench->noise;

	str_fmt(text, BENCH_TEXT_BYTES, "first token %.2f ms +-%.2f%%, "
	    "prompt %.2f tok/s +-%.2f%%, generation %.2f tok/s +-%.2f%%, "
	    "output %s",
	    value[BENCH_FIRST_TOKEN], 100 * noise[BENCH_FIRST_TOKEN],
	    value[BENCH_PROMPT], 100 * noise[BENCH_PROMPT],
	    value[BENCH_GENERATION], 100 * noise[BENCH_GENERATION],
	    bench_output_words[bench->output]);
	if (bench->gpu_percent >= 0)
		str_add(text, BENCH_TEXT_BYTES, ", GPU %d%%",
		    bench->gpu_percent);
	if (bench->version[0] != '\0')
		str_add(text, BENCH_TEXT_BYTES, ", version %s", bench->version);
	/* The version comes from the server. */
	line_make(text);
}

int
model_bench(const struct step_context *asked)
{
	struct bench_run run = { .backend = builtin_server(asked),
		.timeout_ms = LOAD_MS,
		.result = { .output = BENCH_PLAUSIBLE, .gpu_percent = -1 } };
	bool peer = (asked->flags & STEP_PEER) != 0;
	/* A rollout continues without a peer that cannot be measured. */
	int failure = peer ? STEP_CODE_DONE : STEP_CODE_REFUSED;
	char text[BENCH_TEXT_BYTES];
	struct measurements figures;

	if (run.backend == NULL)
		return failure;
	if (str_copy(run.model, sizeof(run.model), asked->argument) != 0)
		return builtin_report(failure, "invalid model name: expected "
		    "at most %d bytes", MODEL_ID_BYTES - 1);
	run.ollama = proof_is_ollama(run.backend, STATUS_MS,
	    run.result.version);
	if (!warm_up(&run) || !measure(&run))
		return builtin_report(failure, "cannot measure %s: %s",
		    CLIP(run.model, 64), run.error);
	if (run.ollama)
		read_gpu_share(&run);
	figures = bench_to_measurements(&run.result);
	builtin_measure(&figures);
	describe_result(&run.result, text);
	return builtin_report(STEP_CODE_DONE, "%s", text);
}
