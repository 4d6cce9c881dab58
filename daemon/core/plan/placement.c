#include "core/plan/placement.h"

#include <errno.h>
#include <math.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "lib/str.h"
#include "lib/util.h"

#define LABEL_ENDS	", \t"
/* Target utilization of a model's slots, which leaves headroom for bursts. */
#define SLOTS_SHARE	0.7
#define SMOOTH_MS	5000.0
/*
 * A replica that was needed within this time is not unloaded merely to shorten
 * another model's queue, because the two models would then alternate.
 */
#define RECENT_MS	60000
/* Required free disk space, as a multiple of the model's size. */
#define DISK_FACTOR	1.25
#define NO_SITE		SIZE_MAX

/* Reasons why a site cannot load a model, in the order of the checks. */
enum obstacle {
	OBSTACLE_MODEL,
	OBSTACLE_SERVER,
	OBSTACLE_LABELS,
	OBSTACLE_UNLISTED,
	OBSTACLE_SOURCE,
	OBSTACLE_DISK,
	OBSTACLE_MEMORY,
	OBSTACLE_NONE
};

static const char *const obstacles[] = {
	[OBSTACLE_MODEL] = "the model fails wherever it is loaded",
	[OBSTACLE_SERVER] = "no other suitable backend is in service",
	[OBSTACLE_LABELS] = "no other backend has the required labels",
	[OBSTACLE_UNLISTED] =
	    "no other suitable backend is listed in drover.conf",
	[OBSTACLE_SOURCE] = "no backend can supply the model",
	[OBSTACLE_DISK] = "no other node has enough disk space",
	[OBSTACLE_MEMORY] = "no other node has enough memory",
};

/* Replica counts of one model during a pass. */
struct replica_count {
	size_t	ready;		/* excluding those being removed */
	size_t	coming;
	size_t	broken;		/* loaded on backends that serve or fail */
	size_t	proposed;	/* proposed in the previous pass */
	size_t	min;		/* minimum; at least 1 if recently used */
	size_t	needed;		/* needed now */
	size_t	recent;		/* needed within RECENT_MS */
	size_t	retained;	/* replicas needed within the idle time */
	bool	waits;
	bool	will_wait;	/* all ready replicas are saturating */
};

struct placement_work {
	const struct placement_case	*asked;
	struct replica_count			*tallies;
	struct placement_move		*moves;
	/* For each move, the model that gets the memory it frees, or NULL. */
	const struct placement_model	**claimed;
	size_t				 count;
	size_t				 capacity;
	size_t				 unmet;
};

static bool
has_label(const char *labels, const char *label, size_t length)
{
	size_t own;

	for (; *(labels += strspn(labels, LABEL_ENDS)) != '\0'; labels += own) {
		own = strcspn(labels, LABEL_ENDS);
		if (own == length && strncasecmp(labels, label, length) == 0)
			return true;
	}
	return false;
}

bool
placement_has_labels(const char *labels, const char *wanted)
{
	size_t length;

	for (; *(wanted += strspn(wanted, LABEL_ENDS)) != '\0';
	    wanted += length) {
		length = strcspn(wanted, LABEL_ENDS);
		if (!has_label(labels, wanted, length))
			return false;
	}
	return true;
}

static bool
is_suitable(const struct placement_site *site,
    const struct placement_model *model)
{
	return site->serves &&
	    placement_has_labels(site->node->labels, model->labels);
}

bool
placement_is_ready(const struct placement_case *asked,
    const struct placement_model *model, const struct placement_copy *copy)
{
	return copy->loaded && !copy->broken &&
	    is_suitable(&asked->sites[copy->site], model);
}

/* Return whether a plan or a routed request is loading the replica. */
static bool
is_coming(const struct placement_case *asked,
    const struct placement_model *model, const struct placement_copy *copy)
{
	return !copy->loaded && is_suitable(&asked->sites[copy->site], model) &&
	    (copy->acting == PLACEMENT_ADD ||
	    (copy->in_flight > 0 && !copy->broken));
}

static int
compare_site(const void *site, const void *copy)
{
	size_t one = *(const size_t *)site;
	size_t other = ((const struct placement_copy *)copy)->site;

	return (one > other) - (one < other);
}

