#include "core/serving/service.h"

#include <ctype.h>

#include "schedule/model_name.h"

bool
wanted_name(const char *model, char name[ENTRY_NAME_MAX + 1])
{
	size_t length = model_name_core(&model), i;

	if (length > ENTRY_NAME_MAX)
		return false;
	for (i = 0; i < length; i++)
		name[i] = (char)tolower((unsigned char)model[i]);
	name[length] = '\0';
	return true;
}

const struct row_placement *
wanted_find(const struct cluster_state *shared, const char *model)
{
	char name[ENTRY_NAME_MAX + 1];

	return model_count(shared, ROW_TABLE_PLACEMENT) > 0 &&
	    wanted_name(model, name) ? model_placement(shared, name) : NULL;
}
