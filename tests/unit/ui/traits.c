/* Check the traits that decide how faults, plans and steps are presented. */
#include "lib/str.h"
#include "tests/unit/suite.h"
#include "traits.h"

/* Each list ends with a name that only a newer node would know. */
static const char *const classes[] = {
#define FAULT(NAME, number, name, ...)	name,
#include <drover/tables/faults.def>
	"node.future", NULL
};

static const char *const strategies[] = {
#define STRATEGY(NAME, number, name, ...)	name,
#include <drover/tables/strategies.def>
	"drill.future", NULL
};

static const char *const operations[] = {
#define OPERATION(NAME, number, name, ...)	name,
#include <drover/tables/operations.def>
	"model.future", NULL
};

/* Check that the condition holds for exactly the expected names. */
#define EXPECT(names, condition, expected) do {				\
	for (const char *const *name = names; *name != NULL; name++)	\
		CU_ASSERT_EQUAL(condition,				\
		    str_lists_word(expected, *name, strlen(*name)));	\
} while (0)

static void
classes_have_their_traits(void)
{
	EXPECT(classes, traits_class_has(*name, CLASS_NODE_LOST), "node.down");
	EXPECT(classes, traits_class_has(*name, CLASS_ANOMALY),
	    "unusual backend.unusual");
	EXPECT(classes, traits_class_is_absence(*name),
	    "node.down node.isolated");
}

static void
strategies_have_their_traits(void)
{
	EXPECT(strategies, traits_plan_waits(*name), "watch");
	EXPECT(strategies, traits_plan_observes_drill(*name), "drill.observe");
	EXPECT(strategies, traits_plan_has(*name, PLAN_DRILL),
	    "drill.kill drill.freeze drill.router drill.observe");
	CU_ASSERT(traits_plan_is_reversible("quarantine"));
	CU_ASSERT_FALSE(traits_plan_is_reversible("backend.restart"));
	CU_ASSERT_FALSE(traits_plan_is_reversible("drill.future"));
}

static void
operations_have_their_traits(void)
{
	EXPECT(operations, traits_step_has(*name, STEP_INTERRUPTS),
	    "backend.restart settings.restore node.fence");
	EXPECT(operations, traits_step_has(*name, STEP_AWAITS_IDLE),
	    "drain backend.settle");
}

static const struct suite_test tests[] = {
	{"classes have their traits", classes_have_their_traits},
	{"strategies have their traits", strategies_have_their_traits},
	{"operations have their traits", operations_have_their_traits},
};

SUITE_MAIN("ui-traits", tests)
