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

#include "config/config.h"
#include "effector/owner_record.h"
#include "process/identity.h"

#define OWNER_TEXT_BYTES	160
#define OWNER_PROBLEM_BYTES	256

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
