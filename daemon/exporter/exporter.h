/*
 * drover-exporter sends this node's requests and events to an OpenTelemetry
 * collector.  While a collector is configured, the recorder runs it under the
 * contract of process/child.h.  It is a separate process so that the others
 * need not load libcurl.
 *
 *	access.log ─► tail ─► encode ─► queue ─┐
 *	core.seg ─► events ─► encode ─► queue ─┴► post, one at a time
 *
 * The access log serves as its buffer, so the exporter never blocks anyone.
 * After a restart it resumes from the log, skipping records older than
 * QUEUE_LATE_NS.
 *
 * It reports errors and recoveries to the recorder by sending a struct
 * recorder_answer on CHILD_CONTROL_FD.
 */
#ifndef DROVER_EXPORTER_EXPORTER_H
#define DROVER_EXPORTER_EXPORTER_H

#include <stdbool.h>

#include "config/config.h"
#include "process/child.h"

/* Run the exporter, taking ownership of config.  Returns an exit status. */
int	exporter_run(const struct child_options *options,
	    struct config *config, bool attended);

#endif
