/* The panel of the Models screen that describes the selected model. */

#include <math.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "status/status.h"
#include "view/models.h"
#include "view/overview.h"

#define TEXT_BYTES	512
#define REQUESTS_LEAST	6	/* rows, including the frame */

static void
add_fact(char text[TEXT_BYTES], const char *value, const char *meaning)
{
	if (value[0] != '\0')
		str_add(text, TEXT_BYTES, "%s%s%s", text[0] != '\0' ? ", " : "",
		    value, meaning);
}

static void
describe_files(const struct drover_model_row *row, char text[TEXT_BYTES])
{
	const struct {
		unsigned int	 support;
		const char	*word;
	} abilities[] = {{row->tools, "tools"}, {row->vision, "images"},
		{row->thinking, "reasoning"}, {row->embedding, "embeddings"}};

	add_fact(text, row->parameters, " parameters");
	if (strcmp(row->quantization, "unknown") != 0)
		add_fact(text, row->quantization, "");
	if (row->size > 0)
		add_fact(text, FORMAT_SHORT(row->size, UNIT_bytes), " on disk");
	for (size_t i = 0; i < ARRAY_SIZE(abilities); i++)
		if (abilities[i].support == DROVER_SUPPORT_YES)
			add_fact(text, abilities[i].word, "");
}

double
model_find_last_ttft(const struct ui_data *data,
    const struct model_summary *served)
{
	const struct drover_request_row *last = NULL;

	ROW_EACH(row, data, request)
		if (row->early && row->ttft >= 0 &&
		    row->state == DROVER_REQUEST_STATE_DONE &&
		    (last == NULL || row->started > last->started) &&
		    request_is_from_client(row) &&
		    serving_find(&data->serving, row->model) == served)
			last = row;
	return last != NULL ? last->ttft : NAN;
}

static void
describe_service(const struct ui_data *data, const struct model_summary *served,
    char text[TEXT_BYTES])
{
	struct table_cell median = {.role = ROLE_TEXT};
	double last_ms;

	cell_quantile(&median, served->ttft_p50);
	if (served->residence.is_loaded && served->residence.context > 0)
		add_fact(text, FORMAT_LONG(served->residence.context,
		    UNIT_code), " tokens of context");
	if (served->slots > 0)
		add_fact(text, FORMAT_SHORT(served->slots, UNIT_count),
		    served->slots > 1 ? " requests at a time" :
		    " request at a time");
	if (!isnan(served->ttft_p50))
		add_fact(text, median.made, " to the first token");
	else if (!isnan(last_ms = model_find_last_ttft(data, served)))
		add_fact(text, FORMAT_SHORT(last_ms, UNIT_ms),
		    " to the first token when last measured");
	if (served->failed > 0)
		add_fact(text, FORMAT_SHORT(served->failed, UNIT_count),
		    " failed");
	/* Explain the dash in the USED column, which does not mean "never". */
	if (served->residence.count > 0 &&
	    served->residence.last_used_ns == 0 && !served_is_busy(served))
		add_fact(text, "last use unknown",
		    served->finished > 0 ? "" : " (none is recorded)");
}

/* Draw the replicas below the columns of the models.  Returns their number. */
static int
draw_replicas(const struct ui_data *data, const struct ui *ui,
    const struct model_summary *served, struct grid *grid, int y, int rows)
{
	const struct ui_list *list = &ui->list[SCREEN_MODELS];
	struct placed placed[TABLE_VIEW_COLUMNS];
	int count = table_view_place(&models_sheet, data, list->items,
	    list->count, grid->width, placed), shown = 0;

	for (int state = REPLICA_STATES - 1; state >= 0; state--)
		ROW_EACH_WITH_DOWN(row, data, model)
			if (shown < rows && served->replicas[state] > 0 &&
			    serving_find(&data->serving, row->name) == served &&
			    (int)serving_replica(data, row) == state)
				table_view_row(&replica_sheet, placed, count,
				    data, row, grid, y + shown++);
	return shown;
}

static void
draw_results(const struct ui_data *data, const struct model_summary *served,
    struct panel panel, struct grid *grid)
{
	struct ui_list results = {0};

	overview_requests_items(data, OVERVIEW_RESULT, served, "",
	    panel.height - 3, &results);
	if (results.count > 0)
		overview_results_draw(data, &(struct overview_list){
		    .panel = panel, .items = results.items, .y = panel.y + 2,
		    .count = results.count, .visible = results.count}, grid);
	list_release(&results);
}

void
model_detail_draw(const struct ui_data *data, const struct ui *ui,
    const struct model_summary *served, struct grid *grid, int y, int rows)
{
	const struct drover_model_row *replica = served_copy(served, data);
	char title[TEXT_BYTES], text[TEXT_BYTES] = "";
	int shown = 0, end = y + rows;

	if (replica != NULL)
		describe_files(replica, text);
	else if (served->expected > 0)
		str_clip(text, sizeof(text), "its node is down");
	else if (served_is_missing(served))
		str_clip(text, sizeof(text), "no backend has it");
	describe_service(data, served, text);
	rows -= 1 + grid_count_rows(text, grid->width - TABLE_VIEW_FIRST);
	str_clip(title, sizeof(title), served->name);
	if (served->expected > 1)
		shown = draw_replicas(data, ui, served, grid, y + 1,
		    MAX(rows, 1));
	if (served->expected == 1 && replica != NULL)
		str_add(title, sizeof(title), " on %s/%s", replica->node,
		    replica->backend);
	else if (shown > 0 && shown < served->expected)
		str_add(title, sizeof(title), ", %d of %d backends", shown,
		    served->expected);
	grid_rule(grid, y, title);
	y += 1 + shown;
	y += grid_paragraph(grid, y, TABLE_VIEW_FIRST, end - y,
	    grid->width - TABLE_VIEW_FIRST, ROLE_TEXT, text);
	if (end - y >= REQUESTS_LEAST)
		draw_results(data, served,
		    (struct panel){y, 0, end - y, grid->width}, grid);
}
