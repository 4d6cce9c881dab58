#include "core/faults/culprits.h"

#include <math.h>
#include <string.h>

#include "core/faults/faults_parts.h"
#include "lib/hash.h"
#include "lib/str.h"
#include "lib/vec.h"

/* The least interval between two reads of the processes. */
#define READ_MS		10000
/* This exceeds the interval at which active findings are updated. */
#define BLAMED_MS	120000
/* A smaller change of the usage is noise. */
#define CHANGE_PERCENT	2
/* The consumers are listed again once this share of the headroom is used. */
#define RELIST_SHARE	0.25
/* A culprit accounts for at least this share of the growth. */
#define CULPRIT_SHARE	0.5

struct culprit_census {
	struct consumers	consumers;
	double			percent;
};

/* The main memory, or the memory of one GPU. */
struct culprit_watch {
	char			device[FINDING_NAME_MAX];
	double			percent, total_bytes;
	/* The consumers at two levels of the recent growth. */
	struct culprit_census	older, newer;
	bool			outdated;	/* both must be replaced */
	int64_t			due_ms;
	/* While a finding is active: its backend or "", and its explanation. */
	char			backend[TARGET_BYTES];
	char			cause[128];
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
take_census(const struct culprits *culprits, const struct culprit_watch *watch,
    struct culprit_census *census)
{
	culprits->source.list(culprits->source.context, watch->device,
	    &census->consumers);
	census->percent = watch->percent;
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
	take_census(culprits, watch, &watch->newer);
	if (watch->outdated)
		watch->older = watch->newer;
	watch->outdated = false;
	watch->due_ms = faults->checked_ms + READ_MS;
}

void
culprits_watch(struct faults *faults, const double *node,
    const struct faults_input *seen)
{
	struct culprits *culprits = &faults->culprits;
	uint64_t servers = HASH_START;

	if (culprits->source.list == NULL)
		return;
	for (size_t i = 0; i < seen->backend_count; i++)
		servers = hash_add(servers, (uint64_t)seen->backends[i].server);
	/* A new server or model must not look like a server that has grown. */
	for (size_t i = 0; i < culprits->count; i++)
		culprits->watches[i].outdated |= faults->foresight.loads ||
		    servers != culprits->servers;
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

static double
get_growth(const struct consumers *before, const struct consumer *now)
{
	for (size_t i = 0; i < before->count; i++)
		if (before->list[i].is_backend == now->is_backend &&
		    strcmp(before->list[i].name, now->name) == 0)
			return now->bytes - before->list[i].bytes;
	/* It may have been just too small for the list. */
	return before->count < CONSUMERS_MAX ? now->bytes :
	    now->bytes - before->list[CONSUMERS_MAX - 1].bytes;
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

/* Name the consumer that explains the growth, or else the largest one. */
static void
find_culprit(struct faults *faults, struct culprit_watch *watch)
{
	double risen = watch->percent - watch->older.percent;
	double most = CULPRIT_SHARE * risen / 100 * watch->total_bytes;
	const struct consumer *culprit = NULL;
	int64_t level = faults->findings.level;
	struct culprit_census now;

	take_census(&faults->culprits, watch, &now);
	for (size_t i = 0; i < now.consumers.count; i++) {
		double growth = get_growth(&watch->older.consumers,
		    &now.consumers.list[i]);

		if (growth > most) {
			most = growth;
			culprit = &now.consumers.list[i];
		}
	}
	if (culprit != NULL && risen >= CHANGE_PERCENT && !watch->outdated) {
		set_cause(watch, "", culprit, "has grown to");
		if (culprit->is_backend && (level == 0 || level >=
		    fault_kind_find(FAULT_PREDICTED_BACKEND_MEM)->since))
			target_of_backend(watch->backend, faults->node,
			    culprit->name);
	} else if (now.consumers.count > 0)
		set_cause(watch, "the largest user is ", &now.consumers.list[0],
		    "with");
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
	size_t length;

	if (!foresight_is_memory(finding->number))
		return finding;
	faults->culprits.cleared |= finding->edge == FINDING_CLEAR;
	watch = find_watch(&faults->culprits, finding->device);
	if (watch == NULL || finding->number == FAULT_PREDICTED_BACKEND_MEM)
		return finding;
	if (finding->edge == FINDING_RAISED && finding->standing == 1)
		watch->backend[0] = watch->cause[0] = '\0';
	if (finding->edge == FINDING_RAISED && watch->backend[0] == '\0') {
		find_culprit(faults, watch);
		if (watch->backend[0] != '\0')
			remove_finding(faults, finding);
	}
	*copy = *finding;
	length = strlen(copy->text);
	if (watch->cause[0] != '\0' &&
	    length + 2 + strlen(watch->cause) < sizeof(copy->text)) {
		memcpy(copy->text + length, "; ", 2);
		memcpy(copy->text + length + 2, watch->cause,
		    strlen(watch->cause) + 1);
	}
	if (watch->backend[0] == '\0' ||
	    (finding->edge == FINDING_REACHED && finding->standing == 0))
		return copy;
	faults->foresight.blamed_until_ms = faults->checked_ms + BLAMED_MS;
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
