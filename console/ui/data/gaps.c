#include <math.h>

#include "data/model.h"

#define CLEAR_CHAR(name)
#define CLEAR_ENUM8(name)
#define CLEAR_I64(name)
#define CLEAR_F64(name)		row->name = NAN;
#define COLUMN(name, type, ...)	CLEAR_##type(name)

/* Loop over the rows of a table that belong to nodes that are down. */
#define FOR_EACH_LOST(table, TABLE)					\
	for (struct drover_##table##_row *row = NULL; (row = (void *)	\
	    model_next(model, DROVER_TABLE_##TABLE, row)) != NULL;)	\
		if (serving_is_away(&model->serving, row->node))

void
gaps_apply(struct model *model)
{
	FOR_EACH_LOST(device, DEVICE) {
#include <drover/tables/device.def>
	}
	FOR_EACH_LOST(backend, BACKEND) {
#include <drover/tables/backend.def>
	}
	FOR_EACH_LOST(model, MODEL) {
		row->memory = row->memory_gpu = NAN;
		row->expires = 0;
		if (row->state != DROVER_MODEL_STATE_STORED)
			row->state = DROVER_MODEL_STATE_UNKNOWN;
	}
	FOR_EACH_LOST(route, ROUTE) {
#include <drover/tables/route.def>
	}
	FOR_EACH_LOST(queue, QUEUE) {
#include <drover/tables/queue.def>
	}
	FOR_EACH_LOST(process, PROCESS) {
#include <drover/tables/process.def>
	}
	FOR_EACH_LOST(request, REQUEST) {
		if (row->state <= DROVER_REQUEST_STATE_RUNNING)
			row->header.generation = 0;
	}
}
