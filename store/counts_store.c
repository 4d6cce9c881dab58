#include "store/counts_store.h"

#include <errno.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/file.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/vec.h"
#include "replica/name.h"
#include "store/counts_batch.h"
#include "store/counts_clock.h"
#include "store/counts_file.h"
#include "store/series_header.h"
#include "store/series_parts.h"

/* A larger distance between two images suggests that the clock was set. */
#define JUMP_MS		3600000
/* While a file cannot be written, keep at most this many of its pieces. */
#define PIECES_MAX	360

struct counts_entry {
	uint64_t		key;		/* hash of the model's name */
	struct counts_batch	batch;
};

struct counts_store {
	struct series_set	*set;
	struct counts_tracker	 tracker;
	/* The files that have had an increase since the last batch. */
	struct counts_entry	*entries;
	size_t			 count, capacity;
	int64_t			 due_ms;	/* 0 if nothing is pending */
	int64_t			 observed_ms;	/* the start of a new file */
	int64_t			 steady_ms;	/* when the clock went back */
	/* The last update of the total, or else the start of the recording. */
	int64_t			 written_ms;
	bool			 rewound;	/* since the previous image */
	bool			 is_live;	/* the replay has ended */
	bool			 has_total;
	bool			 complained;
};

static void
report_problem(const struct counts_store *store, int error, const char *path,
    const char *what)
{
	const struct series_options *options = &store->set->options;

	if (options->complain != NULL)
		options->complain(options->context, error,
		    path + strlen(store->set->directory) + 1, what);
}

/*
 * An RRD file cannot go back in time.  While the clock is behind the files, all
 * counts are added at their end, and each batch advances them by 1 ms.
 */
static bool
is_behind(const struct counts_store *store)
{
	return store->tracker.now_ms <= store->written_ms;
}

/* Find out how far a file reaches. */
static void
open_file(struct counts_store *store, struct counts_batch *batch)
{
	char aside[PATH_MAX];
	int error;

	(void)series_header_undo(batch->path);
	error = counts_file_last(batch->path, batch->part, &batch->last_ms);
	if (error == -EUCLEAN &&
	    file_set_aside(batch->path, "damaged", aside) == 0) {
		report_problem(store, error, batch->path,
		    "not a valid RRD file; renamed with suffix .damaged");
		error = -ENOENT;
	}
	batch->exists = error != -ENOENT;
	if (error != 0)
		batch->last_ms = is_behind(store) ? store->written_ms :
		    store->observed_ms;
}

/* Return the batch of a file, or NULL if out of memory. */
static struct counts_batch *
find_batch(struct counts_store *store, const char *model, enum counts_part part)
{
	struct counts_entry entry = { .key = name_hash_model(model),
		.batch.part = part };
	struct counts_batch *batch;
	char path[PATH_MAX];

	for (size_t i = 0; i < store->count; i++)
		if (store->entries[i].key == entry.key &&
		    store->entries[i].batch.part == part)
			return &store->entries[i].batch;
	if (counts_file_path(store->set->directory, model, part, path) != 0 ||
	    vec_reserve(&store->entries, &store->capacity,
	    store->count + 1) != 0 || (entry.batch.path = strdup(path)) == NULL)
		return NULL;
	store->entries[store->count] = entry;
	batch = &store->entries[store->count++].batch;
	open_file(store, batch);
	return batch;
}

static void
add_to_file(struct counts_store *store, const char *model,
    const struct counts_increase *increase)
{
	struct counts_batch *batch = find_batch(store, model, increase->part);
	bool is_live = store->set->origin == SERIES_LIVE;
	struct counts_increase dated = *increase;

	if (store->due_ms == 0)
		store->due_ms = store->tracker.now_ms + COUNTS_BATCH_MS;
	if (is_live && is_behind(store)) {
		/* A replay would skip these counts, so write them at once. */
		store->due_ms = store->tracker.now_ms;
		dated.from_ms = store->written_ms;
		dated.to_ms = store->written_ms + 1;
	}
	/* A file already has the replayed images up to its last update. */
	if (batch != NULL &&
	    (is_live || store->tracker.now_ms > batch->last_ms))
		(void)counts_batch_add(batch, &dated);
}

