/*
 * A cluster of three nodes in virtual time, from findings to the real rules.
 * n1 leads.  Tests edit the published rows and the findings directly.
 */
#ifndef DROVER_TESTS_CORE_PLAN_FIXTURE_H
#define DROVER_TESTS_CORE_PLAN_FIXTURE_H

#include "core/faults/findings.h"
#include "core/heal/healer.h"
#include "core/serving/stops.h"
#include "rules/kind.h"

#define NODES		3
#define FINDINGS_MAX	8
#define STEP_MS		500

extern struct config *config;
extern struct healer healer;
extern struct table_image nodes, backends, models;
extern struct finding_standing standing[NODES][FINDINGS_MAX];
extern struct findings findings[NODES];
/* The state that a running drain reaches in the next step of time. */
extern int64_t drain_end;
/* The capacity that remains without a fault's target, or -1 if unknown. */
extern int64_t spare_milli;
extern struct stops stops;

/* Each node has a backend "a" with four slots and no models. */
void	begin(int64_t level);
void	end(void);
void	begin_image(struct table_image *image, unsigned int table);
void	put(enum row_table table, const void *row);
void	add_replica(const char *node, const char *name,
	    enum drover_model_state state);
/* Have the detectors of the target's node report a finding from now on. */
void	find(enum fault_class class, const char *target, const char *device);
void	run(int64_t span_ms);
size_t	count_plans(void);
const struct row_plan *plan_at(size_t i);
/* Approve, reject or roll back a plan as an operator. */
void	decide(enum entry_kind kind, const struct row_plan *plan);
void	decide_as(const char *user, enum entry_kind kind,
	    const struct row_plan *plan);
/* Likewise with a confirmation, which may be NULL, and return the result. */
struct rules_result request_decision(const char *user, enum entry_kind kind,
	    const struct row_plan *plan, const char *typed);

#endif
