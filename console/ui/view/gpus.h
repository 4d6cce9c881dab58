/* The parts of the GPUs screen. */
#ifndef DROVER_UI_GPUS_H
#define DROVER_UI_GPUS_H

#include "draw/canvas.h"
#include "view/view.h"

/* A card needs its frame, the meters, a row of charts and the processes. */
#define GPU_CARD_ROWS	6
#define GPU_HOLDERS_MOST 16

/* The processes that hold the most memory, largest first. */
struct gpu_holders {
	const struct drover_gpu_process_row	*rows[GPU_HOLDERS_MOST + 1];
	int					 count;
	int					 total;
};

struct gpu_holders gpu_find_holders(const struct ui_data *data,
	    const struct drover_device_row *gpu);
/* Return the name of a process's model, backend or program. */
const char *gpu_name_holder(const struct drover_gpu_process_row *row);
/* Get the GPUs that have a card on the screen, and return their number. */
int	gpus_get_cards(const struct ui_data *data, const struct ui *ui,
	    const struct drover_device_row *gpus[GRAPH_CURVES]);
/* Draw the readings, the history and the processes of a GPU in a frame. */
void	gpu_card_draw(const struct ui_data *data, const struct ui *ui,
	    const struct drover_device_row *gpu, struct panel panel,
	    struct grid *grid);

#endif
