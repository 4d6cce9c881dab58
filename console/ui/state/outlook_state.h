/* What the Capacity screen shows: an answer of droverd, which the loop asks. */
#ifndef DROVER_UI_OUTLOOK_STATE_H
#define DROVER_UI_OUTLOOK_STATE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <jansson.h>

#define OUTLOOK_USUAL_S		(INT64_C(7) * 86400)
#define OUTLOOK_TARGET_BYTES	80

struct outlook_state {
	int64_t	 in_s;		/* how far ahead */
	int64_t	 asked_s;	/* the same of the last request; 0: none */
	int	 ticks;		/* until that is asked again */
	bool	 waiting;	/* for its answer */
	json_t	*answer;	/* NULL: there is none */
	char	 problem[256];	/* why not, or "" */
};

void	outlook_release(struct outlook_state *outlook);
/* To the next shorter (-1) or longer (1) of the usual times. */
void	outlook_step(struct outlook_state *outlook, int longer);
/* Whether to ask now, and for what; then an answer is awaited. */
bool	outlook_ask(struct outlook_state *outlook,
	    char target[OUTLOOK_TARGET_BYTES]);
/* problem: why no answer came, or NULL. */
void	outlook_answered(struct outlook_state *outlook, const char *problem,
	    const char *body, size_t length);

#endif
