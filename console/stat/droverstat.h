/* Declarations shared by the files of droverstat. */
#ifndef DROVER_STAT_DROVERSTAT_H
#define DROVER_STAT_DROVERSTAT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <sys/types.h>

#include <drover/segment.h>

#include "text/table.h"

#include "openmetrics.h"

/*
 * options.c: Command-line options and exit statuses of droverstat. They are
 * defined in tables/options_droverstat.def and tables/exits_droverstat.def.
 */
enum stat_exit {
#define EXIT(NAME, status, help)	STAT_EXIT_##NAME = (status),
#include <drover/tables/exits_droverstat.def>
#undef EXIT
};

enum stat_output {
	OUTPUT_TABLE,
	OUTPUT_ALL,
	OUTPUT_JSON,
	OUTPUT_OPENMETRICS,
	OUTPUT_PROMETHEUS,
	OUTPUT_LIST,
	OUTPUT_SCHEMA,
	OUTPUT_SAVE,
	OUTPUT_HELP,
	OUTPUT_VERSION
};

struct stat_options {
	enum stat_output	 output;
	bool			 events;
	bool			 follow;
	const char		*columns;	/* NULL if not given */
	const char		*tables;
	const char		*sort;
	const char		*directory;
	/* a name, or a path if it contains '/' */
	const char		*segment;
	/* time given with --at, or NULL */
	const char		*at;
	const char		*image;
	const char		*save;		/* output file for -w or -p */
	bool			 overwrite;
	int64_t			 interval_ms;
	/* number of updates; 0 is unlimited */
	uint64_t		 count;
};

/*
 * Parse the command line. Returns 0, or prints an error and returns -EINVAL.
 * The strings in "options" point into argv.
 */
int	stat_options_parse(struct stat_options *options, int argc, char **argv);
void	stat_options_usage(FILE *stream);

/*
 * source.c: The input of droverstat: a live segment, an image file or the
 * flight log. A live segment is copied to a consistent image before each
 * update, so all output is produced from an image.
 */
struct stat_source {
	char			 path[4096];
	/* NULL unless the segment is live */
	struct drover_segment	*live;
	struct drover_segment	*image;		/* the image to print */
	/* buffer that holds the image */
	void			*bytes;
	size_t			 length;
	size_t			 capacity;
	struct drover_segment_info info;
	enum drover_liveness	 liveness;
	int64_t			 time_ns;	/* Unix time of the capture */
	/* time replayed for --at, or 0 */
	int64_t			 moment_ns;
	/* since the last heartbeat; NaN if unknown */
	double			 silent_seconds;
};

/*
 * Open the source that the options select. Call source_capture() before
 * printing anything. Both return 0, or print an error and return an exit
 * status.
 */
int	stat_source_open(struct stat_source *source,
	    const struct stat_options *options);
int	source_capture(struct stat_source *source);
/*
 * If a new segment has replaced the current one, switch to it and return true.
 */
bool	source_renew(struct stat_source *source);
void	stat_source_close(struct stat_source *source);

/* Return the exit status that corresponds to the writer's state. */
int	source_status(const struct stat_source *source);

/*
 * selection.c: Select the tables, columns and row order to print. The options
 * -t, -c and -s are resolved against the schema of the segment; the default
 * columns come from shown.def.
 */
#define SELECTION_TABLES_MAX	64

struct selection_table {
	struct drover_table	 table;
	struct drover_column	*columns;
	/* How each column is printed.  Its width is the maximum so far. */
	struct column		*formats;
	char			(*titles)[TABLE_TITLE_BYTES];
	struct placed		*placed;
	uint32_t		 count;
	bool			 chosen;	/* columns were named with -c */
	bool			 joined;	/* see text/offload_join.h */
	bool			 sorted;
	bool			 reversed;
	struct drover_column	 sort;
	/* columns "id" and "n", if any */
	struct drover_column	 numbers[2];
	uint32_t		 number_count;
};

struct stat_selection {
	struct selection_table	 tables[SELECTION_TABLES_MAX];
	uint32_t		 count;
};

/*
 * Build the selection from the options. Without -t and -c, the default tables
 * depend on the output format; -f with table output shows only the node table.
 * Returns 0, or prints an error and returns an exit status.
 */
int	selection_make(struct stat_selection *selection,
	    const struct drover_segment *segment,
	    const struct stat_options *options);
void	selection_free(struct stat_selection *selection);

/*
 * Return the used rows of a table and store their number in *count. Rows are
 * sorted as requested and then by ID, because the segment reuses slots. The
 * caller frees the array. Returns NULL if the table has no slots or memory runs
 * out.
 */
const void **selection_rows(const struct selection_table *table,
	    const struct drover_snapshot *snapshot, uint32_t *count);

/*
 * Output formats of droverstat. These functions do not report write errors; the
 * caller must flush the stream and check it.
 */

/* Increment the JSON format version when a field is removed or changed. */
#define OUTPUT_JSON_FORMAT	1

/* If the writer is not alive, print its state and when it was last seen. */
void	output_state(FILE *stream, const struct stat_source *source);

/* Print each selected table as a heading followed by one line per row. */
void	output_table(FILE *stream, const struct stat_source *source,
	    struct stat_selection *selection);
/* Print rows prefixed with the time, optionally preceded by a heading. */
void	output_follow(FILE *stream, const struct stat_source *source,
	    struct stat_selection *selection, bool heading);
/* Print one line per value. */
void	output_all(FILE *stream, const struct stat_source *source,
	    const struct stat_selection *selection);
/* Print a description of each column of the selected tables. */
void	output_list(FILE *stream, const struct stat_selection *selection);

/* The three JSON functions return 0 or a negative errno. */
int	output_json(FILE *stream, const struct stat_source *source,
	    const struct stat_selection *selection, bool one_line);
int	output_schema(FILE *stream, const struct stat_selection *selection);
int	output_event_json(FILE *stream, const struct drover_event *event);

void	output_metrics(FILE *stream, enum openmetrics_format format,
	    const struct stat_source *source,
	    const struct stat_selection *selection);

void	output_event(FILE *stream, const struct drover_event *event,
	    const char *whole_text);

/*
 * follow.c: Periodic output (droverstat -f) and event output (droverstat -e).
 */

/*
 * Print values or events as the options request. Both return the exit status.
 */
int	follow_values(struct stat_source *source,
	    const struct stat_options *options);
int	follow_events(struct stat_source *source,
	    const struct stat_options *options);

/*
 * Flush standard output. Returns 0 on success, or -EPIPE if the reader has
 * closed the pipe, which is not an error. Other failures print a message and
 * return -EIO.
 */
int	follow_flush(void);

/* save.c: Write the output files of droverstat. */

/*
 * Write a file atomically, so that readers never see partial contents. A path
 * of "-" means standard output. The file is created with the given mode,
 * modified by the umask. Returns 0, or prints an error and returns an exit
 * status.
 */
int	save_whole(const char *path, const void *bytes, size_t length,
	    mode_t mode, bool overwrite);

#endif
