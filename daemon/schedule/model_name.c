#include <string.h>
#include <strings.h>

#include "schedule/model_name.h"

size_t
model_name_core(const char **name)
{
	static const char *const usual[] = {
		"registry.ollama.ai/", "library/" };
	static const char tag[] = ":latest";
	size_t i, length;

	for (i = 0; i < 2; i++) {
		length = strlen(usual[i]);
		if ((**name | ' ') == usual[i][0] &&
		    strncasecmp(*name, usual[i], length) == 0)
			*name += length;
	}
	length = strlen(*name);
	if (length >= sizeof(tag) &&
	    strcasecmp(*name + length - (sizeof(tag) - 1), tag) == 0)
		length -= sizeof(tag) - 1;
	return length;
}

bool
model_name_same(const char *one, const char *other)
{
	size_t length = model_name_core(&one);

	return model_name_core(&other) == length &&
	    strncasecmp(one, other, length) == 0;
}

int
model_name_compare(const char *one, const char *other)
{
	size_t left = model_name_core(&one), right = model_name_core(&other);
	int order = strncasecmp(one, other, left < right ? left : right);

	return order != 0 ? order : (left > right) - (left < right);
}
