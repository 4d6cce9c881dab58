/*
 * A mock NVML library, since the test machines have no GPU.  Its behaviour is
 * controlled by the file that FAKE_NVML names, which is reread at every call.
 * Each line is one of:
 *
 *	count N			number of GPUs (default 2)
 *	name[/GPU] NAME		the name of every GPU, or of one
 *	result SYMBOL CODE	the function returns CODE; "*" stands for every
 *				function that takes a GPU
 *	result SYMBOL/GPU CODE	the same, for one GPU only
 *	hang SYMBOL[/GPU]	the call never returns
 *	delay SYMBOL[/GPU] MS	the call takes this long
 *	xid GPU NUMBER		nvmlEventSetWait_v2 reports this Xid once
 *	skip N			card N is absent, and later ones move up
 *	set KEY[/GPU] N		a value; see the calls of get_value()
 *	process GPU PID MIB [LOAD]	a compute process; -1 MiB is unknown
 *	graphics GPU PID MIB [LOAD]	a graphics process
 *	unlisted GPU PID MIB [LOAD]	a process that the driver does not list
 *	holders DIRECTORY	each file there is named after a process, and
 *				has such lines, which count until it exits
 *
 * The last line about a subject wins.  After "set base MIB", the used memory is
 * that amount plus the memory of the processes.  With FAKE_OLD_DRIVER, only the
 * functions of the 390 series drivers are exported.
 */
#include <dirent.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#define SUCCESS		0
#define NOT_SUPPORTED	3
#define NOT_FOUND	6
#define INSUFFICIENT_SIZE 7
#define TIMEOUT		10
#define DEVICES		16
#define HOLDERS		64
#define UNSET		(~0U)

struct device {
	int	index;
};

struct event {
	struct device		*device;
	unsigned long long	 type;
	unsigned long long	 data;
	unsigned int		 instances[2];
};

struct holder {
	char		kind[16];
	unsigned int	pid, load;
	long long	mib;
};

struct holders {
	struct holder	list[HOLDERS];
	unsigned int	count;
};

static struct device devices[DEVICES];
#ifndef FAKE_OLD_DRIVER
static int told;
#endif

int nvmlShutdown(void);
int nvmlDeviceGetName(struct device *, char *, unsigned int);
int nvmlDeviceGetPciInfo_v3(struct device *, unsigned int *);
int nvmlDeviceGetUtilizationRates(struct device *, unsigned int *);
int nvmlDeviceGetMemoryInfo(struct device *, unsigned long long *);
int nvmlDeviceGetTemperature(struct device *, int, unsigned int *);
int nvmlDeviceGetPowerUsage(struct device *, unsigned int *);
int nvmlDeviceGetClockInfo(struct device *, int, unsigned int *);
int nvmlDeviceGetMaxClockInfo(struct device *, int, unsigned int *);
int nvmlDeviceGetFanSpeed(struct device *, unsigned int *);

static FILE *
script(void)
{
	const char *path;

	path = getenv("FAKE_NVML");
	return path != NULL ? fopen(path, "re") : NULL;
}

/* Check whether a target of the form NAME or NAME/GPU applies. */
static int
matches(const char *target, const char *name, int gpu)
{
	size_t length = strcspn(target, "/");

	return strlen(name) == length && strncmp(target, name, length) == 0 &&
	    (target[length] == '\0' || atoi(target + length + 1) == gpu);
}

/* Return the scripted result for a call, after any scripted delay. */
static int
result_of(const char *symbol, int gpu)
{
	int code, delay_ms = 0, result = SUCCESS;
	char line[256], word[32], target[64];
	FILE *file = script();

	while (file != NULL && fgets(line, sizeof(line), file) != NULL) {
		code = 0;
		if (sscanf(line, "%31s %63s %d", word, target, &code) < 2 ||
		    !(matches(target, symbol, gpu) ||
		    (gpu >= 0 && matches(target, "*", gpu))))
			continue;
		if (strcmp(word, "result") == 0)
			result = code;
		if (strcmp(word, "delay") == 0)
			delay_ms = code;
		while (strcmp(word, "hang") == 0)
			pause();
	}
	if (file != NULL)
		fclose(file);
	if (delay_ms > 0)
		nanosleep(&(struct timespec){ delay_ms / 1000,
		    delay_ms % 1000 * 1000000L }, NULL);
	return result;
}

