/* Tests of tuning knobs, of the order of trials, and of trial error rates. */
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "core/plan/draw.h"
#include "plan/trial.h"
#include "tests/unit/suite.h"

#define RUNS	2000

static struct draw draw;

static double
normal(void)
{
	return sqrt(-2 * log(1 - draw_share(&draw))) *
	    cos(2 * M_PI * draw_share(&draw));
}

/*
 * The peers produce three times as much, and the load varies equally for all.
 */
static struct trial_window
window_of(double factor, bool queued)
{
	double load = queued ? 1 : 0.2 + draw_share(&draw);

	return (struct trial_window){ .seconds = 10, .queued = queued,
		.own = { 1000 * load * factor, 40 * load, 50, 0 },
		.peers = { 3000 * load, 80 * load, 150, 0 } };
}

/* Run one trial.  "likeness" is the autocorrelation of the noise. */
static enum trial_outcome
run(double gain, double noise, double likeness, bool queued)
{
	struct trial_windows before = { .count = 0 }, after = { .count = 0 };
	enum trial_outcome outcome = TRIAL_OPEN;
	struct trial_window window;
	double off = normal();
	bool changed;

	while (outcome == TRIAL_OPEN) {
		changed = before.count == TRIAL_BEFORE_MIN;
		off = likeness * off + sqrt(1 - likeness * likeness) * normal();
		window = window_of((changed ? 1 + gain : 1) * exp(noise * off),
		    queued);
		trial_add(changed ? &after : &before, &window);
		outcome = trial_judge(&before, &after).outcome;
	}
	return outcome;
}

static double
kept_share(double gain, double noise, double likeness)
{
	int kept = 0, i;

	CU_ASSERT_FATAL(draw_seed(&draw, "trial", 5) == 0);
	for (i = 0; i < RUNS; i++)
		kept += run(gain, noise, likeness, i % 2 == 0) == TRIAL_BETTER;
	printf("\n\tgain %.2f, noise %.2f, likeness %.1f: %.1f %% are kept ",
	    gain, noise, likeness, 100.0 * kept / RUNS);
	return (double)kept / RUNS;
}

static void
worthless_change_rarely_kept(void)
{
	CU_ASSERT(kept_share(TRIAL_WORTH, 0.05, 0) < 0.03);
	CU_ASSERT(kept_share(TRIAL_WORTH, 0.2, 0) < 0.03);
	CU_ASSERT(kept_share(TRIAL_WORTH, 0.05, 0.5) < 0.08);
	CU_ASSERT(kept_share(0, 0.05, 0) < 0.01);
	CU_ASSERT(kept_share(-0.1, 0.05, 0.5) < 0.001);
}

static void
clear_gain_kept(void)
{
	CU_ASSERT(kept_share(0.15, 0.05, 0) > 0.95);
	CU_ASSERT(kept_share(0.3, 0.1, 0) > 0.95);
}

static struct trial_result
judge_by(struct trial_result (*test)(const struct trial_windows *,
    const struct trial_windows *), struct trial_window old,
    struct trial_window new)
{
	struct trial_windows before = { .count = 0 }, after = { .count = 0 };

	while (before.count < TRIAL_BEFORE_MIN)
		trial_add(&before, &old);
	while (after.count < TRIAL_AFTER_MIN) {
		CU_ASSERT(test(&before, &after).outcome == TRIAL_OPEN);
		trial_add(&after, &new);
	}
	return test(&before, &after);
}

static struct trial_result
judge(struct trial_window old, struct trial_window new)
{
	return judge_by(trial_judge, old, new);
}

