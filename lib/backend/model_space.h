/* Measures the disk space that the removal of each model would free. */
#ifndef DROVER_BACKEND_MODEL_SPACE_H
#define DROVER_BACKEND_MODEL_SPACE_H

#include "backend/store_reader.h"

/* Called once for each file that belongs to only one model. */
typedef void	model_space_visit(void *context, const char *model,
		    int64_t bytes);

/*
 * Visit the files that no two models share.  Blocks.  Returns a negative errno,
 * without any visit, if a manifest cannot be read.
 */
int	model_space_walk(struct store_reader *reader, model_space_visit *visit,
	    void *context);

#endif