/* Return what the script sets for a GPU, or else value. */
static unsigned int
get_value(const struct device *device, const char *key, unsigned int value)
{
	char line[256], target[64];
	FILE *file = script();
	int number;

	while (file != NULL && fgets(line, sizeof(line), file) != NULL)
		if (sscanf(line, "set %63s %i", target, &number) == 2 &&
		    matches(target, key, device->index))
			value = (unsigned int)number;
	if (file != NULL)
		fclose(file);
	return value;
}

/* Append the GPU's processes in a file, and close it. */
static void
read_holders(FILE *file, int index, struct holders *holders, char *directory)
{
	char line[256];
	int gpu;

	while (file != NULL && fgets(line, sizeof(line), file) != NULL) {
		struct holder one = { .load = 0 };

		(void)sscanf(line, "holders %255s", directory);
		if (sscanf(line, "%15s %d %u %lld %u", one.kind, &gpu, &one.pid,
		    &one.mib, &one.load) >= 4 && gpu == index &&
		    holders->count < HOLDERS)
			holders->list[holders->count++] = one;
	}
	if (file != NULL)
		fclose(file);
}

static void
find_holders(const struct device *device, struct holders *holders)
{
	char directory[256] = "", path[600], byte;
	const struct dirent *entry;
	DIR *stream;

	holders->count = 0;
	read_holders(script(), device->index, holders, directory);
	if ((stream = opendir(directory)) == NULL)
		return;
	while ((entry = readdir(stream)) != NULL) {
		/* A zombie has no executable. */
		snprintf(path, sizeof(path), "/proc/%s/exe", entry->d_name);
		if (readlink(path, &byte, 1) < 0)
			continue;
		snprintf(path, sizeof(path), "%s/%s", directory, entry->d_name);
		read_holders(fopen(path, "re"), device->index, holders,
		    directory);
	}
	closedir(stream);
}

/* Add up the memory and the load of a GPU's processes. */
static struct holder
sum_holders(const struct device *device)
{
	struct holder sum = { .load = 0 };
	struct holders holders;

	find_holders(device, &holders);
	for (unsigned int i = 0; i < holders.count; i++) {
		sum.mib += holders.list[i].mib > 0 ? holders.list[i].mib : 0;
		sum.load += holders.list[i].load;
	}
	return sum;
}

/* Return the number that follows prefix in the script, or else value. */
static unsigned int
setting(const char *prefix, unsigned int value)
{
	FILE *file = script();
	char line[128];

	while (file != NULL && fgets(line, sizeof(line), file) != NULL)
		if (strncmp(line, prefix, strlen(prefix)) == 0)
			value = (unsigned int)atoi(line + strlen(prefix));
	if (file != NULL)
		fclose(file);
	return value;
}

static int
handle(unsigned int index, struct device **device, const char *symbol)
{
	devices[index].index = (int)index + (index >= setting("skip ", 99));
	*device = &devices[index];
	return result_of(symbol, (int)index);
}

static int
count_gpus(unsigned int *count, const char *symbol)
{
	*count = setting("count ", 2);
	return result_of(symbol, -1);
}

int
nvmlShutdown(void)
{
	return result_of(__func__, -1);
}

int
nvmlDeviceGetName(struct device *device, char *name, unsigned int length)
{
	char line[256], target[64], text[96];
	FILE *file = script();

	snprintf(name, length, "Fake Tesla F%d", device->index);
	while (file != NULL && fgets(line, sizeof(line), file) != NULL)
		if (sscanf(line, "%63s %95[^\n]", target, text) == 2 &&
		    matches(target, "name", device->index))
			snprintf(name, length, "%s", text);
	if (file != NULL)
		fclose(file);
	return result_of(__func__, device->index);
}

