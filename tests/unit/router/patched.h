/* Helper that applies a JSON patch to a request body. */
#ifndef DROVER_TESTS_ROUTER_PATCHED_H
#define DROVER_TESTS_ROUTER_PATCHED_H

#include <stdio.h>

#include "../suite.h"
#include "lib/json_scan.h"

/*
 * Return body with the patch applied, if changed is true.  The result is valid
 * until the next call.
 */
static inline const char *
patched(const char *body, bool changed, const struct json_patch *patch)
{
	static char text[512];

	if (!changed) {
		CU_ASSERT_PTR_NULL(patch->text);
		return body;
	}
	snprintf(text, sizeof(text), "%.*s%s%s", (int)(patch->old.at - body),
	    body, patch->text, patch->old.at + patch->old.length);
	return text;
}

#endif
