/*
 * Derives events and the current severity from samples, using changes between
 * samples and thresholds with a dwell time and hysteresis.  Does no I/O.
 *
 * These conditions only describe one machine for the console.  Faults, which
 * have evidence, confirmation and plans, are handled separately by the rules.
 */
#ifndef DROVER_CORE_CONDITIONS_H
#define DROVER_CORE_CONDITIONS_H

#include <stdbool.h>
#include <stdint.h>

#include "collect/backend.h"
#include "collect/sample.h"
#include "core/publish/events.h"
#include "core/publish/table_image.h"
#include "lib/time_scale.h"

/* A condition starts or ends once its cause has lasted for the dwell time. */
struct condition {
	int64_t	since_ns;	/* start of the pending change */
	bool	pending;
	bool	active;
};

#define CONDITION_DWELL_NS	policy_time(INT64_C(10000000000))

/*
 * Update a condition.  It starts if "bad" and ends if "good" stays true for the
 * dwell time.  Returns 1 if it has just started, -1 if it has just ended, and
 * otherwise 0.
 */
int	condition_update(struct condition *condition, bool bad, bool good,
	    int64_t now_ns);

/* Return true if the cause is present, regardless of the dwell time. */
bool	condition_is_seen(const struct condition *condition);

struct machine_conditions {
	struct condition	memory_pressure;
	struct condition	store_full;
	struct condition	state_full;
	double			pressure;	/* mean memory pressure, in
						   percent */
	/* Time of that mean, in CLOCK_BOOTTIME. */
	int64_t			pressure_ns;
	double			oom_kills;	/* count at the last sample */
	int64_t			wall_offset_ns;
	bool			sampled;
};

/* Update the conditions of the machine as a whole. */
void	machine_conditions_update(struct machine_conditions *conditions,
	    const struct sample *sample, const struct event_sink *sink);
enum drover_severity machine_conditions_severity(
	    const struct machine_conditions *conditions);

/* Emit events for the changes between two samples of a device. */
void	device_changes(const struct sample_device *before,
	    const struct sample_device *after,
	    const struct event_sink *sink);

/* Emit an event if the state of a backend has changed. */
void	backend_changes(enum drover_backend_state before,
	    const struct backend_status *after,
	    const struct event_sink *sink);
enum drover_severity backend_severity(enum drover_backend_state state);
/* Return the highest severity of the node's backends that are not silenced. */
enum drover_severity backends_severity(const struct backend_status *backends,
	    size_t count, const char *node, const struct table_image *holds);

/*
 * Return true if a hold silences the target on the node.  "holds" is the
 * published table, which is also available on non-member nodes.
 */
bool	is_silenced(const struct table_image *holds, const char *node,
	    const char *target);
/*
 * A bridge loses its carrier whenever its last container stops, which is no
 * fault.  A bad cable shows on the bridge's port, which is a device too.
 */
bool	device_is_bridge(const struct sample_device *device);

#endif