/* Return the model's state at a site, or an empty state if it has none. */
static struct placement_copy
copy_at(const struct placement_model *model, size_t site)
{
	const struct placement_copy *copy = model->copy_count == 0 ? NULL :
	    bsearch(&site, model->replicas, model->copy_count, sizeof(*copy),
	    compare_site);

	return copy != NULL ? *copy : (struct placement_copy){ .site = site };
}

/* Return the index of the move for a model and a site, or -1. */
static int
find_move(const struct placement_work *work, size_t model, size_t site)
{
	size_t i;

	for (i = 0; i < work->count; i++)
		if (work->moves[i].model == model &&
		    work->moves[i].site == site)
			return (int)i;
	return -1;
}

static void __attribute__((format(printf, 5, 6)))
add_move(struct placement_work *work, enum placement_kind kind, size_t model,
    size_t site, const char *format, ...)
{
	struct placement_move *move = &work->moves[work->count];
	va_list list;

	if (work->count == work->capacity)
		return;
	work->count++;
	*move = (struct placement_move){ .kind = kind, .model = model,
		.site = site, .wanted = work->tallies[model].min,
		.ready = work->tallies[model].ready };
	va_start(list, format);
	str_vfmt(move->text, sizeof(move->text), format, list);
	va_end(list);
}

static void
add_replica(struct placement_work *work, size_t which,
    const struct placement_copy *copy)
{
	const struct placement_model *model = &work->asked->models[which];
	struct placement_node *node = work->asked->sites[copy->site].node;
	size_t ready = work->tallies[which].ready;
	size_t min = work->tallies[which].min;

	node->memory_free -= model->memory;
	if (!copy->stored)
		node->disk_free -= model->size;
	if (ready < min)
		add_move(work, PLACEMENT_ADD, which, copy->site,
		    "%zu of %zu replicas ready", ready, min);
	else if (work->tallies[which].will_wait && !work->tallies[which].waits)
		add_move(work, PLACEMENT_ADD, which, copy->site,
		    "demand is predicted to exceed the slots; ready replicas: "
		    "%zu", ready);
	else
		add_move(work, PLACEMENT_ADD, which, copy->site,
		    "requests are waiting; ready replicas: %zu", ready);
}

static void
remove_replica(struct placement_work *work, size_t which,
    const struct placement_copy *copy, const char *why, const char *subject)
{
	work->tallies[which].ready -= placement_is_ready(work->asked,
	    &work->asked->models[which], copy);
	add_move(work, PLACEMENT_REMOVE, which, copy->site, "%s%s", why,
	    subject);
}

/* Update the history.  Any new replica restarts the idle time. */
static void
update_history(struct placement_history *history,
    const struct placement_model *model, size_t loaded, int64_t now_ms)
{
	double demand = model->waiting + model->in_flight;
	size_t i;

	if (!history->started) {
		*history = (struct placement_history){ .started = true,
			.checked_ms = now_ms, .waits_ms = -1,
			.requests = model->requests, .demand = demand };
		for (i = 0; i < PLACEMENT_COPIES_MAX; i++)
			history->needed_ms[i] = -1;
	}
	history->demand += (demand - history->demand) *
	    -expm1((double)(history->checked_ms - now_ms) / SMOOTH_MS);
	if (loaded > history->loaded)
		history->grown_ms = now_ms;
	if (!(model->waiting > 0))
		history->waits_ms = -1;
	else if (history->waits_ms < 0 || loaded > history->loaded)
		history->waits_ms = now_ms;
	history->loaded = loaded;
	history->checked_ms = now_ms;
}

/*
 * Estimate the number of replicas needed.  Unless requests wait or are
 * predicted to, it never exceeds the current number.  Queue length is a poor
 * measure of the shortfall, so the number at most doubles in one step.
 */
static size_t
copies_needed(const struct placement_model *model,
    const struct replica_count *tally,
    double slots)
{
	const struct placement_history *history = model->history;
	double ready = (double)tally->ready;
	double needed = ceil(history->demand / (SLOTS_SHARE * slots) - 0.05);

	if (tally->waits)
		needed = fmin(fmax(needed, ready + 1), fmax(2 * ready, 1));
	else if (tally->will_wait)
		needed = ready + 1;
	else
		needed = fmin(needed, ready);
	/* The request count falls when a router restarts. */
	if (model->in_flight > 0 || model->requests > history->requests)
		needed = fmax(needed, 1);
	return (size_t)fmin(fmax(needed, 0), (double)model->max);
}

