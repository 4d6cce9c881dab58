/*
 * Supervise the exporter (exporter/exporter.c), a child of the recorder.  It
 * runs while a collector is configured, and is restarted if it exits.  Only
 * exporter_process_await() waits for it.
 */
#ifndef DROVER_RECORDER_EXPORTER_PROCESS_H
#define DROVER_RECORDER_EXPORTER_PROCESS_H

#include <stdbool.h>
#include <sys/types.h>

#include <uv.h>

#include "config/config.h"
#include "process/child.h"

struct exporter_process {
	const struct child_options	*options;
	/* Reports a collector error, or recovery if error is 0. */
	void				(*report)(void *context, int error,
					    const char *text);
	void				*context;
	uv_poll_t			 control;
	uv_timer_t			 again;
	pid_t				 pid;	/* 0 if not running */
	int				 fd;
	bool				 wanted;
};

void	exporter_process_init(struct exporter_process *process,
	    uv_loop_t *loop, const struct child_options *options,
	    void (*told)(void *context, int error, const char *text),
	    void *context);
/* Start, reload or stop the exporter, as the configuration requires. */
void	exporter_process_configure(struct exporter_process *process,
	    const struct config *config);
/* After the loop has stopped, ask the exporter to flush and exit. */
void	exporter_process_end(struct exporter_process *process);
/* Wait briefly for the exporter to exit. */
void	exporter_process_await(struct exporter_process *process);

#endif
