/*
 * An index that joins each replica, which is a row of the model table, to its
 * backend and node.  The core, the router and the console each build one from
 * their snapshot of the tables.  It points into the rows, so their values may
 * change, but it must be rebuilt when a row is added, moved or removed.
 */
#ifndef DROVER_REPLICA_INDEX_H
#define DROVER_REPLICA_INDEX_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/rows.h>

#include "lib/map.h"

/* An array in which each element is a row or refers to one. */
struct replica_table {
	const void	*elements;
	size_t		 count;
	size_t		 element_bytes;
};

struct replica_source {
	struct replica_table	 nodes, backends, models;
	struct replica_table	 fingerprints, embeddings;	/* optional */
	/*
	 * Return an element's row, or NULL if the element is unused.  If the
	 * callback is NULL, every element is a row.
	 */
	const void		*(*get_row)(const void *element);
};

/* A linked list of replicas, in the order of the model table. */
struct replica_list {
	struct replica_entry	*first, *last;
};

struct replica_backend {
	const struct drover_backend_row	*row;
	const struct drover_node_row	*node;		/* NULL if missing */
	struct replica_list		 replicas;
	/* These belong to verdict.c. */
	uint32_t			 verdict, partial, seen;
	/* The row of its fault backend.stuck, or NULL. */
	const struct drover_fault_row	*hang;
};

struct replica_entry {
	const struct drover_model_row	*row;
	const struct replica_backend	*backend;	/* NULL if missing */
	const struct drover_node_row	*node;		/* NULL if missing */
	const struct replica_entry	*next_of_model;
	const struct replica_entry	*next_on_backend;
	/* The replica's row and its name's; see weights.h.  May be NULL. */
	const struct drover_fingerprint_row *fingerprint;
	const struct drover_embedding_row *embedding;
	uint32_t			 verdict;	/* see verdict_of() */
};

/* A zeroed index is valid and empty.  The arrays are in table order. */
struct replica_index {
	struct replica_entry	*entries;
	size_t			 entry_count;
	struct replica_backend	*backends;
	size_t			 backend_count;
	/* One list for each model, whichever way its name is spelled. */
	struct replica_list	*models;
	size_t			 model_count;
	struct map		 by_node, by_backend, by_model;
};

/*
 * Build the index in linear time, freeing its previous contents.  Returns 0, or
 * -ENOMEM with the index left empty.
 */
int	replica_index_build(struct replica_index *index,
	    const struct replica_source *source);
void	replica_index_free(struct replica_index *index);

/*
 * The lookups return NULL if nothing matches.  They compare model names as
 * model_name_same() does, and other names exactly.
 */
const struct drover_node_row *replica_index_node(
	    const struct replica_index *index, const char *name);
const struct replica_backend *replica_index_backend(
	    const struct replica_index *index, const char *node,
	    const char *name);
/* Return the first replica of a model. */
const struct replica_entry *replica_index_model(
	    const struct replica_index *index, const char *model);
/* Find a backend's replica, preferably a loaded one.  NULL is any model. */
const struct replica_entry *replica_find(const struct replica_backend *backend,
	    const char *model);
/*
 * Return true if the replica is loaded, or if its server is up and does not
 * report which of its models are.  Routing and guards treat both alike.
 */
bool	replica_may_be_loaded(const struct replica_entry *replica);
/* Check whether the routers can copy a replica to an Ollama on the node. */
bool	replica_can_supply(const struct replica_entry *replica,
	    const char *node);

/* Each macro declares "replica", and runs a statement for every match. */
#define REPLICA_EACH_FROM(replica, first)				\
	for (const struct replica_entry *replica = (first);		\
	    replica != NULL; replica = replica->next_of_model)
#define REPLICA_EACH_OF_MODEL(replica, index, model)			\
	REPLICA_EACH_FROM(replica, replica_index_model(index, model))
#define REPLICA_EACH_ON_BACKEND(replica, backend)			\
	for (const struct replica_entry *replica = (backend)->replicas.first; \
	    replica != NULL; replica = replica->next_on_backend)

#endif