static void
count_replicas(const struct placement_case *asked,
    const struct placement_model *model, struct replica_count *tally)
{
	struct placement_history *history = model->history;
	const struct placement_copy *copy = model->replicas;
	const struct placement_site *site;
	size_t loaded = 0, saturating = 0, i;
	double slots = 0;

	for (i = 0; i < model->copy_count; i++, copy++) {
		site = &asked->sites[copy->site];
		loaded += copy->loaded && site->serves;
		tally->broken += copy->loaded && copy->broken &&
		    (site->serves || site->fails);
		if (placement_is_ready(asked, model, copy)) {
			tally->ready++;
			saturating += site->saturating;
			slots += site->slots;
		} else if (is_coming(asked, model, copy))
			tally->coming++;
		else
			tally->proposed += copy->proposed == PLACEMENT_ADD;
	}
	update_history(history, model, loaded, asked->now_ms);
	tally->waits = history->waits_ms >= 0 && (tally->ready == 0 ||
	    asked->now_ms - history->waits_ms >= PLACEMENT_WAIT_MS);
	/* Models share a backend's slots, so only the main user grows. */
	tally->will_wait = saturating > 0 && saturating == tally->ready &&
	    history->demand >= slots / 2;
	tally->needed = copies_needed(model, tally, tally->ready == 0 ? 1 :
	    slots / (double)tally->ready);
	history->requests = model->requests;
	for (i = 0; i < model->max && i < PLACEMENT_COPIES_MAX; i++) {
		if (i < tally->needed)
			history->needed_ms[i] = asked->now_ms;
		if (history->needed_ms[i] < 0 ||
		    asked->now_ms - history->needed_ms[i] >= model->idle_ms)
			break;
		tally->retained = i + 1;
		if (asked->now_ms - history->needed_ms[i] < RECENT_MS)
			tally->recent = i + 1;
	}
	tally->min = model->min == 0 && tally->recent > 0 ? 1 :
	    model->min;
}

/* Keep reporting the moves that plans are executing until they complete. */
static void
continue_moves(struct placement_work *work, size_t which)
{
	const struct placement_model *model = &work->asked->models[which];
	const struct placement_copy *copy = model->replicas;
	size_t i;

	for (i = 0; i < model->copy_count; i++, copy++)
		if (copy->acting == PLACEMENT_ADD &&
		    is_coming(work->asked, model, copy))
			add_replica(work, which, copy);
		else if (copy->acting == PLACEMENT_REMOVE && copy->loaded)
			remove_replica(work, which, copy,
			    "the replica is being unloaded", "");
}

/*
 * Return why the model cannot be loaded at this replica's site.  "freed" is the
 * memory, in bytes, that is about to be released on the node.
 */
static enum obstacle
obstacle_of(const struct placement_case *asked,
    const struct placement_model *model, const struct placement_copy *copy,
    double freed)
{
	const struct placement_site *site = &asked->sites[copy->site];

	if (!site->serves || !site->manages || copy->loaded ||
	    (!copy->stored && !site->fetches) || is_coming(asked, model, copy))
		return OBSTACLE_SERVER;
	if (!is_suitable(site, model))
		return OBSTACLE_LABELS;
	if (!site->listed)
		return OBSTACLE_UNLISTED;
	if (!copy->stored &&
	    (!model->can_be_fetched || model->only_at == site->node))
		return OBSTACLE_SOURCE;
	if (!copy->stored && site->node->disk_free < model->size * DISK_FACTOR)
		return OBSTACLE_DISK;
	return (site->node->memory_free + freed) * PLACEMENT_MEMORY_SHARE <
	    model->memory ? OBSTACLE_MEMORY : OBSTACLE_NONE;
}

static bool
is_same_zone(const struct placement_node *one,
    const struct placement_node *other)
{
	return one == other ||
	    (one->zone[0] != '\0' && strcmp(one->zone, other->zone) == 0);
}

