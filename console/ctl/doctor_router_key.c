#include "doctor_router_key.h"

#include <stdio.h>
#include <string.h>

#include "lib/json_get.h"
#include "lib/str.h"

#define NAMES_MAX	4

struct name_list {
	char	text[NAMES_MAX * 66 + 16];
	size_t	count;
};

static void
add_name(struct name_list *list, const char *name)
{
	if (name == NULL || ++list->count > NAMES_MAX + 1)
		return;
	str_add(list->text, sizeof(list->text), "%s%s", list->text[0] != '\0' ?
	    ", " : "", CLIP(list->count > NAMES_MAX ? "..." : name, 64));
}

bool
router_key_find_problem(const json_t *answers,
    struct router_key_problem *problem)
{
	const json_t *keys = json_object_get(json_object_get(answers,
	    "cluster/status"), "shared_keys");
	struct name_list shared = { .count = 0 };
	const json_t *row;
	size_t i;

	json_array_foreach(keys, i, row)
		add_name(&shared, json_string_value(row));
	if (shared.count == 0)
		return false;
	str_fmt(problem->summary, sizeof(problem->summary), "the boundary "
	    "between router and core is open on %s: the cluster port accepts "
	    "the router's key", shared.text);
	str_fmt(problem->fix, sizeof(problem->fix), "upgrade and start every "
	    "node, and the keys are replaced automatically; see "
	    "drover-certificates(7)");
	return true;
}
