/*
 * bench-kinds [-aemo] DIRECTORY FILE...: for each row of the simulated nodes
 * (see llmsim.h), print the fault that an operator would see first, in the
 * format of score.py.  With -e, faults of every class count, including
 * predicted ones.  -m promotes all learned models.  -o simulates a single node
 * with Ollama, which no leader watches.
 *
 * Each row takes the path of a real sample: the node's detectors, its report,
 * the leader's failure detector and fault watch, the rules, cause correlation,
 * and the console's sort order.  No plan runs.  The files give the number of
 * heartbeats that the leader missed, which are assumed to be the last of the
 * interval.  A node that keeps producing rows meanwhile is reachable by two
 * other members or, with -a, by none.
 */
#include <err.h>
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "cluster/phi_accrual.h"
#include "cluster/suspicion.h"
#include "core/faults/faults_parts.h"
#include "core/faults/reconcile.h"
#include "rules/correlate.h"
#include "rules/fault.h"
#include "rules/priority.h"
#include "tests/bench/llmsim.h"
#include "tests/unit/rules/generate.h"
#include "tests/unit/rules/level.h"

#define NODE		"node"
#define WITNESSES	2
/* The simulator's sample and heartbeat intervals. */
#define INTERVAL_MS	10000
#define BEAT_MS		1000

/*
 * By default, only these classes count as alarms, because predictions have
 * their own benchmark.  The GPU memory prediction is included, since no fault
 * class means that a GPU is full.
 */
static const struct {
	enum fault_class	 class;
	const char		*kind;
} kinds[] = {
	{ FAULT_BACKEND_CRASH, "runner_crash" },
	{ FAULT_BACKEND_STUCK, "runner_stuck" },
	{ FAULT_BACKEND_SLOW, "slo_breach" },
	{ FAULT_CAP_SATURATED, "slo_breach" },
	{ FAULT_CAP_KVPRESSURE, "vram_oom" },
	{ FAULT_DISK_FULL, "disk_full" },
	{ FAULT_NODE_MEM, "host_oom" },
	{ FAULT_NODE_OVERHEAT, "thermal" },
	{ FAULT_GPU_THERMAL, "thermal" },
	{ FAULT_GPU_LOST, "gpu_fail" },
	{ FAULT_GPU_XID, "gpu_fail" },
	{ FAULT_GPU_ECC, "gpu_fail" },
	{ FAULT_GPU_VRAMLEAK, "vram_oom" },
	{ FAULT_PREDICTED_GPU_MEM, "vram_oom" },
	{ FAULT_NET_FLAP, "link_down" },
	{ FAULT_NODE_ISOLATED, "link_down" },
	{ FAULT_NODE_DOWN, "node_death" },
};

static bool every_class, promoted, like_ollama;

/* From the console, whose header conflicts with those of the rules. */
int	fault_compare(const struct drover_fault_row *a,
	    const struct drover_fault_row *b);

/* One node and the leader that monitors it. */
struct kinds_run {
	struct faults		*faults; /* NULL while the node is dead */
	struct backend_status	 backend;
	double			 prompt_s;	/* upper bound for one prompt */
	struct suspicions	 suspicions;
	int			 node; /* the node's index in suspicions */
	bool			 alone;
	struct reconciler	*watch;
	struct cluster_state	*state;
	struct changes		 changes;
	int64_t			 now_ms;
};

static void
apply(struct kinds_run *run, struct entry *entry)
{
	int64_t index = state_meta(run->state)->applied_index + 1;
	static struct made made;
	char request[32];

	snprintf(request, sizeof(request), "r%" PRId64, index);
	if (entry->request == NULL)
		entry->request = request;
	entry->cluster_ms = entry->wall_ms = run->now_ms;
	entry->version = ENTRY_VERSION;
	make_entry(entry, &made);
	entry->request = NULL;
	if (rules_apply(run->state, index, 1, &made.entry, &run->changes) != 0)
		errx(1, "cannot apply an entry");
}

