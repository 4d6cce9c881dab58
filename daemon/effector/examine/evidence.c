/*
 * Collects the evidence that needs privileges: what a server's unit or
 * container says about it, and its log.  history.c parses the bytes.
 */
#include "effector/examine/examine.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "effector/logs/log_tail.h"
#include "effector/rights/parser.h"
#include "effector/settings/server_state.h"
#include "lib/str.h"
#include "lib/util.h"

/* Ollama logs up to 40 lines for each request. */
#define LOG_RECORDS	8000
#define JOURNAL_BYTES	((size_t)4 << 20)
/* The start of a run is read for this long, and up to this size. */
#define START_S		900
#define START_BYTES	((size_t)1 << 20)
#define UNIT_BYTES	32768

#define PROPERTIES	"--property=Environment,EnvironmentFiles," \
	"ExecMainCode,ExecStart,FreezerState,LimitAS,LimitNOFILESoft," \
	"LimitNPROC,LoadState,MemoryMax,ProtectHome,ProtectSystem,Result," \
	"DropInPaths,FragmentPath,NeedDaemonReload,UnitFileState," \
	"TasksMax,User"
#define FIELDS		"--output-fields=EXIT_CODE,EXIT_STATUS,JOB_RESULT," \
	"JOB_TYPE,MESSAGE,N_RESTARTS,PRIORITY,UNIT,UNIT_RESULT,USER_UNIT"

#define UNIT_OPTION_BYTES	(sizeof(((struct owner *)NULL)->name) + 16)

static void
select_unit(char option[UNIT_OPTION_BYTES], const struct owner *owner)
{
	str_setf(option, UNIT_OPTION_BYTES, "--%s=%s", owner->of_user ?
	    "user-unit" : "unit", owner->name);
}

/* Read the newest entries first, so that a full buffer loses the oldest. */
static char *
read_journal(const struct examination *exam)
{
	char unit[UNIT_OPTION_BYTES], since[48], lines[32];
	static const char fields[] = FIELDS;
	char *text = malloc(JOURNAL_BYTES);

	select_unit(unit, &exam->owner);
	str_setf(since, sizeof(since), "--since=@%" PRId64,
	    MAX(examine_failure_start_ms(exam) - LOG_LEAD_MS, 0) / MS_PER_S);
	str_setf(lines, sizeof(lines), "--lines=%d", LOG_RECORDS);
	if (text != NULL)
		(void)unit_run_tool(&exam->owner, (const char *[]){
		    "journalctl", "--quiet", "--no-pager", "--reverse",
		    lines, "--output=json", fields, since, unit,
		    NULL }, text, JOURNAL_BYTES);
	return text;
}

static pid_t
read_unit(struct examination *exam)
{
	static const char properties[] = PROPERTIES;
	struct server_evidence *evidence = &exam->evidence;

	if (!unit_read(&evidence->unit, &exam->owner)) {
		exam->owner_is_missing = evidence->unit.missing;
		return 0;
	}
	exam->owner_state = evidence->unit.state;
	evidence->properties = malloc(UNIT_BYTES);
	if (evidence->properties != NULL)
		(void)unit_run_tool(&exam->owner, (const char *[]){ "systemctl",
		    "show", properties, "--", exam->owner.name, NULL },
		    evidence->properties, UNIT_BYTES);
	evidence->journal = read_journal(exam);
	return evidence->unit.pid;
}

static pid_t
read_container(struct examination *exam)
{
	struct server_evidence *evidence = &exam->evidence;
	struct container *container = &evidence->container;

	if (!container_describe(container, &exam->owner,
	    &evidence->description)) {
		free(evidence->description.text);
		evidence->description = (struct buf){ 0 };
		exam->owner_is_missing = container->missing;
		APPEND(exam->owner_problem, "%s", container->problem);
		return 0;
	}
	exam->owner_state = container->owner_state;
	evidence->has_container_log = container_read_log(container, -1,
	    LOG_RECORDS, &evidence->container_log);
	return container->pid;
}

pid_t
evidence_read_owner(struct examination *exam)
{
	if (exam->owner.kind == DROVER_REPAIR_UNIT)
		return read_unit(exam);
	return exam->owner.kind == DROVER_REPAIR_CONTAINER ?
	    read_container(exam) : 0;
}