/* Count the ready and planned replicas in the node's failure zone. */
static size_t
count_zone_replicas(const struct placement_work *work, size_t which,
    const struct placement_node *node)
{
	const struct placement_case *asked = work->asked;
	const struct placement_model *model = &asked->models[which];
	size_t count = 0, i;

	for (i = 0; i < model->copy_count; i++)
		count += placement_is_ready(asked, model,
		    &model->replicas[i]) &&
		    is_same_zone(asked->sites[model->replicas[i].site].node,
		    node);
	for (i = 0; i < work->count; i++)
		count += work->moves[i].model == which &&
		    work->moves[i].kind == PLACEMENT_ADD && is_same_zone(
		    asked->sites[work->moves[i].site].node, node);
	return count;
}

/* Plans on a node run in sequence, so prefer a node without a move. */
static bool
has_move(const struct placement_work *work, const struct placement_node *node)
{
	size_t i;

	for (i = 0; i < work->count; i++)
		if (work->moves[i].kind != PLACEMENT_UNMET &&
		    work->asked->sites[work->moves[i].site].node == node)
			return true;
	return false;
}

/* Criteria for choosing a site, most important first.  Higher is better. */
#define REASONS	8
struct rank {
	double	reasons[REASONS];
};

static bool
is_better(const struct rank *one, const struct rank *other)
{
	size_t i;

	for (i = 0; i < REASONS; i++)
		if (one->reasons[i] != other->reasons[i])
			return one->reasons[i] > other->reasons[i];
	return false;
}

/*
 * Rank a site for a new replica.  If the model is below its minimum, prefer a
 * zone without a replica.  Otherwise prefer a site that has the model on disk.
 */
static struct rank
rank_for_copy(const struct placement_work *work, size_t which,
    const struct placement_copy *copy, bool required)
{
	const struct placement_site *site = &work->asked->sites[copy->site];
	double alone = count_zone_replicas(work, which, site->node) == 0;

	return (struct rank){ { !copy->avoided && !copy->broken,
		copy->proposed == PLACEMENT_ADD,
		required ? alone : copy->stored,
		    required ? copy->stored : alone,
		required ? -site->node->failure_risk : 0,
		!has_move(work, site->node),
		-site->in_flight / site->slots,
		fmax(site->node->memory_free, 0) } };
}

/*
 * Return whether the backend has a free slot.  Its models share the slots, so
 * a replica on a full backend would add no capacity.
 */
static bool
has_slot(const struct placement_site *site, double freed)
{
	return site->in_flight - freed < site->slots;
}

/*
 * Add a replica at the best site.  "required" is true if the model is below
 * its minimum.  On failure, *obstacle is the reason for rejecting the site that
 * passed the most checks.
 */
static bool
add_copy(struct placement_work *work, size_t which, bool required,
    enum obstacle *obstacle)
{
	const struct placement_case *asked = work->asked;
	const struct placement_model *model = &asked->models[which];
	struct placement_copy copy, best = { .site = NO_SITE };
	struct rank rank, best_rank;
	enum obstacle own;
	size_t site;

	*obstacle = OBSTACLE_SERVER;
	for (site = 0; site < asked->site_count; site++) {
		copy = copy_at(model, site);
		own = obstacle_of(asked, model, &copy, 0);
		if (own != OBSTACLE_NONE) {
			if (own > *obstacle && find_move(work, which, site) < 0)
				*obstacle = own;
			continue;
		}
		if ((!required && copy.proposed != PLACEMENT_ADD &&
		    (copy.avoided || !has_slot(&asked->sites[site], 0))) ||
		    find_move(work, which, site) >= 0)
			continue;
		rank = rank_for_copy(work, which, &copy, required);
		if (best.site == NO_SITE || is_better(&rank, &best_rank)) {
			best = copy;
			best_rank = rank;
		}
	}
	if (best.site != NO_SITE)
		add_replica(work, which, &best);
	return best.site != NO_SITE;
}

static bool
can_unload(const struct placement_case *asked,
    const struct placement_copy *copy)
{
	const struct placement_site *site = &asked->sites[copy->site];

	return copy->loaded && !copy->avoided && site->serves &&
	    site->manages && site->listed;
}