static void
commit(struct kinds_run *run)
{
	if (rules_commit(run->state, &run->changes) != 0)
		errx(1, "no memory");
}

static void
tell_node(struct kinds_run *run, struct entry *entry)
{
	as_system(entry);
	(void)entry_add_target(entry, NODE);
	apply(run, entry);
	if (!reply_is_done(run->changes.result.reply))
		errx(1, "entry refused: %d", run->changes.result.reply);
	commit(run);
}

static void
tell_state(struct kinds_run *run, const struct suspicion_decision *decision)
{
	static const enum node_found states[] = {
		[DROVER_NODE_STATE_UP] = NODE_UP,
		[DROVER_NODE_STATE_SUSPECT] = NODE_SUSPECT,
		[DROVER_NODE_STATE_DOWN] = NODE_DOWN
	};
	struct entry entry = { .kind = ENTRY_NODE_STATE };

	(void)entry_add_number(&entry, ARGUMENT_STATE, states[decision->state]);
	(void)entry_add_text(&entry, ARGUMENT_REASON, decision->reason);
	tell_node(run, &entry);
}

static void
begin(struct kinds_run *run, bool alone, int64_t now_ms)
{
	struct entry entry = { .kind = ENTRY_NODE_REGISTER };
	int i;

	*run = (struct kinds_run){ .alone = alone, .now_ms = now_ms,
		.suspicions = { .name = "leader" },
		.watch = reconcile_new("leader", NULL),
		.state = state_of_level(FEATURE_NEWEST) };
	if (run->watch == NULL || run->state == NULL)
		errx(1, "no memory");
	for (i = 0; i <= WITNESSES; i++) {
		run->node = suspicion_add(&run->suspicions,
		    i < WITNESSES ? "witness" : NODE, now_ms);
		if (run->node < 0)
			errx(1, "no memory");
		suspicion_member(&run->suspicions, run->node, true);
	}
	(void)entry_add_text(&entry, ARGUMENT_ADDRESS, "");
	(void)entry_add_text(&entry, ARGUMENT_VERSION, "1");
	(void)entry_add_number(&entry, ARGUMENT_MEMBER, MEMBER_PLAIN);
	tell_node(run, &entry);
}

static void
end(struct kinds_run *run)
{
	faults_free(run->faults);
	suspicions_free(&run->suspicions);
	reconcile_free(run->watch);
	changes_free(&run->changes);
	state_drop(run->state);
}

/*
 * Simulate heartbeats up to the row.  Returns true if its report gets through.
 */
static bool
beat(struct kinds_run *run, const struct llmsim_row *row)
{
	struct suspicions *suspicions = &run->suspicions;
	double missed_ms = BEAT_MS * fmax(row->beats_missed, 0);
	struct suspicion_decision decision;
	int i;

	if (like_ollama)
		run->now_ms = row->at_ms;
	while (run->now_ms < row->at_ms) {
		run->now_ms += PHI_ACCRUAL_BEAT_MS;
		for (i = 0; i < WITNESSES; i++)
			suspicion_heard(suspicions, i, run->now_ms);
		if (row->runs &&
		    (double)(row->at_ms - run->now_ms) >= missed_ms)
			suspicion_heard(suspicions, run->node, run->now_ms);
		while (suspicion_poll(suspicions, run->now_ms, &decision))
			if (decision.witness >= 0)
				suspicion_answered(suspicions, decision.node,
				    decision.witness,
				    row->runs && !run->alone ? 0 : -1);
			else if (decision.node == run->node)
				tell_state(run, &decision);
	}
	return row->runs && missed_ms < INTERVAL_MS;
}

static struct sample_device
device_of(const struct llmsim_row *row, enum llmsim_part part)
{
	const struct detect_subject *subject = llmsim_subject(part);
	struct sample_device device = { .kind = subject->kind };

	snprintf(device.name, sizeof(device.name), "%s", subject->device);
	memcpy(device.value, row->value[part], sizeof(device.value));
	return device;
}

