/*
 * Authentication, authorization and rate limiting of callers, by API key or
 * JSON Web Token; see drover-keys(7).  Shared by all workers and thread-safe.
 */
#ifndef DROVER_ROUTER_AUTH_CALLER_H
#define DROVER_ROUTER_AUTH_CALLER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <netinet/in.h>

#include "config/config.h"
#include "router/auth/quota.h"
#include "schedule/schedule.h"

#define CALLER_NAME_BYTES	64
#define CALLER_KEY_PREFIX	"drover-key-"

struct callers;
struct header;

struct caller {
	/* Key name or address. */
	char			 name[CALLER_NAME_BYTES];
	enum schedule_class	 class;
	bool			 peer;		/* another node's router */
	bool			 manages;	/* may manage models */
	bool			 local;	/* manages only this node */
	bool			 hosted;	/* may use hosted backends */
	bool			 restricted;	/* may use only some models */
	/* Has a limit or a budget, or is the subject of a token. */
	bool			 tenant;
	/* A peer has already charged the request, so only verify the key. */
	bool			 counted;
	const struct sockaddr	*address;
	void			*key; /* private; NULL without a key */
	struct grant_use	 use;
};

/* The parts of a request that authentication needs. */
struct caller_claim {
	struct caller		*caller;
	const struct header	*headers;
	size_t			 header_count;
	int64_t			 arrived_ns;	/* UNIX time */
};

/*
 * Returns 0 or -ENOMEM.  On success, "why" is empty or explains why tokens will
 * be rejected.
 */
int	callers_make(struct callers **callers, const struct config *config,
	    char why[256]);
/* Admit the effector like a local caller, before any worker starts. */
void	callers_admit_steps(struct callers *callers,
	    const char *runtime_directory);
void	callers_free(struct callers *callers);
/*
 * One thread at a time may call the next two functions, and only the main
 * thread the two after them.
 */
/*
 * Apply a new configuration.  On error, "why" holds a one-line message; the
 * configuration still applies, but tokens are rejected.
 */
int	callers_change(struct callers *callers, const struct config *config,
	    char why[256]);
/*
 * Reload router.jwks if it has changed.  On error, "why" holds a message and
 * the previous keys remain.
 */
int	callers_poll(struct callers *callers, char why[256]);
/*
 * Load the key table from core.seg.  On -ENOMEM the previous table remains.
 * Until the first table arrives, keys and tokens are rejected with status 503.
 */
int	callers_load(struct callers *callers,
	    const struct drover_key_row *keys, size_t count, int64_t now_ms);
/* Load the table key_models.  On -ENOMEM the previous table remains. */
int	callers_load_models(struct callers *callers,
	    const struct drover_key_models_row *parts, size_t count);

/*
 * Authenticate a request and apply its limits.  Returns 0, or an HTTP status
 * (401, 429 or 503) with a message in "why" and, if waiting helps, a delay in
 * *retry_after_s.  claim->caller must have its address set, and for a peer all
 * of its fields.  An admitted request counts against the limits until
 * callers_release(), which receives the total of prompt and response tokens.
 *
 * If the result is 0 and caller->use.waits is set, the key's owner has yet to
 * decide.  Call this again with the same caller, or release the caller.
 */
int	callers_admit(struct callers *callers, const struct caller_claim *claim,
	    int64_t now_ms, char why[128], unsigned int *retry_after_s);
/* Return true if the claim cannot be judged until the keys have been loaded. */
bool	callers_await_keys(struct callers *callers,
	    const struct caller_claim *claim);
/* Check whether an address belongs to this machine. */
bool	callers_is_local(struct callers *callers,
	    const struct sockaddr *address);
/* Check whether the caller's key allows a model, which may be a hosted one. */
bool	callers_allow(struct callers *callers, const struct caller *caller,
	    const char *model);
/* As grant_check_budgets(), for an admitted caller. */
unsigned int callers_check_budgets(struct callers *callers,
	    const struct caller *caller, int64_t now_ns, char why[128]);
/* Returns true if the key's owner must be informed at once. */
bool	callers_release(struct callers *callers, struct caller *caller,
	    unsigned int tokens, int64_t now_ms);

/*
 * Fill in one row of the usage table, except for the node.  Returns false past
 * the last row.
 */
bool	callers_usage(struct callers *callers, size_t index,
	    struct drover_usage_row *row);

/* Replace the possible owners of keys, from the node table. */
void	callers_set_nodes(struct callers *callers,
	    const struct drover_node_row *nodes, size_t count);
/* Get exclusive access to the grants, to renew and serve their leases. */
struct grants *callers_lock(struct callers *callers);
void	callers_unlock(struct callers *callers);

#endif
