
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

void
usage_spool_add(struct usage_spool *spool, const struct journal_ended *ended)
{
	int64_t now_ms = clock_ms(CLOCK_MONOTONIC);

	for (size_t i = 0; i < ended->count; i++)
		request_batch_add(&spool->requests, &ended->entries[i].row,
		    now_ms);
}

/* While an earlier file is unwritten, the workers keep the counters. */
static void
collect_records(struct usage_spool *spool, struct router *router)
{
	struct map records;
	size_t i, j;

	if (spool->text.length > 0)
		return;
	for (i = 0; i < router->worker_count; i++) {
		records = request_log_take_usage(&router->workers[i].journal);
		for (j = 0; j < records.size; j++) {
			if (records.at[j].item != NULL)
				add_record(&spool->text, records.at[j].item);
			free(records.at[j].item);
		}
		map_free(&records);
	}
}

/* Returns false if there is nothing to write. */
static bool
prepare_files(struct usage_spool *spool, struct router *router)
{
	collect_records(spool, router);
	str_setf(spool->directory, sizeof(spool->directory), "%s/" GRANT_USAGE,
	    router->options.state_directory);
	str_setf(spool->recent, sizeof(spool->recent), "%s/" GRANT_RECENT,
	    router->options.runtime_directory);
	usage_file_begin_run(spool->directory);
	return request_batch_seal(&spool->requests) || spool->text.length > 0;
}

static int
write_counters(struct usage_spool *spool)
{
	const struct file_piece pieces[] = {
		{ spool->text.bytes, spool->text.length }, { "]\n", 2 } };
	char source[24];
	int error;

	str_setf(source, sizeof(source), "%ld", (long)getpid());
	error = usage_file_write(&spool->file, spool->directory, spool->recent,
	    source, pieces, ARRAY_SIZE(pieces));
	if (error == 0) {
		json_writer_free(&spool->text);
		spool->text = (struct json_writer){ 0 };
	}
	return error;
}

/*
 * Write the files without syncing them.  The core reads them a moment later,
 * and syncs their content to disk itself.
 */
static void
write_files(uv_work_t *work)
{
	struct usage_spool *spool = container_of(work, struct usage_spool,
	    work);
	int error = spool->text.length > 0 ? write_counters(spool) : 0;

	if (error == 0)
		error = request_batch_write(&spool->requests, spool->directory);
	if (error != 0 && spool->file.last && spool->text.length == 0)
		error = request_batch_write(&spool->requests, spool->recent);
	if (error != 0 && error != spool->error)
		log_warnx("cannot write usage counters to %s: %s",
		    spool->directory, strerror(-error));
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
	if (spool->queued || !prepare_files(spool, router))
		return;
	spool->writing = spool->queued = true;
	(void)uv_queue_work(loop, &spool->work, write_files, on_written);
}

void
usage_spool_finish(struct usage_spool *spool, struct router *router)
{
	if (spool->queued && uv_cancel((uv_req_t *)&spool->work) != 0)
		while (spool->writing)
			uv_sleep(1);
	spool->file.last = true;
	do {
		if (!prepare_files(spool, router))
			break;
		write_files(&spool->work);
	} while (spool->error == 0);
	usage_file_end_run();
	request_batch_free(&spool->requests);
}
