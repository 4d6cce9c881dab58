#include "core/faults/group_shared.h"

#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "core/publish/wording.h"
#include "detect/fault.h"
#include "detect/health/diagnosis.h"
#include "lib/str.h"
#include "lib/util.h"
#include "replica/model_name.h"

/* At most this many models of the first member are looked for on the others. */
#define MODELS_MAX	4

struct group_comparison {
	const struct fault_group	*group;
	const struct cluster_state	*state;
	struct table_image		*tables;
	/* The family that is closest to the root cause. */
	enum fault_family		 family;
	const struct row_fault		*first;
	size_t				 count;
};

/* Return one property of a fault, or "" if it is unknown. */
typedef const char *get_property(const struct group_comparison *,
		    const struct row_fault *);

static bool
is_compared(const struct group_comparison *pass, const struct row_fault *fault)
{
	enum fault_family family = fault_group_family(fault->class);

	/* After a power cut, servers fail outside the lost nodes' zone too. */
	return family == pass->family || (family == FAULT_FAMILY_SERVER &&
	    pass->family == FAULT_FAMILY_ABSENCE);
}

/* Return true if the fault concerns this backend, or its whole node. */
static bool
concerns(const struct row_fault *fault, const char *node, const char *backend)
{
	const char *slash;

	if (strcmp(fault->node, node) != 0)
		return false;
	slash = strchr(fault->target, '/');
	return slash == NULL || strcmp(slash + 1, backend) == 0;
}

static const char *
get_node(const struct group_comparison *pass, const struct row_fault *fault)
{
	(void)pass;
	return fault->node;
}

static const char *
get_zone(const struct group_comparison *pass, const struct row_fault *fault)
{
	const struct row_node *node = state_node(pass->state, fault->node);

	return node == NULL ? "" : node->zone;
}

static const char *
get_device(const struct group_comparison *pass, const struct row_fault *fault)
{
	(void)pass;
	return fault->device;
}

static const char *
get_cause(const struct group_comparison *pass, const struct row_fault *fault)
{
	const struct drover_fault_row *row = wording_find_row(
	    &pass->tables[DROVER_TABLE_FAULT], fault->id);

	return row == NULL || diagnosis_find(row->diagnosis) <=
	    DIAGNOSIS_UNKNOWN ? "" : row->diagnosis;
}

static const char *
get_version(const struct group_comparison *pass, const struct row_fault *fault)
{
	const struct drover_backend_row *row;

	if (strchr(fault->target, '/') == NULL)
		return "";
	TABLE_IMAGE_EACH(row, &pass->tables[DROVER_TABLE_BACKEND])
		if (concerns(fault, row->node, row->name))
			return row->version;
	return "";
}

/* Return the value if at least "least" members have it, and none differs. */
static const char *
find_common(const struct group_comparison *pass, get_property *get,
    size_t least)
{
	const char *common = "", *value;
	size_t count = 0;

	for (size_t i = 0; i < pass->group->count; i++) {
		if (!is_compared(pass, pass->group->members[i]))
			continue;
		value = get(pass, pass->group->members[i]);
		if (value[0] == '\0')
			continue;
		if (count++ > 0 && strcmp(value, common) != 0)
			return "";
		common = value;
	}
	return count >= least ? common : "";
}

/* Return the number of members that have the value, including the effects. */
static size_t
count_members(const struct group_comparison *pass, get_property *get,
    const char *value)
{
	size_t count = 0;

	for (size_t i = 0; i < pass->group->count; i++)
		count += strcmp(get(pass, pass->group->members[i]), value) == 0;
	return count;
}

/* A node can have the model on several backends, but counts only once. */
static bool
is_on_all_members(const struct group_comparison *pass, const char *model)
{
	bool *found = calloc(pass->group->count + 1, sizeof(*found));
	const struct drover_model_row *row;
	const struct row_fault *fault;
	size_t count = 0;

	if (found == NULL)
		return false;
	TABLE_IMAGE_EACH(row, &pass->tables[DROVER_TABLE_MODEL]) {
		if (!model_name_same(row->name, model))
			continue;
		for (size_t i = 0; i < pass->group->count; i++) {
			fault = pass->group->members[i];
			if (found[i] || !is_compared(pass, fault))
				continue;
			found[i] = concerns(fault, row->node, row->backend);
			count += found[i];
		}
	}
	free(found);
	return count == pass->count;
}

static const char *
find_common_model(const struct group_comparison *pass)
{
	const struct drover_model_row *row;
	size_t tried = 0;

	TABLE_IMAGE_EACH(row, &pass->tables[DROVER_TABLE_MODEL]) {
		if (row->state == DROVER_MODEL_STATE_STORED ||
		    !concerns(pass->first, row->node, row->backend))
			continue;
		if (is_on_all_members(pass, row->name))
			return row->name;
		if (++tried == MODELS_MAX)
			break;
	}
	return "";
}

/* Append "label value", unless the value is empty or does not fit. */
static void
append(char text[GROUP_SHARED_BYTES], const char *label, const char *value)
{
	const char *separator = text[0] != '\0' ? ", " : "";

	if (value[0] != '\0' && strlen(text) + strlen(separator) +
	    strlen(label) + strlen(value) < GROUP_SHARED_BYTES)
		str_add(text, GROUP_SHARED_BYTES, "%s%s%s", separator, label,
		    value);
}

/* Diagnoses arrive one by one, and some find nothing. */
static void
append_cause(char text[GROUP_SHARED_BYTES], const struct group_comparison *pass)
{
	const char *cause = find_common(pass, get_cause, pass->count / 2 + 1);
	size_t count = count_members(pass, get_cause, cause);
	char part[2 * GROUP_SHARED_BYTES];

	if (cause[0] != '\0' && count < pass->count) {
		str_fmt(part, sizeof(part), "%s in %zu of %zu", CLIP(cause, 48),
		    count, pass->count);
		cause = part;
	}
	append(text, "cause ", cause);
}

/* The effects of an outage can appear on any node. */
static void
append_place(char text[GROUP_SHARED_BYTES], const struct group_comparison *pass)
{
	const char *node = find_common(pass, get_node, pass->count);
	const char *zone = find_common(pass, get_zone, pass->count);
	size_t all = pass->group->count;

	if (node[0] != '\0')
		append(text, count_members(pass, get_node, node) == all ?
		    "node " : "origin on node ", node);
	else
		append(text, count_members(pass, get_zone, zone) == all ?
		    "zone " : "origin in zone ", zone);
}

void
group_shared_describe(const struct fault_group *group,
    const struct cluster_state *state, struct table_image *tables,
    char text[GROUP_SHARED_BYTES])
{
	struct group_comparison pass = { .group = group, .state = state,
		.tables = tables, .first = group->members[0] };

	for (size_t i = 1; i < group->count; i++)
		if (fault_group_family(group->members[i]->class) >
		    fault_group_family(pass.first->class))
			pass.first = group->members[i];
	pass.family = fault_group_family(pass.first->class);
	for (size_t i = 0; i < group->count; i++)
		pass.count += is_compared(&pass, group->members[i]);
	text[0] = '\0';
	append_cause(text, &pass);
	append_place(text, &pass);
	if (pass.family == FAULT_FAMILY_OTHER)
		append(text, "", find_common(&pass, get_device, pass.count));
	else if (pass.first->device[0] == '\0')
		append(text, "model ", find_common_model(&pass));
	else
		append(text, pass.first->class == FAULT_PEER_UNREACHABLE ? "" :
		    "model ", find_common(&pass, get_device, pass.count));
	append(text, "version ", find_common(&pass, get_version, pass.count));
}
