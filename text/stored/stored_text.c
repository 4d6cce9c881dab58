#include "stored/stored_text.h"

#include <stdio.h>

void
stored_copy(char *buffer, size_t size, const char *text)
{
	size_t length = text != NULL ? strnlen(text, size - 1) : 0;

	if (length > 0)
		memmove(buffer, text, length);
	buffer[length] = '\0';
}

void
stored_format(char *buffer, size_t size, const char *format, ...)
{
	va_list arguments;

	va_start(arguments, format);
	(void)vsnprintf(buffer, size, format, arguments);
	va_end(arguments);
}
