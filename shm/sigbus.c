#include "shm/sigbus.h"

#include <pthread.h>
#include <signal.h>
#include <stdint.h>
#include <sys/mman.h>
#include <unistd.h>

static _Thread_local volatile sig_atomic_t endures;
static uintptr_t page_bytes;

/* Map a page of zeros.  The faulting load is retried when we return. */
static void
on_sigbus(int number, siginfo_t *info, void *context)
{
	void *page = (void *)((uintptr_t)info->si_addr & ~(page_bytes - 1));

	(void)context;
	if (!endures || info->si_code != BUS_ADRERR || mmap(page, page_bytes,
	    PROT_READ, MAP_PRIVATE | MAP_ANONYMOUS | MAP_FIXED, -1, 0) != page)
		(void)signal(number, SIG_DFL);
}

static void
install_handler(void)
{
	struct sigaction action = { .sa_sigaction = on_sigbus,
		.sa_flags = SA_SIGINFO };

	page_bytes = (uintptr_t)sysconf(_SC_PAGESIZE);
	(void)sigaction(SIGBUS, &action, NULL);
}

void
sigbus_endure(bool endure)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	(void)pthread_once(&once, install_handler);
	endures = endure;
}
