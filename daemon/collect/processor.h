/* CPU time, tasks and load: /proc/stat and /proc/loadavg; and the cores. */
#ifndef DROVER_COLLECT_PROCESSOR_H
#define DROVER_COLLECT_PROCESSOR_H

#include "collect/round.h"
#include "collect/source.h"

/* CPU times in clock ticks, the rest as the kernel counts it. */
struct processor_counts {
	double	user, nice, system, idle, iowait, irq, softirq, steal;
	double	cpus;
	double	context_switches;
	double	forks;
	double	running;
	double	blocked;
};

struct processor {
	struct collect_source		stat;
	struct collect_source		loadavg;
	struct processor_counts	before;
};

void	processor_open(struct processor *processor, const char *root);
void	processor_close(struct processor *processor);
void	processor_retry(struct processor *processor);
void	processor_sample(struct processor *processor,
	    struct collect_round *round);

/* Of an entry of /sys/devices/system/cpu: "cpu7", and not "cpuidle". */
bool	processor_is_cpu(const char *name);
/* Online, each once whatever threads it has; 0: /sys does not say. */
long	processor_cores(const char *root);

/* What is not in the text is NaN. */
void	processor_parse(struct collect_text text,
	    struct processor_counts *counts);
void	loadavg_parse(struct collect_text text, double load[3]);

#endif
