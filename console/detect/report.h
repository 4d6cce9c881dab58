/* Feeds the rows of a file to a usual and prints its verdicts. */
#ifndef DROVER_CONSOLE_DETECT_REPORT_H
#define DROVER_CONSOLE_DETECT_REPORT_H

#include "readings.h"

#define REPORT_SCORES_HEADER	"file,timestamp,score,alarm"

/* For people: when what was unusual. */
void	report_alarms(const struct readings *readings, struct usual *usual);
/* A line for each row; one that ends no period repeats the last score. */
void	report_scores(const struct readings *readings, struct usual *usual);

#endif
