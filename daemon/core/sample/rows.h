/* Convert measurements to rows of core.seg. */
#ifndef DROVER_CORE_ROWS_H
#define DROVER_CORE_ROWS_H

#include "collect/backend.h"
#include "collect/sample.h"
#include "core/sample/processes.h"

struct drover_backend_row;
struct drover_model_row;
struct drover_node_row;
struct drover_process_row;

/* These functions clear the whole row first, including its padding. */
void	row_of_backend(struct drover_backend_row *row,
	    const struct backend_status *status, const char *node);
void	row_of_model(struct drover_model_row *row,
	    const struct backend_model *model,
	    const struct backend_status *status, const char *node);
/* Turn the row of a model into the row of one of its aliases. */
void	row_of_alias(struct drover_model_row *row, const char *alias);
void	row_of_process(struct drover_process_row *row,
	    const struct process_cost *process, const char *node);
/* Fill in the metrics of a node row.  The caller sets the other fields. */
void	row_of_sample(struct drover_node_row *row, const struct sample *sample);

#endif
