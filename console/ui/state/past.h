/*
 * Replay: show an image from the flight log instead of the live segment,
 * together with the trends that led up to it.
 */
#ifndef DROVER_UI_PAST_H
#define DROVER_UI_PAST_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>

#include "data/source.h"
#include "data/ui_data.h"
#include "state/ui.h"

struct flight_reader;

struct past {
	struct flight_reader	*reader;	/* NULL until opened */
	char			 directory[PATH_MAX];
	struct ui_source		 source;
	struct ui_data		 data;
	bool			 valid;		/* source and model are valid */
	/* Remote replay: the API client and its latest request. */
	struct async_client	*async_client;
	uint32_t		 asked;
	bool			 asking;	/* no response yet */
	int64_t			 asked_ns;
	/* The earliest time that can be replayed; 0 unless newly received. */
	int64_t			 start_ns;
};

/*
 * Load the state at the Unix time wall_ns from the flight log. Returns 0, or a
 * negative errno with a message in "diagnostic".
 */
int	past_go(struct past *past, const struct ui_source *source,
	    int64_t wall_ns, char *diagnostic, size_t size);
/*
 * The asynchronous equivalent for an API source. Call past_ask(), then call
 * past_apply() when the descriptor of its client becomes readable. It returns
 * 1 if the state at *wall_ns was loaded, 0 if it has not arrived, or a negative
 * errno with a message in "diagnostic".
 */
int	past_ask(struct past *past, const struct client_place *place,
	    int64_t wall_ns, int64_t later_ns);
int	past_apply(struct past *past, const struct ui_source *source,
	    int64_t *wall_ns, char *diagnostic, size_t size);
/* Discard the response to past_ask(). */
void	past_cancel(struct past *past);
/* Request the start of the replayable period, which past_apply() stores. */
int	past_ask_start(struct past *past, const struct client_place *place);
/* Return true if the local flight log has a record shortly before wall_ns. */
bool	past_covers(struct past *past, const struct ui_source *source,
	    int64_t wall_ns);

/* Fill the data's trends from the flight log, as far as it reaches. */
void	past_fill(struct past *past, const struct ui_source *source,
	    struct ui_data *data);
void	past_release(struct past *past);

/*
 * Return the time of the nearest fault or plan change before or after wall_ns
 * in either model, or 0 if there is none.
 */
int64_t	past_change(const struct ui_data *live, const struct ui_data *past,
	    int64_t wall_ns, bool before);

/*
 * Rewrite a period that was entered in UTC as two Unix times, because droverctl
 * assumes local time.  Any other text is left unchanged.
 */
void	past_convert_period(char *text, size_t size, int64_t now_ns);

/* Ask the event loop to move the replay by this many steps. */
void	past_step(struct ui *ui, const struct ui_data *data, int steps);
/* Select a shorter or longer step: 1 s, 10 s, 1 min, 10 min or 1 h. */
void	past_pace(struct ui *ui, int longer);
/* Return the step size as text, such as "10s". */
const char *past_pace_name(const struct ui *ui);

#endif
