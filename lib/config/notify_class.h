/* The classes of notifications that are not classes of faults. */
#ifndef DROVER_CONFIG_NOTIFY_CLASS_H
#define DROVER_CONFIG_NOTIFY_CLASS_H

#define NOTIFY_CLASS_ROLLOUT	"rollout.stopped"

#endif
