/* Follows a server's log, and reports its requests; see log_request.h. */
#ifndef DROVER_EFFECTOR_LOG_FOLLOW_H
#define DROVER_EFFECTOR_LOG_FOLLOW_H

#include "effector/logs/log_tail.h"
#include "serverlog/log_splitter.h"

/*
 * Write reports to standard output until its reader or the log goes away.  Then
 * set "problem", which is "" if the log should just be opened again.
 */
void	log_follow(struct log_source *source,
	    const struct config_backend_entry *backend, const json_t *request,
	    char problem[512]);

/* log_follower.c, which runs only without root. */

struct log_follower_input {
	/* Only a file can have a second part, which is a file or a journal. */
	struct log_part {
		enum log_framing	framing;
		int			file;
	}			parts[LOG_OUTPUTS];
	size_t			part_count;
	int			core;		/* a descriptor */
	bool			is_ollama;
	struct log_position	position;
	int64_t			source;
	const struct config_backend_entry *backend;	/* may be NULL */
	/* The server's process or 0, and the port in its URL. */
	int			server;
	uint16_t		port;
};

/* Return the time after which the lines of a journal or an engine are new. */
static inline int64_t
log_follower_get_start_ns(const struct log_follower_input *input)
{
	return input->part_count > 1 && input->position.journal_ns > 0 ?
	    input->position.journal_ns : input->position.ns;
}

/* Returns 0, -EPIPE if the log has ended, or another negative errno. */
int	log_follower_run(const struct log_follower_input *input);

#endif