/* The domain, bus and device follow 16 bytes of text. */
int
nvmlDeviceGetPciInfo_v3(struct device *device, unsigned int *pci)
{
	memset(pci, 0, 68);
	pci[5] = 0x1a + (unsigned int)device->index;
	return result_of(__func__, device->index);
}

int
nvmlDeviceGetUtilizationRates(struct device *device, unsigned int *rates)
{
	rates[0] = get_value(device, "busy", 40 + (unsigned int)device->index) +
	    sum_holders(device).load;
	rates[0] = rates[0] < 100 ? rates[0] : 100;
	rates[1] = get_value(device, "memory_busy", 7);
	return result_of(__func__, device->index);
}

int
nvmlDeviceGetMemoryInfo(struct device *device, unsigned long long *memory)
{
	unsigned long long size = get_value(device, "size", 80 << 10);
	unsigned long long used = get_value(device, "base", UNSET);

	used = used == UNSET ? 20 << 10 :
	    used + (unsigned long long)sum_holders(device).mib;
	memory[0] = size << 20;		/* total, free, used */
	memory[2] = (used < size ? used : size) << 20;
	memory[1] = memory[0] - memory[2];
	return result_of(__func__, device->index);
}

int
nvmlDeviceGetTemperature(struct device *device, int sensor,
    unsigned int *celsius)
{
	*celsius = sensor != 0 ? 0 : get_value(device, "temperature",
	    61 + (unsigned int)device->index);
	return result_of(__func__, device->index);
}

int
nvmlDeviceGetPowerUsage(struct device *device, unsigned int *milliwatts)
{
	*milliwatts = get_value(device, "milliwatts", 251500);
	return result_of(__func__, device->index);
}

int
nvmlDeviceGetClockInfo(struct device *device, int clock,
    unsigned int *megahertz)
{
	*megahertz = clock == 1 ? get_value(device, "clock", 1410) :
	    clock == 2 ? 1593 : 0;
	return result_of(__func__, device->index);
}

int
nvmlDeviceGetMaxClockInfo(struct device *device, int clock,
    unsigned int *megahertz)
{
	*megahertz = clock == 1 ? get_value(device, "clock_max", 1980) : 0;
	return result_of(__func__, device->index);
}

int
nvmlDeviceGetFanSpeed(struct device *device, unsigned int *percent)
{
	*percent = get_value(device, "fan", 35);
	return result_of(__func__, device->index);
}

#ifdef FAKE_OLD_DRIVER

int nvmlInit(void);
int nvmlDeviceGetCount(unsigned int *);
int nvmlDeviceGetHandleByIndex(unsigned int, struct device **);
int nvmlDeviceGetCurrentClocksThrottleReasons(struct device *,
    unsigned long long *);

int
nvmlInit(void)
{
	return result_of(__func__, -1);
}

int
nvmlDeviceGetCount(unsigned int *count)
{
	return count_gpus(count, __func__);
}

int
nvmlDeviceGetHandleByIndex(unsigned int index, struct device **device)
{
	return handle(index, device, __func__);
}

int
nvmlDeviceGetCurrentClocksThrottleReasons(struct device *device,
    unsigned long long *reasons)
{
	*reasons = 4;
	return result_of(__func__, device->index);
}

#else

struct process {
	unsigned int		pid;
	unsigned long long	bytes;
	unsigned int		instances[2];
};

struct process_load {
	unsigned int		pid;
	unsigned long long	time_us;
	unsigned int		sm, memory, encoder, decoder;
};

int nvmlInit_v2(void);
int nvmlDeviceGetUUID(struct device *, char *, unsigned int);
int nvmlDeviceGetComputeRunningProcesses_v3(struct device *, unsigned int *,
    struct process *);
