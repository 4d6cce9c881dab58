#include "collect/work.h"

#include <ctype.h>
#include <dirent.h>
#include <fcntl.h>
#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "collect/holder.h"

#define OWN_CPU		0.02
#define OWN_WRITTEN	5e5

struct work_process {
	int		pid;
	int		parent;
	uint32_t	uid;
	char		state;
	uint64_t	ticks;
	uint64_t	pages;
	bool		serves;		/* has the name of a model server */
};

/* The first bytes of a file of a process; 0: none. */
static size_t
read_file(int pid, const char *name, char *text, size_t size, uint32_t *uid)
{
	struct stat status;
	ssize_t length = -1;
	char path[64];
	int fd;

	snprintf(path, sizeof(path), "/proc/%d/%s", pid, name);
	fd = open(path, O_RDONLY | O_CLOEXEC);
	if (fd < 0)
		return 0;
	if (fstat(fd, &status) == 0)
		length = read(fd, text, size - 1);
	close(fd);
	if (length <= 0)
		return 0;
	*uid = status.st_uid;
	text[length] = '\0';
	return (size_t)length;
}

static bool
is_model_server(const char *name)
{
	return strncmp(name, "(ollama", 7) == 0 ||
	    strncmp(name, "(llama", 6) == 0;
}

/* Fields of proc(5) stat; the name may hold any character. */
static bool
read_stat(int pid, struct work_process *process)
{
	char text[1024], *name, *rest;
	uint64_t user, system;

	if (read_file(pid, "stat", text, sizeof(text), &process->uid) == 0)
		return false;
	name = strchr(text, '(');
	rest = strrchr(text, ')');
	if (name == NULL || rest == NULL || sscanf(rest + 1,
	    " %c %d %*d %*d %*d %*d %*u %*u %*u %*u %*u %" SCNu64
	    " %" SCNu64 " %*d %*d %*d %*d %*d %*d %*u %*u %" SCNu64,
	    &process->state, &process->parent, &user, &system,
	    &process->pages) != 5)
		return false;
	process->pid = pid;
	process->ticks = user + system;
	process->serves = is_model_server(name);
	return true;
}

static bool
add(struct work_round *round, const struct work_process *process)
{
	struct work_process *more;
	size_t room;

	if (round->count == round->room) {
		room = round->room * 2 + 256;
		more = realloc(round->list, room * sizeof(*more));
		if (more == NULL)
			return false;
		round->list = more;
		round->room = room;
	}
	round->list[round->count++] = *process;
	return true;
}

static int
compare(const void *one, const void *other)
{
	const struct work_process *a = one, *b = other;

	return (a->pid > b->pid) - (a->pid < b->pid);
}

static void
read_all(struct work_round *round)
{
	struct work_process process;
	struct dirent *entry;
	DIR *directory;

	if (round->readings > 0)
		return;
	round->readings++;
	directory = opendir("/proc");
	if (directory == NULL)
		return;
	while ((entry = readdir(directory)) != NULL)
		if (isdigit((unsigned char)entry->d_name[0]) &&
		    read_stat(atoi(entry->d_name), &process) &&
		    !add(round, &process))
			break;
	closedir(directory);
	if (round->count > 0)
		qsort(round->list, round->count, sizeof(*round->list),
		    compare);
}

void
work_round_end(struct work_round *round)
{
	free(round->list);
	memset(round, 0, sizeof(*round));
}

static const struct work_process *
parent_of(const struct work_round *round,
    const struct work_process *process)
{
	const struct work_process wanted = { .pid = process->parent };

	return bsearch(&wanted, round->list, round->count,
	    sizeof(wanted), compare);
}

/* Did that start it, at some remove? */
static bool
descends(const struct work_round *round,
    const struct work_process *process, int pid)
{
	size_t steps;

	for (steps = 0; process != NULL && steps < round->count;
	    steps++) {
		if (process->parent == pid)
			return true;
		process = parent_of(round, process);
	}
	return false;
}

/* Where the holder is not seen, what has a parent like itself is a runner. */
static bool
is_started(const struct work_round *round,
    const struct work_process *process, int holder)
{
	const struct work_process *parent;

	if (holder != 0)
		return descends(round, process, holder);
	parent = parent_of(round, process);
	return parent != NULL && parent->serves &&
	    parent->uid == process->uid;
}

static void
list(struct work *work, const struct work_question *question)
{
	struct work_round *round = question->round;
	const struct work_process *process;
	size_t i, servers = 0;
	bool started;

	if (work->inode != question->inode) {
		work->holder = question->inode == 0 ? 0 :
		    holder_of_socket(question->inode);
		work->at_ns = 0;
	}
	work->inode = question->inode;
	work->listed_ns = question->now_ns;
	work->count = 0;
	/* It is on another machine, or behind somebody who passes on. */
	if (question->inode == 0 || holder_passes_on(work->holder))
		return;
	read_all(round);
	for (i = 0; i < round->count && work->count < WORK_PROCESSES_MAX;
	    i++) {
		process = &round->list[i];
		started = is_started(round, process, work->holder);
		if (work->holder != 0 ? !started &&
		    process->pid != work->holder : geteuid() == 0 ||
		    !process->serves || process->uid != question->uid)
			continue;
		servers += !started;
		work->started[work->count] = started;
		work->pids[work->count++] = process->pid;
	}
	/* Of several servers of one user nobody knows which is this one. */
	if (work->holder == 0 && servers > 1)
		work->count = 0;
}

