#include "store/coverage.h"

#include <fcntl.h>
#include <limits.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <drover/rows.h>

#include "lib/file.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/vec.h"
#include "store/counts_file.h"
#include "store/series_traffic.h"

/* At this many changes, the older half is dropped. */
#define CHANGES_MAX	65536u
/* A sample may be this late, in addition to one missed interval. */
#define LATE_NS		(3 * NS_PER_S)
/* The largest collect.interval, which another node may be using. */
#define INTERVAL_MAX_NS	(60 * NS_PER_S)
/* The time that NTP gets to correct a clock that has gone back further. */
#define CORRECTION_NS	(600 * NS_PER_S)

/* The file is an array of these, in order of time and in host byte order. */
struct coverage_change {
	int64_t	from_s;
	double	share;
};

/* The reports of the node in one slot of the node table. */
struct coverage_node {
	int64_t	sampled_ns;	/* by that node's clock */
	int64_t	arrived_ns;
	int64_t	interval_ns;
	bool	heard;
};

struct coverage {
	char			 path[PATH_MAX];
	char			 node[64];
	int64_t			 last_ns;
	int64_t			 setback_ns;	/* see awaits_clock() */
	struct coverage_change	 newest;
	struct coverage_node	*nodes;
	size_t			 count, capacity;
};

static int
format_path(const char *directory, char path[PATH_MAX])
{
	return str_build(path, PATH_MAX, "%s/" TRAFFIC_NODE "/coverage",
	    directory);
}

/* Return the number of changes.  The caller frees *changes. */
static size_t
load_changes(const char *path, struct coverage_change **changes)
{
	int file = open(path, O_RDONLY | O_CLOEXEC);
	void *bytes = NULL;
	ssize_t length = file == -1 ? 0 : file_load(file,
	    (CHANGES_MAX + 1) * sizeof(**changes), &bytes);

	if (file != -1)
		close(file);
	*changes = bytes;
	return length <= 0 || bytes == NULL ? 0 :
	    (size_t)length / sizeof(**changes);
}

struct coverage *
coverage_open(const char *directory, const char *node, int64_t last_ns)
{
	struct coverage *coverage = calloc(1, sizeof(*coverage));
	struct coverage_change *changes;
	size_t count;

	if (coverage == NULL || format_path(directory, coverage->path) != 0) {
		free(coverage);
		return NULL;
	}
	str_set(coverage->node, sizeof(coverage->node), node);
	coverage->last_ns = last_ns;
	count = load_changes(coverage->path, &changes);
	coverage->newest = count > 0 ? changes[count - 1] :
	    (struct coverage_change){ 0, NAN };
	free(changes);
	return coverage;
}

void
coverage_close(struct coverage *coverage)
{
	if (coverage != NULL)
		free(coverage->nodes);
	free(coverage);
}

/* Rewrite the file if it is full, or if the clock has been set back. */
static int
rewrite_changes(const char *path, const struct coverage_change *change)
{
	struct coverage_change *changes;
	size_t count = load_changes(path, &changes), first;
	struct file_piece pieces[2] = { { "", 0 },
		{ change, sizeof(*change) } };
	int error;

	while (count > 0 && changes[count - 1].from_s > change->from_s)
		count--;
	first = count >= CHANGES_MAX ? count / 2 : 0;
	if (count > 0)
		pieces[0] = (struct file_piece){ changes + first,
		    (count - first) * sizeof(*changes) };
	error = file_save(path, 0640, pieces, 2);
	free(changes);
	return error;
}

static void
record_change(struct coverage *coverage, int64_t from_s, double share)
{
	const struct coverage_change change = { from_s, share };
	char directory[PATH_MAX];
	struct stat status;
	size_t count;
	bool written = false;
	int file;

	/* A change that lies in the future does not describe this time. */
	if (from_s >= coverage->newest.from_s &&
	    (share == coverage->newest.share ||
	    (isnan(share) && isnan(coverage->newest.share))))
		return;
	str_set(directory, sizeof(directory), coverage->path);
	*strrchr(directory, '/') = '\0';
	(void)mkdir(directory, 0750);
	file = open(coverage->path, O_WRONLY | O_CREAT | O_CLOEXEC, 0640);
	if (file == -1)
		return;
	if (fstat(file, &status) == 0) {
		/* This also overwrites a partly written change. */
		count = (size_t)status.st_size / sizeof(change);
		if (count >= CHANGES_MAX || from_s < coverage->newest.from_s)
			written = rewrite_changes(coverage->path, &change) == 0;
		else
			written = pwrite(file, &change, sizeof(change),
			    (off_t)(count * sizeof(change))) == sizeof(change);
	}
	close(file);
	if (written)
		coverage->newest = change;
}

bool
coverage_is_member(const struct flight_image *image, const char *node)
{
	const struct flight_table *table = flight_table_get(image, "node",
	    FLIGHT_ROW_THROUGH(struct drover_node_row, role));
	const struct drover_node_row *row;

	FLIGHT_EACH(row, table)
		if (strncmp(row->name, node, sizeof(row->name)) == 0)
			return row->role != DROVER_MEMBER_KIND_PLAIN;
	return true;
}

/*
 * Judge a node by its samples, because its state follows the leader's view and
 * changes only after a timeout.
 */
static bool
is_heard(struct coverage_node *node, const struct drover_node_row *row,
    int64_t now_ns, int64_t interval_ns)
{
	if (row->sampled != node->sampled_ns) {
		node->interval_ns = node->sampled_ns == 0 ? 0 :
		    MIN(now_ns - node->arrived_ns, INTERVAL_MAX_NS);
		node->sampled_ns = row->sampled;
		node->arrived_ns = now_ns;
	}
	return row->sampled != 0 && row->state != DROVER_NODE_STATE_SUSPECT &&
	    row->state != DROVER_NODE_STATE_DOWN &&
	    now_ns - node->arrived_ns <=
	    2 * MAX(interval_ns, node->interval_ns) + LATE_NS;
}

