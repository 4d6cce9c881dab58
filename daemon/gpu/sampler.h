/*
 * Sample the GPUs of all vendors.  This code does not log, publish or wait, so
 * it can run in a thread that may hang.
 */
#ifndef DROVER_GPU_SAMPLER_H
#define DROVER_GPU_SAMPLER_H

#include "collect/sample.h"
#include "gpu/errors.h"
#include "gpu/nvml.h"

#define SAMPLER_GPUS_MAX	32
#define SAMPLER_HOLDERS_MAX	15
#define SAMPLER_WHY_BYTES	96

struct sampler_options {
	char		 library[1024];	/* NVML */
	char		 sysfs[1024];	/* normally /sys */
	const char	*runtime, *state;	/* droverd's directories */
	const char	*meminfo;	/* normally /proc/meminfo */
	const char	*share;		/* normally /usr/share */
	bool		 all;		/* include integrated Intel GPUs */
};

struct sampler_holder {
	int	pid;
	double	bytes;
};

struct sampler_gpu {
	const struct gpu_driver	*driver;
	struct nvml_device	*device;
	char			 label[64], id[48], address[16];
	char			 path[1280];	/* sysfs directory, or "" */
	char			 hwmon[64];	/* relative to path */
	double			 memory_kind;
	/* The number of Xids since the last sample, and the worst of them. */
	unsigned int		 xid_count;
	struct gpu_error	 xid;
	/* Largest first.  The last element is scratch space. */
	struct sampler_holder	 holders[SAMPLER_HOLDERS_MAX + 1];
	/* What the driver keeps from one sample to the next. */
	double			 kept[2];
	int64_t			 kept_ns;
	bool			 lost, missing;
	bool			 left;		/* skipped because it hung */
};

struct sampler {
	const struct sampler_options *options;
	struct nvml_call	*call;
	uint32_t		 leave;
	struct nvml		 nvml;
	struct nvml_event_set	*events;	/* NULL if unsupported */
	struct sampler_gpu	 gpus[SAMPLER_GPUS_MAX];
	size_t			 count;
	bool			 watched;	/* Xid events are registered */
	bool			 mismatch;	/* NVML and its driver differ */
	unsigned int		 samples;
	bool			 lists_holders;	/* in the current sample */
	char			 driver[32];	/* NVIDIA's version, or "" */
};

/*
 * Find the GPUs.  The options must outlive the sampler.  Bit n of leave is set
 * if gpu/n must not be queried.  Returns -ENODEV if there is no usable GPU; any
 * other error is a fault.  On error, why receives the reason.
 */
int	sampler_open(struct sampler *sampler, struct nvml_call *call,
	    const struct sampler_options *options, uint32_t leave, char *why);
void	sampler_close(struct sampler *sampler);

/*
 * Sample every GPU into devices, which must hold SAMPLER_GPUS_MAX entries.
 * Unavailable values are NaN, and the Xid metrics cover only this sample.
 * Returns the number of GPUs.
 */
size_t	sampler_read(struct sampler *sampler, struct sample_device *devices);
/* Check whether a GPU is remembered; see inventory.c. */
bool	inventory_has(const struct sampler *sampler, const char *id);

#endif
