#include "tests/unit/core/repair_fixture.h"

#include <stdio.h>
#include <string.h>

#include "core/plan/restarting.h"
#include "lib/str.h"
#include "tests/unit/core/door.h"
#include "tests/unit/suite.h"

struct table_image requests;
char effects[256];
const char *refused, *cure;
int64_t step_flags;
bool held;
static struct effector_message reply;
static bool has_reply;

void
clear_findings(void)
{
	for (size_t i = 0; i < NODES; i++) {
		findings[i].standing_count = 0;
		findings[i].revision++;
	}
}

static void
run_effector(void *context, const char *node,
    const struct effector_message *message)
{
	(void)context;
	(void)node;
	if (message->type != EFFECTOR_DISPATCH &&
	    message->type != EFFECTOR_BEGUN)
		return;
	reply = *message;
	reply.type = EFFECTOR_BEGIN;
	reply.code = STEP_CODE_DONE;
	has_reply = true;
	if (message->type == EFFECTOR_DISPATCH)
		return;
	reply.type = EFFECTOR_RESULT;
	snprintf(effects + strlen(effects), sizeof(effects) - strlen(effects),
	    "%s ", message->op);
	step_flags = message->input.flags;
	held |= restarting_holds_requests(door.state, "n2", "n2/a", false,
	    door.now_ms);
	if (strcmp(message->op, refused) == 0) {
		reply.code = STEP_CODE_REFUSED;
		strcpy(reply.text, "refused");
	} else if (strcmp(message->op, cure) == 0) {
		clear_findings();
	}
}

void
publish_backend(const char *node, enum drover_backend_state state,
    double tokens)
{
	struct drover_backend_row row = { .name = "a", .state = (uint8_t)state,
		.kind = DROVER_BACKEND_KIND_OLLAMA, .slots_total = 4,
		.repair = DROVER_REPAIR_UNIT, .canary = DROVER_CANARY_OFF,
		.tokens = tokens };
	char key[TARGET_BYTES];

	str_clip(row.node, sizeof(row.node), node);
	target_of_backend(key, node, "a");
	healer_forget_rows(&healer);
	CU_ASSERT_EQUAL(table_image_name(&backends, key, &row), 0);
}

void
set_up(int64_t level, const char *policies)
{
	struct config_errors errors = { 0 };

	begin(level);
	config_free(config);
	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", policies,
	    strlen(policies), &errors), 0);
	healer.config = config;
	begin_image(&requests, DROVER_TABLE_REQUEST);
	healer.requests = &requests;
	healer.calls.send = run_effector;
	table_image_free(&backends);
	begin_image(&backends, DROVER_TABLE_BACKEND);
	publish_backend("n2", DROVER_BACKEND_STATE_UP, 0);
	add_replica("n2", "big", DROVER_MODEL_STATE_LOADED);
	effects[0] = '\0';
	refused = cure = "";
	has_reply = held = false;
}

void
tear_down(void)
{
	table_image_free(&requests);
	end();
}

void
advance(int64_t span_ms)
{
	for (; span_ms > 0; span_ms -= STEP_MS) {
		run(STEP_MS);
		if (!has_reply)
			continue;
		has_reply = false;
		healer_receive(&healer, "n2", &reply);
		door_commit();
	}
}

const struct row_plan *
last_plan(void)
{
	return plan_at(count_plans() - 1);
}

const struct row_fault *
only_fault(void)
{
	CU_ASSERT_EQUAL_FATAL(state_count(door.state, ROW_TABLE_FAULT), 1);
	return state_at(door.state, ROW_TABLE_FAULT, 0);
}

void
set_repair(const char *node, enum drover_repair repair)
{
	struct drover_backend_row *row;

	healer_forget_rows(&healer);
	TABLE_IMAGE_EACH(row, &backends)
		if (strcmp(row->node, node) == 0)
			row->repair = (uint8_t)repair;
}
