/* Collects the errors in a configuration file, with their positions. */
#ifndef DROVER_CONFIG_COMPLAIN_H
#define DROVER_CONFIG_COMPLAIN_H

#include <stdbool.h>

#include "config/config.h"

/* A position in the file, counted from 1.  Line 0 means no position. */
struct mark {
	unsigned int	line;
	unsigned int	column;
	/* The value at this position was rejected. */
	bool		refused;
};

struct complaints {
	const char		*file;
	struct config_errors	*errors;
	int			 error;		/* 0, -EINVAL or -ENOMEM */
};

void	complain(struct complaints *complaints, const struct mark *mark,
	    const char *format, ...) __attribute__((format(printf, 3, 4)));

/* Sort the errors by position. */
void	complaints_sort(struct complaints *complaints);

/*
 * Report an unknown key in section, which is "" for the top level and may be a
 * list name.  The error suggests a similar key, names the right section, or
 * lists the valid keys.
 */
void	complain_unknown(struct complaints *complaints,
	    const struct mark *mark, const char *section, const char *key);

#endif
