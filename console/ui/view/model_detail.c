/* The panel of the Models screen that describes the selected model. */

#include <math.h>

#include "lib/str.h"
#include "lib/util.h"
#include "status/status.h"
#include "view/models.h"

#define TEXT_BYTES	512

static void __attribute__((format(printf, 2, 0)))
add_fact(char text[TEXT_BYTES], const char *format, const char *value)
{
	if (value[0] == '\0')
		return;
	if (text[0] != '\0')
		str_add(text, TEXT_BYTES, ", ");
	str_add(text, TEXT_BYTES, format, value);
}

static void
describe_files(const struct drover_model_row *row, char text[TEXT_BYTES])
{
	const struct {
		unsigned int	 support;
		const char	*word;
	} abilities[] = {{row->tools, "tools"}, {row->vision, "images"},
		{row->thinking, "reasoning"}, {row->embedding, "embeddings"}};

	add_fact(text, "%s parameters", row->parameters);
	add_fact(text, "%s", row->quantization);
	if (row->size > 0)
		add_fact(text, "%s on disk", FORMAT_SHORT(row->size,
		    UNIT_bytes));
	for (size_t i = 0; i < ARRAY_SIZE(abilities); i++)
		if (abilities[i].support == DROVER_SUPPORT_YES)
			add_fact(text, "%s", abilities[i].word);
}

static void
describe_service(const struct model_summary *served, char text[TEXT_BYTES])
{
	if (served->residence.is_loaded && served->residence.context > 0)
		add_fact(text, "context of %s tokens",
		    FORMAT_LONG(served->residence.context, UNIT_code));
	if (served->slots > 0)
		add_fact(text, served->slots > 1 ? "%s requests at a time" :
		    "%s request at a time",
		    FORMAT_SHORT(served->slots, UNIT_count));
	if (!isnan(served->ttft_p50))
		add_fact(text, "first token after %s",
		    FORMAT_SHORT(served->ttft_p50, UNIT_ms));
	if (served->failed > 0)
		add_fact(text, "%s failed",
		    FORMAT_SHORT(served->failed, UNIT_count));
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

void
model_detail_draw(const struct ui_data *data, const struct ui *ui,
    const struct model_summary *served, struct grid *grid, int y, int rows)
{
	const struct drover_model_row *replica = served_copy(served, data);
	char title[TEXT_BYTES], text[TEXT_BYTES] = "";
	int shown = 0;

	str_clip(title, sizeof(title), served->name);
	if (served->expected > 1)
		shown = draw_replicas(data, ui, served, grid, y + 1, rows - 2);
	if (served->expected == 1 && replica != NULL)
		str_add(title, sizeof(title), " on %s/%s", replica->node,
		    replica->backend);
	else if (shown > 0 && shown < served->expected)
		str_add(title, sizeof(title), ", %d of %d backends", shown,
		    served->expected);
	grid_rule(grid, y, title);
	if (replica != NULL)
		describe_files(replica, text);
	else if (served->expected > 0)
		str_clip(text, sizeof(text), "its node is down");
	else if (served_is_missing(served))
		str_clip(text, sizeof(text), "no backend has it");
	describe_service(served, text);
	grid_paragraph(grid, y + 1 + shown, TABLE_VIEW_FIRST, rows - 1 - shown,
	    grid->width - TABLE_VIEW_FIRST, ROLE_TEXT, text);
}
