/*
 * The owner of a model server: the systemd unit or the container through which
 * it is restarted; see drover-owners(7).  All functions block.
 */
#ifndef DROVER_EFFECTOR_OWNER_H
#define DROVER_EFFECTOR_OWNER_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include <jansson.h>

#include <drover/enums.h>

#include "config/config.h"
#include "process/identity.h"

#define OWNER_DIRECTORY		"owners"
#define OWNER_BACKEND_BYTES	64
#define OWNER_TEXT_BYTES	160
#define OWNER_PROBLEM_BYTES	256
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

/* owner_record.c, which the core also uses. */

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

/* owner.c */

struct owner_search {
	struct owner	owner;
	pid_t		server;		/* if it listens, or 0 */
	/* Why the server's unit or container was not accepted, or "". */
	char		problem[OWNER_PROBLEM_BYTES];
};

/* Return the owner that the configuration names.  Its kind is 0 if none. */
struct owner owner_configured(const struct config_backend_entry *backend);
/*
 * Find the owner of a backend.  Unless one is configured, this is the owner of
 * the verified server that listens at its URL.  The remembered owner applies
 * until another server listens there, or its own server moves to another port.
 * "state" is the state directory.  Returns false if there is no owner.
 */
bool	owner_find(struct owner_search *search, const char *state,
	    const struct config_backend_entry *backend);
/* Like owner_find(), given the result of occupant_find() for the backend. */
struct occupant;
bool	owner_of_occupant(struct owner_search *search, const char *state,
	    const struct config_backend_entry *backend,
	    const struct occupant *occupant);
/*
 * Return true if a main process, which may be a wrapper, or one of its
 * descendants listens on another port than the given one.
 */
bool	owner_has_moved(pid_t first, enum drover_owner_state state,
	    uint16_t port);
bool	owner_is_same(const struct owner *one, const struct owner *other);
/* Open the records as place_open() does, but only once in each process. */
int	owner_open_directory(const char *state, char *path);
/* Write the owner's name, and its user if it has one. */
void	owner_describe(const struct owner *owner, char text[OWNER_TEXT_BYTES]);
/* Look up the owner's user, as identity_find() does. */
int	owner_get_identity(const struct owner *owner,
	    struct process_identity *identity);
/* Build a static entry for a discovered backend, valid until the next call. */
const struct config_backend_entry *owner_make_backend(const char *name,
	    const char *url);
/*
 * Read the tunable environment of a process; see struct owner_record.  Returns
 * false if variables may be missing from the result.
 */
bool	owner_read_variables(pid_t pid, char text[OWNER_VARIABLES_BYTES]);

/* owner_evidence.c */

/*
 * Return true if a model server has the backend's port.  An unknown program
 * must list its models on request.  Its process is then recorded, and remains
 * verified if it hangs.
 */
bool	owner_verify_occupant(const char *state,
	    const struct config_backend_entry *backend,
	    const struct occupant *occupant);
/*
 * Read the record of a backend's owner, or clear it if there is none.  Returns
 * true only if there is evidence that this owner runs a model server.
 */
bool	owner_recall(struct owner_record *record, const char *state,
	    const struct config_backend_entry *backend);

/* owner_inspect.c */

/*
 * Return the configured or discovered backend that a request from the core
 * names, or NULL if drover would not discover a server at that URL.
 */
const struct config_backend_entry *owner_resolve_backend(
	    const struct config *config, const char *state, const char *name,
	    const char *url);
/* Build the response to the request "servers" in log_request.h. */
json_t	*owner_list_servers(void);
/* Remove the record of a backend that owner_resolve_backend() has returned. */
void	owner_forget(const char *state, const char *backend);
/*
 * Find and remember the owner of a backend, and build the response that
 * log_request.h describes.  Returns NULL if the request is invalid.
 */
json_t	*owner_inspect(const struct config *config, const char *state,
	    const char *name, const char *url);

#endif
