/* Internal functions shared by the source implementations. */
#ifndef DROVER_UI_SOURCE_PARTS_H
#define DROVER_UI_SOURCE_PARTS_H

#include "data/source.h"

void	source_prepare(struct ui_source *source);
/* Bind the table schemas. Call this whenever source->segment changes. */
void	source_bind(struct ui_source *source);
/*
 * Read a snapshot into the model. Returns 0, -EAGAIN if the writer overwrote
 * the data during every attempt, or another negative errno.
 */
int	source_read_snapshot(struct ui_source *source, struct model *model);
bool	source_read_events(struct ui_source *source, struct model *model);

/* Format an error response as "NUMBER text: detail" (source_api.c). */
void	source_explain_reply(const struct answer *answer, char *problem,
	    size_t size);
/* Implement source_refresh() for an API source. */
bool	source_api_refresh(struct ui_source *source, struct model *model);

#endif