static void
affinity_at_expense_of_peers_not_gain(void)
{
	struct trial_window old = { { 1000, 10, 50, 0 }, { 1000, 10, 50, 0 },
		10, false, false };
	struct trial_window new = { { 500, 4, 25, 0 }, { 1500, 18, 75, 0 },
		10, false, false };

	CU_ASSERT(judge(old, new).outcome == TRIAL_BETTER);
	CU_ASSERT(judge_by(trial_judge_pool, old, new).outcome ==
	    TRIAL_NO_BETTER);
	new.peers.busy_s = 15;
	CU_ASSERT(judge_by(trial_judge_pool, old, new).outcome == TRIAL_BETTER);
	CU_ASSERT_DOUBLE_EQUAL(judge_by(trial_judge_pool, old, new).gain,
	    1.0 / 19, 1e-9);
	/* A lower load speeds up all backends equally, which is no gain. */
	new.own.busy_s = 2.5;
	new.peers.busy_s = 7.5;
	CU_ASSERT(judge_by(trial_judge_pool, old, new).outcome ==
	    TRIAL_NO_BETTER);
}

static void
shifted_requests_not_gain(void)
{
	struct trial_window old = { { 1000, 10, 50, 0 }, { 1000, 10, 50, 0 },
		10, false, false };
	struct trial_window new = { { 1500, 15, 75, 0 }, { 500, 5, 25, 0 },
		10, false, false };

	CU_ASSERT(judge(old, new).outcome == TRIAL_NO_BETTER);
	new.own.busy_s = 10;
	CU_ASSERT(judge(old, new).outcome == TRIAL_BETTER);
	CU_ASSERT_DOUBLE_EQUAL(judge(old, new).gain, 0.5, 1e-9);
	/* The backend absorbs the queue, which only leaves its peers idle. */
	old.queued = true;
	new.own.tokens = 1000;
	CU_ASSERT(judge(old, new).outcome == TRIAL_NO_BETTER);
	new.own.tokens = 1500;
	CU_ASSERT_DOUBLE_EQUAL(judge(old, new).gain, 0.5, 1e-9);
	new.own.tokens = 800;
	CU_ASSERT(judge(old, new).outcome == TRIAL_SLOWER);
}

static void
backend_without_peers_compared_with_itself(void)
{
	struct trial_window old = { .own = { 1000, 10, 50, 0 }, .seconds = 10,
		.queued = true, .alone = true }, new = old;

	CU_ASSERT(judge(old, new).outcome == TRIAL_NO_BETTER);
	/* A longer window with twice the concurrency serves no more. */
	new.own = (struct trial_side){ 2000, 40, 100, 0 };
	new.seconds = 20;
	CU_ASSERT(judge(old, new).outcome == TRIAL_NO_BETTER);
	new.own.tokens = 2500;
	CU_ASSERT(judge(old, new).outcome == TRIAL_BETTER);
	CU_ASSERT_DOUBLE_EQUAL(judge(old, new).gain, 0.25, 1e-9);
	new.own.failures = 1;
	CU_ASSERT(judge(old, new).outcome == TRIAL_FAILS);
}

/* A second slot serves more, although each of four requests takes longer. */
static void
queue_in_server_judged_by_throughput(void)
{
	struct trial_window old = { .own = { 1000, 30, 50, 0 },
		.peers = { 1000, 50, 50, 0 }, .seconds = 10 }, new = old;

	new.own = (struct trial_side){ 1250, 50, 62, 0 };
	new.peers.busy_s = 30;
	trial_note_slots(&old, 3);
	CU_ASSERT(judge(old, new).outcome == TRIAL_SLOWER);
	trial_note_slots(&old, 1);
	trial_note_slots(&new, 2);
	CU_ASSERT(judge(old, new).outcome == TRIAL_BETTER);
	CU_ASSERT_DOUBLE_EQUAL(judge(old, new).gain, 0.25, 1e-9);
}

static void
no_gain_makes_up_for_failures(void)
{
	struct trial_window old = { { 1000, 10, 50, 0 }, { 1000, 10, 50, 0 },
		10, true, false }, new = old;

	new.own.tokens = 2000;
	new.own.failures = 1;
	CU_ASSERT(judge(old, new).outcome == TRIAL_FAILS);
	new.peers.failures = 1;
	CU_ASSERT(judge(old, new).outcome == TRIAL_BETTER);
}

