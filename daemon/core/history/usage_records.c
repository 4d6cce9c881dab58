#include "core/history/usage_records.h"

#include <limits.h>
#include <string.h>

#include "core/cluster/usage_sync.h"
#include "lib/file.h"
#include "lib/str.h"
#include "process/grant.h"

void
usage_records_write(json_t **records, struct usage_file *file,
    const char *state_directory, const char *source)
{
	json_t *list = json_array(), *record;
	char spool[PATH_MAX], *text;
	const char *id;

	json_object_foreach(*records, id, record)
		json_array_append(list, record);
	text = json_dumps(list, JSON_COMPACT);
	str_setf(spool, sizeof(spool), "%s/" GRANT_USAGE, state_directory);
	file->prefers_recent = usage_sync_is_current();
	if (text != NULL && usage_file_write(file, spool,
	    usage_sync_recent_directory(), source,
	    &(struct file_piece){ text, strlen(text) }, 1) == 0) {
		json_decref(*records);
		*records = NULL;
	}
	json_decref(list);
	free(text);
}

void
usage_records_write_requests(struct request_batch *batch,
    const char *state_directory, bool last)
{
	const char *recent = usage_sync_recent_directory();
	char spool[PATH_MAX];

	while (request_batch_seal(batch)) {
		if (usage_sync_is_current() &&
		    request_batch_write(batch, recent) == 0)
			continue;
		str_setf(spool, sizeof(spool), "%s/" GRANT_USAGE,
		    state_directory);
		if (request_batch_write(batch, spool) != 0 && (!last ||
		    recent == NULL || request_batch_write(batch, recent) != 0))
			break;
	}
}
