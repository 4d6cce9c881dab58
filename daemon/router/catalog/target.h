/* The name of a backend within the cluster. */
#ifndef DROVER_ROUTER_CATALOG_TARGET_H
#define DROVER_ROUTER_CATALOG_TARGET_H

#include "schedule/schedule.h"

/* A backend name that starts with this stands for a remote cluster. */
#define CLUSTERS_MARK	'@'

struct backend_ref {
	char		node[SCHEDULE_NAME_BYTES];
	char		backend[SCHEDULE_NAME_BYTES];
};

#endif
