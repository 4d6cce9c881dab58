/* The labelled parts at the top of the Fault screen. */

#include <string.h>

#include "lib/str.h"
#include "lib/util.h"
#include "status/incidents.h"
#include "status/status.h"
#include "view/fault_panels.h"

#define LABEL_WIDTH	10
#define FAULTS_BYTES	512
#define FAULTS_NAMED	3

struct labelled_part {
	const char	*label;
	const char	*text;
	/* Parts with a lower rank get their rows first. */
	int		 rank;
	int		 rows;
};

static void
name_faults(const struct ui_data *data, const struct drover_fault_row *fault,
    char text[FAULTS_BYTES])
{
	int count = 0;

	str_fmt(text, FAULTS_BYTES, "F%lld %s of %s%s%s", (long long)fault->id,
	    fault->class, fault->target, fault->device[0] != '\0' ? " " : "",
	    fault->device);
	if (fault->cause != 0 && fault_incident_id(fault) != fault->id)
		str_add(text, FAULTS_BYTES, ", caused by F%lld",
		    (long long)fault->cause);
	if (fault->group != 0)
		str_add(text, FAULTS_BYTES, ", in G%lld",
		    (long long)fault->group);
	ROW_EACH(other, data, fault)
		if (other != fault && fault_incident_id(other) ==
		    fault_incident_id(fault) && ++count <= FAULTS_NAMED)
			str_add(text, FAULTS_BYTES, "; F%lld %s",
			    (long long)other->id, other->class);
	if (count > FAULTS_NAMED)
		str_add(text, FAULTS_BYTES, " and %d more",
		    count - FAULTS_NAMED);
}

/* Give every part one row, and then the rest of the rows that it needs. */
static int
share_rows(struct labelled_part *parts, int count, int width, int limit)
{
	int used = 0, wanted;

	for (int turn = 0; turn < 2 * count; turn++)
		for (int i = 0; i < count; i++) {
			if (parts[i].rank != turn % count)
				continue;
			wanted = grid_count_rows(parts[i].text, width);
			wanted = turn < count ? MIN(wanted, 1) :
			    wanted - parts[i].rows;
			wanted = MIN(wanted, limit - used);
			parts[i].rows += wanted;
			used += wanted;
		}
	return used;
}

int
fault_summary_draw(const struct ui_data *data,
    const struct drover_fault_row *fault, struct panel area, struct grid *grid)
{
	struct fault_details details;
	char faults[FAULTS_BYTES];
	struct labelled_part parts[] = {
		{"Cause", details.cause, 0, 0},
		{"Detail", details.detail, 2, 0},
		{"Symptom", details.symptom, 3, 0},
		{"Evidence", details.evidence, 5, 0},
		{"Action", fault_text_action(fault), 1, 0},
		{"Faults", faults, 4, 0}
	};
	int width = area.width - LABEL_WIDTH, used;

	fault_text_details(&details, fault);
	name_faults(data, fault, faults);
	used = share_rows(parts, (int)ARRAY_SIZE(parts), width, area.height);
	for (size_t i = 0; grid != NULL && i < ARRAY_SIZE(parts); i++) {
		if (parts[i].rows == 0)
			continue;
		grid_text(grid, area.y, area.x, LABEL_WIDTH, ROLE_DIM,
		    parts[i].label);
		grid_paragraph(grid, area.y, area.x + LABEL_WIDTH,
		    parts[i].rows, width, ROLE_TEXT, parts[i].text);
		area.y += parts[i].rows;
	}
	return used;
}
