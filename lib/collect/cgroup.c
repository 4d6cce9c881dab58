/*
 * Metrics of this process's control group.  With cgroup v2 they come from
 * memory.current, memory.events and the pressure files.  With v1 or a hybrid
 * setup they come from the v1 memory controller: usage_in_bytes, failcnt
 * (limit hits) and oom_kill in oom_control.  The high and oom counts are
 * unknown there.
 */
#include "collect/host_parts.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "lib/str.h"

/* A smaller container is presumed to hold drover without a model server. */
#define CONTAINER_BYTES_MIN	(1024.0 * 1024 * 1024)

static const struct collect_source closed = {.fd = -1};

static void
pressure_set(struct pressure_file *file, enum node_metric some)
{
	file->source = closed;
	file->before.some = file->before.full = NAN;
	file->some = some;
	file->full = NODE_METRICS;
}

void
cgroup_open(struct cgroup *cgroup, const char *root)
{
	memset(cgroup, 0, sizeof(*cgroup));
	cgroup->root = strdup(root);
	cgroup->usage = cgroup->events = cgroup->failures = closed;
	cgroup->top_limit = cgroup->top_statistics = closed;
	pressure_set(&cgroup->pressure.cpu, NODE_METRIC_cgroup_psi_cpu);
	pressure_set(&cgroup->pressure.memory, NODE_METRIC_cgroup_psi_memory);
	pressure_set(&cgroup->pressure.io, NODE_METRIC_cgroup_psi_io);
}

static void
close_sources(struct cgroup *cgroup)
{
	source_file_close(&cgroup->usage);
	source_file_close(&cgroup->events);
	source_file_close(&cgroup->failures);
	source_file_close(&cgroup->top_limit);
	source_file_close(&cgroup->top_statistics);
	pressure_close(&cgroup->pressure);
}

void
cgroup_close(struct cgroup *cgroup)
{
	close_sources(cgroup);
	free(cgroup->membership);
	free(cgroup->root);
	cgroup->membership = cgroup->root = NULL;
	cgroup->membership_length = 0;
}

/* Check whether controller appears in a list such as "cpu,cpuacct". */
static bool
has_controller(struct collect_text list, const char *controller)
{
	size_t length = strlen(controller);
	struct collect_text word = list;

	while (word.at < list.end) {
		word.end = memchr(word.at, ',', (size_t)(list.end - word.at));
		if (word.end == NULL)
			word.end = list.end;
		if (text_is(word, controller, length))
			return true;
		word.at = word.end + 1;
	}
	return false;
}

/* A line is "ID:CONTROLLERS:PATH"; version 2 is "0::PATH". */
struct collect_text
cgroup_path(struct collect_text membership, const char *controller)
{
	struct collect_text line, list, path = {membership.end, membership.end};
	const char *colon;

	while (text_line(&membership, &line)) {
		if (line.end[-1] != '\n')
			break;
		line.end--;
		colon = memchr(line.at, ':', text_length(line));
		if (colon == NULL)
			continue;
		list.at = colon + 1;
		colon = memchr(list.at, ':', (size_t)(line.end - list.at));
		if (colon == NULL)
			continue;
		list.end = colon;
		path.at = colon + 1;
		path.end = line.end;
		if (controller == NULL ? text_length(list) == 0 :
		    has_controller(list, controller))
			return path;
	}
	path.at = path.end;
	return path;
}

static bool
exists(const char *root, const char *mount, struct collect_text path,
    const char *file)
{
	char name[4096];

	return str_build(name, sizeof(name), "%s/sys/fs/cgroup%s%.*s/%s", root,
	    mount, (int)text_length(path), path.at, file) == 0 &&
	    access(name, F_OK) == 0;
}

static void
open_file(struct collect_source *source, const char *root, const char *mount,
    struct collect_text path, const char *file)
{
	source_file_open(source, "%s/sys/fs/cgroup%s%.*s/%s", root, mount,
	    (int)text_length(path), path.at, file);
}

/*
 * In a container without a cgroup namespace, the path is the host's, but the
 * container's group is mounted as the root.
 */
static struct collect_text
visible_path(const struct cgroup *cgroup, const char *mount,
    struct collect_text path, const char *file)
{
	struct collect_text top = {path.end, path.end};

	return exists(cgroup->root, mount, path, file) ? path : top;
}

static void
open_version_2(
    struct cgroup *cgroup, const char *mount, struct collect_text path)
{
	path = visible_path(cgroup, mount, path, "cgroup.procs");
	open_file(&cgroup->pressure.cpu.source, cgroup->root, mount, path,
	    "cpu.pressure");
	open_file(&cgroup->pressure.memory.source, cgroup->root, mount, path,
	    "memory.pressure");
	open_file(&cgroup->pressure.io.source, cgroup->root, mount, path,
	    "io.pressure");
	if (!exists(cgroup->root, mount, path, "memory.current"))
		return;
	open_file(&cgroup->usage, cgroup->root, mount, path, "memory.current");
	open_file(&cgroup->events, cgroup->root, mount, path, "memory.events");
}

static void
open_version_1(struct cgroup *cgroup, struct collect_text path)
{
	const char *mount = "/memory";

	path = visible_path(cgroup, mount, path, "memory.usage_in_bytes");
	open_file(&cgroup->usage, cgroup->root, mount, path,
	    "memory.usage_in_bytes");
	open_file(&cgroup->events, cgroup->root, mount, path,
	    "memory.oom_control");
	open_file(&cgroup->failures, cgroup->root, mount, path,
	    "memory.failcnt");
}