static const char *
command_of(enum config_backends_kind kind, const char *given, const char *one,
    const char *other)
{
	static char command[KNOB_COMMAND_BYTES];
	const struct config_backend_entry backend = { .kind = kind,
		.command = (char *)given };
	struct knob_values values = { 0 };
	struct knob_setting setting;

	if (knob_read(&setting, one))
		memcpy(values.of[setting.knob], setting.value,
		    KNOB_VALUE_BYTES);
	if (knob_read(&setting, other))
		memcpy(values.of[setting.knob], setting.value,
		    KNOB_VALUE_BYTES);
	knob_command(&backend, &values, command);
	return command;
}

#define LLAMA(given, one, other, added)					\
	CU_ASSERT_STRING_EQUAL(command_of(CONFIG_BACKEND_LLAMA_SERVER,	\
	    given, one, other), given added)

static void
more_slots_do_not_shrink_context(void)
{
	LLAMA("s -m m", "", "", "");
	LLAMA("s -m m", "slots=6", "", " --parallel 6 --kv-unified");
	LLAMA("s -np 2", "slots=3", "", " --parallel 3 --kv-unified");
	LLAMA("s -c 8192 -np 2", "slots=3", "",
	    " --parallel 3 --ctx-size 12288");
	LLAMA("s -c 8192 -np 2 -kvu", "slots=3", "",
	    " --parallel 3 --kv-unified");
	LLAMA("s -c 1 -np 2", "context=8192", "", " --ctx-size 16384");
	LLAMA("s --parallel 2", "context=8192", "slots=4",
	    " --parallel 4 --ctx-size 32768");
	LLAMA("s -c 8192 -np 2", "threads=2", "kv=q8_0",
	    " --threads 2 --cache-type-k q8_0");
	LLAMA("s -np 2", "limit=1", "affinity=none", "");
	LLAMA("taskset -c 4 /opt/llama-server -np 2", "slots=3", "",
	    " --parallel 3 --kv-unified");
	LLAMA("ionice -c 2 llama-server -c 8192 -np 2", "slots=3", "",
	    " --parallel 3 --ctx-size 12288");
	LLAMA("s -c 8192 -np 2 --alias llama-server", "slots=3", "",
	    " --parallel 3 --ctx-size 12288");
}

static void
slots_set_in_ollama_environment(void)
{
	CU_ASSERT_STRING_EQUAL(command_of(CONFIG_BACKEND_OLLAMA,
	    "env OLLAMA_NUM_PARALLEL=12 ollama serve", "slots=8", "kv=q8_0"),
	    "env OLLAMA_FLASH_ATTENTION=1 env OLLAMA_KV_CACHE_TYPE=q8_0 "
	    "env OLLAMA_NUM_PARALLEL=8 ollama serve");
	CU_ASSERT_STRING_EQUAL(command_of(CONFIG_BACKEND_OLLAMA, "o", "kv=f16",
	    ""), "env OLLAMA_KV_CACHE_TYPE=f16 o");
	CU_ASSERT_STRING_EQUAL(command_of(CONFIG_BACKEND_OLLAMA,
	    "env OLLAMA_NUM_PARALLEL= o", "slots=8", ""),
	    "env OLLAMA_NUM_PARALLEL=8 o");
	CU_ASSERT_STRING_EQUAL(command_of(CONFIG_BACKEND_OLLAMA,
	    "env OLLAMA_NUM_PARALLEL='' o", "slots=8", ""),
	    "env OLLAMA_NUM_PARALLEL='8' o");
	CU_ASSERT_STRING_EQUAL(command_of(CONFIG_BACKEND_OLLAMA,
	    "docker run -e OLLAMA_NUM_PARALLEL o", "slots=8", ""),
	    "env OLLAMA_NUM_PARALLEL=8 docker run -e OLLAMA_NUM_PARALLEL o");
	CU_ASSERT_STRING_EQUAL(command_of(CONFIG_BACKEND_OLLAMA,
	    "bwrap --setenv OLLAMA_NUM_PARALLEL 2 o", "slots=8", ""),
	    "bwrap --setenv OLLAMA_NUM_PARALLEL 8 o");
}

