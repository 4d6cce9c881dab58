/* The console must not act on, or look up, a part of a long name. */
#include <errno.h>

#include "fixture.h"
#include "input/input.h"
#include "lib/str.h"
#include "replica/model_name.h"
#include "rules/target.h"
#include "stage.h"
#include "status/status.h"
#include "tests/unit/suite.h"

static struct stage stage;

/* Return a prefix followed by zeros.  Each call overwrites the last result. */
static const char *
pad(const char *prefix, int zeros)
{
	static char text[PATH_MAX + 64];

	str_setf(text, sizeof(text), "%s%0*d", prefix, zeros, 0);
	return text;
}

static void
long_arguments_are_refused(void)
{
	static const char *const lines[] = { "dump /tmp/", "incident F",
		"filter ", "man ", "graph disk/" };

	for (size_t i = 0; i < sizeof(lines) / sizeof(lines[0]); i++) {
		stage_open(&stage, 120, 40, GLYPH_MODE_ASCII);
		CU_ASSERT_EQUAL(command_run(&stage.ui, pad(lines[i], 300)),
		    -EINVAL);
		CU_ASSERT_EQUAL(stage.ui.want, 0);
		stage_close(&stage);
	}
}

static void
long_node_is_not_another_node(void)
{
	stage_open(&stage, 120, 40, GLYPH_MODE_ASCII);
	ui_show_node(&stage.ui, pad("n", 63));
	CU_ASSERT_EQUAL(stage.ui.screen, SCREEN_NODES);
	CU_ASSERT(strstr(stage.ui.message.text, "at most 63 bytes") != NULL);
	ui_show_node(&stage.ui, pad("n", 62));
	CU_ASSERT_EQUAL(stage.ui.screen, SCREEN_NODE);
	stage_close(&stage);
}

static void
long_model_is_found(void)
{
	struct drover_model_row replica;

	stage_open(&stage, 120, 40, GLYPH_MODE_ASCII);
	fixture_model(&replica, 0, FIXTURE_NOW_NS);
	model_name_shorten(replica.name, pad("m", 150));
	model_add(&stage.data, DROVER_TABLE_MODEL, &replica);
	data_note(&stage.data);
	ui_show_model(&stage.ui, pad("m", 150));
	CU_ASSERT_PTR_NOT_NULL(serving_find(&stage.data.serving,
	    stage.ui.subject.model));
	CU_ASSERT_EQUAL(command_run(&stage.ui, pad("graph model/m", 150)), 0);
	CU_ASSERT_STRING_EQUAL(stage.ui.graph.curves[0].object +
	    strlen("model/"), replica.name);
	stage_close(&stage);
}

static void
long_backend_is_found_by_target(void)
{
	struct drover_step_row step = { .operation = "backend.restart" };
	const struct drover_step_row *steps[] = { &step };
	char target[TARGET_BYTES], text[PLAN_CUTS_BYTES];
	struct drover_backend_row backend;
	struct drover_fault_row fault;
	struct selection selection = { 0 };

	stage_open(&stage, 120, 40, GLYPH_MODE_ASCII);
	fixture_backend(&backend, 0);
	str_set(backend.name, sizeof(backend.name), pad("b", 62));
	backend.in_flight = 7;
	model_add(&stage.data, DROVER_TABLE_BACKEND, &backend);
	target_in_segment(target, backend.node, backend.name);
	fixture_fault(&fault, 0, FIXTURE_NOW_NS);
	str_set(fault.target, sizeof(fault.target), target);
	view_fault_about(&stage.data, &fault, &selection);
	CU_ASSERT_PTR_NOT_NULL(selection.backend);
	str_set(step.target, sizeof(step.target), target);
	CU_ASSERT(plan_cuts(&stage.data, steps, 1, text) &&
	    strchr(text, '7') != NULL);
	stage_close(&stage);
}

static void
long_directory_is_an_error(void)
{
	char path[PATH_MAX];

	setenv("XDG_CONFIG_HOME", pad("/", PATH_MAX), 1);
	CU_ASSERT_EQUAL(settings_token_path(path, sizeof(path), "lab"),
	    -ENAMETOOLONG);
	unsetenv("XDG_CONFIG_HOME");
}

static const struct suite_test tests[] = {
	{"long arguments are refused", long_arguments_are_refused},
	{"a long node name is not another node", long_node_is_not_another_node},
	{"a model is found by its long name", long_model_is_found},
	{"a backend is found by a shortened target",
	    long_backend_is_found_by_target},
	{"a long directory is an error", long_directory_is_an_error},
};

SUITE_MAIN("ui-long-names", tests)
