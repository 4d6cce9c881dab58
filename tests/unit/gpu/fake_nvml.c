/*
 * A mock NVML library, since the test machines have no GPU.  Its behaviour is
 * controlled by the file that FAKE_NVML names, which is reread at every call.
 * Each line is one of:
 *
 *	count N			number of GPUs (default 2)
 *	name NAME		the name of every GPU
 *	result SYMBOL CODE	the function returns CODE
 *	result SYMBOL/GPU CODE	the same, for one GPU only
 *	hang SYMBOL[/GPU]	the call never returns
 *	xid GPU NUMBER		nvmlEventSetWait_v2 reports this Xid once
 *	skip N			card N is absent, and later ones move up
 *	set remap|reasons N	a pending row remap, or the clock reasons
 *	set slowdown|margin N	the temperature limit, or the distance from it
 *	set action N		the recovery action that the driver calls for
 *	process GPU PID MIB	a compute process; -1 MiB is unknown
 *
 * Metric values are constants or derived from the GPU index.  With
 * FAKE_OLD_DRIVER, only the functions of the 390 series drivers are exported.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define SUCCESS		0
#define NOT_SUPPORTED	3
#define INSUFFICIENT_SIZE 7
#define TIMEOUT		10
#define DEVICES		16

struct device {
	int	index;
};

struct event {
	struct device		*device;
	unsigned long long	 type;
	unsigned long long	 data;
	unsigned int		 instances[2];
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

static FILE *
script(void)
{
	const char *path;

	path = getenv("FAKE_NVML");
	return path != NULL ? fopen(path, "re") : NULL;
}

/* Return the scripted result for a call, or hang if the script says so. */
static int
result_of(const char *symbol, int gpu)
{
	char line[128], word[32], target[64], own[64];
	int code, result;
	FILE *file;

	snprintf(own, sizeof(own), "%s/%d", symbol, gpu);
	result = SUCCESS;
	file = script();
	while (file != NULL && fgets(line, sizeof(line), file) != NULL) {
		code = 0;
		if (sscanf(line, "%31s %63s %d", word, target, &code) < 2 ||
		    (strcmp(target, symbol) != 0 && strcmp(target, own) != 0))
			continue;
		if (strcmp(word, "result") == 0)
			result = code;
		while (strcmp(word, "hang") == 0)
			pause();
	}
	if (file != NULL)
		fclose(file);
	return result;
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
	char line[128];
	FILE *file = script();

	snprintf(name, length, "Fake Tesla F%d", device->index);
	while (file != NULL && fgets(line, sizeof(line), file) != NULL)
		if (strncmp(line, "name ", 5) == 0)
			snprintf(name, length, "%.*s",
			    (int)strcspn(line + 5, "\n"), line + 5);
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
	rates[0] = 40 + (unsigned int)device->index;
	rates[1] = 7;
	return result_of(__func__, device->index);
}

int
nvmlDeviceGetMemoryInfo(struct device *device, unsigned long long *memory)
{
	memory[0] = 80ULL << 30;	/* total, free, used */
	memory[1] = 60ULL << 30;
	memory[2] = 20ULL << 30;
	return result_of(__func__, device->index);
}

int
nvmlDeviceGetTemperature(struct device *device, int sensor,
    unsigned int *celsius)
{
	*celsius = sensor == 0 ? 61 + (unsigned int)device->index : 0;
	return result_of(__func__, device->index);
}

int
nvmlDeviceGetPowerUsage(struct device *device, unsigned int *milliwatts)
{
	*milliwatts = 251500;
	return result_of(__func__, device->index);
}

int
nvmlDeviceGetClockInfo(struct device *device, int clock,
    unsigned int *megahertz)
{
	*megahertz = clock == 1 ? 1410 : 0;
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

int nvmlInit_v2(void);
int nvmlDeviceGetUUID(struct device *, char *, unsigned int);
int nvmlDeviceGetComputeRunningProcesses_v3(struct device *, unsigned int *,
    struct process *);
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

int
nvmlDeviceGetComputeRunningProcesses_v3(struct device *device,
    unsigned int *count, struct process *list)
{
	unsigned int pid, size = *count;
	FILE *file = script();
	char line[128];
	long long mib;
	int gpu;

	*count = 0;
	while (file != NULL && fgets(line, sizeof(line), file) != NULL)
		if (sscanf(line, "process %d %u %lld", &gpu, &pid, &mib) == 3 &&
		    gpu == device->index && (*count)++ < size)
			list[*count - 1] = (struct process){ .pid = pid,
			    .bytes = mib < 0 ? ~0ULL :
			    (unsigned long long)mib << 20 };
	if (file != NULL)
		fclose(file);
	return *count > size ? INSUFFICIENT_SIZE :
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
	*milliwatts = 400000;
	return result_of(__func__, device->index);
}

int
nvmlDeviceGetCurrentClocksEventReasons(struct device *device,
    unsigned long long *reasons)
{
	*reasons = setting("set reasons ", 0x44);
	return result_of(__func__, device->index);
}

int
nvmlDeviceGetTotalEccErrors(struct device *device, int error, int counter,
    unsigned long long *count)
{
	*count = counter != 1 ? 0 : error == 0 ? 12 : 1;
	return result_of(__func__, device->index);
}

int
nvmlDeviceGetRemappedRows(struct device *device, unsigned int *corrected,
    unsigned int *uncorrected, unsigned int *pending, unsigned int *failed)
{
	*corrected = 2;
	*uncorrected = 1;
	*pending = setting("set remap ", 0);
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
	*celsius = setting("set slowdown ", 0);
	return threshold != 1 || *celsius == 0 ? NOT_SUPPORTED :
	    result_of(__func__, device->index);
}

/* The structure has its version and then the margin. */
int
nvmlDeviceGetMarginTemperature(struct device *device, unsigned int *margin)
{
	margin[1] = setting("set margin ", 0);
	return margin[0] != (1 << 24 | 8) || margin[1] == 0 ? NOT_SUPPORTED :
	    result_of(__func__, device->index);
}

/* A field has its ID at byte 0, its result at 28 and its value at 32. */
int
nvmlDeviceGetFieldValues(struct device *device, int count, unsigned int *field)
{
	for (; count-- > 0; field += 10) {
		field[7] = field[0] == 230 ? SUCCESS : NOT_SUPPORTED;
		field[8] = setting("set action ", 0);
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