static void
only_values_of_the_table_are_read(void)
{
	const struct config_backend_entry backend = {
		.kind = CONFIG_BACKEND_LLAMA_SERVER,
		.command = (char *)
		    "s -t 2 -tb 9 --threads 5 -np -1 -ctk q4_0" };
	struct knob_setting setting;
	struct knob_values values;

	CU_ASSERT(!knob_read(&setting, "slots"));
	CU_ASSERT(!knob_read(&setting, "slots="));
	CU_ASSERT(!knob_read(&setting, "slots=5"));
	CU_ASSERT(!knob_read(&setting, "slots=4 --host 0.0.0.0"));
	CU_ASSERT(!knob_read(&setting, "port=4"));
	knob_given(&backend, &values);
	CU_ASSERT_STRING_EQUAL(values.of[KNOB_THREADS], "5");
	CU_ASSERT_STRING_EQUAL(values.of[KNOB_BATCH], "512");
	CU_ASSERT_STRING_EQUAL(values.of[KNOB_SLOTS], "");
	CU_ASSERT_STRING_EQUAL(values.of[KNOB_KV], "");
}

static const char *
next_of(const struct tuning_case *asked)
{
	static char text[KNOB_SETTING_BYTES];
	struct knob_setting next;

	if (tuning_next(asked, &next) == TUNING_NOTHING)
		return "";
	knob_write(&next, text);
	return text;
}

static void
each_neighbouring_value_tried_once(void)
{
	static const char *const order[] = { "slots=6", "slots=3", "threads=4",
		"context=16384", "" };
	struct tuning_past past[4];
	struct tuning_case asked = { .processors = 5, .queued = true,
		.tuned = { [KNOB_SLOTS] = true, [KNOB_THREADS] = true,
		    [KNOB_CONTEXT] = true }, .past = past,
		.values.of = { [KNOB_SLOTS] = "4", [KNOB_THREADS] = "5",
		    [KNOB_BATCH] = "512", [KNOB_CONTEXT] = "8192" } };
	size_t i;

	for (i = 0; i < 4; i++) {
		CU_ASSERT_STRING_EQUAL(next_of(&asked), order[i]);
		past[i] = (struct tuning_past){ .own = true };
		CU_ASSERT_FATAL(knob_read(&past[i].setting, order[i]));
		asked.past_count++;
	}
	CU_ASSERT_STRING_EQUAL(next_of(&asked), "");
	asked.past_count = 0;
	asked.queued = false;
	CU_ASSERT_STRING_EQUAL(next_of(&asked), "threads=4");
}

static void
limit_tried_with_queue_affinity_without(void)
{
	struct tuning_case asked = { .queued = true, .slots = 4,
		.tuned = { [KNOB_LIMIT] = true, [KNOB_AFFINITY] = true },
		.values.of = { [KNOB_LIMIT] = "4",
		    [KNOB_AFFINITY] = "prompts" } };

	CU_ASSERT_STRING_EQUAL(next_of(&asked), "limit=3");
	asked.slots = 8;
	CU_ASSERT_STRING_EQUAL(next_of(&asked), "limit=6");
	knob_set(&asked.values, &(struct knob_setting){ KNOB_SLOTS, "12" });
	CU_ASSERT_STRING_EQUAL(asked.values.of[KNOB_LIMIT], "");
	CU_ASSERT_STRING_EQUAL(next_of(&asked), "");
	asked.queued = false;
	CU_ASSERT_STRING_EQUAL(next_of(&asked), "affinity=chats");
}

static void
requests_queued_in_server_justify_more_slots(void)
{
	struct tuning_case asked = { .in_flight = 4,
		.tuned = { [KNOB_SLOTS] = true, [KNOB_KV] = true },
		.values.of = { [KNOB_SLOTS] = "1", [KNOB_KV] = "f16" } };

	CU_ASSERT_STRING_EQUAL(next_of(&asked), "slots=2");
	knob_set(&asked.values, &(struct knob_setting){ KNOB_SLOTS, "4" });
	CU_ASSERT_STRING_EQUAL(next_of(&asked), "kv=q8_0");
}

