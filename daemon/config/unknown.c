#include <stdio.h>
#include <string.h>

#include "config/complain.h"
#include "config/schema.h"
#include "config/text.h"

#define QUOTED_BYTES	192
#define HINT_BYTES	288

/* State of the search for the valid key that is closest to an unknown one. */
struct name_search {
	const char	*key;
	const char	*nearest;
	unsigned int	 distance;
	char		 names[HINT_BYTES];
	size_t		 used;
};

static void
consider(struct name_search *search, const char *name)
{
	unsigned int distance = text_distance(search->key, name);

	/*
	 * On a tie, prefer the plural: "route" suggests "routes", not
	 * "router".
	 */
	if (distance < search->distance || (distance == search->distance &&
	    strncmp(search->key, name, strlen(search->key)) == 0 &&
	    strcmp(name + strlen(search->key), "s") == 0)) {
		search->distance = distance;
		search->nearest = name;
	}
	if (search->used < sizeof(search->names))
		search->used += (size_t)snprintf(search->names + search->used,
		    sizeof(search->names) - search->used, "%s%s",
		    search->used > 0 ? ", " : "", name);
}

/* Return the last component of a path if "section" is its parent, or NULL. */
static const char *
name_within(const char *path, const char *section)
{
	const char *point = strrchr(path, '.');
	size_t length = point != NULL ? (size_t)(point - path) : 0;

	if (strlen(section) != length || strncmp(path, section, length) != 0)
		return NULL;
	return point != NULL ? point + 1 : path;
}

static void
consider_section(struct name_search *search, const char *section)
{
	const char *name;
	size_t i;

	for (i = 0; i < CONFIG_PARAMETERS; i++)
		if (strcmp(config_parameters[i].section, section) == 0)
			consider(search, config_parameters[i].name);
	for (i = 0; i < CONFIG_MEMBERS; i++)
		if (strcmp(config_members[i].section, section) == 0)
			consider(search, config_members[i].name);
	for (i = 0; i < CONFIG_SECTIONS; i++) {
		name = name_within(config_sections[i].path, section);
		if (name != NULL)
			consider(search, name);
	}
	for (i = 0; section[0] == '\0' && i < CONFIG_LISTS; i++)
		consider(search, config_lists[i].name);
}

/* Return the only section that has this key, or NULL if none or several do. */
static const char *
find_section_of(const char *key)
{
	const char *home = NULL;
	size_t i;

	for (i = 0; i < CONFIG_PARAMETERS; i++) {
		if (strcmp(config_parameters[i].name, key) != 0)
			continue;
		if (home != NULL)
			return NULL;
		home = config_parameters[i].section;
	}
	return home;
}

void
complain_unknown(struct complaints *complaints, const struct mark *mark,
    const char *section, const char *key)
{
	struct name_search search = { .key = key, .distance = TEXT_UNLIKE };
	char hint[HINT_BYTES + 32], quoted[QUOTED_BYTES];
	const char *home = find_section_of(key);
	size_t likely = strlen(key) / 3;

	consider_section(&search, section);
	if (search.nearest != NULL && search.distance <= (likely < 1 ? 1 :
	    likely))
		snprintf(hint, sizeof(hint), "did you mean \"%s\"?",
		    search.nearest);
	else if (home != NULL)
		snprintf(hint, sizeof(hint), "it belongs under %s", home);
	else
		snprintf(hint, sizeof(hint), "allowed: %s", search.names);
	complain(complaints, mark, "unknown key %s%s%s; %s",
	    text_quote(key, strlen(key), quoted, sizeof(quoted)),
	    section[0] != '\0' ? " in " : "", section, hint);
}
