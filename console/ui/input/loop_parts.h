/* State and functions shared by the parts of the event loop. */
#ifndef DROVER_UI_LOOP_PARTS_H
#define DROVER_UI_LOOP_PARTS_H

#include <stdbool.h>

#include "async_client.h"
#include "data/fetch.h"
#include "data/source.h"
#include "data/ui_data.h"
#include "draw/format.h"
#include "draw/grid.h"
#include "input/paste.h"
#include "state/past.h"
#include "state/ui.h"

#define RECENT_PARTS	2	/* the traffic and the load */

struct request_loader {
	struct async_client	*client;	/* opened on demand */
	struct request_list	 received;	/* rows of this load */
	int64_t			 asked_ms;
	char			 period[96];	/* the URL of a period, or "" */
	/* When the first screen last checked its results, and their hash. */
	int64_t			 results_ms;
	uint64_t		 results;
	int			 pending;	/* outstanding responses */
	bool			 replaces;	/* they replace the history */
	bool			 is_loaded;	/* none of them has failed */
};

struct loop {
	struct ui	*ui;
	struct ui_source	*source;
	struct ui_data	 data;
	struct past	 past;
	const struct client_place *place;	/* droverd's API, or NULL */
	const char	*no_acts;	/* ui->no_acts, saved during replay */
	struct grid	 grid;
	struct term	*term;
	struct paste	 paste;
	struct plain	 plain;
	/* For actions; NULL if unavailable. */
	struct async_client *async_client;
	/* For forecasts; opened on demand. */
	struct async_client *outlook_client;
	struct fetch	 curves;	/* loads ui->graph */
	struct fetch	 fault;		/* loads ui->fault.graph */
	struct fetch	 gpus[GPU_MEASURES];	/* load ui->gpus */
	struct fetch	 timeline[TIMELINE_GRAPHS];	/* load ui->timeline */
	struct fetch	 totals[RECENT_PARTS];	/* load "recent" */
	struct graph	 recent[RECENT_PARTS];	/* history for data.recent */
	struct request_loader requests;	/* loads data.history */
	int		 signals;
	int		 timer;
	int		 watch;		/* inotify on the segment, or -1 */
	ino_t		 watched;	/* the inode of that segment */
	int		 versions;	/* read since the last tick */
	bool		 stop;
	bool		 stale;		/* the grid must be redrawn */
	bool		 dropped;	/* the last frame was dropped */
	int		 status;	/* exit status */
	char		 clock[FORMAT_BYTES];	/* the time last drawn */
};

/* Return the data being displayed: the live one or the replayed one. */
static inline struct ui_data *
shown(struct loop *loop)
{
	return loop->ui->replay.active ? &loop->past.data : &loop->data;
}

/*
 * Start, move or end the replay, as the WANT_* flags in "want" request
 * (loop_past.c).
 */
void	loop_travel(struct loop *loop, unsigned int want);
/* Display the replay image that a remote droverd has returned. */
void	loop_apply_past(struct loop *loop);
/* Advance the replay by one time step, unless it is paused. */
void	loop_play(struct loop *loop);

/* Load the screen's history, in the background unless "wait" is set. */
void	loop_load_history(struct loop *loop, bool wait);
/* Handle the responses to loop_load_history() that have arrived. */
void	loop_apply_history(struct loop *loop);

/* Load the finished requests in the same way (loop_requests.c). */
void	loop_load_requests(struct loop *loop, bool wait);
void	loop_apply_requests(struct loop *loop);
/* Return what a response with requests omits, or NULL if it is complete. */
const char *loop_describe_gap(const struct ui_data *data, const json_t *body);

/*
 * Request the capacity forecast if the Capacity screen is displayed and has no
 * current one (loop_outlook.c).
 */
void	loop_ask_outlook(struct loop *loop);
void	loop_apply_outlook(struct loop *loop);
/* Request the forecast and wait for it. */
void	loop_await_outlook(struct loop *loop);

/* Run a console for a peer cluster until it exits (loop_visit.c). */
void	loop_visit(struct loop *loop, const char *cluster);
/* Run "droverctl incident export" for a fault or a start time. */
void	loop_export(struct loop *loop, char *what);

#endif