/*
 * The topmost visible group has a limit only in a container.  The limit of a
 * lower group, such as droverd's unit, does not apply to the model servers.
 */
static void
open_top(struct cgroup *cgroup, bool version_1)
{
	const char *mount = version_1 ? "/memory" : "";

	source_file_open(&cgroup->top_limit, "%s/sys/fs/cgroup%s/%s",
	    cgroup->root, mount, version_1 ? "memory.limit_in_bytes" :
	    "memory.max");
	source_file_open(&cgroup->top_statistics,
	    "%s/sys/fs/cgroup%s/memory.stat", cgroup->root, mount);
}

static void
open_sources(struct cgroup *cgroup, struct collect_text membership)
{
	struct collect_text path = cgroup_path(membership, NULL);
	struct collect_text none = {membership.end, membership.end};
	struct collect_text memory = cgroup_path(membership, "memory");

	if (text_length(path) > 0)
		open_version_2(cgroup, exists(cgroup->root, "/unified", none,
		    "cgroup.controllers") ? "/unified" : "", path);
	if (text_length(memory) > 0 && cgroup->usage.fd < 0)
		open_version_1(cgroup, memory);
	open_top(cgroup, text_length(memory) > 0);
}

void
cgroup_rescan(struct cgroup *cgroup, struct source_buffer *buffer)
{
	struct collect_text text;
	char *copy;

	if (cgroup->root == NULL)
		return;
	text = source_read_once(buffer, "%s/proc/self/cgroup", cgroup->root);
	if (cgroup->membership != NULL &&
	    text_is(text, cgroup->membership, cgroup->membership_length)) {
		source_retry(&cgroup->usage);
		source_retry(&cgroup->events);
		source_retry(&cgroup->failures);
		source_retry(&cgroup->top_limit);
		source_retry(&cgroup->top_statistics);
		pressure_retry(&cgroup->pressure);
		return;
	}
	copy = malloc(text_length(text) + 1);
	if (copy == NULL)
		return;
	memcpy(copy, text.at, text_length(text));
	free(cgroup->membership);
	cgroup->membership = copy;
	cgroup->membership_length = text_length(text);
	close_sources(cgroup);
	open_sources(cgroup, text);
}

void
cgroup_events_parse(struct collect_text text, struct cgroup_events *events)
{
	struct collect_text line, word;

	events->high = events->max = events->oom = events->oom_kill = NAN;
	while (text_line(&text, &line)) {
		word = text_word(&line);
		if (TEXT_IS(word, "high"))
			events->high = text_number(&line);
		else if (TEXT_IS(word, "max"))
			events->max = text_number(&line);
		else if (TEXT_IS(word, "oom"))
			events->oom = text_number(&line);
		else if (TEXT_IS(word, "oom_kill"))
			events->oom_kill = text_number(&line);
	}
}

/* /proc/meminfo describes the host, even in a container. */
static void
apply_container_limit(struct cgroup *cgroup, struct collect_round *round)
{
	struct collect_text text, line, name;
	double *node = round->sample->node;
	double limit, used = NAN, anonymous = 0, cached = NAN;

	text = source_read(&cgroup->top_limit, round->buffer);
	limit = text_number(&text);
	if (!(limit >= CONTAINER_BYTES_MIN &&
	    limit < node[NODE_METRIC_memory_total]))
		return;
	text = source_read(&cgroup->top_statistics, round->buffer);
	while (text_line(&text, &line)) {
		name = text_word(&line);
		/* In v1, only the names with "total_" include lower groups. */
		if (cgroup->failures.fd >= 0 && !TEXT_STARTS(name, "total_"))
			continue;
		if (TEXT_IS(name, "anon") || TEXT_IS(name, "total_rss")) {
			anonymous = text_number(&line);
			round_add(&used, anonymous);
		} else if (TEXT_IS(name, "shmem") ||
		    TEXT_IS(name, "total_shmem"))
			round_add(&used, text_number(&line));
		else if (TEXT_IS(name, "file") || TEXT_IS(name, "total_cache"))
			cached = text_number(&line);
	}
	if (isnan(used))
		return;
	memory_set(node, limit, fmin(fmax(limit - used, 0),
	    node[NODE_METRIC_memory_available]));
	node[NODE_METRIC_memory_cached] = cached;
	/* The cache includes the shared memory. */
	node[NODE_METRIC_memory_free] = fmin(node[NODE_METRIC_memory_free],
	    fmax(limit - anonymous - fmax(cached, 0), 0));
}

void
cgroup_sample(struct cgroup *cgroup, struct collect_round *round)
{
	double *node = round->sample->node;
	struct cgroup_events events;
	struct collect_text text;

	text = source_read(&cgroup->usage, round->buffer);
	node[NODE_METRIC_cgroup_memory] = text_number(&text);
	cgroup_events_parse(source_read(&cgroup->events, round->buffer),
	    &events);
	text = source_read(&cgroup->failures, round->buffer);
	if (cgroup->failures.fd >= 0)
		events.max = text_number(&text);
	node[NODE_METRIC_cgroup_memory_high] = events.high;
	node[NODE_METRIC_cgroup_memory_max] = events.max;
	node[NODE_METRIC_cgroup_oom] = events.oom;
	node[NODE_METRIC_cgroup_oom_kill] = events.oom_kill;
	pressure_sample(&cgroup->pressure, round);
	apply_container_limit(cgroup, round);
}
