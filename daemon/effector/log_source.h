/*
 * Finds where a model server or droverd writes its output: a file, the journal
 * of a systemd unit, or the log of a container.
 */
#ifndef DROVER_EFFECTOR_LOG_SOURCE_H
#define DROVER_EFFECTOR_LOG_SOURCE_H

#include <stdbool.h>
#include <sys/types.h>

#include "config/config.h"
#include "effector/container.h"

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

/* Return the configured backend with this name, or NULL. */
const struct config_backend_entry *log_source_backend(
	    const struct config *config, const char *name);
/*
 * Find a backend's log. Tries the configured file, the file of a backend that
 * drover started, the configured unit or container, and finally the output of
 * the serving process if its user may read it. Returns false with "problem" set
 * if none applies.
 */
bool	log_source_find(struct log_source *source, const struct config *config,
	    const struct log_backend *backend, char problem[512]);
/*
 * Get the systemd service of a control group, such as ollama.service for
 * /system.slice/ollama.service.  Sessions and containers have no service,
 * whatever their subgroups are called.
 */
bool	log_source_unit(struct log_source *source, const char *group);
/* Find droverd's log, which is the standard error of this process. */
bool	log_source_own(struct log_source *source, char problem[512]);

#endif
