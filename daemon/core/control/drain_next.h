/*
 * Continues a waiting drain with the next zone (see rules/drains.h), once the
 * models that have a placement have moved off that zone.
 */
#ifndef DROVER_CORE_DRAIN_NEXT_H
#define DROVER_CORE_DRAIN_NEXT_H

#include "core/module.h"

struct drain_next {
	const struct core_services *core;
	bool	proposed;	/* an entry awaits its result */
};

extern const struct core_module drain_next_module;

#endif
