#include "router/transfer/disk_gate.h"

#include <limits.h>
#include <sys/stat.h>
#include <sys/time.h>

#include "lib/str.h"
#include "process/io_thread.h"

#define WAIT_MS	1000

static void
touch_directory(void *path)
{
	(void)mkdir(path, 0700);
	(void)utimes(path, NULL);
}

bool
disk_gate_is_open(const char *directory)
{
	static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
	static struct io_thread thread;
	static char path[PATH_MAX];

	pthread_mutex_lock(&mutex);
	if (path[0] == '\0') {
		str_set(path, sizeof(path), directory);
		io_thread_init(&thread, touch_directory, path);
	}
	pthread_mutex_unlock(&mutex);
	return io_thread_wake(&thread) && io_thread_wait(&thread, WAIT_MS);
}
