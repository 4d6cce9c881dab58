#include "tests/fuzz/definition.h"

#include <stdlib.h>

#include "effector/settings/server_state.h"
#include "lib/json_get.h"
#include "tests/fuzz/support.h"

/* Only the listed settings have a value, and only in the expected form. */
static void
check_set(json_t *set)
{
	const struct server_setting *setting;
	const char *key, *value;
	json_t *item;

	json_object_foreach(set, key, item) {
		value = json_get_string(item, "value");
		REQUIRE(value != NULL && strlen(value) < SETTING_VALUE_BYTES);
		REQUIRE(strlen(key) < SETTING_KEY_BYTES);
		REQUIRE(fuzz_is_line(settings_name(key)));
		if (json_get_flag(item, "hidden") || value[0] == '\0')
			continue;
		setting = settings_lookup(key);
		REQUIRE(setting != NULL &&
		    settings_has_form(value, setting->form));
		REQUIRE(fuzz_is_line(value) && strpbrk(value, "\"'\\") == NULL);
	}
}

static size_t
count_changes(const json_t *former, const json_t *present)
{
	struct server_change changes[SERVER_CHANGES_MAX];
	size_t count = server_change_list(former, present, 0, changes, NULL);

	REQUIRE(count <= SERVER_CHANGES_MAX);
	for (size_t i = 0; i < count; i++)
		REQUIRE(IS_TERMINATED(changes[i].name) &&
		    IS_TERMINATED(changes[i].text));
	return count;
}

void
definition_check(const json_t *state)
{
	char *text = json_dumps(state, JSON_COMPACT);
	json_t *empty = json_pack("{s:{}, s:{}}", STATE_DEFINITION,
	    STATE_QUOTAS), *accepted = json_object(), *recorded;

	check_set(json_object_get(state, STATE_DEFINITION));
	check_set(json_object_get(state, STATE_QUOTAS));
	REQUIRE(text != NULL);
	recorded = json_loads(text, 0, NULL);
	REQUIRE(json_equal(recorded, state));
	REQUIRE(count_changes(recorded, state) == 0);
	/* If root refused a set, the diagnosis would lose all its settings. */
	server_definition_accept(accepted, recorded);
	REQUIRE(json_object_get(accepted, STATE_DEFINITION) ==
	    json_object_get(recorded, STATE_DEFINITION));
	REQUIRE(json_object_get(accepted, STATE_QUOTAS) ==
	    json_object_get(recorded, STATE_QUOTAS));
	(void)count_changes(empty, state);
	(void)count_changes(state, empty);
	json_decref(accepted);
	json_decref(recorded);
	json_decref(empty);
	free(text);
}
