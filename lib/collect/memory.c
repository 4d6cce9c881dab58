/* Memory and reclaim metrics from /proc/meminfo, /proc/vmstat and ZFS. */
#include "collect/host_parts.h"
#include "lib/util.h"

/* ZFS and meminfo may disagree slightly about the size of the memory. */
#define SAME_MEMORY_RATIO	1.02

static const struct {
	const char		*name;
	enum node_metric	 metric;
} meminfo_names[] = {
	{ "MemTotal:", NODE_METRIC_memory_total },
	{ "MemFree:", NODE_METRIC_memory_free },
	{ "MemAvailable:", NODE_METRIC_memory_available },
	{ "Cached:", NODE_METRIC_memory_cached },
	{ "SwapTotal:", NODE_METRIC_swap_total },
	{ "SwapFree:", NODE_METRIC_swap_free },
	{ "Dirty:", NODE_METRIC_memory_dirty },
	{ "SUnreclaim:", NODE_METRIC_memory_slab_fixed },
};

static void
meminfo_line(struct collect_text line, double *node)
{
	size_t i, length;

	for (i = 0; i < ARRAY_SIZE(meminfo_names); i++) {
		length = strlen(meminfo_names[i].name);
		if (!text_starts(line, meminfo_names[i].name, length))
			continue;
		line.at += length;
		node[meminfo_names[i].metric] = text_number(&line) * 1024;
		return;
	}
}

void
memory_set(double *node, double total, double available)
{
	node[NODE_METRIC_memory_total] = total;
	node[NODE_METRIC_memory_available] = available;
	if (total > 0 && available <= total)
		node[NODE_METRIC_memory_used] =
		    (total - available) / total * 100;
}

void
meminfo_parse(struct collect_text text, double *node)
{
	struct collect_text line;

	while (text_line(&text, &line))
		meminfo_line(line, node);
	memory_set(node, node[NODE_METRIC_memory_total],
	    node[NODE_METRIC_memory_available]);
}

/*
 * ZFS shrinks its cache to c_min on demand, but MemAvailable omits that cache.
 * Each line of arcstats has a name, a type and a value.
 */
static void
add_zfs_cache(struct collect_text text, double *node)
{
	double total = node[NODE_METRIC_memory_total];
	double available = node[NODE_METRIC_memory_available];
	double size = NAN, min = NAN, machine = total;
	struct collect_text line, name;

	while (text_line(&text, &line)) {
		name = text_word(&line);
		text_skip_words(&line, 1);
		if (TEXT_IS(name, "size"))
			size = text_number(&line);
		else if (TEXT_IS(name, "c_min"))
			min = text_number(&line);
		else if (TEXT_IS(name, "memory_all_bytes"))
			machine = text_number(&line);
	}
	/* An LXC container has its own meminfo, but sees the host's cache. */
	if (size > min && size - min <= total - available &&
	    machine <= total * SAME_MEMORY_RATIO)
		memory_set(node, total, available + size - min);
}

/*
 * Some counters are split by zone or by kind of page, differently from
 * kernel to kernel: allocstall was split by zone in 4.10, and
 * workingset_refault into anon and file in 5.9.
 */
static void
vmstat_line(struct collect_text line, double *node)
{
	struct collect_text name = text_word(&line);

	if (TEXT_STARTS(name, "allocstall"))
		round_add(&node[NODE_METRIC_alloc_stalls], text_number(&line));
	else if (TEXT_STARTS(name, "workingset_refault"))
		round_add(&node[NODE_METRIC_refaults], text_number(&line));
	else if (TEXT_IS(name, "pgmajfault"))
		node[NODE_METRIC_major_faults] = text_number(&line);
	else if (TEXT_IS(name, "oom_kill"))
		node[NODE_METRIC_oom_kills] = text_number(&line);
	else if (TEXT_IS(name, "pswpin"))
		node[NODE_METRIC_swap_ins] = text_number(&line);
	else if (TEXT_IS(name, "pswpout"))
		node[NODE_METRIC_swap_outs] = text_number(&line);
}

/* Most lines can be skipped by their first letter. */
void
vmstat_parse(struct collect_text text, double *node)
{
	struct collect_text line;

	while (text_line(&text, &line)) {
		switch (*line.at) {
		case 'a':
		case 'o':
		case 'p':
		case 'w':
			vmstat_line(line, node);
			break;
		}
	}
}

void
memory_sample(struct collect_round *round)
{
	double *node = round->sample->node;

	meminfo_parse(source_read(&round->files[HOST_MEMINFO], round->buffer),
	    node);
	add_zfs_cache(source_read(&round->files[HOST_ARCSTATS], round->buffer),
	    node);
	vmstat_parse(source_read(&round->files[HOST_VMSTAT], round->buffer),
	    node);
}
