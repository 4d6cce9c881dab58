/*
 * Integrates the power of this node's GPUs, and divides the energy among the
 * requests that its backends were serving at the time.  The result joins the
 * routers' counters in the usage spool; see drover-usage(7).
 */
#ifndef DROVER_CORE_ENERGY_H
#define DROVER_CORE_ENERGY_H

#include "core/module.h"
#include "lib/json_get.h"
#include "store/usage_file.h"

struct energy_window {
	int64_t	from_ns, to_ns;		/* UNIX time */
	double	joules;
};

struct energy {
	const struct core_services *core;
	struct energy_window	 previous, current;
	json_t			*records;	/* not written yet, or NULL */
	int64_t			 due_ns;	/* when to write them */
	struct usage_file	 file;
};

extern const struct core_module energy_module;

#endif
