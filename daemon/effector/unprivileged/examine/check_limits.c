/* Checks the resource limits of a server, with cgroup v1 or v2. */
#include "effector/examine/examine_gpu.h"

#include <limits.h>
#include <math.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>

#include "collect/host_parts.h"
#include "collect/process_limits.h"
#include "lib/file.h"
#include "lib/json_get.h"
#include "lib/str.h"

#define UNLIMITED	0x1p62
/* An OOM kill can precede the symptom by this long, and be its cause. */
#define OOM_LEAD_MS	30000
/* A limit counts as reached at this share, or with this few to spare. */
#define REACHED_SHARE	0.97
#define SPARE_FILES	3
/* Higher limits are defaults, which are not worth mentioning. */
#define LOW_FILES	4096
#define LOW_TASKS	1024

/* The directory of a control group. */
struct group_directory {
	char	path[PATH_MAX];
	size_t	root_length;
	bool	is_version_2;
};

/* Return the number after the key at the start of a line, or NaN. */
static double
parse_number(const char *text, const char *key)
{
	char *end;
	double value;

	while (!str_has_prefix(text, key)) {
		text = strchr(text, '\n');
		if (text++ == NULL)
			return NAN;
	}
	value = strtod(text + strlen(key), &end);
	return end == text + strlen(key) ? NAN : value;
}

static bool
group_open(struct group_directory *group, pid_t pid, const char *controller)
{
	char text[4096];
	size_t length = process_read_file(pid, "cgroup", text, sizeof(text));
	struct collect_text membership = { text, text + length };
	struct collect_text path = cgroup_path(membership, controller);

	group->is_version_2 = text_length(path) == 0;
	if (group->is_version_2)
		path = cgroup_path(membership, NULL);
	if (text_length(path) == 0)
		return false;
	str_setf(group->path, sizeof(group->path), "/sys/fs/cgroup/%s",
	    group->is_version_2 ? "" : controller);
	group->root_length = strlen(group->path);
	return str_extend(group->path, sizeof(group->path), "%.*s",
	    (int)text_length(path), path.at) == 0;
}

/* Move to the parent group.  Returns false at the root. */
static bool
group_ascend(struct group_directory *group)
{
	char *slash = strrchr(group->path + group->root_length, '/');

	if (slash != NULL)
		*slash = '\0';
	return slash != NULL;
}

static void
group_read_text(const struct group_directory *group, const char *name,
    char text[4096])
{
	char path[PATH_MAX + 64];

	str_setf(path, sizeof(path), "%s/%s", group->path, name);
	(void)file_read_text(path, 0, text, 4096);
}

static double
group_read(const struct group_directory *group, const char *name,
    const char *key)
{
	char text[4096];

	group_read_text(group, name, text);
	return parse_number(text, key);
}

static double
read_quota(const struct group_directory *group)
{
	double quota, period;
	char text[4096];

	if (group->is_version_2) {
		group_read_text(group, "cpu.max", text);
		quota = parse_number(text, "");
		period = strtod(text + strcspn(text, " "), NULL);
	} else {
		quota = group_read(group, "cpu.cfs_quota_us", "");
		period = group_read(group, "cpu.cfs_period_us", "");
	}
	return quota > 0 && period > 0 ? quota / period : NAN;
}

double
limits_cpu_quota(pid_t pid)
{
	struct group_directory group;
	double quota = NAN;

	for (bool more = group_open(&group, pid, "cpu"); more;
	    more = group_ascend(&group))
		quota = fmin(quota, read_quota(&group));
	return quota;
}

bool
limits_is_frozen(pid_t pid)
{
	struct group_directory group;
	char text[4096];

	if (!group_open(&group, pid, "freezer"))
		return false;
	if (group.is_version_2)
		return group_read(&group, "cgroup.events", "frozen ") > 0;
	group_read_text(&group, "freezer.state", text);
	return str_has_prefix(text, "FROZEN");
}

/* The group's counter has no time, and the node's counter has no victim. */
bool
limits_show_oom_kill(const struct examination *exam)
{
	const struct symptoms *symptoms = &exam->symptoms;
	struct group_directory group;

	if (strcmp(exam->exit.result, "oom-kill") == 0)
		return true;
	if (symptoms->oom_ms == 0 ||
	    symptoms->oom_ms < symptoms->onset_ms - OOM_LEAD_MS)
		return false;
	if (exam->exit.count > 0 && exam->exit.status >= 0 &&
	    exam->exit.signal == 0)
		return false;
	return exam->exit.signal == SIGKILL ||
	    strstr(symptoms->error, "killed") != NULL ||
	    strstr(exam->message, "killed") != NULL ||
	    (strstr(symptoms->error, "runner") != NULL &&
	    strstr(exam->message, "panic") == NULL) ||
	    (group_open(&group, exam->server, "memory") &&
	    group_read(&group, group.is_version_2 ? "memory.events" :
	    "memory.oom_control", "oom_kill ") > 0);
}

/* Return a limit of the running server or else of its unit, or NaN. */
static double
read_rlimit(const struct examination *exam, const char *label,
    const char *property)
{
	char text[4096];

	if (process_read_file(exam->server, "limits", text, sizeof(text)) > 0)
		return parse_number(text, label);
	return parse_number(json_get_text(exam->unit, property), "");
}

