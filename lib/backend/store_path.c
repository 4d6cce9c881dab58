#include "backend/store_path.h"

#include <stdio.h>
#include <string.h>

#include "lib/str.h"

#define SPACES	" \t\n\v\f\r"
#define QUOTES	"\"'"

static void
trim_text(const char **text, size_t *length, const char *unwanted)
{
	while (*length > 0 && strchr(unwanted, (*text)[*length - 1]) != NULL)
		(*length)--;
	for (; *length > 0 && strchr(unwanted, **text) != NULL; (*length)--)
		(*text)++;
}

size_t
store_path_trim(const char **value)
{
	size_t length = *value != NULL ? strlen(*value) : 0;

	trim_text(value, &length, SPACES);
	trim_text(value, &length, QUOTES);
	return length;
}

bool
store_path_format(char *path, size_t size, const char *models, const char *home)
{
	size_t given = store_path_trim(&models);
	int error = -ENOENT;

	if (given > 0)
		error = str_build(path, size, "%.*s", (int)given, models);
	else if (home != NULL && home[0] != '\0')
		error = str_build(path, size, "%s%s.ollama/models", home,
		    str_has_suffix(home, "/") ? "" : "/");
	if (error == 0 && path[0] == '/')
		return true;
	path[0] = '\0';
	return false;
}

const char *
store_path_variable(const char *text, size_t length, const char *name,
    const char *fallback)
{
	size_t skip = strlen(name);

	for (const char *at = text; at < text + length; at += strlen(at) + 1)
		if (str_has_prefix(at, name) && at[skip] == '=')
			return at[skip + 1] != '\0' ? at + skip + 1 : fallback;
	return fallback;
}

bool
store_path_of_environment(char *path, size_t size, const char *text,
    size_t length, const char *home)
{
	return store_path_format(path, size,
	    store_path_variable(text, length, "OLLAMA_MODELS", NULL),
	    store_path_variable(text, length, "HOME", home));
}
