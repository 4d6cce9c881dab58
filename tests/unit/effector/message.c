/* Test that a step's input survives a cluster of mixed versions. */
#include <stdio.h>

#include <jansson.h>

#include "effector/message.h"
#include "lib/util.h"
#include "tests/unit/suite.h"

/* A node of release 0.18.0 reads and passes on only the member "argument". */
static void
message_passes_through_previous_release(void)
{
	static const struct {
		const char		*op, *argument;
		struct step_input	 input;
	} cases[] = {
		{ "model.unload", "a by-force", { "a", STEP_FORCE, 0 } },
		{ "drill.begin", "90 kill a", { "a", STEP_KILL, 90 } },
		{ "settings.restore", "offer=1f a b", { "a b", 0, 0x1f } },
		{ "settings.restore", "offer=1f", { "", 0, 0x1f } },
	};
	struct effector_message message = { .type = EFFECTOR_DISPATCH };
	char line[EFFECTOR_LINE_MAX];
	json_t *object;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		snprintf(message.op, sizeof(message.op), "%s", cases[i].op);
		message.input = cases[i].input;
		CU_ASSERT_FATAL(effector_message_write(&message, line,
		    sizeof(line)) > 0);
		object = json_loads(line, 0, NULL);
		CU_ASSERT_STRING_EQUAL(json_string_value(json_object_get(object,
		    "argument")), cases[i].argument);
		json_object_del(object, "operand");
		json_object_del(object, "flags");
		json_object_del(object, "number");
		CU_ASSERT_EQUAL(effector_message_read(&message, line,
		    json_dumpb(object, line, sizeof(line), 0)), 0);
		CU_ASSERT_STRING_EQUAL(message.input.operand,
		    cases[i].input.operand);
		CU_ASSERT_EQUAL(message.input.flags, cases[i].input.flags);
		CU_ASSERT_EQUAL(message.input.number, cases[i].input.number);
		json_decref(object);
	}
}

static const struct suite_test tests[] = {
	{ "a message passes through a node of the previous release",
	    message_passes_through_previous_release },
};

SUITE_MAIN("effector messages", tests)
