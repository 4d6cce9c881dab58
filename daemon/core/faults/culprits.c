#include "core/faults/culprits.h"

#include <math.h>
#include <string.h>

#include "collect/prompt_cache.h"
#include "core/faults/faults_parts.h"
#include "lib/hash.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/vec.h"

/* The least interval between two reads of the processes. */
#define READ_MS		10000
/* Memory may be released this long after a server has exited. */
#define RELEASE_MS	30000
/* A smaller change of the usage is noise. */
#define CHANGE_PERCENT	2
/* The consumers are listed again once this share of the headroom is used. */
#define RELIST_SHARE	0.25
/* A culprit accounts for at least this share of the growth. */
#define CULPRIT_SHARE	0.5
/* A named consumer is measured again after this change of usage, or time. */
#define RESIZE_PERCENT	1
#define RESIZE_MS	60000
/* A prompt cache does not excuse this much growth of other memory. */
#define EXCUSED_PERCENT	5

struct culprit_listing {
	struct consumers	consumers;
	double			percent;
};

/* The main memory, or the memory of one GPU. */
struct culprit_watch {
	char			device[FINDING_NAME_MAX];
	double			percent, total_bytes;
	/* The consumers at two levels of the recent growth. */
	struct culprit_listing	older, newer;
	bool			outdated;	/* both must be replaced */
	/* The listing in which the running servers used the most memory. */
	struct culprit_listing	peak;
	int64_t			due_ms;
	/* While a finding is active: its backend or "", and its explanation. */
	char			backend[TARGET_BYTES];
	char			cause[128];
	/* The consumer that has grown, at its largest; its name may be "". */
	struct consumer		culprit;
	/* The usage and the time at which the explanation was written. */
	double			cause_percent;
	int64_t			cause_ms;
};

void
culprits_set_source(struct faults *faults, const struct culprit_source *source)
{
	faults->culprits.source = *source;
}

static struct culprit_watch *
find_watch(const struct culprits *culprits, const char *device)
{
	for (size_t i = 0; i < culprits->count; i++)
		if (strcmp(culprits->watches[i].device, device) == 0)
			return &culprits->watches[i];
	return NULL;
}

static void
list_consumers(const struct culprits *culprits,
    const struct culprit_watch *watch, struct culprit_listing *listing)
{
	culprits->source.list(culprits->source.context, watch->device,
	    &listing->consumers);
	listing->percent = watch->percent;
}

static double
sum_backends(const struct consumers *consumers)
{
	double bytes = 0;

	for (size_t i = 0; i < consumers->count; i++)
		if (consumers->list[i].is_backend)
			bytes += consumers->list[i].bytes;
	return bytes;
}

static void
watch_memory(struct faults *faults, const char *device, double percent,
    double total_bytes)
{
	struct culprits *culprits = &faults->culprits;
	struct culprit_watch *watch = find_watch(culprits, device);

	if (!isfinite(percent) || !(total_bytes > 0))
		return;
	if (watch == NULL) {
		watch = vec_append(&culprits->watches, &culprits->count,
		    &culprits->capacity);
		if (watch == NULL)
			return;
		str_set(watch->device, sizeof(watch->device), device);
		watch->outdated = true;
	}
	watch->percent = percent;
	watch->total_bytes = total_bytes;
	watch->outdated |= percent <= watch->older.percent - CHANGE_PERCENT;
	if (faults->checked_ms < watch->due_ms || (!watch->outdated &&
	    percent - watch->newer.percent < fmax(CHANGE_PERCENT,
	    RELIST_SHARE * (100 - watch->newer.percent))))
		return;
	watch->older = watch->newer;
	list_consumers(culprits, watch, &watch->newer);
	if (watch->outdated)
		watch->older = watch->newer;
	if (sum_backends(&watch->newer.consumers) >=
	    sum_backends(&watch->peak.consumers))
		watch->peak = watch->newer;
	watch->outdated = false;
	watch->due_ms = faults->checked_ms + READ_MS;
}

/* Check whether the node's memory grows only by prompt caches that will fit. */
static bool
do_caches_fit(struct culprits *culprits, const double *node,
    const struct faults_input *seen)
{
	double total_bytes = node[NODE_METRIC_memory_total];
	double percent = node[NODE_METRIC_memory_used], cache_percent;
	struct prompt_cache_sum sum = { 0 };

	for (size_t i = 0; i < seen->backend_count; i++) {
		sum.bytes += seen->backends[i].prompt_cache.bytes;
		sum.limit_bytes += seen->backends[i].prompt_cache.limit_bytes;
	}
	cache_percent = 100 * sum.bytes / total_bytes;
	/* The sum of the limits changes when a model is loaded or unloaded. */
	if (sum.bytes < PROMPT_CACHE_MIN_BYTES ||
	    sum.limit_bytes != culprits->cache_limit_bytes)
		culprits->other_percent = percent - cache_percent;
	culprits->cache_limit_bytes = sum.limit_bytes;
	return prompt_cache_explains(sum.bytes, sum.limit_bytes) &&
	    prompt_cache_fits(&sum, total_bytes, percent) &&
	    percent - cache_percent - culprits->other_percent <
	    fmin(cache_percent, EXCUSED_PERCENT);
}

