/*
 * Output formats of droverstat. These functions do not report write errors; the
 * caller must flush the stream and check it.
 */
#ifndef DROVER_STAT_OUTPUT_H
#define DROVER_STAT_OUTPUT_H

#include <stdbool.h>
#include <stddef.h>
#include <stdio.h>
#include <sys/types.h>

#include "openmetrics.h"
#include "options.h"
#include "selection.h"
#include "source.h"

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

void	output_event(FILE *stream, const struct drover_event *event);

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
 * Replace a file atomically, so that readers never see partial contents. A path
 * of "-" means standard output. The file is created with the given mode,
 * modified by the umask. Returns 0, or prints an error and returns an exit
 * status.
 */
int	save_whole(const char *path, const void *bytes, size_t length,
	    mode_t mode);

#endif
