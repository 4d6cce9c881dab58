/*
 * Give the router of a service copies of files that its user cannot read.  The
 * parent keeps them in RUNTIME/lent, which the router uses as its state
 * directory.  They are opened with broker_open().
 *
 *	drover.conf		the configuration, pointing to the copies
 *	router.crt, ...		server certificates, keys and router.jwks
 *	backend-HASH.key, ...	API keys and CA files (.crt) for backends
 *	peer-HASH.key, ...	API keys for other clusters
 *	cluster/ca.crt		the cluster's CA certificate
 *	cluster/node.pem	the router's certificate and key
 *	access.log		link to STATE/access.log, which is writable
 *	downloads		link to the directory STATE/downloads
 *
 * Files named in the configuration may be on a file system that hangs.  They
 * are copied by a separate process, so that the parent never blocks on them.
 */
#ifndef DROVER_PARENT_LEND_H
#define DROVER_PARENT_LEND_H

#include <sys/types.h>

#include "config/config.h"
#include "process/identity.h"

/* The first files are ca.crt and node.pem, from the state directory. */
#define LEND_OWN		2
/* Maximum number of entries in the certificates list that are copied. */
#define LEND_CERTIFICATES_MAX	16
/* A key file and a CA file for the maximum number of backends. */
#define LEND_KEYS_MAX		512
/* Equal to the maximum number of peers in the configuration. */
#define LEND_PEERS_MAX		16
#define LEND_FILES_MAX		(6 + 2 * LEND_CERTIFICATES_MAX +	\
	LEND_KEYS_MAX + LEND_PEERS_MAX)
/* Unused copies are kept for this many calls of lend_prune(). */
#define LEND_PRUNE_CALLS	4

/* The state of a source file when it was last copied. */
struct lent_seen {
	struct timespec	changed;
	ino_t		inode;
	int		error;		/* last error logged */
};

struct lent {
	char			source[CONFIG_PATH_BYTES + 32];
	char			name[32];	/* name of the copy */
	struct lent_seen	seen;
};

struct lend {
	const struct process_identity	*owner;		/* the service's user */
	const struct process_identity	*router;
	const char		*state;
	char			 directory[CONFIG_PATH_BYTES + 16];
	char			 configuration[CONFIG_PATH_BYTES + 32];
	char			 log[CONFIG_PATH_BYTES + 32];
	/* The inode of the access log that the router may write to. */
	ino_t			 log_inode;
	uint64_t		 store_bytes;	/* store.size */
	/* Socket for the results of the copying process, or -1. */
	int			 copier;
	pid_t			 copying;	/* PID of the copier */
	/* Last error logged for writing the configuration, or 0. */
	int			 error;
	/* Calls of lend_prune() until it removes the unused copies, or 0. */
	unsigned int		 prune_countdown;
	size_t			 count;
	/* This is last, so that unused entries are never touched. */
	struct lent		 files[LEND_FILES_MAX];
};

/*
 * Create the directories and grant the router access to them.  Returns a
 * negative errno if the router cannot run as a separate user here.
 */
int	lend_begin(struct lend *lend, const char *runtime, const char *state,
	    const struct process_identity *owner,
	    const struct process_identity *router);
/* Create the directories again.  Call lend_configuration() afterwards. */
int	lend_restore(struct lend *lend, const char *runtime);
/* Run the router as the service's user, reclaiming its directory if needed. */
void	lend_nothing(const char *runtime, const struct process_identity *owner);
/*
 * Write the router's copy of the configuration.  config is modified during the
 * call but restored.  On failure, lend->error is set and the caller should
 * retry later.
 */
void	lend_configuration(struct lend *lend, struct config *config);
/* Copy the files that have changed, and rotate the access log. */
void	lend_poll(struct lend *lend);
/*
 * Remove the copies that the configuration no longer names.  Call this
 * periodically, but not while an old router is finishing its requests.  The
 * first calls after lend_configuration() remove nothing, so that the router has
 * time to reload.
 */
void	lend_prune(struct lend *lend);

#endif
