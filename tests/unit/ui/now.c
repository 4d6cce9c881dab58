/* The first screen of one machine with direct clients. */
#include <locale.h>
#include <stdlib.h>

#include "fixture_machine.h"
#include "tests/unit/suite.h"

static struct stage stage;

static void
scenes_have_their_health(void)
{
	setlocale(LC_ALL, "C.UTF-8");
	for (enum machine_scene i = 0; i < MACHINE_SCENES; i++) {
		machine_open(&stage, i, 80, 24, GLYPH_MODE_BRAILLE);
		CU_ASSERT_EQUAL(stage_row_of(&stage, i == MACHINE_BROKEN ?
		    "major" : "● ok"), 0);
		CU_ASSERT(stage_shows(&stage, "qwen3:14b"));
		stage_close(&stage);
	}
}

static const struct suite_test tests[] = {
	{"the scenes have their health", scenes_have_their_health},
};

SUITE_MAIN("ui-now", tests)