static void
add_increase(void *context, const struct counts_increase *increase)
{
	struct counts_store *store = context;
	struct counts_increase missed = *increase;
	double values[COUNTS_COUNTER_COUNT] = { 0 };

	/* The counts were written when the clock was set back. */
	if (store->set->origin == SERIES_SUPERSEDED)
		return;
	if (increase->model != NULL) {
		store->has_total = true;
		add_to_file(store, TRAFFIC_TOTAL, increase);
		if (name_hash_model(increase->model) !=
		    name_hash_model(TRAFFIC_TOTAL))
			add_to_file(store, increase->model, increase);
		return;
	}
	/* Only the gaps are collected, so that an idle node writes nothing. */
	if (!is_behind(store))
		values[COUNTER_MISSED] = increase->values[COUNTER_MISSED];
	/* Much of a gap may be a jump of the clock up to the files. */
	if (store->has_total && missed.from_ms < store->written_ms) {
		missed.from_ms = store->written_ms;
		values[COUNTER_MISSED] = fmin(values[COUNTER_MISSED],
		    (double)(missed.to_ms - missed.from_ms) / 1000);
	}
	missed.values = values;
	if (values[COUNTER_MISSED] > 0 && store->has_total)
		add_to_file(store, TRAFFIC_TOTAL, &missed);
	else if (values[COUNTER_MISSED] > 0)
		store->observed_ms = increase->to_ms - 1;
}

/* Delete the file of a model's counters, and those of its histograms. */
static void
delete_model(const char *counters)
{
	int length = (int)(strlen(counters) - strlen(".rrd"));
	char path[PATH_MAX + 32];

	for (size_t i = 0; i < COUNTS_HISTOGRAMS; i++) {
		str_setf(path, sizeof(path), "%.*s.%s.rrd", length, counters,
		    counts_measures[i]);
		(void)unlink(path);
	}
	(void)unlink(counters);
}

/* At the limit, a new model replaces one that has been idle for a day. */
static bool
admit_model(const struct counts_store *store, const char *directory,
    char victim[PATH_MAX])
{
	return series_models_admit(directory, "model-*-????????.rrd",
	    COUNTS_MODELS_MAX, (store->tracker.now_ms - DAY_MS) / MS_PER_S,
	    victim);
}

static bool
has_counters(const struct counts_batch *batch)
{
	size_t suffix = strlen(counts_measures[batch->part]) + strlen("..rrd");
	char path[PATH_MAX + 8];

	str_setf(path, sizeof(path), "%.*s.rrd",
	    (int)(strlen(batch->path) - suffix), batch->path);
	return access(path, F_OK) == 0;
}

/* Returns 0 if a file may be created, or -EMFILE if its model gets none. */
static int
prepare_file(const struct counts_store *store, const struct counts_entry *entry)
{
	const struct series_options *options = &store->set->options;
	enum counts_part part = entry->batch.part;
	char directory[PATH_MAX], victim[PATH_MAX] = "";

	str_setf(directory, sizeof(directory), "%s/" TRAFFIC_NODE,
	    store->set->directory);
	(void)mkdir(directory, 0750);
	str_setf(directory, sizeof(directory), "%s/" COUNTS_DIRECTORY,
	    store->set->directory);
	if (mkdir(directory, 0750) != 0 && errno != EEXIST)
		return -errno;
	if (entry->key != name_hash_model(TRAFFIC_TOTAL) &&
	    !(part == COUNTS_COUNTERS ? admit_model(store, directory, victim) :
	    has_counters(&entry->batch)))
		return -EMFILE;
	if (options->reserve != NULL &&
	    !options->reserve(options->context, counts_batch_file_bytes(part)))
		return -EFBIG;
	if (victim[0] != '\0')
		delete_model(victim);
	return 0;
}

/* Return whether the counters of the entry's model await another attempt. */
static bool
has_unwritten_counters(const struct counts_store *store,
    const struct counts_entry *entry)
{
	const struct counts_entry *other;

	for (size_t i = 0; i < store->count; i++) {
		other = &store->entries[i];
		if (other != entry && other->key == entry->key &&
		    other->batch.part == COUNTS_COUNTERS)
			return other->batch.count > 0;
	}
	return false;
}

