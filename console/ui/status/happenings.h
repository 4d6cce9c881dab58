/*
 * Collect the faults, repairs, failed requests and notable events of a period
 * for the History screen.  These functions do no I/O.
 */
#ifndef DROVER_UI_HAPPENINGS_H
#define DROVER_UI_HAPPENINGS_H

#include "data/ui_data.h"
#include "draw/sign.h"

#define HAPPENING_BYTES	768

enum happening_kind {
	HAPPENING_FAULT,
	HAPPENING_PLAN,
	HAPPENING_REQUEST,
	HAPPENING_AUDIT,	/* a reload of the configuration */
	HAPPENING_LOAD,		/* the event of a model's load */
	HAPPENING_EVENT
};

struct happening {
	enum happening_kind kind;
	uint32_t	 slot;		/* for data_row() or data_event() */
	uint64_t	 key;		/* shared by its repetitions */
	int64_t		 time_ns;
	int64_t		 end_ns;	/* of a fault; otherwise time_ns */
	unsigned int	 severity;
	/* The number of repetitions in the latest one, and 0 in the others. */
	int		 count;
	int64_t		 first_ns;
};

/* The list is newest first, and is valid until the data changes. */
struct happenings {
	struct happening *list;
	size_t		 count;
	size_t		 capacity;
};

void	happenings_find(struct happenings *found, const struct ui_data *data,
	    int64_t start_ns, int64_t end_ns);
struct sign happening_sign(const struct happening *happening);
/* Describe a happening without its time, and return the text. */
const char *happening_describe(const struct happening *happening,
	    const struct ui_data *data, char text[HAPPENING_BYTES]);
/* Return true if an operator may have rolled the plan back. */
bool	plan_may_be_undone(const struct ui_data *data,
	    const struct drover_plan_row *plan);

#endif
