/* The cluster of plan_fixture.h, with a mock effector on n2. */
#ifndef DROVER_TESTS_CORE_REPAIR_FIXTURE_H
#define DROVER_TESTS_CORE_REPAIR_FIXTURE_H

#include <drover/rows.h>

#include "tests/unit/core/plan_fixture.h"

#define DEFAULTS	"node: {name: n1}\n"
#define AUTOMATIC	"policies:\n  - {name: all, stage: auto, " \
			"auto_below: 59, veto_below: 59}\n"

extern struct table_image requests;
extern char effects[256];	/* the operations that were run */
extern const char *refused;	/* an operation that fails */
extern const char *cure;	/* an operation that clears the findings */
extern int64_t step_flags;	/* of the last operation */
extern bool held;		/* requests waited during a restart */

/* Start with these policies.  Only n2 has a backend, with the model "big". */
void	set_up(int64_t level, const char *policies);
void	tear_down(void);
/* Let time pass, and deliver the effector's replies. */
void	advance(int64_t span_ms);
void	clear_findings(void);
void	publish_backend(const char *node, enum drover_backend_state state,
	    double tokens);
void	set_repair(const char *node, enum drover_repair repair);
const struct row_plan *last_plan(void);
const struct row_fault *only_fault(void);

#endif
