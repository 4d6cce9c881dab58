/* The owners of servers, which the effector records and the core reads. */
#ifndef DROVER_EFFECTOR_OWNER_RECORD_H
#define DROVER_EFFECTOR_OWNER_RECORD_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include <drover/enums.h>

#define OWNER_DIRECTORY		"owners"
#define OWNER_BACKEND_BYTES	64
#define OWNER_VARIABLES_BYTES	256

struct owner {
	/* UNIT, CONTAINER, or UNKNOWN if there is no owner. */
	enum drover_repair	kind;
	char			name[128];
	/* It belongs to the systemd instance or container engine of "user". */
	bool			of_user;
	uid_t			user;
	char			socket[108];	/* of the container engine */
	bool			podman;
};

/* The contents of STATE/owners/BACKEND.json. */
struct owner_record {
	char		backend[OWNER_BACKEND_BYTES];
	char		url[128];
	bool		discovered;	/* the backend is not configured */
	struct owner	owner;		/* empty if it is configured */
	/*
	 * There was evidence that the owner runs a model server.  Releases up
	 * to 0.13.0 recorded any owner of the port, and did not set this.
	 */
	bool		verified;
	/* The server's tunable environment, as "NAME=VALUE NAME=VALUE". */
	char		variables[OWNER_VARIABLES_BYTES];
	/* For a discovered unit: a drop-in file can set the server's slots. */
	bool		tunable;
	/* For a discovered unit: the limit of its control group, or 0. */
	int64_t		memory_limit_bytes;
};

typedef bool	owner_record_test(const struct owner_record *record,
		    const void *context);

/* Read a record.  Returns false and clears it if it is missing or invalid. */
bool	owner_record_read(struct owner_record *record, const char *directory,
	    const char *backend);
/* Find a record of a discovered backend that passes the test. */
bool	owner_record_find(struct owner_record *record, const char *directory,
	    owner_record_test *test, const void *context);
/* A test for owner_record_find(), whose context is a URL. */
owner_record_test	owner_record_has_url;
/* Write a record if it has changed.  Returns 0 or a negative errno. */
int	owner_record_write(const struct owner_record *record,
	    const char *directory);
void	owner_record_remove(const char *directory, const char *backend);
/*
 * Record whether a change to the backend's unit would take the GPUs from a
 * container; see exposure.h.
 */
void	owner_record_set_exposed(const char *directory, const char *backend,
	    bool exposed);
bool	owner_record_is_exposed(const char *directory, const char *backend);

/* owner_group.c */

#define OWNER_PATH_BYTES	1024

/* What the control group of a process says about its owner. */
struct owner_group {
	/* A container is named by its ID. */
	struct owner	owner;
	/* The group that contains all processes of the unit or container. */
	char		path[OWNER_PATH_BYTES];
	/* The unit runs a Podman container, and "path" is the container's. */
	bool		payload;
};

/* Parse the path of a control group.  Returns false if it has no owner. */
bool	owner_group_parse(struct owner_group *group, const char *path);
/* Like owner_group_parse(), for the control group of a process. */
bool	owner_group_read(struct owner_group *group, pid_t pid);
bool	owner_group_contains(const struct owner_group *group, pid_t pid);
/*
 * Check that a group exists to run the server.  "first" is the main process of
 * the unit or container, and must be the server or its wrapper.  Returns 0 if
 * so, and otherwise a process that serves another purpose.
 */
pid_t	owner_group_find_other(const struct owner_group *group, pid_t first,
	    pid_t server);

#endif
