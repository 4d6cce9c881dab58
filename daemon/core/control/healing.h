/*
 * Turns findings into faults, plans, steps and notifications:
 *
 *	sample -> faults -> reconciler -> shared state -> healer -> step_route
 */
#ifndef DROVER_CORE_HEALING_H
#define DROVER_CORE_HEALING_H

#include "core/faults/reconcile.h"
#include "core/heal/availability.h"
#include "core/heal/healer.h"
#include "core/heal/step_route.h"
#include "core/module.h"
#include "core/optimize/placer.h"
#include "core/optimize/tuner.h"
#include "core/serving/stops.h"

struct healing {
	const struct core_services *core;
	/* This node's findings, as a report to be sent, or NULL. */
	const char		*findings;
	struct reconciler	*reconciler;
	struct local_faults	*local;
	struct placer		*placer;
	struct tuner		*tuner;
	struct notifier		*notify;
	struct healer		 healer;
	struct availability	 availability;
	struct step_route	 route;
	struct stops		 stops;
};

extern const struct core_module healing_module;

/* Return true during a drill on any node, when nothing should be learned. */
bool	healing_is_drilled(const struct healing *healing);

#endif
