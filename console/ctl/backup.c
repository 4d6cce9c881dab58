/*
 * droverctl backup: download the shared state, verify it, and only then give
 * the file its final name.
 */
#include <errno.h>
#include <inttypes.h>
#include <string.h>
#include <unistd.h>

#include "act.h"
#include "lib/file.h"
#include "lib/util.h"
#include "store/state.h"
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

/* Remove the SQLite and lock files that the verification leaves behind. */
static void
remove_side_files(const char *path)
{
	static const char *const ends[] = { "-wal", "-shm", "-lock" };
	char name[PATH_MAX];
	size_t i;

	for (i = 0; i < ARRAY_SIZE(ends); i++)
		if (snprintf(name, sizeof(name), "%s%s", path, ends[i]) <
		    (int)sizeof(name))
			unlink(name);
}

/* Unlike rename(2), link(2) fails if the file was created in the meantime. */
static int
install_file(const char *temporary, const char *path, bool overwrite)
{
	int error;

	if ((overwrite ? rename(temporary, path) : link(temporary, path)) != 0)
		return offline_complain(path, errno);
	error = file_sync_name(path);
	return error == 0 ? 0 : offline_complain(path, -error);
}

int
act_backup(struct session *session, const struct ctl_options *options)
{
	bool overwrite = options->call.options[VERB_OPTION_OVERWRITE] != NULL;
	const char *path = options->call.arguments[0];
	char temporary[PATH_MAX], clean[PATH_MAX];
	int64_t index = 0, rows = 0;
	int status;

	if (access(path, F_OK) == 0 && !overwrite) {
		fprintf(stderr, "droverctl: \"%s\" already exists; use "
		    "--overwrite to replace it\n", path);
		return CTL_EXIT_OUTPUT;
	}
	status = act_download(session, options, options->call.verb->pattern,
	    path, 0600, temporary);
	if (status != 0)
		return status;
	status = verify_backup(temporary, &index, &rows);
	remove_side_files(temporary);
	if (status == 0)
		status = install_file(temporary, path, overwrite);
	unlink(temporary);
	if (status != 0)
		return status;
	text_clean(clean, sizeof(clean), path);
	if (options->json)
		act_print_json(json_pack("{s:s, s:I, s:I}", "file", clean,
		    "index", (json_int_t)index, "acts", (json_int_t)rows));
	else
		printf("%s: verified backup at entry %" PRId64 ", %" PRId64
		    " audit records\n", clean, index, rows);
	return act_flush();
}