void
culprits_watch_backend(struct faults *faults,
    const struct backend_status *status)
{
	const struct prompt_cache_sum *sum = &status->prompt_cache;

	faults->foresight.growth_fits =
	    prompt_cache_explains(sum->bytes, sum->limit_bytes) &&
	    prompt_cache_fits(sum, sum->group_bytes,
	    status->value[BACKEND_METRIC_memory_limit_used]);
}

void
culprits_watch(struct faults *faults, const double *node,
    const struct faults_input *seen)
{
	struct culprits *culprits = &faults->culprits;
	uint64_t servers = HASH_START;

	faults->foresight.growth_fits = do_caches_fit(culprits, node, seen);
	if (culprits->source.list == NULL)
		return;
	for (size_t i = 0; i < seen->backend_count; i++)
		servers = hash_add(servers, (uint64_t)seen->backends[i].server);
	/* A new server or model must not look like a server that has grown. */
	for (size_t i = 0; i < culprits->count; i++) {
		culprits->watches[i].outdated |= faults->foresight.loads ||
		    servers != culprits->servers;
		if (servers != culprits->servers)
			culprits->watches[i].peak.consumers.count = 0;
	}
	if (servers != culprits->servers)
		faults->foresight.restart_until_ms = faults->checked_ms +
		    RELEASE_MS;
	culprits->servers = servers;
	watch_memory(faults, "", node[NODE_METRIC_memory_used],
	    node[NODE_METRIC_memory_total]);
	for (size_t i = 0; i < seen->gpu_count; i++) {
		const double *gpu = seen->gpus[i].value;

		watch_memory(faults, seen->gpus[i].name,
		    gpu[DEVICE_METRIC_used_share], 100 *
		    gpu[DEVICE_METRIC_used] / gpu[DEVICE_METRIC_used_share]);
	}
}

/* A server's process has its program's name until the server is identified. */
static const struct consumer *
find_consumer(const struct consumers *consumers, const struct consumer *wanted)
{
	const struct consumer *found = NULL, *one = consumers->list;

	for (; one < consumers->list + consumers->count; one++) {
		if (one->is_backend == wanted->is_backend &&
		    strcmp(one->name, wanted->name) == 0)
			return one;
		if (one->pid > 0 && one->pid == wanted->pid)
			found = one;
	}
	return found;
}

static double
get_growth(const struct consumers *before, const struct consumer *now)
{
	const struct consumer *earlier = find_consumer(before, now);

	if (earlier != NULL)
		return now->bytes - earlier->bytes;
	/* It may have been just too small for the list. */
	return before->count < CONSUMERS_MAX ? now->bytes :
	    now->bytes - before->list[CONSUMERS_MAX - 1].bytes;
}

/* Return the consumer that has grown most, if by more than this, or NULL. */
static const struct consumer *
find_grown(const struct consumers *before, const struct consumers *now,
    double bytes)
{
	const struct consumer *grown = NULL;

	for (size_t i = 0; i < now->count; i++) {
		if (get_growth(before, &now->list[i]) > bytes) {
			grown = &now->list[i];
			bytes = get_growth(before, grown);
		}
	}
	return grown;
}

/* Return the consumer that explains the growth, or NULL. */
static const struct consumer *
find_culprit(const struct culprit_watch *watch, const struct consumers *now)
{
	const struct consumers *older = &watch->older.consumers;
	const struct consumers *peak = &watch->peak.consumers;
	double risen = watch->percent - watch->older.percent;
	const struct consumer *culprit, *rival;

	if (risen < CHANGE_PERCENT || watch->outdated)
		return NULL;
	culprit = find_grown(older, now,
	    CULPRIT_SHARE * risen / 100 * watch->total_bytes);
	if (culprit == NULL || !culprit->is_backend ||
	    get_growth(peak, culprit) >= 0)
		return culprit;
	/* The server may only be regaining memory that a rival has taken. */
	rival = find_grown(peak, now, get_growth(older, culprit));
	if (rival == NULL)
		return culprit;
	/* Another server may have loaded a model, which is not a leak. */
	return rival->is_backend ? NULL : rival;
}

static void
set_cause(struct culprit_watch *watch, const char *prefix,
    const struct consumer *consumer, const char *verb)
{
	char size[16];

	finding_text(size, sizeof(size), consumer->bytes, "B");
	str_fmt(watch->cause, sizeof(watch->cause),
	    "%s%s (pid %d) %s %s", CLIP(prefix, 24), CLIP(consumer->name, 32),
	    consumer->pid, CLIP(verb, 20), size);
}

