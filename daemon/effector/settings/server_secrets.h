/*
 * Collects the secrets that a model server was given, so that secret_remove()
 * can remove them from its messages.  "state" is the state directory.  All
 * functions block.
 */
#ifndef DROVER_EFFECTOR_SERVER_SECRETS_H
#define DROVER_EFFECTOR_SERVER_SECRETS_H

#include <sys/types.h>

#include <jansson.h>

#include "config/config.h"
#include "effector/server/owner.h"
#include "lib/secret.h"

/* The directory in STATE that has the digests of each backend's secrets. */
#define SERVER_SECRETS_DIRECTORY	"secrets"

/*
 * Add the secrets in the backend's configuration, in its unit and environment
 * files or its container, and in the process "server" and its key files unless
 * that is 0.  Also add the digests of those found earlier, because a log
 * outlasts the process and its settings.  If the unit or container cannot be
 * read or parsed, the set is marked as incomplete.  The caller releases it with
 * secret_set_free().
 */
void	server_secrets_read(struct secret_set *set, const char *state,
	    const struct config_backend_entry *backend,
	    const struct owner *owner, pid_t server);
/* Like server_secrets_read(), but find the owner and the process first. */
void	server_secrets_find(struct secret_set *set, const char *state,
	    const struct config_backend_entry *backend);
/* Record the digests of the running server's secrets. */
void	server_secrets_remember(const char *state,
	    const struct config_backend_entry *backend);
/* Remove the secrets from the error in a server's response, if it has one. */
void	server_secrets_filter_error(const char *state,
	    const struct config_backend_entry *backend, json_t *response);

/*
 * Add the secrets in the output of "systemctl show", and in the texts of the
 * unit's environment files, each of which ends with a NUL.  This modifies the
 * texts, and does no I/O.
 */
void	server_secrets_parse_unit(struct secret_set *set,
	    const char *properties, struct buf *files);
/* Add the secrets in an engine's description of a container.  Does no I/O. */
void	server_secrets_parse_container(struct secret_set *set,
	    const json_t *container);

#endif
