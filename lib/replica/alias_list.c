#include "replica/alias_list.h"

#include <string.h>

#include "replica/model_name.h"

#define HOSTED		"hosted:"
/* The model and route tables have space for names of this length. */
#define HOSTED_NAME_MAX	95

const char *
alias_list_name(const struct alias_list *list, size_t index)
{
	return list->names + list->at[index];
}

bool
alias_list_has(const struct alias_list *list, const char *model)
{
	size_t i;

	for (i = 0; i < list->count; i++)
		if (model_name_same(alias_list_name(list, i), model))
			return true;
	return false;
}

const char *
alias_hosted_part(const char *name)
{
	const char *prefix = HOSTED;

	(void)model_name_core(&name);
	for (; *prefix != '\0'; prefix++, name++)
		if (*name != *prefix &&
		    (*prefix == ':' || *name != *prefix - 'a' + 'A'))
			return NULL;
	return name;
}

/* Check a name that is about to be appended to the list. */
static const char *
check_name(const struct alias_list *list, const char *name, bool joined)
{
	const char *hosted = alias_hosted_part(name), *slash;

	if (alias_list_has(list, name))
		return "a model is listed twice";
	if ((hosted != NULL && joined) || (list->count > 0 &&
	    alias_hosted_part(alias_list_name(list, list->count - 1)) != NULL))
		return "a hosted model must be the last entry, and cannot be "
		    "joined with =";
	if (hosted == NULL)
		return NULL;
	slash = strchr(hosted, '/');
	if (slash == NULL || slash == hosted || slash[1] == '\0')
		return "expected a hosted model as hosted:BACKEND/MODEL";
	return strlen(name) > HOSTED_NAME_MAX ?
	    "a hosted entry can have at most 95 bytes" : NULL;
}

const char *
alias_list_parse(struct alias_list *list, const char *text)
{
	size_t length, used = 0;
	const char *why;
	bool joined;

	list->count = 0;
	for (text += strspn(text, " ,"); *text != '\0';
	    text += strspn(text, " ,")) {
		joined = *text == '=';
		if (joined)
			text += 1 + strspn(text + 1, " ");
		length = strcspn(text, " ,=");
		if (length == 0 || (joined && list->count == 0))
			return "expected a model name on each side of =";
		if (list->count == ALIAS_NAMES_MAX ||
		    used + length >= sizeof(list->names))
			return "expected at most 16 names and 511 bytes";
		memcpy(list->names + used, text, length);
		list->names[used + length] = '\0';
		why = check_name(list, list->names + used, joined);
		if (why != NULL)
			return why;
		list->at[list->count] = (uint16_t)used;
		list->rank[list->count] = list->count == 0 ? 0 :
		    (uint8_t)(list->rank[list->count - 1] + !joined);
		list->count++;
		used += length + 1;
		text += length;
	}
	return list->count == 0 ? "expected at least one model" : NULL;
}

void
alias_list_format(const struct alias_list *list, char text[ALIAS_LIST_BYTES])
{
	size_t i;

	for (i = 0; i < list->count; i++) {
		if (i > 0)
			text[list->at[i] - 1] =
			    list->rank[i] == list->rank[i - 1] ? '=' : ' ';
		memcpy(text + list->at[i], alias_list_name(list, i),
		    strlen(alias_list_name(list, i)) + 1);
	}
}
