/*
 * Draw every screen at odd sizes.  The sanitizers find any access outside the
 * grid, which golden files of the usual sizes cannot.
 */
#include <locale.h>
#include <string.h>

#include "cluster.h"
#include "draw/key_code.h"
#include "fixture_machine.h"
#include "lib/str.h"
#include "lib/util.h"
#include "tests/unit/suite.h"

#define CONTROLS	"a\033[2Jb\r\n\xc2\x9b"

static const struct {
	int	width, height;
} sizes[] = {
	{20, 5}, {300, 5}, {21, 7}, {39, 9}, {73, 13}, {20, 17}, {121, 21},
	{20, 100}, {161, 35}, {300, 100},
};

static bool
has_control_character(const struct grid *grid)
{
	for (int i = 0; i < grid->width * grid->height; i++) {
		uint32_t code = grid->cells[i].code;

		/* 0 is the right half of a wide character. */
		if ((code > 0 && code < ' ') || (code >= 0x7f && code < 0xa0))
			return true;
	}
	return false;
}

/* Put control characters into the texts that clients and servers supply. */
static void
add_controls(struct stage *stage)
{
	ROW_EACH(row, &stage->data, request) {
		struct drover_request_row *request = (void *)row;

		str_set(request->key, sizeof(request->key), CONTROLS);
		str_set(request->why, sizeof(request->why), CONTROLS);
	}
	ROW_EACH(row, &stage->data, fault) {
		struct drover_fault_row *fault = (void *)row;

		str_set(fault->text, sizeof(fault->text), CONTROLS);
		stage->ui.fault.id = fault->id;
	}
}

static void
draw_screens(struct stage *stage)
{
	add_controls(stage);
	for (size_t i = 0; i < ARRAY_SIZE(sizes) * SCREENS; i++) {
		stage->ui.width = sizes[i / SCREENS].width;
		stage->ui.height = sizes[i / SCREENS].height;
		stage->ui.screen = (enum screen)(i % SCREENS);
		stage_draw(stage);
		CU_ASSERT_FALSE(has_control_character(&stage->grid));
		stage_key(stage, i / SCREENS % 2 == 0 ? KEY_CODE_END :
		    KEY_CODE_HOME);
		CU_ASSERT_FALSE(has_control_character(&stage->grid));
		CU_ASSERT_FALSE(stage_shows(stage, "nan%"));
	}
	stage_close(stage);
}

static void
one_machine_fits_any_size(void)
{
	struct stage stage;

	setlocale(LC_CTYPE, "C.UTF-8");
	for (enum machine_scene scene = 0; scene < MACHINE_SCENES; scene++) {
		machine_open(&stage, scene, 80, 24, GLYPH_MODE_BLOCK);
		if (scene == MACHINE_IDLE)
			machine_remove_gpu(&stage);
		draw_screens(&stage);
	}
}

static void
cluster_fits_any_size(void)
{
	struct stage stage;

	setlocale(LC_CTYPE, "C.UTF-8");
	stage_open(&stage, 80, 24, GLYPH_MODE_BLOCK);
	draw_screens(&stage);
	cluster_open(&stage, 80, 24, GLYPH_MODE_ASCII);
	draw_screens(&stage);
}

static const struct suite_test tests[] = {
	{"one machine fits any size", one_machine_fits_any_size},
	{"a cluster fits any size", cluster_fits_any_size},
};

SUITE_MAIN("ui-sizes", tests)
