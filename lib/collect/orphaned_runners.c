#include "collect/orphaned_runners.h"

#include <string.h>
#include <unistd.h>

#include "collect/process_table.h"
#include "lib/str.h"

/*
 * From version 0.30, a runner is Ollama's own copy of llama-server.  A user may
 * run that program too, but rarely with a blob path and --no-webui.
 */
bool
orphaned_runners_is_runner(int pid)
{
	struct program_info program;
	struct program_line line;

	if (!program_line_read(&line, pid))
		return false;
	program = program_classify(&line, "");
	return program.role == PROGRAM_RUNNER || (program.blob != 0 &&
	    memmem(line.bytes, line.length, "/lib/ollama/", 12) != NULL &&
	    memmem(line.bytes, line.length, "--no-webui", 10) != NULL);
}

/* A parent that cannot be read may be the server. */
static bool
is_orphan(const struct process_stat *process)
{
	struct program_line line;

	if (!orphaned_runners_is_runner(process->pid) ||
	    !program_line_read(&line, process->parent))
		return false;
	return strstr(program_line_name(&line), "ollama") == NULL &&
	    program_of_process(process->parent).role == PROGRAM_UNKNOWN &&
	    memmem(line.bytes, line.length, "\0serve", 7) == NULL;
}

struct orphaned_runners
orphaned_runners_find(void)
{
	struct orphaned_runners found = { .count = 0 };
	struct process_table table = { .list = NULL };
	bool is_full = false;

	process_table_fill(&table);
	for (size_t i = 0; i < table.count; i++) {
		if (table.list[i].pages == 0 || !is_orphan(&table.list[i]))
			continue;
		found.count++;
		found.resident_bytes += (double)table.list[i].pages *
		    (double)sysconf(_SC_PAGESIZE);
		is_full = is_full || str_extend(found.pids, sizeof(found.pids),
		    " %d", table.list[i].pid) != 0;
	}
	process_table_clear(&table);
	return found;
}