/* Return whether the model can give up this replica for another model. */
static bool
can_spare(const struct placement_work *work, size_t which,
    const struct placement_copy *copy, bool required)
{
	const struct placement_model *model = &work->asked->models[which];
	const struct replica_count *tally = &work->tallies[which];
	size_t own = placement_is_ready(work->asked, model, copy);
	int move = find_move(work, which, copy->site);

	if (move >= 0)
		return work->claimed[move] == NULL;
	return tally->ready >= tally->min + own &&
	    (required || tally->ready >= tally->recent + own);
}

/* Return whether removing the replica would let the model load at its site. */
static bool
is_in_the_way(const struct placement_case *asked,
    const struct placement_model *model, const struct placement_copy *copy,
    bool required)
{
	struct placement_copy place = copy_at(model, copy->site);

	return !place.avoided &&
	    obstacle_of(asked, model, &place, 0) == OBSTACLE_MEMORY &&
	    obstacle_of(asked, model, &place, copy->memory) == OBSTACLE_NONE &&
	    (required || copy->proposed == PLACEMENT_REMOVE ||
	    has_slot(&asked->sites[copy->site], copy->in_flight));
}

static struct rank
rank_for_unload(const struct placement_work *work,
    const struct placement_model *model, const struct placement_copy *copy)
{
	const struct placement_site *site = &work->asked->sites[copy->site];

	return (struct rank){ { copy->acting == PLACEMENT_REMOVE,
		copy->proposed == PLACEMENT_REMOVE,
		copy_at(model, copy->site).stored, !has_move(work, site->node),
		-site->in_flight / site->slots } };
}

/* Return whether this pass has already given the site to the model. */
static bool
is_reserved(const struct placement_work *work, size_t which, size_t site)
{
	for (size_t i = 0; i < work->count; i++)
		if (work->moves[i].site == site &&
		    work->claimed[i] == &work->asked->models[which])
			return true;
	return find_move(work, which, site) >= 0;
}

/* Unload a replica of another model, so that a later pass can load this one. */
static bool
free_memory_for(struct placement_work *work, size_t which, bool required)
{
	const struct placement_case *asked = work->asked;
	const struct placement_model *model = &asked->models[which];
	const struct placement_copy *copy, *best = NULL;
	struct rank rank, best_rank;
	size_t other, owner = 0, i;
	int move;

	for (other = 0; other < asked->model_count; other++)
		for (i = 0; i < asked->models[other].copy_count; i++) {
			copy = &asked->models[other].replicas[i];
			if (!can_unload(asked, copy) ||
			    !is_in_the_way(asked, model, copy, required) ||
			    !can_spare(work, other, copy, required) ||
			    is_reserved(work, which, copy->site))
				continue;
			rank = rank_for_unload(work, model, copy);
			if (best == NULL || is_better(&rank, &best_rank)) {
				best = copy;
				best_rank = rank;
				owner = other;
			}
		}
	if (best == NULL)
		return false;
	if (find_move(work, owner, best->site) < 0)
		remove_replica(work, owner, best, "its memory is needed for ",
		    model->name);
	move = find_move(work, owner, best->site);
	if (move >= 0)
		work->claimed[move] = model;
	return true;
}

/* Without this limit, a bad model would be loaded on every backend. */
static bool
fails_everywhere(const struct replica_count *tally)
{
	return tally->ready == 0 && tally->broken > MAX(tally->min, 1);
}

/* Add replicas until their number, including those loading, reaches "goal". */
static void
grow_replicas(struct placement_work *work, size_t which, size_t goal,
    bool required)
{
	struct replica_count *tally = &work->tallies[which];
	enum obstacle obstacle = OBSTACLE_MODEL;

	for (; tally->ready + tally->coming < goal &&
	    work->count < work->capacity && tally->coming < PLACEMENT_ADDS_MAX;
	    tally->coming++) {
		if ((!fails_everywhere(tally) &&
		    add_copy(work, which, required, &obstacle)) ||
		    (obstacle == OBSTACLE_MEMORY &&
		    (required || tally->waits) &&
		    free_memory_for(work, which, required)))
			continue;
		if (required && work->unmet++ < PLACEMENT_UNMET_MAX)
			add_move(work, PLACEMENT_UNMET, which, NO_SITE,
			    "%zu of %zu replicas ready; %s",
			    tally->ready, goal, obstacles[obstacle]);
		return;
	}
}

