/* CPU time, tasks and load from /proc/stat and /proc/loadavg; core count. */
#ifndef DROVER_COLLECT_PROCESSOR_H
#define DROVER_COLLECT_PROCESSOR_H

#include "collect/round.h"
#include "collect/source.h"

/* Raw kernel counters.  CPU times are in clock ticks. */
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

/* Return true for a directory name such as "cpu7", but not "cpuidle". */
bool	processor_is_cpu(const char *name);
/* Return the number of online physical cores, or 0 if unknown. */
long	processor_cores(const char *root);

/* Parse /proc/stat.  Missing fields are NaN. */
void	processor_parse(struct collect_text text,
	    struct processor_counts *counts);
void	loadavg_parse(struct collect_text text, double load[3]);

#endif
