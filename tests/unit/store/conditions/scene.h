/*
 * A scene is an empty directory and an image without rows, from which a test
 * builds the smallest input that shows one decision; see vary.h.  Starting a
 * scene also checks that the previous one has left no descriptor open.
 */
#ifndef DROVER_TESTS_STORE_SCENE_H
#define DROVER_TESTS_STORE_SCENE_H

#include <errno.h>
#include <sys/stat.h>
#include <unistd.h>

#include <drover/rows.h>

#include "lib/str.h"
#include "lib/util.h"
#include "store/counts_tracker.h"
#include "store/coverage.h"
#include "store/history.h"
#include "store/series_parts.h"
#include "tests/unit/store/moments.h"
#include "tests/unit/vary.h"

/* The start of an hour. */
#define START_S		INT64_C(1699999200)
#define START_MS	(START_S * MS_PER_S)
#define START_NS	(START_S * NS_PER_S)

/* The next scene releases each of these objects that a test has opened. */
extern struct scene {
	struct moments		 moments;
	struct flight_log	*log;
	struct series_set	*set;
	struct coverage		*coverage;
	struct counts_tracker	 tracker;
	struct history_curve	 curve;
} scene;

#define IMAGE	(scene.moments.now)

/* The number of allocations until one fails, or -1. */
extern int allocations_left;
/* Likewise for fsync() and fdatasync(). */
extern int syncs_left;

void	scene_make(void);
/* Return a path in the scene's directory, in one of four rotating buffers. */
const char *path_to(const char *name);
bool	exists(const char *name);
void	write_file(const char *name, const void *bytes, size_t length);
void	flip_byte(const char *path, size_t offset);
/* Return the row in a slot of the image, which is added if necessary. */
void	*row_at(enum drover_core_table table, uint32_t slot);
void	open_log(const struct flight_limits *limits);
void	close_log(void);
/* Append the image to the log as a KEY. */
void	append_image(int64_t wall_ns);
/*
 * Create a small RRD file with the data sources a and b.  It has six rows of
 * 10 s, six rows of 60 s with their extremes, and four rows of an hour.
 */
void	create_rrd(const char *name, int64_t last_s);
/* Add a row for every 10 s, with its seconds since START_S as a and -b. */
void	fill_rrd(const char *name, int64_t from_s, int64_t to_s);

extern const struct suite_test counts_tests[], flight_tests[], history_tests[],
    series_tests[];

#endif
