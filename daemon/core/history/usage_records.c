#include "core/history/usage_records.h"

#include <limits.h>
#include <string.h>

#include "core/cluster/usage_sync.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "lib/str.h"
#include "process/grant.h"

static bool
write_text(const char *directory, const char *source, const char *text)
{
	char path[PATH_MAX];

	str_setf(path, sizeof(path), "%s/%lld-%s.json", directory,
	    (long long)clock_ns(CLOCK_REALTIME), source);
	return file_replace(path, 0600, &(struct file_piece){ text,
	    strlen(text) }, 1, FILE_UNSYNCED) == 0;
}

void
usage_records_write(json_t **records, const char *state_directory,
    const char *source)
{
	const char *recent = usage_sync_recent_directory();
	json_t *list = json_array(), *record;
	char spool[PATH_MAX], *text;
	const char *id;

	json_object_foreach(*records, id, record)
		json_array_append(list, record);
	text = json_dumps(list, JSON_COMPACT);
	str_setf(spool, sizeof(spool), "%s/" GRANT_USAGE, state_directory);
	if (text != NULL &&
	    ((recent != NULL && write_text(recent, source, text)) ||
	    write_text(spool, source, text))) {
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
	const char *recent = usage_sync_recent_directory();
	char spool[PATH_MAX];

	while (request_batch_seal(batch)) {
		if (recent != NULL && request_batch_write(batch, recent) == 0)
			continue;
		str_setf(spool, sizeof(spool), "%s/" GRANT_USAGE,
		    state_directory);
		if (request_batch_write(batch, spool) != 0)
			break;
	}
}
