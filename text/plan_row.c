#include "text/plan_row.h"

#include <math.h>
#include <stdio.h>
#include <string.h>

#include "lib/str.h"
#include "lib/util.h"

void
plan_row_add_guard(struct drover_plan_row *row, const char *name,
    const char *reason)
{
	char *names[] = { row->guard_1, row->guard_2, row->guard_3 };
	char *reasons[] = { row->guard_1_reason, row->guard_2_reason,
		row->guard_3_reason };
	size_t i;

	for (i = 0; i < ARRAY_SIZE(names); i++) {
		if (names[i][0] != '\0')
			continue;
		str_set(names[i], sizeof(row->guard_1), name);
		str_clip(reasons[i], sizeof(row->guard_1_reason), reason);
		return;
	}
}

bool
plan_row_get_guard(const struct drover_plan_row *row, size_t i,
    struct plan_row_guard *guard)
{
	const struct plan_row_guard guards[] = {
		{ row->guard_1, row->guard_1_reason },
		{ row->guard_2, row->guard_2_reason },
		{ row->guard_3, row->guard_3_reason },
	};

	if (i >= ARRAY_SIZE(guards) || guards[i].name[0] == '\0')
		return false;
	*guard = guards[i];
	return true;
}

static void
append_factor(char *text, size_t size, double factor, const char *label)
{
	if (fabs(factor - 1) > 0.0005)
		str_add(text, size, " x %.2f %s", factor, label);
}

void
plan_row_format_risk(const struct drover_plan_row *row,
    const char *novelty_label, char *text, size_t size)
{
	text[0] = '\0';
	if (isnan(row->risk_base))
		return;
	str_fmt(text, size, "%.0f", row->risk_base);
	append_factor(text, size, row->risk_scope, "scope");
	append_factor(text, size, row->risk_state, "state");
	append_factor(text, size, row->risk_novelty, novelty_label);
	append_factor(text, size, row->risk_trust, "trust");
}
