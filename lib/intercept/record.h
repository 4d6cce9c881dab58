/*
 * The two files that describe an interception.  droverctl writes its settings,
 * and drover-intercept writes its status.  Only root can change them.
 */
#ifndef DROVER_INTERCEPT_RECORD_H
#define DROVER_INTERCEPT_RECORD_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#define INTERCEPT_DIRECTORY	"/etc/drover/intercept"
#define INTERCEPT_NAME_BYTES	64
#define INTERCEPT_TEXT_BYTES	400

struct intercept_settings {
	char	backend[INTERCEPT_NAME_BYTES];
	char	url[128];
	uid_t	router;		/* the only user who may get connections */
	bool	failover;
};

/* The values are stored in the status file. */
enum intercept_state {
	INTERCEPT_STOPPED,	/* drover-intercept does not run */
	INTERCEPT_WAITING,	/* the server or the router is not ready */
	INTERCEPT_REFUSED,	/* access could not be preserved */
	INTERCEPT_ACTIVE
};

struct intercept_status {
	enum intercept_state	state;
	bool			failover;	/* failover is in force */
	int64_t			since_ns;	/* start of the state */
	/* The intercepted addresses, or why there are none. */
	char			text[INTERCEPT_TEXT_BYTES];
};

/* Check that a backend's name is safe in a path and in the name of a unit. */
bool	intercept_name_is_valid(const char *backend);

/* Returns false if the backend is not intercepted, or its file is invalid. */
bool	intercept_settings_read(struct intercept_settings *settings,
	    const char *backend);
/* These two return 0 or a negative errno. */
int	intercept_settings_write(const struct intercept_settings *settings);
int	intercept_settings_remove(const char *backend);
/* Call "visit" with the name of each intercepted backend. */
void	intercept_settings_list(void (*visit)(void *context,
	    const char *backend), void *context);

/* A status that was not written within a lease reads as INTERCEPT_STOPPED. */
struct intercept_status intercept_status_read(const char *backend);
void	intercept_status_write(const struct intercept_status *status,
	    const char *backend);

#endif
