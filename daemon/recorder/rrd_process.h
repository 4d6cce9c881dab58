/*
 * drover-rrd, which calls librrd for the recorder.  That library brings cairo,
 * X11 and ICU with it, and is needed for a moment every few minutes.
 *
 * rrd_process.c is a series_rrd() (store/series_rrd.h): it starts the process
 * where there is none, and waits for it.  On its standard input, a socket, the
 * process reads a struct rrd_request, then the path and the words, each with
 * its NUL; it answers with SERIES_COMPLAINT_BYTES, all 0 where it went well.
 * It ends at the end of its input, and dies with the recorder.
 */
#ifndef DROVER_RECORDER_RRD_PROCESS_H
#define DROVER_RECORDER_RRD_PROCESS_H

#include <stdint.h>

#define RRD_PROGRAM	"drover-rrd"

struct rrd_request {
	uint32_t	verb;		/* enum series_rrd_verb */
	uint32_t	step_s;
	int64_t		start_s;
	uint32_t	count;		/* of words */
	uint32_t	bytes;		/* that follow */
};

/* Ends it, unless it has been needed so often that it had better stay. */
void	rrd_process_rest(void);
void	rrd_process_end(void);

#endif
