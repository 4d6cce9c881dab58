/* The figures that the short list of requests cannot give. */
#include <locale.h>
#include <math.h>

#include "fixture.h"
#include "fixture_machine.h"
#include "tests/unit/suite.h"

#define SEE(text)	CU_ASSERT(stage_row_of(&stage, text) >= 0)

static struct stage stage;

static void
begin(enum machine_scene scene)
{
	setlocale(LC_ALL, "C.UTF-8");
	machine_open(&stage, scene, 160, 48, GLYPH_MODE_BRAILLE);
}

static void
refresh(void)
{
	data_note(&stage.data);
	stage_draw(&stage);
}

static void
header_counts_unlisted_requests(void)
{
	struct drover_request_row row = {.model = "qwen3:14b", .node = "n1",
		.state = DROVER_REQUEST_STATE_RUNNING, .attempts = NAN};
	struct drover_bypass_row *bypass;

	begin(MACHINE_IDLE);
	bypass = (void *)data_row(&stage.data, DROVER_TABLE_BYPASS, 0);
	for (row.id[0] = 'a'; row.id[0] < 'a' + 8; row.id[0]++)
		model_add(&stage.data, DROVER_TABLE_REQUEST, &row);
	bypass->running = 40;
	refresh();
	SEE("running 40 ");
	bypass->omits_running = true;
	refresh();
	SEE("running 40+");
	/* An older node only lists its requests. */
	bypass->omits_running = false;
	bypass->running = NAN;
	refresh();
	SEE("running 8+");
	stage_close(&stage);
}

static void
count_from_full_list_is_a_minimum(void)
{
	struct drover_request_row row = {.model = "qwen3:14b", .node = "n1",
		.state = DROVER_REQUEST_STATE_REFUSED, .status = 400,
		.endpoint = "/api/chat", .started = FIXTURE_NOW_NS};

	begin(MACHINE_IDLE);
	stage.data.table[DROVER_TABLE_REQUEST].slots = 0;
	for (row.id[0] = 'a'; row.id[0] < 'a' + 15; row.id[0]++)
		model_add(&stage.data, DROVER_TABLE_REQUEST, &row);
	refresh();
	SEE("15 rejected");
	model_add(&stage.data, DROVER_TABLE_REQUEST, &row);
	refresh();
	SEE("16+ rejected");
	stage_close(&stage);
}

static void
stalled_stream_has_no_speed(void)
{
	struct drover_request_row row = {.model = "qwen3:14b", .tokens = 900,
		.state = DROVER_REQUEST_STATE_RUNNING, .duration = 90000};

	begin(MACHINE_BUSY);
	CU_ASSERT(request_current_speed(&stage.data, &row) > 0);
	row.cause = DROVER_DELAY_LOAD;
	row.cause_time = 30000;
	CU_ASSERT(request_current_speed(&stage.data, &row) > 0);
	row.cause = DROVER_DELAY_UNKNOWN;
	CU_ASSERT(isnan(request_current_speed(&stage.data, &row)));
	stage_close(&stage);
}

static const struct suite_test tests[] = {
	{ "the header counts unlisted requests",
	    header_counts_unlisted_requests },
	{ "a count from a full list is a minimum",
	    count_from_full_list_is_a_minimum },
	{ "a stalled routed stream has no speed", stalled_stream_has_no_speed },
};

SUITE_MAIN("ui-minimums", tests)
