#include "tls/base64url.h"

#include <errno.h>

void
base64url_write(const unsigned char *bytes, size_t count, char *text)
{
	static const char digits[] = "ABCDEFGHIJKLMNOPQRSTUVWXYZ"
	    "abcdefghijklmnopqrstuvwxyz0123456789-_";
	unsigned int bits = 0, left = 0;
	size_t i;

	for (i = 0; i < count; i++) {
		bits = bits << 8 | bytes[i];
		for (left += 8; left >= 6; left -= 6)
			*text++ = digits[bits >> (left - 6) & 63];
	}
	if (left > 0)
		*text++ = digits[bits << (6 - left) & 63];
	*text = '\0';
}

static int
value_of(char digit)
{
	if (digit >= 'A' && digit <= 'Z')
		return digit - 'A';
	if (digit >= 'a' && digit <= 'z')
		return digit - 'a' + 26;
	if (digit >= '0' && digit <= '9')
		return digit - '0' + 52;
	return digit == '-' ? 62 : digit == '_' ? 63 : -1;
}

ssize_t
base64url_read(const char *text, size_t length, unsigned char *bytes,
    size_t capacity)
{
	unsigned int bits = 0, left = 0;
	size_t i, count = 0;
	int value;

	for (i = 0; i < length; i++) {
		value = value_of(text[i]);
		if (value < 0)
			return -EINVAL;
		bits = bits << 6 | (unsigned int)value;
		left += 6;
		if (left < 8)
			continue;
		if (count == capacity)
			return -EINVAL;
		left -= 8;
		bytes[count++] = (unsigned char)(bits >> left);
	}
	/* Leftover bits must be zero, and fewer than a whole digit. */
	return left < 6 && (bits & ((1U << left) - 1)) == 0 ?
	    (ssize_t)count : -EINVAL;
}