int nvmlDeviceGetGraphicsRunningProcesses_v3(struct device *, unsigned int *,
    struct process *);
int nvmlDeviceGetProcessUtilization(struct device *, struct process_load *,
    unsigned int *, unsigned long long);
int nvmlDeviceGetApplicationsClock(struct device *, int, unsigned int *);
int nvmlDeviceGetCount_v2(unsigned int *);
int nvmlDeviceGetHandleByIndex_v2(unsigned int, struct device **);
int nvmlSystemGetDriverVersion(char *, unsigned int);
int nvmlDeviceGetEnforcedPowerLimit(struct device *, unsigned int *);
int nvmlDeviceGetCurrentClocksEventReasons(struct device *,
    unsigned long long *);
int nvmlDeviceGetTotalEccErrors(struct device *, int, int,
    unsigned long long *);
int nvmlDeviceGetRemappedRows(struct device *, unsigned int *,
    unsigned int *, unsigned int *, unsigned int *);
int nvmlDeviceGetPcieReplayCounter(struct device *, unsigned int *);
int nvmlEventSetCreate(void **);
int nvmlEventSetFree(void *);
int nvmlDeviceRegisterEvents(struct device *, unsigned long long, void *);
int nvmlEventSetWait_v2(void *, struct event *, unsigned int);

int
nvmlInit_v2(void)
{
	return result_of(__func__, -1);
}

int
nvmlDeviceGetCount_v2(unsigned int *count)
{
	return count_gpus(count, __func__);
}

int
nvmlDeviceGetHandleByIndex_v2(unsigned int index, struct device **device)
{
	return handle(index, device, __func__);
}

int
nvmlDeviceGetUUID(struct device *device, char *uuid, unsigned int length)
{
	snprintf(uuid, length, "GPU-fake-%d", device->index);
	return result_of(__func__, device->index);
}

static int
list_processes(const struct device *device, const char *kind,
    unsigned int *count, struct process *list, const char *symbol)
{
	unsigned int size = *count;
	struct holders holders;
	struct holder *one;

	find_holders(device, &holders);
	*count = 0;
	for (one = holders.list; one < holders.list + holders.count; one++)
		if (strcmp(one->kind, kind) == 0 && (*count)++ < size)
			list[*count - 1] = (struct process){ .pid = one->pid,
			    .bytes = one->mib < 0 ? ~0ULL :
			    (unsigned long long)one->mib << 20 };
	return *count > size ? INSUFFICIENT_SIZE :
	    result_of(symbol, device->index);
}

int
nvmlDeviceGetComputeRunningProcesses_v3(struct device *device,
    unsigned int *count, struct process *list)
{
	return list_processes(device, "process", count, list, __func__);
}

int
nvmlDeviceGetGraphicsRunningProcesses_v3(struct device *device,
    unsigned int *count, struct process *list)
{
	return list_processes(device, "graphics", count, list, __func__);
}

/* The driver has samples only of the processes that have worked. */
int
nvmlDeviceGetProcessUtilization(struct device *device,
    struct process_load *list, unsigned int *count, unsigned long long since_us)
{
	int result = result_of(__func__, device->index);
	unsigned int size = list != NULL ? *count : 0;
	struct holders holders;
	struct holder *one;

	find_holders(device, &holders);
	*count = 0;
	for (one = holders.list; one < holders.list + holders.count; one++)
		if (one->load > 0 && (*count)++ < size)
			list[*count - 1] = (struct process_load){
			    .pid = one->pid, .time_us = since_us + 1,
			    .sm = one->load };
	return result != SUCCESS ? result : *count > size ? INSUFFICIENT_SIZE :
	    *count == 0 ? NOT_FOUND : SUCCESS;
}

int
nvmlDeviceGetApplicationsClock(struct device *device, int clock,
    unsigned int *megahertz)
{
	*megahertz = get_value(device, "application_clock", 0);
	return clock > 1 || *megahertz == 0 ? NOT_SUPPORTED :
	    result_of(__func__, device->index);
}

