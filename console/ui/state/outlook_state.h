/*
 * The reports that the event loop fetches for the Capacity and Usage screens.
 */
#ifndef DROVER_UI_OUTLOOK_STATE_H
#define DROVER_UI_OUTLOOK_STATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <jansson.h>

#define OUTLOOK_USUAL_S		(INT64_C(7) * 86400)
#define OUTLOOK_USAGE_S		(INT64_C(30) * 86400)
#define OUTLOOK_TARGET_BYTES	80

struct outlook_state {
	int64_t	 in_s;		/* forecast horizon, or period of usage */
	int	 grouping;	/* usage grouping from 1, or 0 */
	int64_t	 asked_s;	/* horizon of the last request, or 0 */
	int	 ticks;		/* ticks until the next refresh */
	bool	 waiting;	/* a request is in progress */
	json_t	*answer;	/* the forecast, lines of usage, or NULL */
	char	 problem[256];	/* error message, or "" */
};

void	outlook_release(struct outlook_state *outlook);
/* Switch to the next shorter (-1) or longer (1) standard horizon. */
void	outlook_step(struct outlook_state *outlook, int longer);
/* Switch to the next grouping of the usage report. */
void	outlook_regroup(struct outlook_state *outlook);
/* If a request is due, write its URL to "target" and return true. */
bool	outlook_ask(struct outlook_state *outlook,
	    char target[OUTLOOK_TARGET_BYTES]);
/* Store a response. "problem" is the error message of a failure, or NULL. */
void	outlook_answered(struct outlook_state *outlook, const char *problem,
	    const char *body, size_t length);

#endif
