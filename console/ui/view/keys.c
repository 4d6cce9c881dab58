#include <string.h>

#include "view/view.h"

const struct key_entry keys[KEYS] = {
#define KEY(NAME, keys, bar, screens, help, ...)			\
	{keys, bar, screens, help, {__VA_ARGS__}},
#include <drover/tables/keys.def>
#undef KEY
};

bool
key_on_screen(enum key key, enum screen screen)
{
	const char *letters = keys[key].screens;
	bool named = strchr(letters, views[screen]->letter) != NULL;

	return *letters == '-' ? !named : named;
}

bool
key_acts(enum key key)
{
	return key == KEY_RESTART || key == KEY_START || key == KEY_LOAD ||
	    key == KEY_UNLOAD || key == KEY_COPY || key == KEY_WANT ||
	    key == KEY_PULL || key == KEY_DELETE ||
	    key == KEY_DRAIN || key == KEY_UNDRAIN || key == KEY_HOLD ||
	    key == KEY_LEAD || key == KEY_REMOVE || key == KEY_APPROVE ||
	    key == KEY_APPROVE_GROUP ||
	    key == KEY_REJECT || key == KEY_ROLLBACK || key == KEY_WRONG ||
	    key == KEY_INTENDED || key == KEY_CANCEL;
}

enum key
key_find(uint32_t code, enum screen screen)
{
	size_t i;
	int key;

	for (key = 0; key < KEYS; key++) {
		if (!key_on_screen((enum key)key, screen))
			continue;
		for (i = 0; i < 10 && keys[key].codes[i] != 0; i++)
			if (keys[key].codes[i] == code)
				return (enum key)key;
	}
	return key_screen(code) < SCREENS ? KEY_SCREEN : KEYS;
}