/* Return the image's coverage.  If a node fell silent, lower *from_ns. */
static double
measure_image(struct coverage *coverage, const struct flight_image *image,
    int64_t interval_ns, int64_t *from_ns)
{
	const struct flight_table *table = flight_table_get(image, "node",
	    FLIGHT_ROW_THROUGH(struct drover_node_row, agentless));
	unsigned int nodes = 0, awake = 0, heard = 0;
	const struct drover_node_row *row;
	struct coverage_node *node;
	bool was_heard;

	for (uint32_t next = 0;
	    (row = flight_table_next(table, &next)) != NULL;) {
		if (row->agentless)
			continue;
		nodes++;
		node = &coverage->nodes[next - 1];
		if (row->state == DROVER_NODE_STATE_ASLEEP) {
			/* A later silence must not include the sleep. */
			node->heard = false;
			continue;
		}
		was_heard = node->heard;
		node->heard = is_heard(node, row, image->moment.wall_ns,
		    interval_ns);
		if (was_heard && !node->heard)
			*from_ns = MIN(*from_ns, node->arrived_ns);
		awake++;
		heard += node->heard;
	}
	if (coverage_is_member(image, coverage->node))
		return nodes <= 1 || awake == 0 ? NAN : (double)heard / awake;
	/* Without a view from a member, a node lists only itself. */
	return fmin((double)heard / MAX(awake, 2), COVERAGE_NON_MEMBER);
}

/*
 * Return whether to ignore an image because the clock has just gone far back.
 * Accepting its time would erase all later changes, although the clock may be
 * wrong only briefly, as it is after some boots.
 */
static bool
awaits_clock(struct coverage *coverage, int64_t now_ns)
{
	if (now_ns < COUNTS_PLAUSIBLE_MS * NS_PER_MS)
		return true;
	if (now_ns >= coverage->last_ns - CORRECTION_NS) {
		coverage->setback_ns = 0;
		return false;
	}
	if (coverage->setback_ns == 0 || now_ns < coverage->setback_ns)
		coverage->setback_ns = now_ns;
	return now_ns - coverage->setback_ns < CORRECTION_NS;
}

void
coverage_add(struct coverage *coverage, const struct flight_image *image,
    int64_t interval_ns)
{
	int number = flight_table_find(image, "node");
	int64_t now_ns = image->moment.wall_ns, from_ns = now_ns;
	int64_t newest_s;
	double share;

	if (number < 0 || awaits_clock(coverage, now_ns))
		return;
	while (coverage->count < image->tables[number].used)
		if (vec_append(&coverage->nodes, &coverage->count,
		    &coverage->capacity) == NULL)
			return;
	if (coverage->last_ns != 0 && !isnan(coverage->newest.share) &&
	    now_ns - coverage->last_ns > 2 * interval_ns + LATE_NS)
		record_change(coverage, coverage->last_ns / NS_PER_S, 0);
	coverage->last_ns = now_ns;
	share = measure_image(coverage, image, interval_ns, &from_ns);
	newest_s = MIN(coverage->newest.from_s, now_ns / NS_PER_S);
	/* Count the second of a change as part of the worse period. */
	record_change(coverage, share < coverage->newest.share ?
	    MAX(from_ns / NS_PER_S, newest_s) : now_ns / NS_PER_S + 1, share);
}

/* Return the mean from from_s to to_s.  changes[first] is active at from_s. */
static double
mean_share(const struct coverage_change *changes, size_t count, size_t first,
    int64_t from_s, int64_t to_s)
{
	double sum = 0, known_s = 0, span_s = (double)(to_s - from_s);
	int64_t start_s, end_s;

	for (size_t i = first; i < count && changes[i].from_s < to_s; i++) {
		start_s = MAX(changes[i].from_s, from_s);
		end_s = i + 1 < count ? MIN(changes[i + 1].from_s, to_s) : to_s;
		if (end_s <= start_s ||
		    !(changes[i].share >= 0 && changes[i].share <= 1))
			continue;
		sum += changes[i].share * (double)(end_s - start_s);
		known_s += (double)(end_s - start_s);
	}
	return known_s == 0 ? NAN :
	    (sum + COVERAGE_UNKNOWN * (span_s - known_s)) / span_s;
}

void
coverage_read(const struct coverage_query *query, double *shares)
{
	int64_t step_s = MAX(query->step_s, 1), from_s, to_s;
	struct coverage_change *changes = NULL;
	char path[PATH_MAX];
	size_t count = 0, first = 0;

	if (format_path(query->directory, path) == 0)
		count = load_changes(path, &changes);
	for (int i = 0; i < query->columns; i++) {
		from_s = query->start_s + i * query->column_s;
		to_s = (from_s + query->column_s + step_s - 1) / step_s *
		    step_s;
		from_s = from_s / step_s * step_s;
		while (first + 1 < count && changes[first + 1].from_s <= from_s)
			first++;
		shares[i] = mean_share(changes, count, first, from_s, to_s);
	}
	free(changes);
}

int64_t
coverage_silent_since(const char *directory)
{
	struct coverage_change *changes;
	char path[PATH_MAX];
	int64_t since_s = 0;

	if (format_path(directory, path) != 0)
		return 0;
	for (size_t count = load_changes(path, &changes);
	    count > 0 && changes[count - 1].share < 1; count--)
		since_s = changes[count - 1].from_s;
	free(changes);
	return since_s;
}
