/*
 * The core's view of the hooks that the effector would run.  In service mode,
 * the effector has another default directory, and can search directories that
 * the core cannot, so the core asks it whenever a hook may exist.  All
 * functions run on the core's loop.
 */
#ifndef DROVER_CORE_HEAL_HOOK_VIEW_H
#define DROVER_CORE_HEAL_HOOK_VIEW_H

#include <stdbool.h>
#include <stdint.h>

#include <drover/enums.h>

#include "config/config.h"
#include "rules/plan.h"

struct log_reader;

/* Both members are sets of operation numbers. */
struct hook_set {
	uint64_t	present;
	uint64_t	usable;
};

/* A zeroed struct has no hooks. */
struct hook_view {
	struct hook_set	hooks;
	/* A hash of what the core itself saw before the last query. */
	uint64_t	observed;
	uint64_t	due_ms;
	bool		is_answered;
	bool		is_pending;
};

/* Check the directories, and query the effector if that is due. */
void	hook_view_update(struct hook_view *view, const struct config *config,
	    struct log_reader *effector, uint64_t now_ms);
/* Return true if a hook replaces the operation, even if it cannot be run. */
bool	hook_view_has(const struct hook_view *view,
	    enum operation_number operation);
bool	hook_view_can_run(const struct hook_view *view,
	    enum operation_number operation);
/* Return a backend's restart method, disregarding any discovered owner. */
enum drover_repair hook_view_get_method(const struct hook_view *view,
	    const struct config *config, const char *backend);

#endif
