#include "core/history/usage_records.h"

#include <limits.h>
#include <string.h>

#include "lib/clock.h"
#include "lib/file.h"
#include "lib/str.h"
#include "process/grant.h"

void
usage_records_write(json_t **records, const char *state_directory,
    const char *source)
{
	json_t *list = json_array(), *record;
	char path[PATH_MAX], *text;
	const char *id;

	json_object_foreach(*records, id, record)
		json_array_append(list, record);
	text = json_dumps(list, JSON_COMPACT);
	str_setf(path, sizeof(path), "%s/" GRANT_USAGE "/%lld-%s.json",
	    state_directory, (long long)clock_ns(CLOCK_REALTIME), source);
	if (text != NULL && file_replace(path, 0600, &(struct file_piece){ text,
	    strlen(text) }, 1, FILE_UNSYNCED) == 0) {
		json_decref(*records);
		*records = NULL;
	}
	json_decref(list);
	free(text);
}

void
usage_records_write_requests(struct request_batch *batch,
    const char *state_directory)
{
	char spool[PATH_MAX];

	while (request_batch_seal(batch)) {
		str_setf(spool, sizeof(spool), "%s/" GRANT_USAGE,
		    state_directory);
		if (request_batch_write(batch, spool) != 0)
			break;
	}
}
