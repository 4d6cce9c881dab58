#include "tls/certified_name.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>

#include "lib/file.h"
#include "lib/str.h"
#include "tls/base64url.h"

#define FILE_BYTES	8192
#define PEM_BEGIN	"-----BEGIN CERTIFICATE-----"
#define URI_SCHEME	"drover://"

/* Decode the first certificate, overwriting text.  Returns its size or < 0. */
static ssize_t
decode_certificate(char *text, unsigned char der[FILE_BYTES])
{
	const char *at = strstr(text, PEM_BEGIN);
	size_t length = 0;

	if (at == NULL)
		return -1;
	for (at += strlen(PEM_BEGIN); *at != '\0' && *at != '-'; at++) {
		if (*at == '+')
			text[length++] = '-';
		else if (*at == '/')
			text[length++] = '_';
		else if (strchr("=\r\n", *at) == NULL)
			text[length++] = *at;
	}
	return base64url_read(text, length, der, FILE_BYTES);
}

/* Find the URI described in identity.h.  The byte before it is its length. */
static bool
find_name(const unsigned char *der, size_t size, char name[64])
{
	const unsigned char *at = memmem(der + 1, size - 1, URI_SCHEME,
	    strlen(URI_SCHEME));
	char uri[UCHAR_MAX + 1] = "", found[64], excess;

	if (at == NULL || at[-1] > der + size - at)
		return false;
	memcpy(uri, at, at[-1]);
	if (sscanf(uri, URI_SCHEME "%*[^/]/%63[A-Za-z0-9._-]%c", found,
	    &excess) != 1 || found[0] == '.')
		return false;
	str_set(name, 64, found);
	return true;
}

static bool
read_name(const char *directory, const char *file, char name[64])
{
	char path[PATH_MAX], text[FILE_BYTES];
	unsigned char der[FILE_BYTES];
	ssize_t size;

	str_setf(path, sizeof(path), "%s/cluster/%s", directory, file);
	(void)file_read_text(path, O_NONBLOCK | O_NOFOLLOW, text, sizeof(text));
	size = decode_certificate(text, der);
	/* The file also contains the private key. */
	explicit_bzero(text, sizeof(text));
	return size > 0 && find_name(der, (size_t)size, name);
}

bool
certified_name_read(const char *state_directory, char name[64])
{
	return read_name(state_directory, "joining/node.pem", name) ||
	    read_name(state_directory, "node.pem", name);
}
