#include "fault_text.h"
#include "lib/str.h"

#include <stdio.h>
#include <string.h>

const char *
fault_text_format(char shown[FAULT_TEXT_BYTES], const char *text)
{
	const char *separator = strstr(text, FAULT_TEXT_SEPARATOR);

	if (separator == NULL)
		str_copy(shown, FAULT_TEXT_BYTES, text);
	else
		snprintf(shown, FAULT_TEXT_BYTES, "%.*s" FAULT_TEXT_SHOWN "%s",
		    (int)(separator - text), text,
		    separator + strlen(FAULT_TEXT_SEPARATOR));
	return shown;
}
