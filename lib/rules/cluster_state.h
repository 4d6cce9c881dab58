/*
 * The in-memory copy of the shared state.  The rules read only this copy,
 * never the database.  It is loaded from the store at startup, and then changes
 * only through the results of rules_apply().  It is not thread-safe.
 *
 * To add state, add a table to rows.def.  The row lists, the hash chain and
 * the store's statements are derived from it.
 */
#ifndef DROVER_RULES_CLUSTER_STATE_H
#define DROVER_RULES_CLUSTER_STATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "rules/digest.h"
#include "rules/reply.h"
#include "rules/row.h"

/* The highest feature level that this version supports. */
#define FEATURE_NEWEST		27
/*
 * The level of an empty state, at which the stored logs of earlier releases
 * begin.  The first entry of a new log raises it to FEATURE_NEWEST.
 */
#define FEATURE_BEGIN		4
/* From this level on, the rules for clusters of several nodes apply. */
#define FEATURE_CLUSTERS	5
/* From this level on, nodes are identified by pinned keys. */
#define FEATURE_PINS		8
/* From this level on, requests to replace the CA are logged. */
#define FEATURE_REKEY		9
/*
 * From this level on, nodes can be designated as Raft members, only an
 * administrator can roll back a setting, and a plan releases only its own
 * quarantine.
 */
#define FEATURE_SEATS		10
/*
 * From this level on, models can be placed, and a plan that only fetches or
 * places a model does not block changes to settings.
 */
#define FEATURE_PLACEMENT	13
/* Adds anomalies, learned predictions, false-alarm thresholds and tuning. */
#define FEATURE_LEARNING	14
/* From this level on, only related plans count as attempts (guard G4). */
#define FEATURE_ATTEMPTS	15
/* From this level on, failing and unavailable models are faults. */
#define FEATURE_AVAILABILITY	16
/* This level adds aliases, key rotation, token budgets and longer texts. */
#define FEATURE_TEAMS		17
/* This level adds the faults and repairs for the mishaps of a machine. */
#define FEATURE_MISHAPS		18
/* This level stores typed values that earlier levels embed in text. */
#define FEATURE_TYPED		19
/* This level adds the repairs that follow from a diagnosis, and retries. */
#define FEATURE_DIAGNOSIS	20
/* This level treats the failure of many machines as one incident. */
#define FEATURE_GROUPS		21
/*
 * From this level on, routers have keys of their own, and the guards and the
 * current policy also apply to rollbacks and retries.
 */
#define FEATURE_BOUNDARIES	22
/*
 * From this level on, a model can be marked as intended to run on the CPU, a
 * GPU with a low clock has a fault, and a verdict replaces a plan's earlier
 * reason.
 */
#define FEATURE_OFFLOAD		23
/* From this level on, an operator can cancel a request. */
#define FEATURE_CANCEL		24
/*
 * This level adds the faults about who can reach a server, and the true times
 * of faults that began while the log was unavailable.
 */
#define FEATURE_REACH		25
/*
 * This level adds the fault backend.unstable.  From it on, nodes also exchange
 * the direct requests that are running or have an unknown result.
 */
#define FEATURE_DEATHS		26
/* This level records which weights compute the embeddings of each name. */
#define FEATURE_EMBEDDINGS	27
/*
 * The level of RELEASE_PREVIOUS, which every linked node supports.  Only the
 * replay of a stored log sees the entries of lower levels.
 */
#define FEATURE_PREVIOUS	FEATURE_DEATHS

/* State that belongs to no table. */
struct state_meta {
	int64_t		applied_index;
	int64_t		applied_term;
	int64_t		cluster_ms;
	int64_t		wall_ms;
	int64_t		feature_level;
	/*
	 * Index of the last entry that took something out of service.  Guards
	 * reject capacity measurements that were taken before it.
	 */
	int64_t		serving_index;
	/*
	 * Index and cluster time at which the Raft log starts.  They are
	 * nonzero if the log was recreated on top of an existing state.  Raft
	 * entry i is applied with index log_base + i.
	 */
	int64_t		log_base;
	int64_t		log_base_ms;
	unsigned char	chain[DIGEST_BYTES];	/* H(chain||entry||changes) */
	unsigned char	audit_hash[DIGEST_BYTES];
	/*
	 * Sum of the digests of all in-memory rows, in four 64-bit lanes.  It
	 * depends only on the rows, not on the order in which they changed.
	 */
	uint64_t	sum[4];
};

struct cluster_state;

/* Allocate an empty state.  Returns NULL if out of memory. */
struct cluster_state *state_new(void);
void	state_drop(struct cluster_state *state);
/* Return a deep copy, or NULL if out of memory. */
struct cluster_state *state_copy(const struct cluster_state *state);

const struct state_meta *state_meta(const struct cluster_state *state);
void	state_set_meta(struct cluster_state *state,
	    const struct state_meta *meta);

size_t	state_count(const struct cluster_state *state, enum row_table table);
/* Return row i in key order, as a pointer to the table's struct row_NAME. */
const void *state_at(const struct cluster_state *state, enum row_table table,
	    size_t i);