static int
write_entry(struct counts_store *store, struct counts_entry *entry,
    bool is_total)
{
	struct counts_batch *batch = &entry->batch;
	char diagnostic[SERIES_DIAGNOSTIC_BYTES] = "";
	int64_t now_ms = store->tracker.now_ms;
	int error = 0;

	if (batch->count == 0 && !is_total)
		return 0;
	/* The file may have been deleted or copied here in the meantime. */
	open_file(store, batch);
	if (now_ms <= batch->last_ms && batch->count == 0)
		return 0;
	now_ms = MAX(now_ms, MAX(batch->last_ms, store->written_ms) + 1);
	if (batch->exists)
		series_leap_save(store->set, batch->path,
		    batch->last_ms / MS_PER_S, now_ms / MS_PER_S);
	else
		error = prepare_file(store, entry);
	if (error == 0)
		error = counts_batch_write(batch, now_ms, is_total, diagnostic);
	if (error == 0 && is_total)
		store->written_ms = now_ms;
	if ((error == -EMFILE && !has_unwritten_counters(store, entry)) ||
	    batch->count > PIECES_MAX)
		batch->count = 0;
	if (error == 0 || error == -EMFILE)
		return 0;
	if (!store->complained)
		report_problem(store, error, batch->path, error == -EREMOTEIO ?
		    diagnostic : error == -EFBIG ?
		    "not created, because store.size is too small" :
		    strerror(-error));
	store->complained = true;
	return error;
}

/* Free the entries that have nothing to write, or all of them. */
static void
drop_entries(struct counts_store *store, bool all)
{
	size_t kept = 0;

	for (size_t i = 0; i < store->count; i++) {
		if (!all && store->entries[i].batch.count > 0) {
			store->entries[kept++] = store->entries[i];
			continue;
		}
		free(store->entries[i].batch.pieces);
		free(store->entries[i].batch.path);
	}
	store->count = kept;
	store->due_ms = kept > 0 ? store->tracker.now_ms + COUNTS_BATCH_MS : 0;
}

/* A model's counters precede its histograms, which depend on that file. */
static int
write_entries(struct counts_store *store)
{
	uint64_t total = name_hash_model(TRAFFIC_TOTAL);
	struct counts_entry *entry;
	int error = 0, one, rank;
	char path[PATH_MAX];

	/* A first file that was dated by an unset clock would soon expire. */
	if (MAX(store->tracker.now_ms, store->written_ms) <=
	    COUNTS_PLAUSIBLE_MS)
		return 0;
	if (!store->has_total ||
	    find_batch(store, TRAFFIC_TOTAL, COUNTS_COUNTERS) == NULL)
		return 0;
	for (int pass = 0; pass < 3; pass++)
		for (size_t i = 0; i < store->count; i++) {
			entry = &store->entries[i];
			rank = entry->batch.part != COUNTS_COUNTERS ? 1 :
			    entry->key == total ? 2 : 0;
			one = rank == pass ? write_entry(store, entry,
			    rank == 2) : 0;
			if (one != 0)
				error = one;
		}
	if (error == 0 && store->complained) {
		str_setf(path, sizeof(path), "%s/" COUNTS_DIRECTORY,
		    store->set->directory);
		report_problem(store, 0, path, "writes have resumed");
		store->complained = false;
	}
	if (error == 0)
		store->observed_ms = store->tracker.now_ms;
	drop_entries(store, false);
	return error;
}

/* Return the last update of the counters of all models, or 0. */
static int64_t
read_total_ms(const struct series_set *set)
{
	char path[PATH_MAX];
	int64_t last_ms = 0;

	if (counts_file_path(set->directory, TRAFFIC_TOTAL, COUNTS_COUNTERS,
	    path) == 0) {
		(void)series_header_undo(path);
		(void)counts_file_last(path, COUNTS_COUNTERS, &last_ms);
	}
	return last_ms;
}

/* The node's file, which is never idle, shows when the recorder last ran. */
static int64_t
read_node_ms(const struct series_set *set)
{
	struct series_header header;
	char path[PATH_MAX];
	int64_t last_ms;

	if (series_path(set->directory, set->node, "node", path,
	    sizeof(path)) != 0 || series_header_read(path, &header) != 0)
		return 0;
	last_ms = series_header_last_ms(&header);
	series_header_free(&header);
	return last_ms;
}

int64_t
counts_store_reached(const struct series_set *set)
{
	int64_t total_ms = read_total_ms(set), node_ms = read_node_ms(set);

	return MAX(total_ms, node_ms);
}

/* Read the time of the files, which may have been replaced. */
static void
reload_files(struct counts_store *store, int64_t now_ms)
{
	int64_t total_ms = read_total_ms(store->set);

	store->has_total |= total_ms != 0;
	store->observed_ms = store->steady_ms = now_ms - 1;
	store->written_ms = total_ms != 0 ? total_ms :
	    MAX(now_ms - 1, COUNTS_PLAUSIBLE_MS);
}

