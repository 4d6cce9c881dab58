/*
 * C-Raft 0.22.1 calls io_destroy(2) on the event loop whenever it closes a log
 * segment, and the kernel then sleeps for tens of milliseconds.  The library
 * has no hook for this, so drover-core overrides syscall(2) and makes that one
 * call in a thread.  C-Raft ignores the result.
 */
#include <dlfcn.h>
#include <pthread.h>
#include <stdarg.h>
#include <sys/syscall.h>
#include <unistd.h>

static long (*_Atomic libc_syscall)(long, ...);

static void *
destroy_context(void *context)
{
	(void)libc_syscall(SYS_io_destroy, context);
	return NULL;
}

/* Like the C library, this reads six arguments even if fewer were passed. */
__attribute__((no_sanitize_address, visibility("default"))) long
syscall(long number, ...)
{
	pthread_t thread;
	va_list list;
	void *words[6];

	if (libc_syscall == NULL)
		libc_syscall = __extension__ (long (*)(long, ...))
		    dlsym(RTLD_NEXT, "syscall");
	va_start(list, number);
	for (int i = 0; i < 6; i++)
		words[i] = va_arg(list, void *);
	va_end(list);
	if (number == SYS_io_destroy &&
	    pthread_create(&thread, NULL, destroy_context, words[0]) == 0)
		return pthread_detach(thread);
	return libc_syscall(number, words[0], words[1], words[2], words[3],
	    words[4], words[5]);
}
