/* Hexadecimal digit parsing for paths, chunk sizes and JSON. */
#ifndef DROVER_LIB_STR_H
#define DROVER_LIB_STR_H

/* Return the digit's value, or -1 if it is not a hexadecimal digit. */
static inline int
hex_digit(char c)
{
	if (c >= '0' && c <= '9')
		return c - '0';
	if (c >= 'a' && c <= 'f')
		return c - 'a' + 10;
	return c >= 'A' && c <= 'F' ? c - 'A' + 10 : -1;
}

#endif