/* name: "read_bytes".  0 where that may not be read, too: then it never
   changes. */
static double
bytes_of(int pid, const char *name)
{
	char text[512];
	const char *line;
	uint32_t uid;

	if (read_file(pid, "io", text, sizeof(text), &uid) == 0)
		return 0;
	line = strstr(text, name);
	return line == NULL ? 0 : strtod(line + strlen(name) + 1, NULL);
}

/* A sum of the numbers of its children: another one, another sum, mostly. */
static uint64_t
children_of(int pid)
{
	char path[64], text[512], *at, *end;
	struct dirent *entry;
	uint64_t sum = 0;
	uint32_t uid;
	DIR *directory;

	snprintf(path, sizeof(path), "/proc/%d/task", pid);
	directory = pid == 0 ? NULL : opendir(path);
	while (directory != NULL && (entry = readdir(directory)) != NULL) {
		snprintf(path, sizeof(path), "task/%.20s/children",
		    entry->d_name);
		if (!isdigit((unsigned char)entry->d_name[0]) ||
		    read_file(pid, path, text, sizeof(text), &uid) == 0)
			continue;
		for (at = text; (sum += strtoull(at, &end, 10)), end != at;)
			at = end;
	}
	if (directory != NULL)
		closedir(directory);
	return sum;
}

static void
take_engine(const struct work_process *process, bool in_doubt,
    struct work_report *report)
{
	if (report->engine_count == HANG_ENGINES_MAX)
		return;
	report->engines[report->engine_count++] = (struct hang_engine){
		.pid = process->pid,
		.cpu_s = (double)process->ticks / (double)sysconf(_SC_CLK_TCK),
		.memory_bytes = (double)process->pages *
		    (double)sysconf(_SC_PAGESIZE),
		.read_bytes = in_doubt ?
		    bytes_of(process->pid, "\nread_bytes") : 0,
		.waits = process->state == 'D' };
}

/* Half a megabyte a second, or two hundredths of a CPU: no answers to those
   who ask how it is cost as much. */
static void
take_server(struct work *work, const struct work_process *process,
    const struct work_question *question, struct work_report *report)
{
	double cpu_s = (double)process->ticks / (double)sysconf(_SC_CLK_TCK);
	double written = bytes_of(process->pid, "\nwrite_bytes");
	double seconds = (double)(question->now_ns - work->at_ns) / 1e9;

	report->busy = work->at_ns != 0 &&
	    (cpu_s - work->own_cpu_s >= OWN_CPU * seconds ||
	    written - work->own_written >= OWN_WRITTEN * seconds);
	work->own_cpu_s = cpu_s;
	work->own_written = written;
}

/* As words of a command; what finds no room is found when these go on.  One
   that its debugger has stopped ("t") goes on by that alone. */
static void
add_stopped(struct work_report *report, const struct work_process *process)
{
	size_t length = strlen(report->stopped_pids);
	char word[16];

	report->stopped = true;
	if (process->state != 'T')
		return;
	snprintf(word, sizeof(word), "%s%d", length > 0 ? " " : "",
	    process->pid);
	if (length + strlen(word) < sizeof(report->stopped_pids))
		memcpy(report->stopped_pids + length, word, strlen(word) + 1);
}

/* False: one of them has ended. */
static bool
look(struct work *work, const struct work_question *question,
    struct work_report *report, double *cpu_s)
{
	struct work_process process;
	bool all = true;
	size_t i;

	memset(report, 0, sizeof(*report));
	report->percent = NAN;
	*cpu_s = 0;
	for (i = 0; i < work->count; i++) {
		if (!read_stat(work->pids[i], &process) ||
		    process.state == 'Z') {
			all = false;
			continue;
		}
		report->seen = report->identified = true;
		if (process.state == 'T' || process.state == 't')
			add_stopped(report, &process);
		*cpu_s += (double)process.ticks / (double)sysconf(_SC_CLK_TCK);
		if (work->started[i] || !question->has_runners)
			take_engine(&process, question->in_doubt, report);
		else if (question->in_doubt)
			take_server(work, &process, question, report);
	}
	return all;
}

void
work_look(struct work *work, const struct work_question *question,
    struct work_report *report)
{
	uint64_t children = question->has_runners ?
	    children_of(work->holder) : 0;
	bool listed = work->inode != question->inode || question->in_doubt ||
	    work->children != children ||
	    question->now_ns - work->listed_ns >= WORK_LIST_NS;
	double cpu_s;

	work->children = children;
	if (listed)
		list(work, question);
	if (!look(work, question, report, &cpu_s) && !listed) {
		list(work, question);
		(void)look(work, question, report, &cpu_s);
	}
	/* Less than before: one of them has ended. */
	if (report->seen && work->at_ns != 0 && cpu_s >= work->cpu_s &&
	    question->now_ns > work->at_ns)
		report->percent = 100e9 * (cpu_s - work->cpu_s) /
		    (double)(question->now_ns - work->at_ns);
	work->cpu_s = cpu_s;
	work->at_ns = report->seen ? question->now_ns : 0;
}
