/* The sources of words for shell completion. */
#ifndef DROVER_CTL_CANDIDATES_H
#define DROVER_CTL_CANDIDATES_H

#include <stdio.h>

#include <jansson.h>

#include "client.h"

struct candidates {
	FILE			*stream;
	const char		*word;	/* the word being completed */
	const char		*part;	/* its tail, after any "--name=" */
	json_t			*seen;	/* set of the printed candidates */
	struct client_place	 place;	/* where to query droverd */
};

/* Print a candidate if it starts with "part" and is new.  "help" may be "". */
void	candidates_add(struct candidates *candidates, const char *name,
	    const char *help);
/* Add the candidates for a "complete" column; see options_droverstat.def. */
void	candidates_collect(struct candidates *candidates, const char *sources);

#endif
