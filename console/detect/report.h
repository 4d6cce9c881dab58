/* Feed the rows of a file to the anomaly detector and print the results. */
#ifndef DROVER_CONSOLE_DETECT_REPORT_H
#define DROVER_CONSOLE_DETECT_REPORT_H

#include "readings.h"

#define REPORT_SCORES_HEADER	"file,timestamp,score,alarm"

/* Print each alarm with its time range and the metrics that caused it. */
void	report_alarms(const struct readings *readings, struct usual *usual);
/*
 * Print one CSV line per row. A row that does not complete a detector period
 * repeats the previous score.
 */
void	report_scores(const struct readings *readings, struct usual *usual);

#endif