static void
read_journal_start(struct examination *exam, int64_t started_s)
{
	char unit[UNIT_OPTION_BYTES], since[48], until[48];
	struct buf *log = &exam->evidence.start_log;

	log->text = malloc(START_BYTES);
	if (log->text == NULL)
		return;
	select_unit(unit, &exam->owner);
	str_setf(since, sizeof(since), "--since=@%" PRId64, started_s);
	str_setf(until, sizeof(until), "--until=@%" PRId64,
	    started_s + START_S);
	(void)unit_run_tool(&exam->owner, (const char *[]){ "journalctl",
	    "--quiet", "--no-pager", "--output=cat", since, until, unit, NULL },
	    log->text, START_BYTES);
	log->length = strlen(log->text);
}

void
evidence_read_start(struct examination *exam)
{
	struct server_evidence *evidence = &exam->evidence;
	int64_t started_s = examine_server_start_ms(exam) / MS_PER_S;

	if (started_s <= 0)
		return;
	if (evidence->properties != NULL)
		read_journal_start(exam, started_s);
	else if (evidence->description.text != NULL)
		(void)container_read_period(&evidence->container, started_s,
		    started_s + START_S, &evidence->start_log);
}

void
evidence_read_settings(struct examination *exam, const char *state)
{
	struct server_evidence *evidence = &exam->evidence;

	if (evidence->description.text != NULL)
		(void)container_read_listing(&evidence->container,
		    &evidence->listing);
	if (evidence->properties == NULL)
		return;
	evidence->settings = server_state_read(&(struct state_source){
	    .state_directory = state, .backend = exam->backend,
	    .owner = &exam->owner, .server = exam->server });
}

struct unit_output {
	size_t	offset;
	bool	is_for_errors;
};

static void
parse_output(void *result, const void *text)
{
	struct unit_output *output = result;

	output->offset = unit_parse_output(text, &output->is_for_errors);
}

/*
 * Open the file to which a system unit sends its errors.  systemd shows its
 * path only in the unit's text, which the administrator has written.  The
 * parser returns a position, so it cannot name a file that the text does not.
 */
static bool
open_unit_output(const struct examination *exam, struct log_source *source)
{
	char text[UNIT_BYTES], *path;
	struct unit_output output = { .offset = 0 };
	size_t length;

	if (exam->evidence.properties == NULL || exam->owner.of_user)
		return false;
	(void)unit_run_tool(&exam->owner, (const char *[]){ "systemctl", "cat",
	    "--", exam->owner.name, NULL }, text, sizeof(text));
	if (!parser_run(parse_output, text, &output, sizeof(output)) ||
	    output.offset >= strlen(text) ||
	    !str_has_prefix(text + output.offset, ":/"))
		return false;
	path = text + output.offset + 1;
	for (length = strcspn(path, "\r\n"); path[length - 1] == ' ';)
		length--;
	path[length] = '\0';
	if (log_source_open(source, path) != 0)
		return false;
	parser_fix_flag(&output.is_for_errors);
	if (output.is_for_errors)
		source->file_output = LOG_STDERR;
	return true;
}

void
evidence_open_log(struct examination *exam, const struct config *config,
    const char *state)
{
	char logs[PLACE_BYTES] = "", problem[512];
	const struct log_backend backend = { .name = exam->backend->name,
		.url = exam->backend->url, .logs = logs,
		.state_directory = state };
	struct server_evidence *evidence = &exam->evidence;
	struct log_source source;

	if (evidence->description.text != NULL)
		return;
	(void)place_open(state, "backends", logs);
	if (!log_source_find(&source, config, &backend, problem))
		source.file = -1;
	str_set(evidence->missing, sizeof(evidence->missing),
	    source.missing[LOG_STDERR]);
	if (source.file == -1) {
		if (!open_unit_output(exam, &source))
			return;
		evidence->missing[0] = '\0';
	}
	evidence->log_file = source.file;
	evidence->file_has_errors = source.file_output == LOG_STDERR;
	if (source.second_name[0] != '\0' && source.second_file != -1) {
		evidence->output_file = source.file;
		evidence->log_file = source.second_file;
	}
}

void
evidence_release(struct server_evidence *evidence)
{
	free(evidence->properties);
	free(evidence->journal);
	free(evidence->listing.text);
	json_decref(evidence->settings);
	free(evidence->description.text);
	free(evidence->container_log.text);
	free(evidence->start_log.text);
	if (evidence->log_file != 0)
		close(evidence->log_file);
	if (evidence->output_file != 0)
		close(evidence->output_file);
	*evidence = (struct server_evidence){ 0 };
}
