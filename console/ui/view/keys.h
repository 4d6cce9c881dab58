/* The key bindings, defined in tables/keys.def. */
#ifndef DROVER_UI_KEYS_H
#define DROVER_UI_KEYS_H

#include <stdbool.h>
#include <stdint.h>

#include "state/ui.h"

enum key {
#define KEY(NAME, keys, bar, screens, help, ...)	KEY_##NAME,
#include <drover/tables/keys.def>
#undef KEY
	KEYS
};

struct key_entry {
	const char	*keys;
	const char	*bar;
	const char	*screens;
	const char	*help;
	uint32_t	 codes[10];
};

extern const struct key_entry keys[KEYS];

/* Return the binding of a key code on a screen, or KEYS if there is none. */
enum key key_find(uint32_t code, enum screen screen);
bool	key_on_screen(enum key key, enum screen screen);
/* Return true if the key starts an action that changes the cluster. */
bool	key_acts(enum key key);
/* Return the screen that a key code selects, or SCREENS if there is none. */
enum screen key_screen(uint32_t code);

#endif
