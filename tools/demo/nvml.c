/*
 * An NVML library for the simulated GPUs of the demo.  Each node loads it
 * through a link in its own directory, where the simulated servers keep the
 * readings of each GPU in the files gpu0, gpu1 and so on.
 */
#include <dlfcn.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>

#define SUCCESS		0
#define NOT_SUPPORTED	3
#define TOO_SMALL	7
#define CLOCK_MEMORY	2
#define GPUS_MAX	8

struct gpu {
	unsigned int	busy, used_mib, total_mib, watts, watts_limit;
	unsigned int	server_pid, other_pid, other_mib;
	float		celsius;
	char		name[64];
};

struct gpu_job {
	unsigned int		pid;
	unsigned long long	bytes;
	unsigned int		instances[2];
};

static struct gpu gpus[GPUS_MAX];

/* Refresh the readings of a GPU, and return an NVML result code. */
static int
read_gpu(struct gpu *gpu)
{
	char library[PATH_MAX], path[PATH_MAX];
	Dl_info self;
	FILE *file;
	int fields;

	if (dladdr(gpus, &self) == 0)
		return NOT_SUPPORTED;
	snprintf(library, sizeof(library), "%s", self.dli_fname);
	snprintf(path, sizeof(path), "%s/gpu%td", dirname(library), gpu - gpus);
	file = fopen(path, "re");
	if (file == NULL)
		return NOT_SUPPORTED;
	fields = fscanf(file, "%u %u %u %f %u %u %u %u %u %63[^\n]",
	    &gpu->busy, &gpu->used_mib, &gpu->total_mib, &gpu->celsius,
	    &gpu->watts, &gpu->watts_limit, &gpu->server_pid, &gpu->other_pid,
	    &gpu->other_mib, gpu->name);
	fclose(file);
	return fields == 10 ? SUCCESS : NOT_SUPPORTED;
}

int
nvmlInit_v2(void)
{
	return SUCCESS;
}

int
nvmlShutdown(void)
{
	return SUCCESS;
}

int
nvmlDeviceGetCount_v2(unsigned int *count)
{
	*count = 0;
	while (*count < GPUS_MAX && read_gpu(&gpus[*count]) == SUCCESS)
		++*count;
	return SUCCESS;
}

int
nvmlDeviceGetHandleByIndex_v2(unsigned int index, struct gpu **gpu)
{
	*gpu = &gpus[index];
	return SUCCESS;
}

int
nvmlDeviceGetName(struct gpu *gpu, char *name, unsigned int size)
{
	snprintf(name, size, "%s", gpu->name);
	return SUCCESS;
}

/* drover calls this in every sample, so it refreshes the other values too. */
int
nvmlDeviceGetUtilizationRates(struct gpu *gpu, unsigned int rates[2])
{
	int result = read_gpu(gpu);

	rates[0] = gpu->busy;
	rates[1] = gpu->busy * 3 / 4;
	return result;
}

int
nvmlDeviceGetMemoryInfo(struct gpu *gpu, unsigned long long bytes[3])
{
	bytes[0] = (unsigned long long)gpu->total_mib << 20;
	bytes[2] = (unsigned long long)gpu->used_mib << 20;
	bytes[1] = bytes[0] - bytes[2];
	return SUCCESS;
}

int
nvmlDeviceGetTemperature(struct gpu *gpu, int sensor, unsigned int *celsius)
{
	*celsius = (unsigned int)gpu->celsius;
	return sensor == 0 ? SUCCESS : NOT_SUPPORTED;
}

int
nvmlDeviceGetPowerUsage(struct gpu *gpu, unsigned int *milliwatts)
{
	*milliwatts = gpu->watts * 1000;
	return SUCCESS;
}

int
nvmlDeviceGetEnforcedPowerLimit(struct gpu *gpu, unsigned int *milliwatts)
{
	*milliwatts = gpu->watts_limit * 1000;
	return SUCCESS;
}

int
nvmlDeviceGetClockInfo(struct gpu *gpu, int clock, unsigned int *megahertz)
{
	*megahertz = gpu->busy > 0 ? 2520 : 210;
	return clock == CLOCK_MEMORY ? NOT_SUPPORTED : SUCCESS;
}

int
nvmlDeviceGetFanSpeed(struct gpu *gpu, unsigned int *percent)
{
	*percent = (unsigned int)gpu->celsius - 11;
	return SUCCESS;
}

int
nvmlDeviceGetComputeRunningProcesses_v3(struct gpu *gpu, unsigned int *count,
    struct gpu_job *processes)
{
	const unsigned long long mib = 1 << 20;

	if (*count < 2) {
		*count = 2;
		return TOO_SMALL;
	}
	*count = 0;
	if (gpu->server_pid != 0)
		processes[(*count)++] = (struct gpu_job){.pid = gpu->server_pid,
		    .bytes = (gpu->used_mib - gpu->other_mib) * mib};
	if (gpu->other_pid != 0)
		processes[(*count)++] = (struct gpu_job){.pid = gpu->other_pid,
		    .bytes = gpu->other_mib * mib};
	return SUCCESS;
}
