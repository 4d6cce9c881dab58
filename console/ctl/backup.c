/*
 * droverctl backup: download the shared state, verify it, and only then give
 * the file its final name.
 */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "act.h"
#include "lib/file.h"
#include "lib/util.h"
#include "store/state.h"
#include "text.h"

static int
report_file_error(const char *path, int error)
{
	fprintf(stderr, "droverctl: %s: %s\n", path, strerror(error));
	return CTL_EXIT_OUTPUT;
}

static bool
may_overwrite(const struct ctl_options *options)
{
	return options->call.options[VERB_OPTION_OVERWRITE] != NULL;
}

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
		return report_file_error(path, errno);
	error = file_sync_name(path);
	return error == 0 ? 0 : report_file_error(path, -error);
}

static void
report_saved(const struct ctl_options *options, const char *path, int64_t index,
    int64_t rows)
{
	char clean[PATH_MAX];
	json_t *told;

	text_clean(clean, sizeof(clean), path);
	if (!options->json) {
		printf("%s: verified backup at entry %" PRId64 ", %" PRId64
		    " audit records\n", clean, index, rows);
		return;
	}
	told = json_pack("{s:s, s:I, s:I}", "file", clean, "index",
	    (json_int_t)index, "acts", (json_int_t)rows);
	json_dumpf(told, stdout, JSON_COMPACT);
	putchar('\n');
	json_decref(told);
}

static int
download_backup(struct session *session, const struct ctl_options *options,
    const char *temporary, int descriptor)
{
	const char *path = options->call.arguments[0];
	bool overwrite = may_overwrite(options);
	FILE *file = fdopen(descriptor, "w");
	int64_t index = 0, rows = 0;
	int status;

	if (file == NULL) {
		close(descriptor);
		return report_file_error(temporary, errno);
	}
	status = act_receive(session, options, options->call.verb->pattern,
	    file);
	if (status == 0 && (fflush(file) != 0 || fsync(descriptor) != 0))
		status = report_file_error(temporary, errno);
	if (fclose(file) != 0 && status == 0)
		status = report_file_error(temporary, errno);
	if (status == 0)
		status = verify_backup(temporary, &index, &rows);
	remove_side_files(temporary);
	if (status == 0)
		status = install_file(temporary, path, overwrite);
	if (status == 0)
		report_saved(options, path, index, rows);
	return status != 0 ? status : act_flush();
}

int
act_backup(struct session *session, const struct ctl_options *options)
{
	const char *path = options->call.arguments[0];
	char temporary[PATH_MAX];
	int descriptor, status;

	if (access(path, F_OK) == 0 && !may_overwrite(options)) {
		fprintf(stderr, "droverctl: \"%s\" already exists; use "
		    "--overwrite to replace it\n", path);
		return CTL_EXIT_OUTPUT;
	}
	if (snprintf(temporary, sizeof(temporary), "%s.XXXXXX", path) >=
	    (int)sizeof(temporary))
		return report_file_error(path, ENAMETOOLONG);
	descriptor = mkostemp(temporary, O_CLOEXEC);
	if (descriptor == -1)
		return report_file_error(path, errno);
	status = download_backup(session, options, temporary, descriptor);
	unlink(temporary);
	return status;
}
