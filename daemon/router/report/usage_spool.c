
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/clock.h"
#include "lib/file.h"
#include "lib/str.h"
#include "lib/util.h"
#include "process/grant.h"
#include "process/log.h"
#include "router/engine/router.h"
#include "router/engine/worker.h"
#include "router/report/access_log.h"

#define MINUTES_PER_DAY	1440

static void
add_record(struct json_writer *text, const struct usage_record *record)
{
	json_writer_text(text, text->length == 0 ? "[{\"day\":" : ",{\"day\":");
	json_writer_integer(text, record->minute / MINUTES_PER_DAY);
	json_writer_text(text, ",\"minute\":");
	json_writer_integer(text, record->minute);
	json_writer_text(text, record->keyed ? ",\"keyed\":1,\"key\":" :
	    ",\"key\":");
	json_writer_string(text, record->key);
	json_writer_text(text, ",\"model\":");
	json_writer_string(text, record->model);
#define COUNTER(name)							\
	json_writer_text(text, ",\"" #name "\":");			\
	json_writer_integer(text, record->name);
#include "store/usage_counters.def"
#undef COUNTER
	json_writer_text(text, "}");
}

/*
 * Prepare a file, and return false if there is nothing to write.  While an
 * earlier file cannot be written, the counters keep growing in the workers.
 */
static bool
collect_records(struct usage_spool *spool, struct router *router)
{
	struct map records;
	size_t i, j;

	if (spool->text.length > 0)
		return true;
	for (i = 0; i < router->worker_count; i++) {
		records = request_log_take_usage(&router->workers[i].journal);
		for (j = 0; j < records.size; j++) {
			if (records.at[j].item != NULL)
				add_record(&spool->text, records.at[j].item);
			free(records.at[j].item);
		}
		map_free(&records);
	}
	str_setf(spool->path, sizeof(spool->path), "%s/"
	    GRANT_USAGE "/%lld-%ld.json", router->options.state_directory,
	    (long long)clock_ns(CLOCK_REALTIME), (long)getpid());
	return spool->text.length > 0;
}

/*
 * Write the counters to a spool file, without syncing it. The core reads the
 * file a moment later and syncs the counters to disk itself.
 */
static void
write_file(uv_work_t *work)
{
	struct usage_spool *spool = container_of(work, struct usage_spool,
	    work);
	const struct file_piece pieces[] = {
		{ spool->text.bytes, spool->text.length }, { "]\n", 2 } };
	int error = file_replace(spool->path, 0644, pieces, ARRAY_SIZE(pieces),
	    FILE_UNSYNCED | FILE_SHARED);

	if (error == 0) {
		json_writer_free(&spool->text);
		spool->text = (struct json_writer){ 0 };
	} else if (error != spool->error)
		log_warnx("cannot write usage counters to %s: %s", spool->path,
		    strerror(-error));
	spool->error = error;
	spool->writing = false;
}

static void
on_written(uv_work_t *work, int status)
{
	(void)status;
	container_of(work, struct usage_spool, work)->queued = false;
}

void
usage_spool_flush(struct usage_spool *spool, struct router *router,
    uv_loop_t *loop)
{
	if (spool->queued || !collect_records(spool, router))
		return;
	spool->writing = spool->queued = true;
	(void)uv_queue_work(loop, &spool->work, write_file, on_written);
}

void
usage_spool_finish(struct usage_spool *spool, struct router *router)
{
	if (spool->queued && uv_cancel((uv_req_t *)&spool->work) != 0)
		while (spool->writing)
			uv_sleep(1);
	do {
		if (!collect_records(spool, router))
			break;
		write_file(&spool->work);
	} while (spool->error == 0);
}
