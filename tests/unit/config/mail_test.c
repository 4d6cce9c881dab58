/* Check how lists of mail addresses are read. */
#include <stdio.h>
#include <string.h>

#include "../suite.h"
#include "config/config.h"
#include "lib/util.h"

static void
separators_become_commas(void)
{
	static const char *const lists[][2] = {
		{ "a@x, b@x", "a@x, b@x" },
		{ "a@x; b@x", "a@x, b@x" },
		{ "a@x b@x", "a@x,b@x" },
		{ "root ops", "root,ops" },
		{ "Ann Lee <a@x> Bo <b@x>", "Ann Lee <a@x>,Bo <b@x>" },
		{ "\"Lee; Ann\" <a@x>;b@x", "\"Lee; Ann\" <a@x>,b@x" },
		{ "a@x (on call) b@x", "a@x (on call),b@x" },
	};
	char text[256];

	for (size_t i = 0; i < ARRAY_SIZE(lists); i++) {
		struct config_errors errors = { 0 };
		struct config *config = NULL;

		snprintf(text, sizeof(text), "notify: [{name: a, mail: '%s'}]",
		    lists[i][0]);
		CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", text,
		    strlen(text), &errors), 0);
		CU_ASSERT_STRING_EQUAL(config->notify[0].mail, lists[i][1]);
		config_errors_free(&errors);
		config_free(config);
	}
}

static const struct suite_test tests[] = {
	{ "separators become commas", separators_become_commas },
};

SUITE_MAIN("config mail", tests)