/*
 * Return the target number of replicas.  A replica that was proposed while
 * requests were waiting remains proposed until the idle time has passed.
 */
static size_t
goal_of(const struct replica_count *tally)
{
	size_t proposed = MIN(tally->ready + tally->proposed, tally->retained);

	return tally->waits || tally->will_wait ?
	    MAX(tally->needed, proposed) : proposed;
}

/* Remove one surplus replica, preferring one on an unsuitable node. */
static void
shrink_replicas(struct placement_work *work, size_t which)
{
	const struct placement_case *asked = work->asked;
	const struct placement_model *model = &asked->models[which];
	const struct placement_copy *copy = model->replicas, *best = NULL;
	const struct replica_count *tally = &work->tallies[which];
	size_t kept = MAX(tally->retained, model->min);
	struct rank rank, best_rank;
	size_t i;
	bool ready;

	if (model->waiting > 0 ||
	    asked->now_ms - model->history->grown_ms < model->idle_ms)
		return;
	for (i = 0; i < model->copy_count; i++, copy++) {
		if (find_move(work, which, copy->site) >= 0)
			return;
		ready = placement_is_ready(asked, model, copy);
		if (!can_unload(asked, copy) || tally->ready < kept + ready)
			continue;
		rank = (struct rank){ { copy->proposed == PLACEMENT_REMOVE,
			!ready, (double)count_zone_replicas(work, which,
			asked->sites[copy->site].node),
			asked->sites[copy->site].node->failure_risk,
			-copy->in_flight,
			asked->sites[copy->site].in_flight, (double)i } };
		if (best == NULL || is_better(&rank, &best_rank)) {
			best = copy;
			best_rank = rank;
		}
	}
	if (best != NULL)
		remove_replica(work, which, best, placement_is_ready(asked,
		    model, best) ? "fewer replicas are sufficient" :
		    best->broken ? "the replica does not work" :
		    "its node lacks the required labels", "");
}

/* Return whether unloading a surplus replica of "other" frees enough memory. */
static bool
could_free_memory(const struct placement_case *asked,
    const struct placement_model *model, const struct placement_model *other)
{
	const struct placement_copy *copy = other->replicas;
	size_t ready = 0, i;

	for (i = 0; i < other->copy_count; i++)
		ready += placement_is_ready(asked, other, &copy[i]);
	for (i = 0; i < other->copy_count; i++, copy++)
		if (can_unload(asked, copy) && ready >= other->min +
		    placement_is_ready(asked, other, copy) &&
		    is_in_the_way(asked, model, copy, true))
			return true;
	return false;
}

bool
placement_has_place(const struct placement_case *asked, size_t which)
{
	const struct placement_model *model = &asked->models[which];
	struct placement_copy copy;
	size_t i;

	for (i = 0; i < asked->site_count; i++) {
		copy = copy_at(model, i);
		if (is_coming(asked, model, &copy) ||
		    obstacle_of(asked, model, &copy, 0) == OBSTACLE_NONE)
			return true;
	}
	for (i = 0; i < asked->model_count; i++)
		if (could_free_memory(asked, model, &asked->models[i]))
			return true;
	return false;
}

int
placement_plan(const struct placement_case *asked, struct placement_move *moves,
    size_t capacity)
{
	struct placement_work work = { .asked = asked, .moves = moves,
		.capacity = capacity };
	size_t count = asked->model_count, i;

	work.tallies = calloc(count + 1, sizeof(*work.tallies));
	work.claimed = calloc(capacity + 1, sizeof(*work.claimed));
	if (work.tallies == NULL || work.claimed == NULL) {
		free(work.tallies);
		free(work.claimed);
		return -ENOMEM;
	}
	for (i = 0; i < count; i++) {
		count_replicas(asked, &asked->models[i], &work.tallies[i]);
		continue_moves(&work, i);
	}
	for (i = 0; i < count; i++)
		grow_replicas(&work, i, work.tallies[i].min, true);
	for (i = 0; i < count; i++)
		grow_replicas(&work, i, goal_of(&work.tallies[i]), false);
	for (i = 0; i < count; i++)
		shrink_replicas(&work, i);
	free(work.tallies);
	free(work.claimed);
	return (int)work.count;
}