/* Describe the culprit as it is now, or else the largest consumer. */
static void
describe_cause(struct culprit_watch *watch, const struct consumers *now,
    int64_t now_ms)
{
	const struct consumer *culprit = watch->culprit.name[0] == '\0' ? NULL :
	    find_consumer(now, &watch->culprit);
	double noise_bytes = RESIZE_PERCENT * watch->total_bytes / 100;

	watch->cause[0] = '\0';
	watch->cause_percent = watch->percent;
	watch->cause_ms = now_ms;
	if (culprit == NULL) {
		watch->culprit = (struct consumer){ .name = "" };
		if (now->count > 0)
			set_cause(watch, "the largest user is ", &now->list[0],
			    "with");
		return;
	}
	watch->culprit.bytes = fmax(watch->culprit.bytes, culprit->bytes);
	set_cause(watch, "", culprit,
	    culprit->bytes <= watch->culprit.bytes - noise_bytes ?
	    "has shrunk to" : "has grown to");
}

/* Choose the culprit of a new finding, and its backend if it is a server. */
static void
assign_blame(struct faults *faults, struct culprit_watch *watch)
{
	const struct consumer *culprit;
	struct culprit_listing now;

	list_consumers(&faults->culprits, watch, &now);
	culprit = find_culprit(watch, &now.consumers);
	/*
	 * A model load resets the history of memory usage, so keep the previous
	 * culprit if no other is found.
	 */
	if (culprit != NULL)
		watch->culprit = *culprit;
	if (watch->culprit.is_backend)
		target_of_backend(watch->backend, faults->node,
		    watch->culprit.name);
	describe_cause(watch, &now.consumers, faults->checked_ms);
}

/* Keep the size in the explanation as current as the rest of the text. */
static void
refresh_cause(struct faults *faults, struct culprit_watch *watch)
{
	struct culprit_listing now;

	if (fabs(watch->percent - watch->cause_percent) < RESIZE_PERCENT &&
	    faults->checked_ms - watch->cause_ms < RESIZE_MS)
		return;
	list_consumers(&faults->culprits, watch, &now);
	describe_cause(watch, &now.consumers, faults->checked_ms);
}

/* Remove what an earlier detector has reported for the node itself. */
static void
remove_finding(struct faults *faults, const struct finding *finding)
{
	struct findings *findings = &faults->findings;
	struct finding_standing *standing = findings_find(findings,
	    finding->number, finding->object, finding->device);

	if (standing != NULL)
		*standing = findings->standing[--findings->standing_count];
}

const struct finding *
culprits_assign(struct faults *faults, const struct finding *finding,
    struct finding *copy)
{
	const struct finding_standing *standing;
	struct culprit_watch *watch;
	bool leads;

	if (!foresight_is_memory(finding->number))
		return finding;
	faults->culprits.cleared |= finding->edge == FINDING_CLEAR;
	watch = find_watch(&faults->culprits, finding->device);
	if (watch == NULL || finding->number == FAULT_PREDICTED_BACKEND_MEM)
		return finding;
	if (finding->edge == FINDING_RAISED && finding->standing == 1) {
		watch->backend[0] = watch->cause[0] = '\0';
		watch->culprit = (struct consumer){ .name = "" };
	}
	if (finding->edge == FINDING_RAISED && watch->backend[0] == '\0') {
		assign_blame(faults, watch);
		if (watch->backend[0] != '\0')
			remove_finding(faults, finding);
	} else if (finding->edge == FINDING_STANDS) {
		refresh_cause(faults, watch);
	}
	*copy = *finding;
	/* A culprit comes first, so that a narrow screen shows it. */
	leads = watch->culprit.name[0] != '\0';
	if (watch->cause[0] != '\0' && strlen(finding->text) + 2 +
	    strlen(watch->cause) < sizeof(copy->text))
		str_fmt(copy->text, sizeof(copy->text), "%s; %s",
		    leads ? watch->cause : finding->text,
		    leads ? finding->text : watch->cause);
	if (watch->backend[0] == '\0' ||
	    (finding->edge == FINDING_REACHED && finding->standing == 0))
		return copy;
	copy->number = FAULT_PREDICTED_BACKEND_MEM;
	copy->object = watch->backend;
	copy->device = "";
	standing = findings_find(&faults->findings, copy->number, copy->object,
	    "");
	/* Unproven evidence must not hide a fault that another memory has. */
	return copy->shadow && finding->edge != FINDING_CLEAR &&
	    standing != NULL && !standing->shadow ? NULL : copy;
}

static void
restore_finding(void *context, const struct finding *finding)
{
	struct faults *faults = context;
	struct finding copy;
	const struct finding *assigned = culprits_assign(faults, finding,
	    &copy);

	if (assigned == NULL ||
	    assigned->number != FAULT_PREDICTED_BACKEND_MEM ||
	    findings_find(&faults->findings, assigned->number, assigned->object,
	    "") != NULL)
		return;
	copy = *assigned;
	copy.edge = FINDING_RAISED;
	faults_add_finding(faults, &copy);
}

void
culprits_restore(struct faults *faults)
{
	const struct finding_sink sink = { restore_finding, faults };

	if (!faults->culprits.cleared)
		return;
	faults->culprits.cleared = false;
	for (size_t i = 0; i < faults->looked_count; i++)
		if (faults->looked[i].detect != NULL)
			detect_standing(faults->looked[i].detect, &sink);
}