static struct counts_store *
open_store(struct series_set *set, int64_t now_ms)
{
	struct counts_store *store = calloc(1, sizeof(*store));

	if (store == NULL)
		return NULL;
	store->set = set;
	reload_files(store, now_ms);
	store->tracker = (struct counts_tracker){ .report = add_increase,
		.context = store,
		.now_ms = store->has_total ? counts_store_reached(set) : 0 };
	return store;
}

void
counts_store_rewound(struct series_set *set)
{
	if (set->counts != NULL)
		set->counts->rewound = true;
}

/* The gaps that were measured with a fast clock have not happened. */
static void
forget_gaps(struct counts_store *store, int64_t now_ms)
{
	struct counts_batch *batch;

	for (size_t i = 0; i < store->count; i++) {
		batch = &store->entries[i].batch;
		for (size_t j = 0; j < batch->count; j++)
			if (batch->part == COUNTS_COUNTERS &&
			    batch->pieces[j].to_ms > now_ms)
				batch->pieces[j].values[COUNTER_MISSED] = 0;
	}
}

/*
 * Write everything when the clock is set back, because a replay skips the
 * earlier images.  If the files can take the new time, the old one may have
 * been wrong, and the counts are moved back.
 */
static void
add_after_setback(struct counts_store *store, const struct flight_image *image)
{
	int64_t now_ms = counts_image_ms(image);

	if (now_ms > store->written_ms || store->rewound)
		forget_gaps(store, now_ms);
	else if (store->due_ms != 0)
		(void)write_entries(store);
	reload_files(store, now_ms);
	counts_tracker_add(&store->tracker, image);
	if (store->due_ms != 0)
		(void)write_entries(store);
}

/* If the clock stays far behind the files, their time is probably wrong. */
static void
check_parking(struct counts_store *store)
{
	int64_t now_ms = store->tracker.now_ms;

	if (now_ms <= COUNTS_PLAUSIBLE_MS ||
	    store->written_ms <= now_ms + DAY_MS ||
	    now_ms - store->steady_ms < COUNTS_BATCH_MS)
		return;
	counts_clock_park(store->set, now_ms);
	reload_files(store, now_ms);
}

void
counts_store_add(struct series_set *set, const struct flight_image *image)
{
	int64_t now_ms = counts_image_ms(image), passed_ms = 0, total_ms;
	struct counts_store *store = set->counts;
	bool is_live = set->origin == SERIES_LIVE;

	if (store != NULL)
		passed_ms = now_ms - store->tracker.now_ms;
	else if ((store = set->counts = open_store(set, now_ms)) == NULL)
		return;
	/* This delays the next batch until the clock has settled. */
	if (passed_ms > JUMP_MS && store->due_ms != 0)
		(void)write_entries(store);
	if (is_live && (passed_ms > JUMP_MS || !store->is_live)) {
		counts_clock_unpark(set, now_ms);
		total_ms = read_total_ms(set);
		store->written_ms = MAX(store->written_ms, total_ms);
		store->steady_ms = now_ms;
	}
	if (is_live && passed_ms < -COUNTS_SETBACK_MS) {
		add_after_setback(store, image);
	} else {
		/* These were written at the setback; see above. */
		if (passed_ms < -COUNTS_SETBACK_MS)
			drop_entries(store, true);
		if (passed_ms > JUMP_MS || passed_ms < -COUNTS_SETBACK_MS)
			reload_files(store, now_ms);
		counts_tracker_add(&store->tracker, image);
	}
	store->is_live = is_live;
	store->rewound = false;
	if (is_live)
		check_parking(store);
	if (store->due_ms != 0 && store->tracker.now_ms >= store->due_ms)
		(void)write_entries(store);
}

int
counts_store_flush(struct series_set *set)
{
	return set->counts == NULL ? 0 : write_entries(set->counts);
}

void
counts_store_close(struct series_set *set)
{
	struct counts_store *store = set->counts;

	if (store == NULL)
		return;
	(void)write_entries(store);
	drop_entries(store, true);
	counts_tracker_free(&store->tracker);
	free(store->entries);
	free(store);
	set->counts = NULL;
}

int64_t
counts_store_since(const struct series_set *set, int64_t since_ns)
{
	int64_t needed_ms = MAX(read_total_ms(set) - COUNTS_SILENCE_MS,
	    since_ns / NS_PER_MS - COUNTS_UNWRITTEN_MS);

	return since_ns == 0 ? 0 : MIN(since_ns, needed_ms * NS_PER_MS);
}
