/* CPU time, tasks and load from /proc/stat and /proc/loadavg; core count. */
#include "collect/host_parts.h"

#include <string.h>

#include "collect/source.h"
#include "lib/str.h"

/*
 * The kernel's idle and iowait times can decrease slightly (proc(5)).  A
 * decrease of up to one second is treated as no change.
 */
#define IDLE_STEP_TICKS	100

void
processor_reset(struct processor_counts *counts)
{
	*counts = (struct processor_counts){ NAN, NAN, NAN, NAN, NAN, NAN, NAN,
		NAN, NAN, NAN, NAN, NAN, NAN };
}

static void
parse_times(struct collect_text line, struct processor_counts *counts)
{
	counts->user = text_number(&line);
	counts->nice = text_number(&line);
	counts->system = text_number(&line);
	counts->idle = text_number(&line);
	counts->iowait = text_number(&line);
	counts->irq = text_number(&line);
	counts->softirq = text_number(&line);
	counts->steal = text_number(&line);
}

void
processor_parse(struct collect_text text, struct processor_counts *counts)
{
	struct collect_text line, word;
	double cpus = 0;

	processor_reset(counts);
	while (text_line(&text, &line)) {
		word = text_word(&line);
		if (TEXT_IS(word, "cpu"))
			parse_times(line, counts);
		else if (TEXT_STARTS(word, "cpu"))
			cpus++;
		else if (TEXT_IS(word, "ctxt"))
			counts->context_switches = text_number(&line);
		else if (TEXT_IS(word, "processes"))
			counts->forks = text_number(&line);
		else if (TEXT_IS(word, "procs_running"))
			counts->running = text_number(&line);
		else if (TEXT_IS(word, "procs_blocked"))
			counts->blocked = text_number(&line);
	}
	if (cpus > 0)
		counts->cpus = cpus;
}

void
loadavg_parse(struct collect_text text, double load[3])
{
	int i;

	for (i = 0; i < 3; i++)
		load[i] = text_decimal(&text);
}

static double
idle_growth(double before, double now)
{
	if (now < before && before - now <= IDLE_STEP_TICKS)
		return 0;
	return counter_growth(before, now);
}

/*
 * Guest time is already included in user and nice.  If any CPU time is
 * unknown, all percentages are unknown.
 */
static void
fill_shares(const struct processor_counts *before,
    const struct processor_counts *now, double *node)
{
	double user, system, idle, iowait, steal, total;

	user = counter_growth(before->user, now->user) +
	    counter_growth(before->nice, now->nice);
	system = counter_growth(before->system, now->system) +
	    counter_growth(before->irq, now->irq) +
	    counter_growth(before->softirq, now->softirq);
	idle = idle_growth(before->idle, now->idle);
	iowait = idle_growth(before->iowait, now->iowait);
	steal = counter_growth(before->steal, now->steal);
	total = user + system + idle + iowait + steal;
	if (!(total > 0))
		return;
	node[NODE_METRIC_cpu_busy] = (user + system + steal) / total * 100;
	node[NODE_METRIC_cpu_user] = user / total * 100;
	node[NODE_METRIC_cpu_system] = system / total * 100;
	node[NODE_METRIC_cpu_iowait] = iowait / total * 100;
	node[NODE_METRIC_cpu_steal] = steal / total * 100;
}

void
processor_sample(struct processor_counts *before, struct collect_round *round)
{
	struct processor_counts now;
	double *node = round->sample->node;
	double load[3];

	processor_parse(source_read(&round->files[HOST_STAT], round->buffer),
	    &now);
	fill_shares(before, &now, node);
	*before = now;
	node[NODE_METRIC_cpus] = now.cpus;
	node[NODE_METRIC_context_switches] = now.context_switches;
	node[NODE_METRIC_forks] = now.forks;
	node[NODE_METRIC_procs_running] = now.running;
	node[NODE_METRIC_procs_blocked] = now.blocked;

	loadavg_parse(source_read(&round->files[HOST_LOADAVG], round->buffer),
	    load);
	node[NODE_METRIC_load1] = load[0];
	node[NODE_METRIC_load5] = load[1];
	node[NODE_METRIC_load15] = load[2];
}

bool
processor_is_cpu(const char *name)
{
	return str_has_prefix(name, "cpu") && text_is_digit(name[3]);
}

/* Check whether a list such as "0,8" or "0-1" starts with the number. */
static bool
list_begins_with(struct collect_text list, const char *number)
{
	size_t length = strlen(number);

	return text_starts(list, number, length) &&
	    (text_length(list) == length || !text_is_digit(list.at[length]));
}

/* Count each core once, at its first thread. */
long
processor_cores(const char *root)
{
	struct source_buffer buffer;
	struct directory directory;
	struct collect_text text;
	const char *cpu;
	long cores = 0;
	size_t i;

	if (source_buffer_open(&buffer) != 0)
		return 0;
	directory_read(&directory, "%s/sys/devices/system/cpu", root);
	for (i = 0; i < directory.count; i++) {
		cpu = directory.entries[i]->d_name;
		if (!processor_is_cpu(cpu))
			continue;
		text = source_read_once(&buffer, "%s/sys/devices/system/cpu/%s/"
		    "topology/thread_siblings_list", root, cpu);
		cores += list_begins_with(text, cpu + 3);
	}
	directory_free(&directory);
	source_buffer_close(&buffer);
	return cores;
}
