/*
 * Delivers one notification to one receiver, using the program that its
 * drover.conf entry selects: drover-webhook or a command.
 */
#ifndef DROVER_CORE_SEND_H
#define DROVER_CORE_SEND_H

#include <uv.h>

#include "config/config.h"
#include "core/faults/spawn.h"
#include "core/notify/notice.h"

/*
 * Start the delivery; see spawn_run().  If the program cannot be started,
 * returns NULL with the reason in problem.
 */
struct spawn *send_notice(uv_loop_t *loop,
	    const struct config_notify_entry *entry,
	    const struct fault_notice *notice, spawn_done *done, void *context,
	    char problem[SPAWN_SAID_BYTES]);

#endif
