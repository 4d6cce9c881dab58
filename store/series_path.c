#include "lib/str.h"
#include "store/series_path.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "lib/hash.h"
#include "schedule/model_name.h"
#include "store/series_traffic.h"

#define NAME_BYTES	136

/*
 * All spellings of a model share a file.  The hash keeps names apart that
 * differ only in characters that are replaced.
 */
static void
name_model_file(const char *model, char name[NAME_BYTES])
{
	size_t length = model_name_core(&model), i;
	uint64_t hash = HASH_START;
	char safe[96] = "";
	int byte;

	for (i = 0; i < length && i < sizeof(safe) - 1; i++) {
		byte = (unsigned char)model[i];
		byte = byte < 0x80 ? tolower(byte) : byte;
		hash = hash_add(hash, (uint64_t)byte);
		safe[i] = (char)(byte < 0x80 && (isalnum(byte) || byte == '.') ?
		    byte : '-');
	}
	snprintf(name, NAME_BYTES, "model-%s-%08x", strcmp(model,
	    TRAFFIC_TOTAL) == 0 ? "all" : safe, (uint32_t)hash_mix(hash));
}

int
series_path(const char *directory, const char *node, const char *object,
    char *path, size_t size)
{
	char name[NAME_BYTES];
	size_t i;

	str_copy(name, sizeof(name), object);
	if (series_traffic_model(object) != NULL) {
		name_model_file(series_traffic_model(object), name);
		node = TRAFFIC_NODE;
	}
	for (i = 0; name[i] != '\0'; i++)
		if (strchr("/ \t:", name[i]) != NULL ||
		    (unsigned char)name[i] < ' ')
			name[i] = '-';
	return (size_t)snprintf(path, size, "%s/%s/%s.rrd", directory, node,
	    name) < size ? 0 : -ENAMETOOLONG;
}
