/*
 * The backends and models of the cluster as core.seg has them, given to the
 * dispatch and to the callers whenever they have changed.  When the core is
 * gone the last of it stays in force, and one that begins again is not
 * believed until it has found as much again, or had the time to.
 */
#ifndef DROVER_ROUTER_TABLE_H
#define DROVER_ROUTER_TABLE_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "router/core_image.h"
#include "router/former.h"
#include "router/router.h"

struct table {
	struct router		*router;
	struct drover_segment	*segment;	/* NULL: none yet */
	struct core_image	 image;		/* while it is looked at */
	uint64_t		 version;	/* taken last */
	/* Models that can be asked, nodes that are known, and until when no
	   fewer are believed. */
	size_t			 usable, nodes;
	int64_t			 settled_ms;
	int64_t			 began_ms;	/* with the router */
	int64_t			 names_ms;	/* none is asked for before */
	struct formers		 formers;
	bool			 taken;		/* once at least */
	bool			 dead;		/* said so */
	char			 path[PATH_MAX];
};

/* Of one that is all 0: most of its pages are never touched. */
void	table_init(struct table *table, struct router *router);
/* Looks whether there is something new.  begins: as formers_look(). */
void	table_look(struct table *table, bool begins);

#endif
