/* Which policy of the configuration a fault is under. */
#ifndef DROVER_CORE_POLICIES_H
#define DROVER_CORE_POLICIES_H

#include <stdbool.h>
#include <stddef.h>

#include "config/config.h"
#include "rules/model.h"
#include "rules/risk.h"
#include "rules/row.h"
#include "rules/strategy.h"

/*
 * By number, in the order in which they are asked, the built-in one last;
 * false past that.  pattern is of the classes that it is for.
 */
bool	policies_at(const struct config *config, size_t i,
	    struct policy *policy, const char **pattern);

/*
 * The first that matches the class, "disk.full" say; the built-in one,
 * named "default", where none does.  Its texts stay those of config.
 */
struct policy policies_find(const struct config *config, const char *class);

/*
 * Which setting of fault_tolerance keeps drover from treating faults of the
 * class in this way by itself, as a reason; NULL: none does.
 */
const char *policies_bar(const struct config *config, unsigned int class,
	    enum strategy_number strategy);
/* Such a fault is left alone: nobody is called for it either. */
bool	policies_ignore(const struct config *config,
	    const struct row_fault *fault);

/* Intervals of self_healing; 0 while one has its default: nothing waits. */
int64_t	policies_monitoring_ms(const struct config *config);
int64_t	policies_learning_ms(const struct config *config);
/* Is it less than healing_interval since drover last tried on its target? */
bool	policies_is_early(const struct config *config,
	    const struct cluster_state *model, const struct row_fault *fault,
	    int64_t now_ms);

#endif
