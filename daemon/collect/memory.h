/* Memory and reclaim metrics from /proc/meminfo and /proc/vmstat. */
#ifndef DROVER_COLLECT_MEMORY_H
#define DROVER_COLLECT_MEMORY_H

#include "collect/round.h"
#include "collect/source.h"

struct memory {
	struct collect_source	meminfo;
	struct collect_source	vmstat;
};

void	memory_open(struct memory *memory, const char *root);
void	memory_close(struct memory *memory);
void	memory_retry(struct memory *memory);
void	memory_sample(struct memory *memory, struct collect_round *round);

/* Parse into node metrics.  Missing metrics are left unchanged. */
void	meminfo_parse(struct collect_text text, double *node);
void	vmstat_parse(struct collect_text text, double *node);

#endif
