#include "text/stored/halt_label.h"

#include <string.h>

const char *
halt_label_skip(const char *reason)
{
	size_t length = strlen(HALT_LABEL);

	return strncmp(reason, HALT_LABEL, length) == 0 ? reason + length :
	    NULL;
}
