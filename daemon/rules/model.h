/*
 * The model: all shared state, in memory.  The rules decide on it and
 * never on the disk; it changes only by what rules_apply() returned, or
 * when the store fills it at the start.  Not for threads.
 *
 * What later rules own (faults, plans, steps, locks, paces, arms) comes in
 * as tables of rows.def: the list, the chain and the store follow.
 */
#ifndef DROVER_RULES_MODEL_H
#define DROVER_RULES_MODEL_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "rules/digest.h"
#include "rules/reply.h"
#include "rules/row.h"

/* The highest feature level that this version knows. */
#define MODEL_FEATURE_LEVEL	16
/*
 * The one that a log begins with, whichever version begins it: who reads it
 * from its first entry on comes to the same as who wrote it.  The leader
 * raises it.
 */
#define MODEL_FEATURE_BEGIN	4
/* From this one on a cluster may have several nodes, and rules for them. */
#define MODEL_FEATURE_CLUSTERS	5
/* From this one on nodes are known by their keys. */
#define MODEL_FEATURE_PINS	8
/* From this one on the log can say who wanted another authority. */
#define MODEL_FEATURE_REKEY	9
/* From this one on nodes are named for seats, only an admin takes back what one
   has set, and a plan releases only what it set apart. */
#define MODEL_FEATURE_SEATS	10
/* From this one on models are placed, and a plan that only brings one keeps
   nobody from changing a setting. */
#define MODEL_FEATURE_PLACEMENT	13
/* What is unusual, learned predictions, false alarms, tuning. */
#define MODEL_FEATURE_LEARNING	14
/* From this level on, only related plans count as attempts (guard G4). */
#define MODEL_FEATURE_ATTEMPTS	15
/* From this level on, failing and unavailable models are faults. */
#define MODEL_FEATURE_AVAILABILITY 16

/* What there is one of. */
struct model_meta {
	int64_t		applied_index;
	int64_t		applied_term;
	int64_t		cluster_ms;
	int64_t		wall_ms;
	int64_t		feature_level;
	/* The entry that last took something out of service: facts that
	   were measured before it are too old for a guard. */
	int64_t		serving_index;
	/*
	 * The log begins behind this entry and this cluster time: it was
	 * made again over a state that outlived it.  Entry i of the log is
	 * entry log_base + i.
	 */
	int64_t		log_base;
	int64_t		log_base_ms;
	unsigned char	chain[DIGEST_BYTES];	/* H(chain||entry||changes) */
	unsigned char	audit_hash[DIGEST_BYTES];
	/* Sum over the digests of all rows kept, lane by lane: the same
	   for the same rows, however they came about. */
	uint64_t	sum[4];
};

struct cluster_state;

/* Empty, as before the first entry.  NULL: no memory. */
struct cluster_state *model_new(void);
void	model_free(struct cluster_state *model);
/* The same rows and meta.  NULL: no memory. */
struct cluster_state *model_copy(const struct cluster_state *model);

const struct model_meta *model_meta(const struct cluster_state *model);
void	model_set_meta(struct cluster_state *model,
	    const struct model_meta *meta);

size_t	model_count(const struct cluster_state *model, enum row_table table);
/* In the order of the key; a struct row_NAME of the table. */
const void *model_at(const struct cluster_state *model, enum row_table table,
	    size_t i);
/* The row with the key that is in the row key; NULL: there is none. */
const void *model_find(const struct cluster_state *model, enum row_table table,
	    const void *key);

/* NULL: there is none.  Names too long are those of nothing. */
const struct row_node *model_node(const struct cluster_state *model,
	    const char *name);
const struct row_setting *model_setting(const struct cluster_state *model,
	    const char *name);
const struct row_account *model_account(const struct cluster_state *model,
	    const char *name);
const struct row_token *model_token(const struct cluster_state *model,
	    const char *id);
/* There is one at most. */
const struct row_cluster *model_cluster(const struct cluster_state *model);
const struct row_invitation *model_invitation(const struct cluster_state *model,
	    const char *id);
