/*
 * Check the parsing of theme files, and their error messages.
 */
#include "draw/theme.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "input/input.h"
#include "stage.h"
#include "tests/unit/suite.h"

static struct stage stage;

static void
custom_colours_accepted(void)
{
	static const struct {
		const char	*line, *complaint;
	} lines[] = {
		{ "", NULL }, { "# mine", NULL },
		{ "trend green", NULL },
		{ "  Critical  WHITE on red bold\r\n", NULL },
		{ "major 208 underline", NULL },
		{ "majr red", "unknown theme element \"majr\"" },
		{ "major pink", "invalid colour \"pink\"" },
		{ "major 256", "invalid colour \"256\"" },
	};
	const struct look *look;
	char complaint[160];
	size_t i;

	theme_own_reset();
	for (i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
		complaint[0] = '\0';
		CU_ASSERT_EQUAL(theme_own_line(lines[i].line, complaint,
		    sizeof(complaint)), lines[i].complaint == NULL ? 0 :
		    -EINVAL);
		if (lines[i].complaint != NULL)
			CU_ASSERT_PTR_NOT_NULL(strstr(complaint,
			    lines[i].complaint));
	}
	look = theme_style(THEME_OWN, ROLE_TREND);
	CU_ASSERT(look->fg == 2 && look->bg == -1);
	look = theme_style(THEME_OWN, ROLE_CRITICAL);
	CU_ASSERT(look->fg == 7 && look->bg == 1);
	CU_ASSERT_EQUAL(look->attributes, LOOK_BOLD);
	look = theme_style(THEME_OWN, ROLE_MAJOR);
	CU_ASSERT(look->fg == 208 && look->attributes == LOOK_UNDERLINE);
	CU_ASSERT_EQUAL(theme_style(THEME_OWN, ROLE_HEAD)->fg,
	    theme_style(THEME_DEFAULT, ROLE_HEAD)->fg);
}

static void
missing_theme_rejected(void)
{
	stage_open(&stage, 80, 24, GLYPH_MODE_BLOCK);
	setenv("XDG_CONFIG_HOME", "/nowhere", 1);
	CU_ASSERT_NOT_EQUAL(command_run(&stage.ui, "theme own"), 0);
	CU_ASSERT_PTR_NOT_NULL(strstr(stage.ui.message.text,
	    "/nowhere/drover/theme: No such file"));
	CU_ASSERT_EQUAL(stage.ui.theme, THEME_DEFAULT);
	stage_close(&stage);
}

static const struct suite_test tests[] = {
	{ "custom colours are accepted", custom_colours_accepted },
	{ "a missing theme is rejected", missing_theme_rejected },
};

SUITE_MAIN("theme", tests)
