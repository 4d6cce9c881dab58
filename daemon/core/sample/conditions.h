/*
 * Derives events and the current severity from samples, using changes between
 * samples and the detectors' rules in thresholds.def.  Does no I/O.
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
#include "detect/threshold.h"

/* Enough for the state directory and all model stores. */
#define CONDITION_DISKS_MAX	17

struct disk_condition {
	char		name[64];	/* of the device */
	struct dwell	full;
};

/* Zero this before its first use. */
struct machine_conditions {
	struct threshold	stalled;	/* mean memory pressure */
	struct dwell		memory_pressure;
	/* The file systems of the last sample. */
	struct disk_condition	disks[CONDITION_DISKS_MAX];
	size_t			disk_count;
	double			oom_kills;	/* count at the last sample */
	int64_t			wall_offset_ns;
	bool			sampled;
};

/* Update the conditions of the machine, once the sample has all its devices. */
void	machine_conditions_update(struct machine_conditions *conditions,
	    const struct sample *sample, const struct event_sink *sink);
enum drover_severity machine_conditions_severity(
	    const struct machine_conditions *conditions);
/* Return true if a file system is full now, regardless of the dwell time. */
bool	machine_conditions_is_full(const struct machine_conditions *conditions,
	    const char *device);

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