const struct row_key *model_key(const struct cluster_state *model,
	    const char *name);
const struct row_pin *model_pin(const struct cluster_state *model,
	    const char *node);
const struct row_placement *model_placement(const struct cluster_state *model,
	    const char *name);
/* Is that node known by this key, or by none yet? */
bool	model_pin_is(const struct cluster_state *model, const char *node,
	    const char *key);
const struct row_hold *model_hold(const struct cluster_state *model,
	    int64_t id);
const struct row_note *model_note(const struct cluster_state *model,
	    int64_t id);
const struct row_fault *model_fault(const struct cluster_state *model,
	    int64_t id);
/* The live one of that class, target and device. */
const struct row_fault *model_fault_of(const struct cluster_state *model,
	    int64_t class, const char *target, const char *device);
const struct row_prediction *model_prediction(const struct cluster_state *model,
	    int64_t id);
/* The one of that class, target and device that is not settled. */
const struct row_prediction *model_prediction_of(const struct cluster_state
	    *model, int64_t class, const char *target, const char *device);
const struct row_accuracy *model_accuracy(const struct cluster_state *model,
	    int64_t class);
const struct row_plan *model_plan(const struct cluster_state *model,
	    int64_t id);
/* The live one for that fault. */
const struct row_plan *model_plan_of(const struct cluster_state *model,
	    int64_t fault);
/* The newest, also where it has ended; NULL: none. */
const struct row_plan *model_last_plan_of(const struct cluster_state *model,
	    int64_t fault);
/* One that acts on target just now. */
const struct row_plan *model_plan_on(const struct cluster_state *model,
	    const char *target);
const struct row_step *model_step(const struct cluster_state *model,
	    int64_t plan, int64_t n);
/* All of a plan, in their order, at most room; how many. */
size_t	model_steps(const struct cluster_state *model, int64_t plan,
	    struct row_step *steps, size_t room);
const struct row_approval *model_approval(const struct cluster_state *model,
	    int64_t plan, const char *who);
const struct row_lock *model_lock(const struct cluster_state *model,
	    const char *resource);
const struct row_pace *model_pace(const struct cluster_state *model,
	    const char *axis, const char *value);
const struct row_flap *model_flap(const struct cluster_state *model,
	    int64_t class, const char *target, const char *device);
const struct row_arm *model_arm(const struct cluster_state *model,
	    int64_t class, int64_t strategy);
/* NULL: nothing holds it back. */
const struct row_curb *model_curb(const struct cluster_state *model,
	    const char *target);
const struct row_request *model_request(const struct cluster_state *model,
	    const char *caller, const char *id);
/* The requests in the order of their entries; NULL past the last. */
const struct row_request *model_oldest_request(const struct cluster_state
	    *model, size_t i);
/* Does somebody want to hear nothing of it, at that cluster time? */
bool	model_is_silenced(const struct cluster_state *model,
	    const struct row_fault *fault, int64_t now_ms);
/* A hold on scope, or on "cluster", of that kind that has not ended. */
const struct row_hold *model_hold_on(const struct cluster_state *model,
	    enum hold_kind kind, const char *scope);

/*
 * Put takes the row over (it was allocated with malloc) also when it
 * fails, for want of memory.  A row of the same key is replaced.
 */
int	model_put(struct cluster_state *model, enum row_table table, void *row);
void	model_delete(struct cluster_state *model, enum row_table table,
	    const void *key);

/* The sum over the rows as they are; to be compared with that of meta. */
int	model_sum(const struct cluster_state *model, uint64_t sum[4]);
/* Adds the digest of a row to a sum, or takes it out. */
int	model_sum_add(uint64_t sum[4], enum row_table table, const void *row);
int	model_sum_subtract(uint64_t sum[4], enum row_table table,
	    const void *row);

/* The same rows and the same meta. */
bool	model_equal(const struct cluster_state *left,
	    const struct cluster_state *right);

#endif