/* Run the following statement with "row" pointing to each row in key order. */
#define STATE_EACH(row, state, TABLE)					\
	for (size_t row##_at = 0;					\
	    row##_at < state_count(state, ROW_TABLE_##TABLE) &&		\
	    ((row) = state_at(state, ROW_TABLE_##TABLE, row##_at), true); \
	    row##_at++)
/* Return the row whose key fields equal those of "key", or NULL. */
const void *state_row(const struct cluster_state *state, enum row_table table,
	    const void *key);

/*
 * Look up a row by its key, even if it has ended or expired; rules/expiry.h
 * decides whether a credential is valid.  Returns NULL if the row does not
 * exist or the name is too long.  In contrast, the functions that search by
 * subject, state_*_of() and state_*_on(), return only what is current, unless
 * their names say "recent" or "last".
 */
const struct row_node *state_node(const struct cluster_state *state,
	    const char *name);
const struct row_setting *state_setting(const struct cluster_state *state,
	    const char *name);
const struct row_account *state_account(const struct cluster_state *state,
	    const char *name);
const struct row_token *state_token(const struct cluster_state *state,
	    const char *id);
/* Return the only row of the cluster table, or NULL. */
const struct row_cluster *state_cluster(const struct cluster_state *state);
const struct row_invitation *state_invitation(const struct cluster_state *state,
	    const char *id);
const struct row_key *state_key(const struct cluster_state *state,
	    const char *name);
const struct row_pin *state_pin(const struct cluster_state *state,
	    const char *node);
/*
 * A router's key is pinned in a row of its own, under the node's name with this
 * suffix.  No node name can contain it.
 */
#define ROUTER_PIN_SUFFIX	"/"
/* Return the pin of a node's router, or NULL if it uses the core's key. */
const struct row_pin *state_router_pin(const struct cluster_state *state,
	    const char *node);
const struct row_placement *state_placement(const struct cluster_state *state,
	    const char *name);
/* Return whether the node is pinned to this public key, or has no pin yet. */
bool	state_pin_is(const struct cluster_state *state, const char *node,
	    const char *key);
const struct row_hold *state_hold(const struct cluster_state *state,
	    int64_t id);
const struct row_note *state_note(const struct cluster_state *state,
	    int64_t id);
const struct row_fault *state_fault(const struct cluster_state *state,
	    int64_t id);
/* Return the ongoing fault with this class, target and device, or NULL. */
const struct row_fault *state_fault_of(const struct cluster_state *state,
	    int64_t class, const char *target, const char *device);
/*
 * Like state_fault_of(), but also return a fault that has ended and is not yet
 * closed.  A recurrence continues such a fault.
 */
const struct row_fault *state_recent_fault_of(const struct cluster_state *state,
	    int64_t class, const char *target, const char *device);
const struct row_prediction *state_prediction(const struct cluster_state *state,
	    int64_t id);
/* Return the open prediction with this class, target and device, or NULL. */
const struct row_prediction *state_prediction_of(const struct cluster_state
	    *state, int64_t class, const char *target, const char *device);
const struct row_accuracy *state_accuracy(const struct cluster_state *state,
	    int64_t class);
const struct row_plan *state_plan(const struct cluster_state *state,
	    int64_t id);
/* Return the fault's live plan, or NULL. */
const struct row_plan *state_plan_of(const struct cluster_state *state,
	    int64_t fault);
/* Return the fault's newest plan, even if it has ended, or NULL. */
const struct row_plan *state_last_plan_of(const struct cluster_state *state,
	    int64_t fault);
/* Return a plan that is currently acting on the target, or NULL. */
const struct row_plan *state_plan_on(const struct cluster_state *state,
	    const char *target);
const struct row_step *state_step(const struct cluster_state *state,
	    int64_t plan, int64_t n);
/* Copy at most "capacity" steps of a plan, in order, and return their count. */
size_t	state_steps(const struct cluster_state *state, int64_t plan,
	    struct row_step *steps, size_t capacity);
const struct row_approval *state_approval(const struct cluster_state *state,
	    int64_t plan, const char *who);
const struct row_lock *state_lock_on(const struct cluster_state *state,
	    const char *resource);
const struct row_pace *state_pace(const struct cluster_state *state,
	    const char *axis, const char *value);
const struct row_flap *state_flap(const struct cluster_state *state,
	    int64_t class, const char *target, const char *device);
const struct row_arm *state_arm(const struct cluster_state *state,
	    int64_t class, int64_t strategy);
/*
 * Return the quarantine and lowered concurrency limit imposed on the target,
 * or NULL if it has neither.
 */
const struct row_curb *state_curb(const struct cluster_state *state,
	    const char *target);
const struct row_request *state_request(const struct cluster_state *state,
	    const char *caller, const char *id);
/* Return request record i in log order, or NULL past the last. */
const struct row_request *state_oldest_request(const struct cluster_state
	    *state, size_t i);
/* Return whether an operator has silenced the fault at this cluster time. */
bool	state_is_silenced(const struct cluster_state *state,
	    const struct row_fault *fault, int64_t now_ms);
/* Return an active hold of this kind on the scope or cluster, or NULL. */
const struct row_hold *state_hold_on(const struct cluster_state *state,
	    enum hold_kind kind, const char *scope);

/*
 * Insert a row, replacing any row with the same key.  Takes ownership of the
 * row, which must come from malloc(), even on failure.  Returns 0 or -ENOMEM.
 */
int	state_put(struct cluster_state *state, enum row_table table, void *row);
void	state_delete(struct cluster_state *state, enum row_table table,
	    const void *key);

/* Recompute the sum from the rows, for comparison with state_meta.sum. */
int	state_sum(const struct cluster_state *state, uint64_t sum[4]);
/* Add a row's digest to a sum, or subtract it. */
int	state_sum_add(uint64_t sum[4], enum row_table table, const void *row);
int	state_sum_subtract(uint64_t sum[4], enum row_table table,
	    const void *row);

/* Return whether two states have equal rows and metadata. */
bool	state_equal(const struct cluster_state *left,
	    const struct cluster_state *right);
/* Return the maximum size of a fault's text, including the NUL. */
size_t	state_fault_text_bytes(const struct cluster_state *state);

#endif
