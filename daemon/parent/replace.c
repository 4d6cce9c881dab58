#include "parent/replace.h"

#include <signal.h>
#include <unistd.h>

#include "process/log.h"

void
replace_begin(struct replace *replace, struct process *process, int64_t now_ns)
{
	replace->process = process;
	replace->again = replace->under_way ||
	    (process->supervised.running &&
	    process->supervised.state != DROVER_PROCESS_STATE_UP);
	if (replace->again)
		return;
	if (!process->supervised.running) {
		process_act(process, supervise_reload(&process->supervised),
		    now_ns);
		return;
	}
	log_info("%s: starting a replacement for process %ld",
	    process->name, (long)process->pid);
	replace->under_way = true;
	process_renew(&replace->next, process);
	process_act(&replace->next, supervise_start(&replace->next.supervised),
	    now_ns);
	/* If the fork failed, no exit will ever be reported. */
	replace->under_way = replace->next.supervised.running;
	replace->again = !replace->under_way;
}

static void
remove_former(struct replace *replace, size_t index)
{
	close(replace->formers[index].control);
	replace->formers[index] = replace->formers[--replace->former_count];
}

void
replace_keep(struct replace *replace, pid_t pid, int control)
{
	if (replace->former_count == REPLACE_FORMERS_MAX) {
		log_warnx("%s: too many old processes are "
		    "finishing requests, killing process %ld",
		    replace->process->name, (long)replace->formers[0].pid);
		(void)kill(replace->formers[0].pid, SIGKILL);
		remove_former(replace, 0);
	}
	replace->formers[replace->former_count].pid = pid;
	replace->formers[replace->former_count++].control = control;
}

void
replace_listen(struct replace *replace, int64_t now_ns)
{
	struct process *process = replace->process;

	if (replace->adopted && !replace->under_way &&
	    process->supervised.state == DROVER_PROCESS_STATE_UP) {
		replace->adopted = false;
		replace_end(replace, CHILD_LEAVE_SIGNAL);
	}
	if (process != NULL && replace->again && !replace->under_way &&
	    process->supervised.state == DROVER_PROCESS_STATE_UP) {
		replace->again = false;
		replace_begin(replace, process, now_ns);
	}
	if (process == NULL || !replace->under_way)
		return;
	process_listen(&replace->next);
	if (replace->next.supervised.state != DROVER_PROCESS_STATE_UP)
		return;
	replace->under_way = false;
	if (process->pid != 0)
		replace_keep(replace, process->pid, process->control);
	replace_end(replace, CHILD_LEAVE_SIGNAL);
	replace->next.supervised.restarts = process->supervised.restarts;
	*process = replace->next;
	process->changed = true;
}

bool
replace_reaped(struct replace *replace, pid_t pid, int status, int64_t now_ns)
{
	size_t i;

	if (replace->under_way && replace->next.pid == pid) {
		replace->under_way = false;
		/* Prevent a restart of the failed replacement. */
		replace->next.supervised.stopping = true;
		process_reaped(&replace->next, now_ns, status);
		log_warnx("%s: the replacement exited before it was ready%s%s; "
		    "keeping the old process", replace->next.name,
		    replace->next.supervised.said[0] != '\0' ? ": " : "",
		    replace->next.supervised.said);
		return true;
	}
	for (i = 0; i < replace->former_count; i++)
		if (replace->formers[i].pid == pid) {
			log_info("%s: old process %ld has exited",
			    replace->process->name, (long)pid);
			remove_former(replace, i);
			return true;
		}
	return false;
}

void
replace_end(struct replace *replace, int number)
{
	size_t i;

	if (replace->under_way && replace->next.pid != 0)
		(void)kill(replace->next.pid, number);
	for (i = 0; i < replace->former_count; i++)
		(void)kill(replace->formers[i].pid, number);
}

bool
replace_is_over(const struct replace *replace)
{
	return !replace->under_way && replace->former_count == 0;
}