static void
value_that_peer_kept_tried_first(void)
{
	struct tuning_past past[] = {
		{ { KNOB_CONTEXT, "4096" }, false, true },
		{ { KNOB_BATCH, "128" }, false, true },
		{ { KNOB_BATCH, "256" }, false, true } };
	struct tuning_case asked = { .queued = true, .past = past,
		.tuned = { [KNOB_SLOTS] = true, [KNOB_BATCH] = true,
		    [KNOB_CONTEXT] = true }, .past_count = 3,
		.values.of = { [KNOB_SLOTS] = "4", [KNOB_BATCH] = "512",
		    [KNOB_CONTEXT] = "8192" } };

	CU_ASSERT_STRING_EQUAL(next_of(&asked), "batch=128");
	asked.tuned[KNOB_BATCH] = false;
	CU_ASSERT_STRING_EQUAL(next_of(&asked), "slots=6");
}

/* Return the configuration error for a backend with these members, or "". */
static const char *
complaint(const char *members)
{
	static char said[512];
	struct config_errors errors = { 0 };
	struct config *config = NULL;
	char text[256];

	snprintf(text, sizeof(text), "backends: [{name: a, url: "
	    "'http://127.0.0.1:9', %s}]", members);
	(void)config_load_text(&config, "test", text, strlen(text), &errors);
	snprintf(said, sizeof(said), "%s", errors.count == 0 ? "" :
	    errors.errors[0].text);
	config_errors_free(&errors);
	config_free(config);
	return said;
}

static void
untunable_parameters_rejected(void)
{
	CU_ASSERT_STRING_EQUAL(complaint("kind: ollama, command: o, "
	    "tune: [slots, kv]"), "");
	CU_ASSERT_STRING_EQUAL(complaint("tune: [limit, affinity]"), "");
	CU_ASSERT_PTR_NOT_NULL(strstr(complaint("kind: ollama, command: o, "
	    "tune: [threads]"), "allowed: slots, kv, context"));
	CU_ASSERT_PTR_NOT_NULL(strstr(complaint("kind: ollama, command: o, "
	    "slots: 2, tune: slots"), "one of the two"));
	CU_ASSERT_PTR_NOT_NULL(strstr(complaint("command: o, tune: slots"),
	    "others require a command"));
	CU_ASSERT_STRING_EQUAL(complaint("kind: ollama, tune: slots"), "");
	CU_ASSERT_PTR_NOT_NULL(strstr(complaint("kind: ollama, container: o, "
	    "tune: slots"), "others require a command"));
	CU_ASSERT_PTR_NOT_NULL(strstr(complaint("kind: llama-server, "
	    "tune: slots"), "others require a command"));
}

static const struct suite_test tests[] = {
	{ "a queue in the server is judged by throughput",
	    queue_in_server_judged_by_throughput },
	{ "a backend without peers is compared with itself",
	    backend_without_peers_compared_with_itself },
	{ "untunable parameters are rejected", untunable_parameters_rejected },
	{ "a worthless change is rarely kept", worthless_change_rarely_kept },
	{ "a clear gain is kept", clear_gain_kept },
	{ "shifted requests are not a gain", shifted_requests_not_gain },
	{ "affinity at the expense of peers is not a gain",
	    affinity_at_expense_of_peers_not_gain },
	{ "a limit is tried with a queue, affinity without",
	    limit_tried_with_queue_affinity_without },
	{ "requests queued in the server justify more slots",
	    requests_queued_in_server_justify_more_slots },
	{ "no gain makes up for failures", no_gain_makes_up_for_failures },
	{ "more slots do not shrink the context",
	    more_slots_do_not_shrink_context },
	{ "slots are set in Ollama's environment",
	    slots_set_in_ollama_environment },
	{ "only values of the table are read",
	    only_values_of_the_table_are_read },
	{ "each neighbouring value is tried once",
	    each_neighbouring_value_tried_once },
	{ "a value that a peer kept is tried first",
	    value_that_peer_kept_tried_first },
};

SUITE_MAIN("plan-tuning", tests)
