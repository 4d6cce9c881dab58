#include "core/publish/fault_differences.h"

#include <string.h>

#include "detect/fault.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/model_name.h"
#include "text/difference_text.h"

#define SHOWN_MAX	3
/* A server may work for this long after the change that breaks it. */
#define DELAY_NS	(3600 * NS_PER_S)
/* A change can be noticed this long after the first symptom. */
#define NOTICED_NS	(120 * NS_PER_S)
/* These are added to the weight of a difference. */
#define FOR_UNTESTED	15
#define FOR_MODEL	15

static bool
is_on_node(const char *target, const char *node)
{
	size_t length = strcspn(target, "/");

	return strlen(node) == length && strncmp(target, node, length) == 0;
}

/* Return a positive number if the difference may bear on the fault. */
static int64_t
rate_difference(const struct drover_difference_row *row,
    const struct drover_fault_row *fault)
{
	const char *server = fault->server[0] != '\0' ? fault->server :
	    fault->target;
	char model[MODEL_BRIEF_BYTES];
	bool has_model;

	if (strcmp(row->node, fault->node) != 0 &&
	    !is_on_node(row->target, fault->node))
		return 0;
	if (strchr(server, '/') != NULL && strchr(row->target, '/') != NULL &&
	    strcmp(row->target, server) != 0)
		return 0;
	/* A diagnosis that blames one of these facts lists them all. */
	if (fault->change[0] != '\0' && str_lists_word(
	    "owner setting software other own", row->fact, strlen(row->fact)))
		return 0;
	/* It came after the fault, and a client has been served since. */
	if (row->since > fault->since + NOTICED_NS && row->served != 0)
		return 0;
	model_name_abbreviate(model, row->model);
	has_model = model[0] != '\0' && model_name_same(model, fault->device);
	/* An unused model says nothing about later faults of the others. */
	if ((row->served != 0 || (model[0] != '\0' && !has_model)) &&
	    MAX(row->since, row->served) < fault->since - DELAY_NS)
		return 0;
	return row->weight + (row->served == 0 ? FOR_UNTESTED : 0) +
	    (has_model ? FOR_MODEL : 0);
}

void
fault_differences_fill(struct drover_fault_row *fault,
    const struct table_image *differences, int64_t now_ns)
{
	const struct drover_difference_row *row, *best[SHOWN_MAX + 1] = { 0 };
	int64_t ratings[SHOWN_MAX + 1] = { 0 }, rating;
	char text[DIFFERENCE_TEXT_BYTES], *list = fault->differences;
	const struct fault_kind *kind = fault_kind_by_name(fault->class);
	size_t at;

	if (kind != NULL && fault_kind_is_nodeless(kind->number))
		return;
	TABLE_IMAGE_EACH(row, differences) {
		rating = rate_difference(row, fault);
		for (at = SHOWN_MAX; rating > 0 && at > 0 &&
		    (rating > ratings[at - 1] || (rating == ratings[at - 1] &&
		    row->since > best[at - 1]->since)); at--) {
			best[at] = best[at - 1];
			ratings[at] = ratings[at - 1];
		}
		best[at] = row;
		ratings[at] = rating;
	}
	for (at = 0; at < SHOWN_MAX && best[at] != NULL; at++)
		if (strlen(list) + strlen(difference_text(text, best[at],
		    fault->target, when_local, now_ns)) + strlen("; ") <
		    sizeof(fault->differences))
			str_add(list, sizeof(fault->differences), "%s%s",
			    list[0] != '\0' ? "; " : "", text);
}
