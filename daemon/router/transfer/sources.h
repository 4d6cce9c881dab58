/*
 * Finds the peers that will send a model to a local Ollama.  Each node serves
 * only a few receivers at a time (upload_slots.c), and those serve others
 * while they are still receiving (spool.h).  The search repeats until a slot
 * is free.
 */
#ifndef DROVER_ROUTER_TRANSFER_SOURCES_H
#define DROVER_ROUTER_TRANSFER_SOURCES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <jansson.h>

#include "router/catalog/catalog.h"

/*
 * peer_select.c: selects the peer to ask for a range of a blob.  The nodes that
 * have granted an upload slot are used in turn.  If they fail, any
 * other node with a complete replica is used.  Does no I/O.
 */

#define SOURCES_MAX		16
/*
 * Smaller blobs are templates and licences.  Ollama often has them from
 * another model, so they never reach its router's spool.
 */
#define SMALL_BLOB_BYTES	((uint64_t)1 << 20)

/* A backend that has the model, and the model's name on that backend. */
struct source_peer {
	struct backend_ref	target;
	char			model[SCHEDULE_MODEL_BYTES];
};

struct source_peers {
	struct source_peer	all[SOURCES_MAX];
	bool			down[SOURCES_MAX];
	size_t			count;
	size_t			turn;
	/* The sources are still receiving the model; see spool.h. */
	bool			coming;
	bool			contended; /* a source has other receivers */
	bool			alone;	/* never fall back to other nodes */
};

/* The replicas of a model, from the point of view of the destination Ollama. */
struct holders {
	/* Complete replicas; a random sample. */
	struct source_peer	whole[SOURCES_MAX];
	/* Partial replicas; likewise. */
	struct source_peer	coming[SOURCES_MAX];
	size_t		whole_count, coming_count;
	size_t		receivers;	/* other nodes that are pulling it */
	bool		receiving;	/* one of them is receiving data */
	bool		on_target;	/* the target has it */
	bool		silent;		/* an unresponsive backend has it */
};

/*
 * Find the replicas.  llama-server replicas count only if no Ollama has the
 * model.  The same seed gives the same order.
 */
void	holders_find(struct holders *holders, const struct catalog *catalog,
	    const struct backend_ref *target, const char *model, uint64_t seed);

/* Mark the sources that are currently unresponsive. */
void	peer_select_mark(struct source_peers *peers,
	    const struct catalog *catalog);
/*
 * Select the source for a range of a blob, given the blob's size and the number
 * of failures since data last arrived.  Returns NULL when all sources have
 * failed.
 */
const struct source_peer *peer_select_choose(struct source_peers *peers,
	    const struct holders *holders, uint64_t size, size_t failed);

struct source_search;
struct worker;

/* Valid until found() returns. */
struct sources {
	/* Empty if there is no source. */
	const struct source_peers	*peers;
	char				*manifest; /* freed by found() */
	size_t				 manifest_bytes;
	const char			*why;	/* why there is none, or "" */
	/* A node that has the model has not responded. */
	bool				 missed;
};
typedef void	sources_found(void *context, const struct sources *sources);

struct search_options {
	bool	whole;		/* accept only complete replicas */
	bool	repair;		/* the target lacks some of its files */
	bool	peers_only;	/* the request is never for an update */
};

/*
 * Start a search, which calls found() once, from the loop.  Returns NULL if
 * the target has the model and needs no repair, since a repeated pull asks for
 * a newer version.  With peers_only, such a search finds no source instead.
 */
struct source_search *sources_search(struct worker *worker,
	    const struct backend_ref *target, const char *model,
	    struct search_options options, sources_found *found, void *context);
void	sources_stop(struct source_search *search);

/*
 * registry.c: a loopback registry from which the local Ollama pulls one model
 * that other nodes have.  It also supplies the blobs that are uploaded before
 * the pull.  Each range of a blob is fetched over the cluster's TLS from a peer
 * that has the model, or from another peer if that fails, and is offered to
 * further nodes (spool.h).  Nobody else can use the registry, because the
 * model's name contains a random token.
 */

#define REGISTRY_ERROR_BYTES	128

struct buf;
struct registry;
struct subrequest;

struct registry_options {
	const struct backend_ref	*target; /* the Ollama that pulls */
	const char		*model;
	const char		*manifest;
	size_t			 manifest_bytes;
	json_t			*sizes;		/* blob sizes by digest */
	/* Receives each source's error; see registry_describe_error(). */
	char			*error;
	/* Receives, for each digest, an object whose keys are its senders. */
	json_t			*senders;
};

/*
 * Start a registry, with at least one peer.  The memory to which the options
 * point must stay valid until registry_stop(), which accepts NULL.
 */
int	registry_start(struct registry **registry, struct worker *worker,
	    const struct registry_options *options,
	    const struct source_peers *peers);
void	registry_stop(struct registry *registry);
/* Return the model name that Ollama must pull. */
const char *registry_name(const struct registry *registry);

/* Start or continue sending a blob as the body of an upload. */
void	registry_upload(struct registry *registry, struct subrequest *upload,
	    const char *digest);
/* Return the number of bytes uploaded, or -1 if all sources have failed. */
int64_t	registry_uploaded(const struct registry *registry);
void	registry_end_upload(struct registry *registry);
/* Replace the manifest with one that lists only the given blob. */
void	registry_list_only(struct registry *registry, const char *digest);

/* Append the query string for a peer's /api/v1/store endpoints. */
void	registry_add_model(struct buf *lines, const struct source_peer *peer);
/* Describe the error response of a source. */
void	registry_describe_error(char why[REGISTRY_ERROR_BYTES],
	    const struct source_peer *source, const char *body, size_t length);

#endif
