/*
 * A library to preload into llama-server, for the exhaustion test.
 *
 * If LEAK_FIFO is set, each byte that is written to that FIFO makes the server
 * leak 64 KiB.  If DECODE_MS is set, each decoding step takes that much longer
 * without using the CPU, as it would on a GPU.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#define LEAK_BYTES	65536

/* This has the layout of llama.cpp's struct llama_batch. */
struct decode_batch {
	int32_t	 token_count;
	void	*arrays[6];
};

__attribute__((visibility("default")))
int32_t	llama_decode(void *context, struct decode_batch batch);

int32_t
llama_decode(void *context, struct decode_batch batch)
{
	int32_t (*decode)(void *, struct decode_batch);
	const char *delay = getenv("DECODE_MS");

	*(void **)&decode = dlsym(RTLD_NEXT, "llama_decode");
	if (delay != NULL)
		(void)poll(NULL, 0, (int)strtol(delay, NULL, 10));
	return decode(context, batch);
}

static void *
leak_memory(void *path)
{
	int fd = open(path, O_RDWR | O_CLOEXEC);
	char byte;

	if (fd < 0)
		abort();
	while (read(fd, &byte, 1) == 1)
		(void)mmap(NULL, LEAK_BYTES, PROT_READ | PROT_WRITE,
		    MAP_PRIVATE | MAP_ANONYMOUS | MAP_POPULATE, -1, 0);
	close(fd);
	return NULL;
}

static void __attribute__((constructor))
start_leak(void)
{
	char *path = getenv("LEAK_FIFO");
	pthread_t thread;

	if (path != NULL &&
	    pthread_create(&thread, NULL, leak_memory, path) != 0)
		abort();
}
