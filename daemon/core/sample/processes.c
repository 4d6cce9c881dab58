#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/sample/processes.h"
#include "lib/file.h"
#include "process/memory.h"

/* Fields of /proc/PID/stat, counted from the one after the process name. */
enum { FIELD_UTIME = 12, FIELD_STIME = 13, FIELD_RSS = 22 };

int
process_stat_parse(const char *text, int64_t *ticks, int64_t *pages)
{
	const char *field;
	char *end;
	int index;

	/* The name is in parentheses and may contain any character. */
	field = strrchr(text, ')');
	if (field == NULL || field[1] != ' ' || field[2] == '\0')
		return -EINVAL;
	field += 2;
	*ticks = 0;
	for (index = 1; index < FIELD_RSS; index++) {
		field = strchr(field, ' ');
		if (field == NULL)
			return -EINVAL;
		field++;
		if (index + 1 == FIELD_UTIME || index + 1 == FIELD_STIME) {
			*ticks += strtoll(field, &end, 10);
			if (end == field)
				return -EINVAL;
		}
	}
	*pages = strtoll(field, &end, 10);
	return end == field ? -EINVAL : 0;
}

int
processes_update(struct processes *processes,
    const struct child_status *status, struct child_status *before)
{
	struct process_cost *process;
	size_t i;

	memset(before, 0, sizeof(*before));
	for (i = 0; i < processes->count; i++)
		if (strcmp(processes->process[i].status.name,
		    status->name) == 0)
			break;
	if (i == PROCESSES_MAX)
		return -ENOSPC;
	process = &processes->process[i];
	if (i == processes->count) {
		processes->count++;
		memset(process, 0, sizeof(*process));
	} else {
		*before = process->status;
	}
	if (before->pid != status->pid || i + 1 == processes->count) {
		process->ticks = -1;
		process->cpu_percent = NAN;
		process->memory_bytes = NAN;
	}
	process->status = *status;
	return 0;
}

struct child_status
processes_status(const struct processes *processes, const char *name)
{
	size_t i;

	for (i = 0; i < processes->count; i++)
		if (strcmp(processes->process[i].status.name, name) == 0)
			return processes->process[i].status;
	return (struct child_status){ .pid = 0 };
}

static void
measure_process(struct process_cost *process, int64_t boottime_ns)
{
	int64_t pages, ticks;
	char path[32], text[1024];
	double seconds;

	snprintf(path, sizeof(path), "/proc/%d/stat", (int)process->status.pid);
	if (process->status.pid <= 0 ||
	    file_read_text(path, 0, text, sizeof(text)) <= 0 ||
	    process_stat_parse(text, &ticks, &pages) != 0) {
		process->ticks = -1;
		process->cpu_percent = NAN;
		process->memory_bytes = NAN;
		return;
	}
	seconds = (double)(boottime_ns - process->at_ns) / 1e9;
	if (process->ticks >= 0 && seconds > 0)
		process->cpu_percent = (double)(ticks - process->ticks) *
		    100.0 / (double)sysconf(_SC_CLK_TCK) / seconds;
	process->ticks = ticks;
	process->at_ns = boottime_ns;
	process->memory_bytes = (double)pages * (double)sysconf(_SC_PAGESIZE);
}

void
processes_measure(struct processes *processes, int64_t boottime_ns)
{
	size_t i;

	/* Release free memory first, so that a past burst is not counted. */
	memory_give_back();
	for (i = 0; i < processes->count; i++)
		measure_process(&processes->process[i], boottime_ns);
}
