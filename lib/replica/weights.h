/*
 * Decide whether two replicas have the same weights, and which weights compute
 * the embeddings of a name; see docs/dev/replicas.md.  Does no I/O.
 */
#ifndef DROVER_REPLICA_WEIGHTS_H
#define DROVER_REPLICA_WEIGHTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/rows.h>

#define WEIGHTS_PROBE_VALUES	16
/* A kind, a hash of seven digits, the values and a NUL. */
#define WEIGHTS_PROBE_BYTES	(1 + 7 + WEIGHTS_PROBE_VALUES + 1)
#define WEIGHTS_ID_BYTES	8
#define WEIGHTS_TEXT_BYTES	64
#define WEIGHTS_HOLDERS_BYTES	512

struct replica_entry;
struct replica_index;

/* What is known about a replica.  The numbers are hashes, or 0 if unknown. */
struct replica_identity {
	uint32_t	digest;		/* of Ollama's manifest */
	uint32_t	weights;	/* the tables' column, as a number */
	uint32_t	instance;	/* see struct llama_props */
	uint32_t	server;		/* of its kind and version */
	/* Of the backend and its model file; no other backend shares it. */
	uint32_t	origin;
	uint32_t	size;		/* of all files of Ollama's model */
	/* A hash or a probe is still pending. */
	bool		is_partial;
	/* The server may have restarted with other weights than these. */
	bool		is_stale;
	char		probe[WEIGHTS_PROBE_BYTES];	/* or "" */
};

enum weights_relation {
	WEIGHTS_UNKNOWN,
	WEIGHTS_SAME,
	WEIGHTS_DIFFERENT
};

/* Compare the weights of two replicas.  The flags are ignored. */
enum weights_relation weights_compare(const struct replica_identity *one,
	    const struct replica_identity *other);
/*
 * Check whether two of Ollama's models are equal in their weights, or in their
 * definitions, which may be "".  Separately created manifests differ anyway.
 */
bool	weights_match(const char *digest, const char *content,
	    const char *other_digest, const char *other_content);
/* Check whether the result of a comparison with the replica may yet change. */
bool	weights_are_pending(const struct replica_identity *replica,
	    enum weights_relation relation);

/* Add what has since become known about a replica with the same weights. */
void	weights_add_evidence(struct replica_identity *kept,
	    const struct replica_identity *same);

static inline bool
weights_are_set(const struct replica_identity *identity)
{
	return (identity->digest | identity->weights | identity->origin) != 0;
}

/* Hash a digest, or any other text, for a member of an identity. */
uint32_t weights_hash(const char *text);
/* Store 28 bits of a number as an ID for a table, or "" if they are 0. */
void	weights_format_id(char id[WEIGHTS_ID_BYTES], uint64_t number);
/* Convert an ID back.  Any other text is hashed. */
uint32_t weights_parse_id(const char *id);
/* Identify a replica, except for its server. */
struct replica_identity weights_of(const struct replica_entry *replica);
/*
 * Convert an identity to and from the form that the shared state stores.  That
 * starts with the ID of the weights, if it is known, and a period.
 */
void	weights_format(char text[WEIGHTS_TEXT_BYTES],
	    const struct replica_identity *identity);
struct replica_identity weights_parse(const char *text);

/*
 * Encode the measurements of a probe.  "exact" must match in an equal probe,
 * whereas each value may differ by about 1, or by 2 for a text.
 */
void	weights_encode_probe(char probe[WEIGHTS_PROBE_BYTES], bool is_vector,
	    uint32_t exact, const double values[WEIGHTS_PROBE_VALUES]);
/* Check whether an endpoint returns vectors. */
bool	weights_path_embeds(const char *path);

/* Return true if routers may use a replica.  Only those affect a record. */
bool	weights_are_routed(const struct replica_entry *replica);

/* The weights with which a name should compute its embeddings. */
struct weights_choice {
	struct replica_identity	 identity;
	/* The replica that replaces the recorded weights, or NULL. */
	const struct replica_entry *successor;
	/* Requests must be restricted, as the name has several replicas. */
	bool			 is_contested;
};

/*
 * Apply the record of a name, which may be "", to its list of replicas.  The
 * holders are the backends that had the recorded weights, as "NODE/BACKEND"
 * separated by spaces.  Ollama omits a model while it rewrites its manifest, so
 * an Ollama that lacks the model counts as changed only with "trusts_lists".
 */
struct weights_choice weights_choose(const struct replica_index *index,
	    const struct replica_entry *first, const char *record,
	    const char *holders, bool trusts_lists);
/* Store the present holders of the weights, given the earlier ones. */
void	weights_list_holders(char holders[WEIGHTS_HOLDERS_BYTES],
	    const struct replica_index *index,
	    const struct replica_entry *first,
	    const struct replica_identity *weights, const char *earlier);
/* Order backends in the same way on every node.  Returns as strcmp() does. */
int	weights_order_backends(const char *node, const char *backend,
	    const char *other_node, const char *other_backend);

#endif
