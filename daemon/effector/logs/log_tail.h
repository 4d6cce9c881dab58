/* Reads the last lines of a log, or the lines after a cursor. */
#ifndef DROVER_EFFECTOR_LOG_TAIL_H
#define DROVER_EFFECTOR_LOG_TAIL_H

#include <inttypes.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include <jansson.h>

#include "config/config.h"
#include "effector/logs/log_request.h"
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
	size_t	 hidden;	/* number of lines that were omitted */
	/* Set by the caller to remove these and all likely secrets. */
	const struct secret_set *secrets;
};

struct log_source {
	int	 file;		/* descriptor, or -1 if it is not a file */
	char	 name[512];	/* path or unit name */
	bool	 of_user;	/* the unit is a systemd user unit */
	uid_t	 user;		/* the owner of a user unit */
	bool	 closed;	/* the server's user cannot read the file */
	struct container container;	/* its id is "" for other sources */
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
 * drover started, the configured unit or container, and finally the output of
 * the serving process if its user may read it. Returns false with "problem" set
 * if none applies, or if drover would not discover a server at the URL.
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

/* log_read.c */

/* Store up to five arguments of journalctl, which point into "terms". */
void	log_source_select_unit(const struct log_source *source, char *words[],
	    char terms[3][600]);
/*
 * Read at most "limit" lines.  An unterminated last line is returned on a
 * first read; when following the log, it is returned only once it is complete.
 * If the cursor is from another file or the file was truncated, reading
 * restarts at the first line.  On failure, returns false and sets "problem".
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
	bool		 hides_polls;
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

#endif
