#include "draw/theme.h"
#include "lib/str.h"
#include "lib/util.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define SPACE		" \t\r\n"
#define COLOUR_NONE	(-2)

static const struct look looks[THEME_OWN][ROLES] = {
#define ROLE(NAME, name, fg, bg, look, safe_fg, safe_bg, safe_look,	\
    light_fg, light_bg, light_look, mono_look, help)			\
	[THEME_DEFAULT][ROLE_##NAME] = {fg, bg, LOOK_##look},		\
	[THEME_SAFE][ROLE_##NAME] = {safe_fg, safe_bg, LOOK_##safe_look}, \
	[THEME_LIGHT][ROLE_##NAME] = {light_fg, light_bg,		\
	    LOOK_##light_look},						\
	[THEME_MONO][ROLE_##NAME] = {-1, -1, LOOK_##mono_look},
#include "draw/roles.def"
#undef ROLE
};

static const char *const role_names[ROLES] = {
#define ROLE(NAME, name, ...)	name,
#include "draw/roles.def"
#undef ROLE
};

const char *const theme_names[THEMES] = {
#define THEME(NAME, name, help)	name,
#include "draw/themes.def"
#undef THEME
};

const char *const glyph_mode_names[GLYPH_MODE_COUNT] = {
#define GLYPH_MODE(NAME, name)	name,
	GLYPH_MODES(GLYPH_MODE)
#undef GLYPH_MODE
};

static struct look own[ROLES];

const struct look *
theme_style(enum theme theme, enum role role)
{
	return theme == THEME_OWN ? &own[role] : &looks[theme][role];
}

void
theme_own_reset(void)
{
	memcpy(own, looks[THEME_DEFAULT], sizeof(own));
}

/* Parse a colour name or number. Returns COLOUR_NONE if it is invalid. */
static short
parse_colour(const char *word)
{
	static const char *const names[] = { "default", "black", "red",
		"green", "yellow", "blue", "magenta", "cyan", "white",
		"grey", "bright-red", "bright-green", "bright-yellow",
		"bright-blue", "bright-magenta", "bright-cyan",
		"bright-white" };
	char *end;
	long number;
	size_t i;

	for (i = 0; i < ARRAY_SIZE(names); i++)
		if (strcasecmp(names[i], word) == 0)
			return (short)(i - 1);
	number = strtol(word, &end, 10);
	return end == word || *end != '\0' || number < 0 || number > 255 ?
	    COLOUR_NONE : (short)number;
}

static unsigned int
parse_attribute(const char *word)
{
	return strcasecmp(word, "bold") == 0 ? LOOK_BOLD :
	    strcasecmp(word, "dim") == 0 ? LOOK_DIM :
	    strcasecmp(word, "reverse") == 0 ? LOOK_REVERSE :
	    strcasecmp(word, "underline") == 0 ? LOOK_UNDERLINE : LOOK_NONE;
}

int
theme_own_line(const char *line, char *diagnostic, size_t size)
{
	struct look look = { -1, -1, LOOK_NONE };
	char copy[256], *rest = copy, *word;
	short *colour = &look.fg;
	int role;

	if (str_copy(copy, sizeof(copy), line) != 0) {
		str_fmt(diagnostic, size, "a line has at most %zu bytes",
		    sizeof(copy) - 1);
		return -EINVAL;
	}
	word = strtok_r(copy, SPACE, &rest);
	if (word == NULL || *word == '#')
		return 0;
	for (role = 0; role < ROLES; role++)
		if (strcasecmp(role_names[role], word) == 0)
			break;
	if (role == ROLES) {
		str_fmt(diagnostic, size,
		    "unknown theme element \"%s\"; see drover(1)",
		    CLIP(word, 40));
		return -EINVAL;
	}
	while ((word = strtok_r(NULL, SPACE, &rest)) != NULL) {
		if (strcasecmp(word, "on") == 0) {
			colour = &look.bg;
		} else if (parse_attribute(word) != LOOK_NONE) {
			look.attributes |= parse_attribute(word);
		} else if ((*colour = parse_colour(word)) == COLOUR_NONE) {
			str_fmt(diagnostic, size, "invalid colour \"%s\": "
			    "expected a name or a number up to 255",
			    CLIP(word, 40));
			return -EINVAL;
		}
	}
	own[role] = look;
	return 0;
}