int
nvmlSystemGetDriverVersion(char *version, unsigned int length)
{
	snprintf(version, length, "550.00");
	return result_of(__func__, -1);
}

int
nvmlDeviceGetEnforcedPowerLimit(struct device *device,
    unsigned int *milliwatts)
{
	*milliwatts = get_value(device, "power_limit", 400) * 1000;
	return result_of(__func__, device->index);
}

int
nvmlDeviceGetCurrentClocksEventReasons(struct device *device,
    unsigned long long *reasons)
{
	*reasons = get_value(device, "reasons", 0x44);
	return result_of(__func__, device->index);
}

int
nvmlDeviceGetTotalEccErrors(struct device *device, int error, int counter,
    unsigned long long *count)
{
	*count = counter != 1 ? 0 : error == 0 ? 12 :
	    get_value(device, "ecc", 1);
	return result_of(__func__, device->index);
}

int
nvmlDeviceGetRemappedRows(struct device *device, unsigned int *corrected,
    unsigned int *uncorrected, unsigned int *pending, unsigned int *failed)
{
	*corrected = 2;
	*uncorrected = 1;
	*pending = get_value(device, "remap", 0);
	*failed = 0;
	return result_of(__func__, device->index);
}

int
nvmlDeviceGetPcieReplayCounter(struct device *device, unsigned int *count)
{
	*count = 5;
	return result_of(__func__, device->index);
}

int
nvmlEventSetCreate(void **set)
{
	*set = &told;
	return result_of(__func__, -1);
}

int
nvmlEventSetFree(void *set)
{
	(void)set;
	return result_of(__func__, -1);
}

int
nvmlDeviceRegisterEvents(struct device *device, unsigned long long types,
    void *set)
{
	(void)set;
	return types == 8 ? result_of(__func__, device->index) :
	    NOT_SUPPORTED;
}

int nvmlDeviceGetTemperatureThreshold(struct device *, int, unsigned int *);
int nvmlDeviceGetMarginTemperature(struct device *, unsigned int *);
int nvmlDeviceGetFieldValues(struct device *, int, unsigned int *);

int
nvmlDeviceGetTemperatureThreshold(struct device *device, int threshold,
    unsigned int *celsius)
{
	*celsius = get_value(device, "slowdown", 0);
	return threshold != 1 || *celsius == 0 ? NOT_SUPPORTED :
	    result_of(__func__, device->index);
}

/* The structure has its version and then the margin. */
int
nvmlDeviceGetMarginTemperature(struct device *device, unsigned int *margin)
{
	margin[1] = get_value(device, "margin", 0);
	return margin[0] != (1 << 24 | 8) || margin[1] == 0 ? NOT_SUPPORTED :
	    result_of(__func__, device->index);
}

/* A field has its ID at byte 0, its result at 28 and its value at 32. */
int
nvmlDeviceGetFieldValues(struct device *device, int count, unsigned int *field)
{
	for (; count-- > 0; field += 10) {
		field[7] = field[0] == 230 ? SUCCESS : NOT_SUPPORTED;
		field[8] = get_value(device, "action", 0);
	}
	return result_of(__func__, device->index);
}

int
nvmlEventSetWait_v2(void *set, struct event *event, unsigned int timeout_ms)
{
	char line[128];
	unsigned int gpu, number;
	int result, seen;
	FILE *file;

	(void)set;
	(void)timeout_ms;
	seen = 0;
	result = TIMEOUT;
	file = script();
	while (file != NULL && fgets(line, sizeof(line), file) != NULL) {
		if (sscanf(line, "xid %u %u", &gpu, &number) != 2 ||
		    gpu >= DEVICES || seen++ < told)
			continue;
		memset(event, 0, sizeof(*event));
		event->device = &devices[gpu];
		event->type = 8;
		event->data = number;
		result = SUCCESS;
		told++;
		break;
	}
	if (file != NULL)
		fclose(file);
	return result;
}

#endif
