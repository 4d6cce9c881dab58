/*
 * droverctl backup: download the shared state, verify it, and only then give
 * the file its final name.
 */
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sqlite3.h>

#include "act.h"
#include "lib/output.h"
#include "lib/same_file.h"
#include "lib/str.h"
#include "lib/util.h"
#include "store/state.h"
#include "store/usage_db.h"
#include "text.h"

/*
 * Open the backup as droverd would, which verifies its pages, keys and rows,
 * then verify the audit hash chain. state_open() renames a damaged file, so
 * delete the renamed copy.
 */
static int
verify_backup(const char *path, int64_t *index, int64_t *rows)
{
	struct state_report report;
	struct state *state = NULL;
	int64_t term, first_bad;
	int error = state_open(&state, path, &report);

	if (error == 0)
		error = state_applied(state, index, &term);
	if (error == 0)
		error = state_audit_verify(state, rows, &first_bad);
	state_close(state);
	if (error == 0)
		return 0;
	if (report.aside[0] != '\0')
		unlink(report.aside);
	fprintf(stderr, "droverctl: the downloaded backup is invalid: %s\n",
	    report.why[0] != '\0' ? report.why : strerror(-error));
	return CTL_EXIT_PROTOCOL;
}

/* droverd sends the state even if it cannot read its usage database. */
static bool
has_counters(const char *path)
{
	sqlite3 *db = NULL;
	bool found = sqlite3_open_v2(path, &db, SQLITE_OPEN_READONLY, NULL) ==
	    SQLITE_OK && sqlite3_exec(db, "SELECT 1 FROM " USAGE_BACKUP_TABLE
	    " LIMIT 0", NULL, NULL, NULL) == SQLITE_OK;

	(void)sqlite3_close(db);
	return found;
}

/* Remove the SQLite and lock files that the verification leaves behind. */
static void
remove_side_files(const char *path)
{
	static const char *const ends[] = { "-wal", "-shm", "-lock" };
	char name[PATH_MAX];
	size_t i;

	for (i = 0; i < ARRAY_SIZE(ends); i++)
		if (str_build(name, sizeof(name), "%s%s", path, ends[i]) == 0)
			unlink(name);
}

static bool
is_standard_output(const char *path)
{
	struct stat file, output;

	return stat(path, &file) == 0 && fstat(STDOUT_FILENO, &output) == 0 &&
	    is_same_file(&file, &output);
}

int
act_backup(struct session *session, const struct ctl_options *options)
{
	bool overwrite = options->call.options[VERB_OPTION_OVERWRITE] != NULL;
	const char *path = options->call.arguments[0];
	unsigned int flags = OUTPUT_SYNC;
	int64_t index = 0, rows = 0;
	struct output output;
	char clean[PATH_MAX];
	int status, error;
	bool complete;

	if (strcmp(path, "-") == 0) {
		fputs("droverctl: cannot write a backup to standard output; "
		    "give a file name\n", stderr);
		return CTL_EXIT_USAGE;
	}
	if (!output_is_allowed(path, overwrite, &flags))
		return CTL_EXIT_OUTPUT;
	error = output_open(&output, path, 0600, flags);
	if (error != 0)
		return offline_complain(path, -error);
	status = act_download(session, options, options->call.verb->pattern,
	    output.file);
	if (status == 0 && fflush(output.file) != 0)
		status = offline_complain(path, errno);
	if (status == 0)
		status = verify_backup(output.temporary, &index, &rows);
	complete = status == 0 && has_counters(output.temporary);
	remove_side_files(output.temporary);
	if (status != 0) {
		output_abort(&output);
		return status;
	}
	error = output_commit(&output);
	if (error != 0)
		return offline_complain(path, -error);
	if (!complete) {
		fputs("droverctl: the backup lacks the usage counters, because "
		    "droverd cannot read usage.db; see its log\n", stderr);
		status = CTL_EXIT_PARTIAL;
	}
	/* The summary would become part of the backup. */
	if (is_standard_output(path))
		return status;
	text_clean(clean, sizeof(clean), path);
	if (options->json)
		act_print_json(json_pack("{s:s, s:I, s:I, s:b}", "file", clean,
		    "index", (json_int_t)index, "acts", (json_int_t)rows,
		    "complete", complete));
	else
		printf("%s: verified backup at entry %" PRId64 ", %" PRId64
		    " audit records\n", clean, index, rows);
	error = act_flush();
	return error != 0 ? error : status;
}
