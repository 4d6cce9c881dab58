/*
 * Forecast how full the cluster will be; see drover-capacity(7).  This reads
 * the series of every node in turn, so it must not run on an event loop.  Its
 * memory use does not depend on the number of nodes.  It is thread-safe.
 */
#ifndef DROVER_CAPACITY_OUTLOOK_H
#define DROVER_CAPACITY_OUTLOOK_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <jansson.h>

#include "detect/season/season.h"

/*
 * Hourly demand on a cluster, summed over nodes that may have joined,
 * left or been unreachable.  Does no I/O.
 *
 * A node that is missing for an hour contributes nothing, because other nodes
 * served its requests.  But if half or more of the expected nodes are missing,
 * we assume that recording failed and treat the hour as unknown.
 */

/* Must be zeroed before first use. */
struct demand {
	double		sum[SEASON_HISTORY];
	unsigned int	present[SEASON_HISTORY];
	unsigned int	expected[SEASON_HISTORY];
	/* The number of recent hours that some node has not yet written. */
	size_t		unwritten;
};

void	demand_add(struct demand *demand, const double node[SEASON_HISTORY]);
void	demand_total(const struct demand *demand, double total[SEASON_HISTORY]);
/*
 * Estimate the throughput of one busy slot over the last week, giving most
 * weight to busy hours.  Returns NaN if no slot was busy.
 */
double	demand_per_slot(const double rate[SEASON_HISTORY],
	    const double busy[SEASON_HISTORY]);

#define OUTLOOK_NODES	8	/* fullest nodes listed per resource */
#define OUTLOOK_NAMES	3

enum outlook_resource {
#define CAPACITY(NAME, ...)	OUTLOOK_##NAME,
#include "core/capacity/resources.def"
#undef CAPACITY
	OUTLOOK_RESOURCES
};

struct outlook_kind {
	const char	*name;
	const char	*metric;
	const char	*consolidation;
	const char	*unit;
	/* Usage limit in percent; 0 for demand metrics. */
	double		 limit;
};
extern const struct outlook_kind outlook_kinds[OUTLOOK_RESOURCES];

/* The current state of a node.  Unknown values are NaN. */
struct outlook_node {
	char	name[64];
	/* The node's slots count towards the capacity. */
	bool	serving;
	double	now[OUTLOOK_RESOURCES];		/* current metric values */
	double	size[OUTLOOK_RESOURCES];	/* in bytes or slots */
};

struct outlook_query {
	const char		*directory;	/* of the time series */
	struct outlook_node	*nodes;		/* sorted in place */
	size_t			 count;
	/* True if nodes[] lists every node of the cluster. */
	bool			 whole;
	int64_t			 now_s;
	size_t			 hours;		/* forecast horizon */
};

/* One resource of one node or of the whole cluster.  Unknown values are NaN. */
struct outlook_row {
	enum outlook_resource	 resource;
	char			 node[64];	/* empty for the cluster */
	const char		*unit;
	double			 now;
	double			 limit;
	double			 size;		/* total capacity */
	double			 past[SEASON_HISTORY];
	/* The forecast, which starts at outlook.start_s. */
	struct season_forecast	 forecast;
	/*
	 * Hours from start_s until the expected value (reached) and the upper
	 * bound (earliest) reach the limit, or -1 if they do not.
	 */
	int			 reached;
	int			 earliest;
};

struct outlook_part {
	struct outlook_row	 cluster;
	/* The fullest nodes, in descending order. */
	struct outlook_row	*nodes[OUTLOOK_NODES];
	size_t			 count;
	size_t			 measured;	/* nodes with this resource */
	size_t			 reaching;	/* nodes that reach the limit */
};

/* Nodes that lack some data: their count, and the first few names. */
struct outlook_lack {
	size_t	count;
	char	names[OUTLOOK_NAMES][64];
};

struct outlook {
	int64_t			now_s;
	int64_t			start_s;	/* start of the current hour */
	size_t			hours;		/* requested horizon */
	size_t			nodes;
	struct outlook_lack	unrecorded;	/* nodes without series */
	struct outlook_lack	young; /* nodes with too little history */
	struct outlook_lack	untold;		/* nodes with unknown slots */
	struct outlook_part	parts[OUTLOOK_RESOURCES];
};

/* Compute a forecast.  Returns 0, or -ENOMEM with *outlook set to NULL. */
int	outlook_make(const struct outlook_query *query,
	    struct outlook **outlook);
void	outlook_free(struct outlook *outlook);

/*
 * Return the row that is expected to reach its limit first, or failing that,
 * the first one that might.  Returns NULL if there is none.
 */
const struct outlook_row *outlook_first(const struct outlook *outlook);
/* Encode in the format of drover-capacity(7).  Returns NULL on failure. */
json_t	*outlook_json(const struct outlook *outlook, bool curves);

#endif
