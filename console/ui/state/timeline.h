/*
 * The state of the History screen: its period, and the curves of its charts.
 * A period of a day or more consists of whole days of the displayed time zone.
 */
#ifndef DROVER_UI_TIMELINE_H
#define DROVER_UI_TIMELINE_H

#include "draw/graph.h"
#include "status/happenings.h"

#define TIMELINE_NAME_BYTES	64

/* TIMELINE_LOAD has two curves per node, or totals for a larger cluster. */
enum timeline_graph { TIMELINE_TRAFFIC, TIMELINE_LOAD, TIMELINE_GRAPHS };

/* The curves of the first graph.  The last two are of the previous period. */
enum timeline_curve {
	TIMELINE_TOKENS,
	TIMELINE_SPEED,
	TIMELINE_REQUESTS,
	TIMELINE_WAIT,
	TIMELINE_SPEED_BEFORE,
	TIMELINE_WAIT_BEFORE
};

/* A period in Unix seconds, without its end.  Both are 0 if there is none. */
struct period {
	int64_t	start_s;
	int64_t	end_s;
};

struct timeline {
	int		 length;	/* index of the period's length */
	bool		 chosen;	/* the user chose the length */
	int64_t		 at_s;		/* near the period's end; 0 is now */
	int64_t		 now_s;
	/* When drover was installed on a single machine, or 0 if unknown. */
	int64_t		 installed_s;
	struct period	 period;
	bool		 by_model;	/* group usage by model, not client */
	bool		 audit_all;	/* Audit lists drover's own actions */
	char		 usage_path[96];
	struct graph	 graphs[TIMELINE_GRAPHS];
	uint64_t	 machines;	/* hash of the second graph's nodes */
	struct happenings happenings;
	/* The period for which this screen has opened the Requests screen. */
	struct period	 requests;
	/* Why requests of the period may be missing, or NULL. */
	const char	*requests_gap;
};

struct ui;

void	timeline_release(struct timeline *timeline);
/* Update the period, and the curves and usage report to load for it. */
void	timeline_settle(struct ui *ui, const struct ui_data *data);
/* Set the range of a graph, and return true, if it is due to be loaded. */
bool	timeline_needs_load(struct timeline *timeline,
	    enum timeline_graph which);
/* Return the period to which the list of requests is restricted, or NULL. */
const struct period *timeline_requests_period(const struct ui *ui);

/* Choose the next shorter (-1) or longer (1) period, around a time or 0. */
void	timeline_zoom(struct timeline *timeline, int longer, int64_t around_s);
/* Go to the previous (-1) or next (1) period. */
void	timeline_move(struct timeline *timeline, int later);

/* Name the period, as in "Yesterday", and return the text. */
const char *timeline_name(const struct timeline *timeline,
	    char text[TIMELINE_NAME_BYTES]);
/* Name the previous period, as in "week before". */
const char *timeline_name_before(const struct timeline *timeline);

#endif
