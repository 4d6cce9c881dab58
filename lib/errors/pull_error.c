#include "errors/pull_error.h"

#include <string.h>

static const struct pull_error_row rows[PULL_ERRORS] = {
	[PULL_ERROR_NONE] = { .name = "" },
#define PULL_ERROR(NAME, name, CAUSE, summary, advice, ...)		\
	[PULL_ERROR_##NAME] = { name, DIAGNOSIS_##CAUSE, summary,	\
		advice, (const char *const[]){ __VA_ARGS__, NULL } },
#include "errors/pull_errors.def"
#undef PULL_ERROR
};

const struct pull_error_row *
pull_error_get(enum pull_error error)
{
	return &rows[error];
}

enum pull_error
pull_error_match(const char *message)
{
	const char *const *phrase;

	for (int i = PULL_ERROR_NONE + 1; i < PULL_ERROR_OTHER; i++)
		for (phrase = rows[i].phrases; *phrase != NULL; phrase++)
			if (strstr(message, *phrase) != NULL)
				return (enum pull_error)i;
	return PULL_ERROR_OTHER;
}

enum pull_error
pull_error_find(const char *name)
{
	for (int i = 0; i < PULL_ERROR_OTHER; i++)
		if (strcmp(rows[i].name, name) == 0)
			return (enum pull_error)i;
	return PULL_ERROR_OTHER;
}