static void
start_node(struct kinds_run *run)
{
	run->faults = faults_new(NODE);
	if (run->faults == NULL)
		errx(1, "no memory");
	faults_set_interval(run->faults, INTERVAL_MS);
	memset(run->faults->foresight.settings.promoted, promoted, PREDICTORS);
	run->backend = (struct backend_status){ .name = "backend",
		.state = DROVER_BACKEND_STATE_UP, .steps = NAN };
	run->prompt_s = NAN;
}

/*
 * The files have no prompt lengths.  Use the last time to first token without
 * a queue as the upper bound for a prompt.
 */
static struct hang_task
task_of(struct kinds_run *run, const double *value)
{
	if (value[BACKEND_METRIC_tokens] > 0 &&
	    !(value[BACKEND_METRIC_requests_deferred] >= 1))
		run->prompt_s = value[BACKEND_METRIC_ttft] / 1000;
	return (struct hang_task){ .model = HANG_ANY_MODEL,
		.requests = value[BACKEND_METRIC_in_flight] >= 1,
		.output = value[BACKEND_METRIC_tokens_total],
		.prompt_s = value[BACKEND_METRIC_in_flight] * run->prompt_s };
}

static void
sample_node(struct kinds_run *run, const struct llmsim_row *row)
{
	struct sample_device gpu = device_of(row, LLMSIM_GPU), devices[] = {
		device_of(row, LLMSIM_FILESYSTEM), device_of(row, LLMSIM_NIC)
	};
	struct backend_status *backend = &run->backend;
	struct faults_input seen = { .gpus = &gpu, .gpu_count = 1,
		.backends = backend, .backend_count = 1 };
	struct sample sample = { .wall_ns = row->at_ms * 1000000,
		.boottime_ns = row->at_ms * 1000000, .devices = devices,
		.device_count = sizeof(devices) / sizeof(devices[0]) };
	const struct hang_engine engine = { .pid = 1 };
	struct hang_task task;
	struct hang_row hang = { .processes = { .engines = &engine, .count = 1,
		.identified = true, .on_gpu = true }, .tasks = &task,
		.task_count = 1, .steps = NAN, .prompt_speed = NAN,
		.context_tokens = NAN, .probe.possible = true };

	if (run->faults == NULL)
		start_node(run);
	memcpy(sample.node, row->value[LLMSIM_NODE], sizeof(sample.node));
	memcpy(backend->value, row->value[LLMSIM_BACKEND],
	    sizeof(backend->value));
	backend->work_percent = gpu.value[DEVICE_METRIC_busy];
	task = task_of(run, backend->value);
	backend->hang = &hang;
	/* A canary succeeds if requests are producing tokens. */
	if (faults_want_canary(run->faults, backend->name)) {
		backend->canary = backend->value[BACKEND_METRIC_tokens] > 0 ?
		    CANARY_OUTCOME_GOOD : CANARY_OUTCOME_FAILED;
		backend->canary_ms = row->at_ms;
	}
	faults_sample(run->faults, &sample, &seen);
	backend->hang = NULL;
}

static void
report(struct kinds_run *run, const struct llmsim_row *row)
{
	const double *value = row->value[LLMSIM_NIC];
	const struct drover_device_row nic = { .name = "nic",
		.kind = DROVER_DEVICE_KIND_NIC,
		.carrier_changes = value[DEVICE_METRIC_carrier_changes],
		.in_errors = value[DEVICE_METRIC_in_errors],
		.in_drops = value[DEVICE_METRIC_in_drops] };
	struct suspicion_counters counters = { .interfaces = 0 };
	const char *found = faults_build_report(run->faults);

	suspicion_count_device(&counters, &nic);
	suspicion_counted(&run->suspicions, run->node, &counters);
	if (found != NULL && reconcile_store_report(run->watch, NODE, found,
	    strlen(found), run->now_ms) != 0)
		errx(1, "cannot store a report");
}

