#include "process/log.h"

#include <errno.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "lib/str.h"
#include "process/io_thread.h"
#include "process/line_queue.h"
#include "process/log_level.h"

#define LINE_BYTES	1024
#define QUEUE_BYTES	(1 << 20)
/* How long the main thread waits for one line, and for all lines at exit. */
#define LINE_WAIT_MS	20
#define FLUSH_MS	500

/* syslog(3) priorities, as used in sd-daemon(3) prefixes. */
enum priority {
	PRIORITY_ERROR = 3,
	PRIORITY_WARNING = 4,
	PRIORITY_INFO = 6,
	PRIORITY_DEBUG = 7
};

static const char *log_process = "drover";
/* A reload changes these while other threads are logging. */
_Atomic enum log_level log_level = LOG_LEVEL_INFO;
static _Atomic bool log_journal;

static bool threaded;
static pthread_t main_thread;
static struct io_thread writer;
static struct line_queue queue;
/* Prevents a fork while the writer holds the lock of localtime_r(). */
static pthread_mutex_t fork_mutex = PTHREAD_MUTEX_INITIALIZER;

/* JOURNAL_STREAM names the device and inode of the journal's socket. */
static bool
stderr_is_journal(void)
{
	unsigned long long device, inode;
	const char *stream;
	struct stat status;

	stream = getenv("JOURNAL_STREAM");
	if (stream == NULL ||
	    sscanf(stream, "%llu:%llu", &device, &inode) != 2 ||
	    fstat(STDERR_FILENO, &status) == -1)
		return false;
	return status.st_dev == device && status.st_ino == inode;
}

void
log_init(const char *process, enum log_level level)
{
	log_process = process;
	log_level = level;
	log_target_set(LOG_TARGET_AUTO);
}

void
log_level_set(enum log_level level)
{
	log_level = level;
}

void
log_target_set(enum log_target target)
{
	log_journal = target == LOG_TARGET_JOURNAL ||
	    (target == LOG_TARGET_AUTO && stderr_is_journal());
}

static size_t
line_begin(char *line, size_t size, enum priority priority)
{
	struct timespec now;
	struct tm local;
	char stamp[32], zone[8];

	if (log_journal) {
		str_fmt(line, size, "<%d>%s: ", (int)priority, log_process);
		return strlen(line);
	}
	clock_gettime(CLOCK_REALTIME, &now);
	localtime_r(&now.tv_sec, &local);
	strftime(stamp, sizeof(stamp), "%Y-%m-%dT%H:%M:%S", &local);
	strftime(zone, sizeof(zone), "%z", &local);
	str_fmt(line, size, "%s.%03ld%s %s[%ld]: %s", stamp,
	    now.tv_nsec / 1000000, zone, log_process, (long)getpid(),
	    priority == PRIORITY_ERROR ? "error: " :
	    priority == PRIORITY_WARNING ? "warning: " : "");
	return strlen(line);
}

/* Append text, escaping control characters to prevent log injection. */
static size_t
line_add(char *line, size_t used, size_t size, const char *text)
{
	static const char digits[] = "0123456789abcdef";
	unsigned char c;

	for (; (c = (unsigned char)*text) != '\0'; text++) {
		if (c >= ' ' && c != 0x7f) {
			if (used + 1 > size)
				break;
			line[used++] = (char)c;
			continue;
		}
		if (used + 4 > size)
			break;
		line[used++] = '\\';
		line[used++] = 'x';
		line[used++] = digits[c >> 4];
		line[used++] = digits[c & 15];
	}
	return used;
}

static void
write_line(const char *line, size_t length)
{
	/* There is nowhere to report a failure to write the log. */
	while (write(STDERR_FILENO, line, length) == -1 && errno == EINTR)
		continue;
}

static void
report_dropped(size_t count)
{
	char line[LINE_BYTES];

	pthread_mutex_lock(&fork_mutex);
	(void)line_begin(line, sizeof(line), PRIORITY_WARNING);
	pthread_mutex_unlock(&fork_mutex);
	str_add(line, sizeof(line), "%zu log lines were "
	    "dropped because the log was blocked\n", count);
	write_line(line, strlen(line));
}

static void
write_queued(void *context)
{
	struct line_batch batch = line_queue_drain(context);
	const char *line, *end;
	size_t at, length;

	for (at = 0; at < batch.length; at += length) {
		line = batch.text + at;
		end = memchr(line, '\n', batch.length - at);
		length = (size_t)(end - line) + 1;
		write_line(line, length);
	}
	free(batch.text);
	if (batch.dropped > 0)
		report_dropped(batch.dropped);
}

static void
before_fork(void)
{
	pthread_mutex_lock(&fork_mutex);
}

static void
after_fork(void)
{
	pthread_mutex_unlock(&fork_mutex);
}

static void
after_fork_in_child(void)
{
	after_fork();
	threaded = false;
}

void
log_start_thread(void)
{
	line_queue_init(&queue, QUEUE_BYTES);
	io_thread_init(&writer, write_queued, &queue);
	main_thread = pthread_self();
	pthread_atfork(before_fork, after_fork, after_fork_in_child);
	(void)atexit(log_flush);
	threaded = io_thread_wake(&writer);
}

void
log_flush(void)
{
	if (threaded)
		(void)io_thread_finish(&writer, FLUSH_MS);
}

static void __attribute__((format(printf, 3, 0)))
log_line(enum priority priority, int error, const char *format, va_list list)
{
	char text[LINE_BYTES], line[LINE_BYTES];
	size_t used;

	str_vfmt(text, sizeof(text), format, list);
	used = line_begin(line, sizeof(line), priority);
	used = line_add(line, used, sizeof(line) - 1, text);
	if (error != 0) {
		used = line_add(line, used, sizeof(line) - 1, ": ");
		used = line_add(line, used, sizeof(line) - 1, strerror(error));
	}
	line[used++] = '\n';
	if (!threaded) {
		write_line(line, used);
		return;
	}
	line_queue_add(&queue, line, used, 1);
	(void)io_thread_wake(&writer);
	if (priority != PRIORITY_DEBUG &&
	    pthread_equal(pthread_self(), main_thread))
		(void)io_thread_wait(&writer, LINE_WAIT_MS);
}

void
log_warn(const char *format, ...)
{
	int error;
	va_list list;

	error = errno;
	va_start(list, format);
	log_line(PRIORITY_WARNING, error, format, list);
	va_end(list);
	errno = error;
}

void
log_warnx(const char *format, ...)
{
	va_list list;

	va_start(list, format);
	log_line(PRIORITY_WARNING, 0, format, list);
	va_end(list);
}

void
log_info(const char *format, ...)
{
	va_list list;

	if (log_level < LOG_LEVEL_INFO)
		return;
	va_start(list, format);
	log_line(PRIORITY_INFO, 0, format, list);
	va_end(list);
}

void
log_debug(const char *format, ...)
{
	va_list list;

	if (!log_has_debug())
		return;
	va_start(list, format);
	log_line(PRIORITY_DEBUG, 0, format, list);
	va_end(list);
}

void
fatal(int status, const char *format, ...)
{
	va_list list;

	va_start(list, format);
	log_line(PRIORITY_ERROR, 0, format, list);
	va_end(list);
	exit(status);
}