static double
get_container_limit(const struct examination *exam, const char *member)
{
	double limit = json_get_number(json_object_get(exam->container,
	    "HostConfig"), member);

	return limit > 0 ? limit : NAN;
}

static void
describe_memory_limits(const struct examination *exam, struct clue *clue)
{
	double space = read_rlimit(exam, "Max address space", "LimitAS");
	double limit = process_limits_memory("", exam->server).limit_bytes;

	if (isnan(limit))
		limit = fmin(get_container_limit(exam, "Memory"),
		    parse_number(json_get_text(exam->unit, "MemoryMax"), ""));
	if (limit < UNLIMITED)
		APPEND(clue->text, "; its memory is limited to %s",
		    SIZE_TEXT(limit));
	if (space < UNLIMITED)
		APPEND(clue->text, "; its address space is limited to %s",
		    SIZE_TEXT(space));
}

/* Find the task limit that is closest to being reached. */
static void
read_tasks(const struct examination *exam, double *used, double *limit)
{
	struct group_directory group;
	double current, maximum;

	*used = *limit = NAN;
	for (bool more = group_open(&group, exam->server, "pids"); more;
	    more = group_ascend(&group)) {
		maximum = group_read(&group, "pids.max", "");
		current = group_read(&group, "pids.current", "");
		if (!isnan(maximum - current) &&
		    !(maximum - current >= *limit - *used)) {
			*used = current;
			*limit = maximum;
		}
	}
}

void
limits_describe(const struct examination *exam, struct clue *clue)
{
	double used, limit;

	/* No limit applies to GPU memory. */
	if ((clue->cause == DIAGNOSIS_MEMORY &&
	    !known_error_is_of_gpu(known_error_find(clue->known_error))) ||
	    clue->cause == DIAGNOSIS_TASKS)
		describe_memory_limits(exam, clue);
	if (clue->cause == DIAGNOSIS_FILES) {
		limit = read_rlimit(exam, "Max open files", "LimitNOFILESoft");
		if (limit < LOW_FILES)
			APPEND(clue->text, "; it may open %.0f files", limit);
	} else if (clue->cause == DIAGNOSIS_TASKS) {
		read_tasks(exam, &used, &limit);
		limit = fmin(limit, get_container_limit(exam, "PidsLimit"));
		limit = fmin(limit, read_rlimit(exam, "Max processes",
		    "LimitNPROC"));
		limit = fmin(limit, parse_number(json_get_text(exam->unit,
		    "TasksMax"), ""));
		if (limit < LOW_TASKS)
			APPEND(clue->text, "; it may have %.0f processes and "
			    "threads", limit);
	}
}

static void
check_open_files(struct examination *exam)
{
	double limit, used;
	struct clue *clue;
	char text[4096];

	for (size_t i = 0; i < exam->process_count; i++) {
		(void)process_read_file(exam->processes[i], "limits", text,
		    sizeof(text));
		limit = parse_number(text, "Max open files");
		used = query_file_share(exam, exam->processes[i]) / 100 * limit;
		if (!(used >= limit - SPARE_FILES))
			continue;
		clue = clue_add(exam, DIAGNOSIS_FILES, CLUE_STRONG,
		    TOPIC(FILE_LIMIT));
		APPEND(clue->text, "%s has %.0f open files, and its limit is "
		    "%.0f", PROCESS_NAME(exam->processes[i]), used, limit);
		APPEND(clue->summary, "it is at its limit of %.0f open files",
		    limit);
		APPEND(clue->advice, "raise the limit on open files");
		return;
	}
}

/* Without the OOM killer, a group at its limit is slowed down or paused. */
static void
check_memory(struct examination *exam)
{
	struct memory_limit memory = process_limits_memory("", exam->server);
	struct group_directory group;
	double high = NAN;
	struct clue *clue;

	if (group_open(&group, exam->server, "memory") && group.is_version_2)
		high = group_read(&group, "memory.high", "");
	if (!isnan(high) && !(memory.limit_bytes < high))
		memory = (struct memory_limit){ .limit_bytes = high,
			.used_bytes = group_read(&group, "memory.stat",
			"anon ") };
	if (!(memory.used_bytes >= REACHED_SHARE * memory.limit_bytes))
		return;
	clue = clue_add(exam, DIAGNOSIS_MEMORY, examine_is_stalled(exam) ?
	    CLUE_STRONG : CLUE_CONTEXT, TOPIC(MEMORY_LIMIT) | TOPIC(SIZE));
	APPEND(clue->text, "%s has reached its memory limit of %s",
	    exam->subject, SIZE_TEXT(memory.limit_bytes));
	APPEND(clue->summary, "it is at its memory limit of %s",
	    SIZE_TEXT(memory.limit_bytes));
	APPEND(clue->advice, "raise the limit, or reduce the context size");
}

bool
check_limits(struct examination *exam)
{
	double used, limit;
	struct clue *clue;

	if (exam->server == 0)
		return false;
	check_open_files(exam);
	check_memory(exam);
	read_tasks(exam, &used, &limit);
	if (used >= limit) {
		clue = clue_add(exam, DIAGNOSIS_TASKS, CLUE_STRONG,
		    TOPIC(TASK_LIMIT));
		APPEND(clue->text, "%s has reached its limit of %.0f processes "
		    "and threads", exam->subject, limit);
		APPEND(clue->summary, "it is at its limit of %.0f threads",
		    limit);
		APPEND(clue->advice, "raise that limit");
	}
	return true;
}
