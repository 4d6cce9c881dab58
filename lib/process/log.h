/*
 * Logging for droverd's processes.  Library modules return errors instead of
 * logging.  Lines go to stderr, prefixed with an sd-daemon(3) priority if
 * stderr is the journal, or with the time otherwise.  Each line is a single
 * write(2), so output from several processes does not interleave.  Control
 * characters are escaped as \xNN.
 */
#ifndef DROVER_PROCESS_LOG_H
#define DROVER_PROCESS_LOG_H

enum log_level {
	LOG_LEVEL_WARNING,
	LOG_LEVEL_INFO,
	LOG_LEVEL_DEBUG
};

enum log_target {
	LOG_TARGET_AUTO,	/* detect whether stderr is the journal */
	LOG_TARGET_STDERR,	/* format: time, process, text */
	LOG_TARGET_JOURNAL	/* format: priority, process, text */
};

/* The process name, such as "core", is not copied and must remain valid. */
void	log_init(const char *process, enum log_level level);
void	log_level_set(enum log_level level);
void	log_target_set(enum log_target target);
/*
 * Write the log from another thread, so that a stalled disk or reader cannot
 * block the process.  If too many lines are waiting, further ones are dropped
 * and counted.  While the log keeps up, the calling thread still waits a moment
 * for its own lines, so that a crash does not lose them.  Call this once,
 * before starting other threads.
 */
void	log_start_thread(void);
/* Wait briefly for the queued lines.  Call this before _exit() or exec. */
void	log_flush(void);

void	log_warn(const char *format, ...)	/* appends strerror(errno) */
	    __attribute__((format(printf, 1, 2)));
void	log_warnx(const char *format, ...)
	    __attribute__((format(printf, 1, 2)));
void	log_info(const char *format, ...)
	    __attribute__((format(printf, 1, 2)));
void	log_debug(const char *format, ...)
	    __attribute__((format(printf, 1, 2)));
void	fatal(int status, const char *format, ...)
	    __attribute__((format(printf, 2, 3), noreturn));

#endif
