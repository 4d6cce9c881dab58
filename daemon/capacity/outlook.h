/*
 * How full the cluster will be: drover-capacity(7).  It reads the series of
 * every node, one after the other, and so belongs on no event loop; its
 * memory does not grow with their number.  Any thread may call it.
 */
#ifndef DROVER_CAPACITY_OUTLOOK_H
#define DROVER_CAPACITY_OUTLOOK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <jansson.h>

#include "detect/season.h"

#define OUTLOOK_NODES	8	/* the fullest, of each resource */
#define OUTLOOK_NAMES	3

enum outlook_resource {
#define CAPACITY(NAME, ...)	OUTLOOK_##NAME,
#include "capacity/resources.def"
#undef CAPACITY
	OUTLOOK_RESOURCES
};

struct outlook_kind {
	const char	*name;
	const char	*metric;
	const char	*consolidation;
	const char	*unit;
	double		 limit;		/* percent; 0: it is demand */
};
extern const struct outlook_kind outlook_kinds[OUTLOOK_RESOURCES];

/* A node as it is now.  NaN: not known. */
struct outlook_node {
	char	name[64];
	bool	serving;			/* its slots count */
	double	now[OUTLOOK_RESOURCES];		/* of the metric */
	double	size[OUTLOOK_RESOURCES];	/* bytes, or slots */
};

struct outlook_query {
	const char		*directory;	/* of the series */
	struct outlook_node	*nodes;		/* they are sorted */
	size_t			 count;
	bool			 whole;		/* these are all nodes */
	int64_t			 now_s;
	size_t			 hours;		/* ahead */
};

/* One resource of one node, or of all.  NaN: not known. */
struct outlook_row {
	enum outlook_resource	 resource;
	char			 node[64];	/* "": the cluster */
	const char		*unit;
	double			 now;
	double			 limit;
	double			 size;		/* of which the limit is part */
	double			 past[SEASON_HISTORY];
	struct season_forecast	 forecast;	/* from start_s on */
	/* In hours from start_s; -1: not within the forecast. */
	int			 reached;	/* by what is expected */
	int			 earliest;	/* by the top of the band */
};

struct outlook_part {
	struct outlook_row	 cluster;
	struct outlook_row	*nodes[OUTLOOK_NODES];	/* the fullest first */
	size_t			 count;
	size_t			 measured;	/* nodes that have it */
	size_t			 reaching;	/* of them, reach the limit */
};

/* Nodes that lack something: how many, and the first by name. */
struct outlook_lack {
	size_t	count;
	char	names[OUTLOOK_NAMES][64];
};

struct outlook {
	int64_t			now_s;
	int64_t			start_s;	/* of the hour that has begun */
	size_t			hours;		/* as it was asked */
	size_t			nodes;
	struct outlook_lack	unrecorded;	/* nodes without series */
	struct outlook_lack	young;		/* with too little history */
	struct outlook_lack	untold;		/* whose slots are unknown */
	struct outlook_part	parts[OUTLOOK_RESOURCES];
};

/* 0 or -ENOMEM; *outlook is then NULL. */
int	outlook_make(const struct outlook_query *query,
	    struct outlook **outlook);
void	outlook_free(struct outlook *outlook);

/* The row whose limit is reached first, or else may be; NULL: none. */
const struct outlook_row *outlook_first(const struct outlook *outlook);
/* As drover-capacity(7) has it; NULL: no memory. */
json_t	*outlook_json(const struct outlook *outlook, bool curves);

#endif