static void
step(struct kinds_run *run, const struct llmsim_row *row)
{
	bool heard = beat(run, row);
	struct entry entry;
	int i;

	if (row->runs) {
		sample_node(run, row);
	} else {
		faults_free(run->faults);
		run->faults = NULL;
	}
	if (heard)
		report(run, row);
	for (i = 0; i < RECONCILE_BURST_MAX &&
	    reconcile_build_entry(run->watch, run->state,
	    run->now_ms, run->now_ms, &entry); i++) {
		apply(run, &entry);
		reconcile_record_result(run->watch, &run->changes.result);
		commit(run);
	}
}

static const char *
kind_of(int64_t class)
{
	size_t i;

	for (i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++)
		if ((int64_t)kinds[i].class == class)
			return kinds[i].kind;
	return every_class ? "other" : NULL;
}

/* Build the fields of the console's row that determine its sort order. */
static struct drover_fault_row
shown(const struct kinds_run *run, const struct row_fault *fault)
{
	struct priority_case weighed = { .severity = fault->severity,
		.confidence_ppm = fault->confidence_ppm,
		.age_ms = run->now_ms - fault->open_ms };

	return (struct drover_fault_row){ .id = fault->id,
		.state = (uint8_t)fault->state,
		.severity = (uint8_t)fault->severity,
		.priority = (double)priority_of(&weighed) / 1000 };
}

/* Return the open fault that the console lists first, or NULL. */
static const struct row_fault *
first_fault(const struct kinds_run *run)
{
	const struct row_fault *fault, *first = NULL;
	struct drover_fault_row row, best;
	size_t i;

	for (i = 0; i < state_count(run->state, ROW_TABLE_FAULT); i++) {
		fault = state_at(run->state, ROW_TABLE_FAULT, i);
		if (fault->state != FAULT_STATE_OPEN ||
		    kind_of(fault->class) == NULL ||
		    correlate_cause(run->state, fault) != NULL)
			continue;
		row = shown(run, fault);
		if (first == NULL || fault_compare(&row, &best) < 0) {
			first = fault;
			best = row;
		}
	}
	return first;
}

static void
run_file(const char *directory, const char *file, bool alone)
{
	const struct llmsim_row *row;
	const struct row_fault *first;
	struct kinds_run run;
	struct llmsim *sim;
	char path[4096];
	int error;

	snprintf(path, sizeof(path), "%s/%s", directory, file);
	error = llmsim_open(&sim, path);
	if (error != 0)
		errx(1, "%s: %s", path, strerror(-error));
	if (like_ollama)
		llmsim_limit_to_ollama(sim);
	row = llmsim_next(sim);
	if (row == NULL)
		errx(1, "%s: no rows", path);
	begin(&run, alone, row->at_ms - INTERVAL_MS);
	for (; row != NULL; row = llmsim_next(sim)) {
		step(&run, row);
		first = first_fault(&run);
		printf("%s,%" PRId64 ",%d,%d,%s,%s\n", file, row->at_ms / 1000,
		    first != NULL, first != NULL,
		    first == NULL ? "" : kind_of(first->class),
		    first == NULL ? "" :
		    fault_kind_find((unsigned int)first->class)->name);
	}
	end(&run);
	llmsim_close(sim);
}

int
main(int argc, char *argv[])
{
	bool alone = false;
	int option, i;

	while ((option = getopt(argc, argv, "aemo")) != -1 && option != '?') {
		alone |= option == 'a';
		every_class |= option == 'e';
		promoted |= option == 'm';
		like_ollama |= option == 'o';
	}
	if (option != -1 || argc - optind < 2)
		errx(2, "usage: bench-kinds [-aemo] DIRECTORY FILE...");
	puts("file,timestamp,score,alarm,kind,class");
	for (i = optind + 1; i < argc; i++)
		run_file(argv[optind], argv[i], alone);
	return 0;
}
