/*
 * The parent's configuration.  Without -f, a service reads
 * /etc/drover/drover.conf and a user reads the file that config_find()
 * locates.  If there is no file, the defaults apply.
 */
#ifndef DROVER_PARENT_SETTINGS_H
#define DROVER_PARENT_SETTINGS_H

#include <stdbool.h>

#include "config/config.h"
#include "parent/lend.h"

struct settings {
	struct config	*config;
	char		 path[CONFIG_PATH_BYTES];
	const char	*file;		/* path, or NULL for the defaults */
	const char	**told;		/* file passed to children, or NULL */
	/* NULL unless files are copied for the router; see lend.h. */
	struct lend	*lend;
	bool		 service;
	bool		 verbose;	/* overrides log.level */
};

/* Locate the configuration file.  wanted is the argument of -f, or NULL. */
int	settings_find(struct settings *settings, const char *wanted);
/*
 * Load the file and log any errors in it.  A rejected file leaves the settings
 * unchanged.  A reload applies only the settings that can change at run time.
 */
int	settings_load(struct settings *settings);

#endif
