/* Reads the last lines of a log, or the lines after a cursor. */
#ifndef DROVER_EFFECTOR_LOG_TAIL_H
#define DROVER_EFFECTOR_LOG_TAIL_H

#include <inttypes.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/stat.h>
#include <sys/types.h>
#include <time.h>

#include <jansson.h>

#include "config/config.h"
#include "effector/log_request.h"
#include "effector/server/container.h"
#include "lib/secret.h"

#define LOG_CONTAINER_CURSOR	"container-%12" SCNd64 "-%9" SCNd64
/* How far back a search for other lines than polls goes. */
#define LOG_SEARCH_LINES	20000

struct log_tail {
	json_t	*lines;		/* array owned by the caller */
	char	 cursor[LOG_CURSOR_BYTES];
	/* Set by the caller to omit polls and routine lines. */
	bool	 hides_polls;
	/* Set by the caller to omit what may be from a prompt. */
	bool	 hides_prompts;
	size_t	 hidden;	/* number of lines that were omitted */
	/* Set by the caller to remove these and all likely secrets. */
	const struct secret_set *secrets;
};

enum log_output { LOG_STDOUT, LOG_STDERR, LOG_OUTPUTS };

struct log_source {
	int	 file;		/* descriptor, or -1 if it is not a file */
	char	 name[512];	/* path or unit name */
	bool	 of_user;	/* the unit is a systemd user unit */
	uid_t	 user;		/* the owner of a user unit */
	bool	 is_foreign;	/* without root: the server is another user's */
	struct container container;	/* its id is "" for other sources */
	/*
	 * If the file has only one of a server's outputs, the path or unit that
	 * has the other, and otherwise "".  For a unit, second_file is -1.
	 */
	char	 second_name[512];
	int	 second_file;
	enum log_output file_output;	/* LOG_STDOUT if the file has both */
	/* Why an output cannot be read, with the remedy, or "". */
	char	 missing[LOG_OUTPUTS][LOG_MISSING_BYTES];
};

/* The backend whose log the core requested. */
struct log_backend {
	const char	*name;
	const char	*url; /* URL of a discovered backend, otherwise "" */
	const char	*logs;		/* log directory; see place_open() */
	const char	*state_directory;
};

/* log_source.c */

/* Return the configured backend with this name, or NULL. */
const struct config_backend_entry *log_source_backend(
	    const struct config *config, const char *name);
/*
 * Find a backend's log. Tries the configured file, the file of a backend that
 * drover started, the configured unit or container, and finally the outputs of
 * the serving process that its user may read. Those also complete a configured
 * file or unit. Returns false with "problem" set if none applies, or if drover
 * would not discover a server at the URL.
 */
bool	log_source_find(struct log_source *source, const struct config *config,
	    const struct log_backend *backend, char problem[512]);
/*
 * Get the systemd service of a control group, such as ollama.service for
 * /system.slice/ollama.service.  Sessions and containers have no service,
 * whatever their subgroups are called.
 */
bool	log_source_unit(struct log_source *source, const char *group);
/* Open a file that the administrator has named.  Returns 0 or -errno. */
int	log_source_open(struct log_source *source, const char *path);
/* Find droverd's log, which is the standard error of this process. */
bool	log_source_own(struct log_source *source, char problem[512]);

/* Describe the second part of a log as a source.  Returns false if none. */
bool	log_source_get_second(const struct log_source *source,
	    struct log_source *second);
/* Record that an output goes to a place that cannot be read. */
void	log_source_set_missing(struct log_source *source,
	    enum log_output output, const char *place, const char *remedy);

/* log_access.c, which matters only if droverd runs without root. */

/*
 * Find the log of another user's server from its control group.  "server" is 0
 * if the process is unknown.  On failure, returns false and sets "problem".
 */
bool	log_access_find(struct log_source *source, pid_t server,
	    char problem[512]);
/*
 * Remove the journal from a source if this user may not read it.  Returns false
 * and sets "problem" if nothing remains.
 */
bool	log_access_check(struct log_source *source, char problem[512]);

/* log_read.c */

/* Store up to five arguments of journalctl, which point into "terms". */
void	log_source_select_unit(const struct log_source *source, char *words[],
	    char terms[3][600]);
/*
 * Read at most "limit" lines.  An unterminated last line is returned on a
 * first read; when following the log, it is returned only once it is complete.
 * If the cursor is from another file or the file was truncated, reading
 * restarts at the first line.  The lines of two outputs are merged.  On
 * failure, returns false and sets "problem".
 */
bool	log_tail_read(struct log_tail *tail, const struct log_source *source,
	    size_t limit, const char *after, char problem[512]);
/* Fill in a tail from a reply of log_tail_parse(), if that is valid. */
bool	log_tail_accept(struct log_tail *tail, const json_t *reply);

/* log_tail.c, which runs only without root. */

enum log_format { LOG_FORMAT_FILE, LOG_FORMAT_JOURNAL, LOG_FORMAT_CONTAINER };

struct log_input {
	enum log_format	 format;
	int		 file;	/* the file, the output of journalctl, or -1 */
	struct buf	 text;	/* from container_read_log(); is modified */
	size_t		 limit;
	const char	*after;
	bool		 hides_polls, hides_prompts;
	const struct secret_set *secrets;	/* NULL: change no line */
};

/* Return the number of lines to read before polls are removed. */
static inline size_t
log_tail_count(const struct log_input *input)
{
	return input->hides_polls && input->after[0] == '\0' ?
	    LOG_SEARCH_LINES : input->limit;
}

/*
 * Return a new object with "lines", "cursor" and "hidden", with "dropped" if
 * the first lines did not fit, and with "problem", which is "" on success.
 */
json_t	*log_tail_parse(const struct log_input *input);
/* Add the lines of a container's log without frames, and set the cursor. */
void	log_tail_parse_container(struct log_tail *tail, const char *at,
	    size_t length, size_t limit, const char *after);

/* log_merge.c, which runs only without root. */

/*
 * Return a number by which the lines of two outputs can be ordered, or 0 if the
 * line has no time.  "written" is the time of the last write to its file, or
 * NULL.
 */
int64_t	log_merge_rank(const char *line, size_t length,
	    const struct timespec *written);
/*
 * Return a new array with the last "limit" lines of two outputs, in the order
 * of their times.  If either has no times, they share the limit, and the first
 * precedes the second.
 */
json_t	*log_merge_lines(const json_t *first, const json_t *second,
	    size_t limit);

/* log_seek.c, which runs only without root. */

/*
 * Return the offset from which to read the lines that were logged since a
 * UNIX time, or the size of the file if there are none.  Timestamps are rounded
 * down to seconds, so that no request counts twice.  Only the last MiB is
 * searched.
 */
off_t	log_seek_time(int file, const struct stat *status, int64_t since_ns);

#endif
