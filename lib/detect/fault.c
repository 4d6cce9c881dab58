#include <fnmatch.h>
#include <string.h>

#include "detect/fault.h"
#include "lib/str.h"

static const struct fault_kind kinds[] = {
#define FAULT(NAME, number, name, TYPE, SCOPE, SEVERITY, confirm_ms,	\
    clear_ms, watch, page, help)					\
	{ FAULT_##NAME, name,						\
	    DROVER_METRIC_SCOPE_##SCOPE, DROVER_SEVERITY_##SEVERITY,	\
	    confirm_ms, clear_ms, page, help },
#include <drover/tables/faults.def>
#undef FAULT
};

const struct fault_kind *
fault_kind_find(unsigned int number)
{
	size_t i;

	/* Fast path, valid while the class numbers have no gaps. */
	if (number >= 1 && number <= FAULT_CLASSES &&
	    kinds[number - 1].number == number)
		return &kinds[number - 1];
	for (i = 0; i < FAULT_CLASSES; i++)
		if (kinds[i].number == number)
			return &kinds[i];
	return NULL;
}

int64_t
fault_class_level(int64_t number)
{
	static const struct {
		int64_t	number, level;
	} added[] = {
#define FAULT(...)
#define FAULT_SINCE(NAME, level)	{ FAULT_##NAME, (level) },
#include <drover/tables/faults.def>
#undef FAULT
		{ 0, 0 }
	};
	size_t i = 0;

	while (added[i].number != 0 && added[i].number != number)
		i++;
	return added[i].level;
}

const struct fault_kind *
fault_kind_by_name(const char *name)
{
	size_t i;

	for (i = 0; i < FAULT_CLASSES; i++)
		if (strcmp(kinds[i].name, name) == 0)
			return &kinds[i];
	return NULL;
}

const struct fault_kind *
fault_kind_at(size_t i)
{
	return i < FAULT_CLASSES ? &kinds[i] : NULL;
}

bool
fault_kind_is_predicted(unsigned int number)
{
	const struct fault_kind *kind = fault_kind_find(number);

	return kind != NULL && str_has_prefix(kind->name, "predicted.");
}

bool
fault_kind_is_placement(int64_t number)
{
	return number == FAULT_PLACEMENT_SHORT ||
	    number == FAULT_PLACEMENT_IDLE || number == FAULT_PLACEMENT_UNMET;
}

bool
fault_kind_is_nodeless(int64_t number)
{
#define FAULT(...)
#define FAULT_NODELESS(NAME)						\
	if (number == FAULT_##NAME)					\
		return true;
#include <drover/tables/faults.def>
#undef FAULT
	return false;
}

bool
fault_kind_is_routine(int64_t number)
{
	return fault_kind_is_placement(number) || number == FAULT_TUNE_TRIAL ||
	    number == FAULT_NODE_IDLE;
}

bool
fault_kind_is_boot(int64_t number)
{
	return number == FAULT_NODE_CRASH || number == FAULT_NODE_BOOT;
}

bool
fault_class_matches(const char *pattern, const char *class)
{
	return fnmatch(pattern, class, 0) == 0 ||
	    (strcmp(class, fault_kind_find(FAULT_NODE_ISOLATED)->name) == 0 &&
	    fnmatch(pattern, fault_kind_find(FAULT_NODE_DOWN)->name, 0) == 0);
}
