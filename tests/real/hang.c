/*
 * hang PID loop|wait: hang the compute thread of a model server, as a faulty
 * driver or a deadlock would.
 *
 *	loop	the thread spins, so the process stays busy
 *	wait	the thread sleeps forever, so the process is idle
 *
 * The other threads keep running, so the server still responds.  The compute
 * thread is identified by the CPU time that it uses from now on.  Being
 * runnable is not enough, because on a busy machine every woken thread waits
 * in that state.
 */
#include <sys/ptrace.h>
#include <sys/types.h>
#include <sys/user.h>
#include <sys/wait.h>

#include <dirent.h>
#include <elf.h>
#include <poll.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#ifndef __x86_64__
#error "the machine code below is that of x86-64"
#endif

#define CODE_BYTES	16
#define THREADS_MAX	256
#define LOOK_MS		20
#define LOOKS_MAX	3000
/* CPU time that identifies the compute thread.  No HTTP thread uses as much. */
#define USED_MS		200

/* A jump to itself, and an endless loop around pause(2). */
static const unsigned char loop_code[CODE_BYTES] = { 0xeb, 0xfe };
static const unsigned char wait_code[CODE_BYTES] = { 0xb8, 0x22, 0, 0, 0, 0x0f,
	0x05, 0xeb, 0xf7 };

/* The CPU time of each thread when it was first seen. */
static struct {
	int	thread;
	long	used_ms;
} seen[THREADS_MAX];

/* Return the thread's user CPU time in ms, or -1 if it is not runnable. */
static long
used_ms(int pid, int thread)
{
	char path[64], text[512], *rest;
	FILE *file;
	size_t length;
	int field;

	snprintf(path, sizeof(path), "/proc/%d/task/%d/stat", pid, thread);
	file = fopen(path, "r");
	if (file == NULL)
		return -1;
	length = fread(text, 1, sizeof(text) - 1, file);
	fclose(file);
	text[length] = '\0';
	rest = strrchr(text, ')');
	if (rest == NULL || rest[2] != 'R')
		return -1;
	for (field = 2; rest != NULL && field < 14; field++)
		rest = strchr(rest + 1, ' ');
	return rest == NULL ? -1 :
	    strtol(rest, NULL, 10) * 1000 / sysconf(_SC_CLK_TCK);
}

static bool
computes(int pid, int thread)
{
	long used = used_ms(pid, thread);
	size_t i;

	for (i = 0; used >= 0 && i < THREADS_MAX; i++) {
		if (seen[i].thread == 0) {
			seen[i].thread = thread;
			seen[i].used_ms = used;
		}
		if (seen[i].thread == thread)
			return used - seen[i].used_ms >= USED_MS;
	}
	return false;
}

/* Return the id of the compute thread, or 0 if there is none. */
static int
find_thread(int pid)
{
	struct dirent *entry;
	DIR *directory;
	char path[64];
	int thread = 0;

	snprintf(path, sizeof(path), "/proc/%d/task", pid);
	directory = opendir(path);
	if (directory == NULL)
		return 0;
	while (thread == 0 && (entry = readdir(directory)) != NULL) {
		thread = atoi(entry->d_name);
		if (!computes(pid, thread))
			thread = 0;
	}
	closedir(directory);
	return thread;
}

/*
 * Return the program's entry point, or 0 if it is unknown.  No thread executes
 * that code again, so it can be overwritten.
 */
static unsigned long
entry_of(int pid)
{
	Elf64_auxv_t value = { .a_type = AT_NULL };
	char path[64];
	FILE *values;

	snprintf(path, sizeof(path), "/proc/%d/auxv", pid);
	values = fopen(path, "r");
	if (values == NULL)
		return 0;
	while (value.a_type != AT_ENTRY &&
	    fread(&value, sizeof(value), 1, values) == 1)
		continue;
	fclose(values);
	return value.a_type == AT_ENTRY ? value.a_un.a_val : 0;
}

static bool
write_code(int thread, unsigned long address, const unsigned char *code)
{
	unsigned long word;
	size_t i;

	for (i = 0; i < CODE_BYTES; i += sizeof(word)) {
		memcpy(&word, code + i, sizeof(word));
		if (ptrace(PTRACE_POKETEXT, thread, (void *)(address + i),
		    (void *)word) != 0)
			return false;
	}
	return true;
}

/*
 * Return true if the address is in ggml's CPU library, or if the server has no
 * such library.  A thread that hangs in Go's runtime can make other threads
 * spin, which would turn "wait" into "loop".
 */
static bool
is_compute_code(int pid, unsigned long long address)
{
	bool has_library = false, inside = false;
	char path[64], line[1024], *rest;
	FILE *maps;

	snprintf(path, sizeof(path), "/proc/%d/maps", pid);
	maps = fopen(path, "r");
	if (maps == NULL)
		return false;
	while (!inside && fgets(line, sizeof(line), maps) != NULL) {
		if (strstr(line, "/libggml-cpu") == NULL)
			continue;
		has_library = true;
		inside = address >= strtoull(line, &rest, 16) &&
		    address < strtoull(rest + 1, NULL, 16);
	}
	fclose(maps);
	return inside || !has_library;
}

/* Redirect the thread to the code.  Fails unless it is computing. */
static bool
hang(int pid, int thread, const unsigned char *code)
{
	struct user_regs_struct registers;
	bool hangs = false;
	long signal;
	int status;

	if (ptrace(PTRACE_SEIZE, thread, NULL, NULL) != 0 ||
	    ptrace(PTRACE_INTERRUPT, thread, NULL, NULL) != 0 ||
	    waitpid(thread, &status, __WALL) != thread || !WIFSTOPPED(status))
		return false;
	/* If a signal stopped the thread first, deliver it on detach. */
	signal = status >> 16 == 0 ? WSTOPSIG(status) : 0;
	if (ptrace(PTRACE_GETREGS, thread, NULL, &registers) == 0 &&
	    (long long)registers.orig_rax < 0 &&
	    is_compute_code(pid, registers.rip)) {
		registers.rip = entry_of(pid);
		hangs = write_code(thread, registers.rip, code) &&
		    ptrace(PTRACE_SETREGS, thread, NULL, &registers) == 0;
	}
	(void)ptrace(PTRACE_DETACH, thread, NULL, (void *)signal);
	return hangs;
}

int
main(int argc, char **argv)
{
	bool loops = argc == 3 && strcmp(argv[2], "loop") == 0;
	int pid, thread, looks;

	if (argc != 3 || (!loops && strcmp(argv[2], "wait") != 0)) {
		fprintf(stderr, "usage: hang PID loop|wait\n");
		return 64;
	}
	pid = atoi(argv[1]);
	for (looks = 0; looks < LOOKS_MAX; looks++) {
		thread = find_thread(pid);
		if (thread != 0 &&
		    hang(pid, thread, loops ? loop_code : wait_code)) {
			printf("thread %d hangs\n", thread);
			return 0;
		}
		(void)poll(NULL, 0, LOOK_MS);
	}
	return 1;
}
