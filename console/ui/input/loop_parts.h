/* What the parts of the loop share. */
#ifndef DROVER_UI_LOOP_PARTS_H
#define DROVER_UI_LOOP_PARTS_H

#include <stdbool.h>

#include "asker.h"
#include "data/model.h"
#include "data/source.h"
#include "draw/format.h"
#include "draw/grid.h"
#include "draw/plain.h"
#include "state/past.h"
#include "state/ui.h"

struct term;

struct loop {
	struct ui	*ui;
	struct ui_source	*source;
	struct model	 model;
	struct past	 past;
	const struct client_place *place;	/* as of the options */
	const char	*no_acts;	/* of the present, while in the past */
	struct grid	 grid;
	struct term	*term;
	struct plain	 plain;
	struct asker	*asker;		/* for acts; NULL: there are none */
	struct asker	*outlook_asker;	/* NULL: not needed yet */
	int		 signals;
	int		 timer;
	bool		 stop;
	bool		 stale;		/* the grid has to be drawn again */
	bool		 dropped;	/* the last frame was left out */
	int		 status;
	char		 clock[FORMAT_BYTES];
};

/* What is on the screen: what is, or what was. */
static inline struct model *
shown(struct loop *loop)
{
	return loop->ui->past ? &loop->past.model : &loop->model;
}

/* loop_past.c: to another time, as far as want says so. */
void	loop_travel(struct loop *loop, unsigned int want);
/* The answer of another host, asked for its past. */
void	loop_take_past(struct loop *loop);
/* A step on, where the past is played. */
void	loop_play(struct loop *loop);

/* loop_outlook.c: asks for the forecast where it is shown, and old or none. */
void	loop_ask_outlook(struct loop *loop);
/* Becomes readable when it is there to be taken; -1: it was never asked. */
int	loop_outlook_descriptor(const struct loop *loop);
void	loop_take_outlook(struct loop *loop);
/* Asks, and waits for it. */
void	loop_await_outlook(struct loop *loop);

/* loop_visit.c: the console of another cluster, until it ends. */
void	loop_visit(struct loop *loop, const char *cluster);

#endif
