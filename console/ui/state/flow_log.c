/* Show the end of a log in the dialog, and follow new lines. */

#include "lib/str.h"
#include "lib/json_get.h"
#include "request.h"
#include "state/flow.h"
#include "state/ui.h"

void
flow_show_log(struct ui *ui, json_t *response)
{
	const char *missing = json_get_text(response, "missing");
	bool is_first = ui->flow.line_count == 0;
	const json_t *line;
	size_t i;

	if (is_first)
		flow_add(ui, ROLE_DIM, "", "# %s%s",
		    json_get_text(response, "source"),
		    json_get_integer(response, "hidden") > 0 ?
		    "; :logs --polls also shows routine lines" : "");
	if (is_first && missing[0] != '\0')
		flow_add(ui, ROLE_DIM, "", "# incomplete: %s", missing);
	json_array_foreach(json_object_get(response, "lines"), i, line)
		if (json_is_string(line)) {
			/* A split line fills at least half of each part. */
			flow_make_room(ui, 1 + (int)(json_string_length(line) /
			    (sizeof(ui->flow.lines->text) / 2 - 1)));
			flow_add_text(ui, json_string_value(line));
		}
	if (str_copy(ui->flow.cursor, sizeof(ui->flow.cursor),
	    json_get_text(response, "cursor")) != 0)
		str_clip(ui->flow.note, sizeof(ui->flow.note),
		    "cannot follow the log: its position is too long");
}

void
flow_follow(struct ui *ui)
{
	struct flow *flow = &ui->flow;

	/* Skip this if the log was refused or a response is still pending. */
	if (flow->cursor[0] == '\0' || flow->following)
		return;
	str_set(flow->next, sizeof(flow->next), flow->action.target);
	if (verb_query(flow->next, "after", flow->cursor) != 0)
		return;
	flow->following = true;
	flow->number++;
	ui->want |= WANT_ASK;
}

/* After a failure, keep polling until droverd responds again. */
void
flow_followed(struct ui *ui, const struct flow_response *response,
    json_t *object)
{
	struct flow *flow = &ui->flow;

	flow->following = false;
	flow->note[0] = '\0';
	if (json_is_string(json_object_get(object, "cursor")))
		flow_show_log(ui, object);
	else
		str_fmt(flow->note, sizeof(flow->note), "log paused: %s",
		    CLIP(response->problem != NULL ? response->problem :
		    "droverd cannot read the log at the moment", 120));
}
