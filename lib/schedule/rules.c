#include "schedule/rules.h"

#ifdef DROVER_RULE_SWITCH
#include <err.h>
#include <stdlib.h>
#include <string.h>
#include <sysexits.h>

static bool is_off[RULE_COUNT];

static void
switch_off(const char *name, size_t length)
{
	static const char *const names[] = {
#define RULE(NAME, constants, program, case, description)	#NAME,
#include "schedule/rules.def"
#undef RULE
	};
	int i;

	for (i = 0; i < RULE_COUNT; i++)
		if (strlen(names[i]) == length &&
		    memcmp(names[i], name, length) == 0) {
			is_off[i] = true;
			return;
		}
	errx(EX_USAGE, "invalid DROVER_TEST_RULES_OFF \"%.*s\": expected a "
	    "name from lib/schedule/rules.def", (int)length, name);
}

static void __attribute__((constructor))
read_switches(void)
{
	const char *text = secure_getenv("DROVER_TEST_RULES_OFF");
	size_t length;

	while (text != NULL && *text != '\0') {
		length = strcspn(text, ",");
		switch_off(text, length);
		text += length + (text[length] == ',');
	}
}
#else
static const bool is_off[RULE_COUNT];
#endif

bool
rule_is_on(enum optional_rule rule)
{
	return !is_off[rule];
}
