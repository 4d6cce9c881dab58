/*
 * The built-in step disk.clean, which removes unused files from the model
 * store; see garbage.h.
 */
#include <string.h>

#include <drover/rows.h>

#include "backend/garbage.h"
#include "effector/builtin.h"
#include "rules/plan.h"

int
disk_clean(const struct builtin_case *asked)
{
	char text[sizeof(((struct drover_step_row *)NULL)->result)];
	struct garbage found;
	int error = garbage_find(asked->argument, true, &found);

	if (error != 0)
		return builtin_say(STEP_CODE_REFUSED, "nothing removed: cannot "
		    "read %s or one of its manifests: %s", asked->argument,
		    strerror(-error));
	garbage_format(&found, "removed", text, sizeof(text));
	return builtin_say(STEP_CODE_DONE, "%s", text);
}
