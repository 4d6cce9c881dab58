/* The interface between the sampler and the code for each GPU vendor. */
#ifndef DROVER_GPU_DRIVER_H
#define DROVER_GPU_DRIVER_H

#include "gpu/sampler.h"

struct gpu_driver {
	/* Add the GPUs.  Any error but -ENODEV is a fault, described in why. */
	int	(*open)(struct sampler *, const struct gpu_driver *, char *why);
	/* Set the known metrics, without waking a GPU that is asleep. */
	void	(*sample)(struct sampler *, struct sampler_gpu *, bool asleep,
		    double *value);
	void	(*close)(struct sampler *);	/* may be NULL */
	/* For sysfs_open(): the kernel's drivers, and the prefix of labels. */
	const char *modules, *vendor;
	/* For sysfs_open(): set memory_kind, and return false to omit a GPU. */
	bool	(*accept)(const struct sampler *, struct sampler_gpu *);
};

/* DRIVER(name) stands for name_driver.  GPUs are numbered in this order. */
#define GPU_DRIVERS(DRIVER)	DRIVER(nvidia) DRIVER(amd) DRIVER(intel)
#define DECLARE_DRIVER(name)	extern const struct gpu_driver name##_driver;
GPU_DRIVERS(DECLARE_DRIVER)

/* Append a GPU.  Returns NULL if there are too many. */
struct sampler_gpu *sampler_add(struct sampler *, const struct gpu_driver *);
/* Record the GPUs that were found, and append those that are missing. */
void	inventory_update(struct sampler *);
/* Add a process.  If it is listed already, keep the sum or else the maximum. */
void	holders_add(struct sampler_gpu *, int pid, double bytes, bool sum);
/* Add the processes that use any of the GPUs that sysfs_open() found. */
void	holders_scan(struct sampler *);

/*
 * A source of a metric.  The file is relative to the GPU's path, or to its
 * hwmon directory if it starts with "hwmon/".  The number follows key.  It is
 * multiplied by scale, and ignored unless it is then between min and max.
 */
struct sysfs_metric {
	enum device_metric	 metric;
	const char		*file, *key;
	double			 scale, min, max;
};
#define SOURCE(metric, ...)	{ DEVICE_METRIC_##metric, __VA_ARGS__ }

int	sysfs_open(struct sampler *, const struct gpu_driver *, char *why);
/* Return the number that follows key, or NaN. */
double	sysfs_number(const struct sampler_gpu *, const char *file,
	    const char *key);
bool	sysfs_starts(const struct sampler_gpu *, const char *file,
	    const char *prefix);
/* Return a figure from /proc/meminfo in bytes, or NaN. */
double	sysfs_meminfo(const struct sampler *, const char *key);
/* Return the link_share metric. */
double	sysfs_link_share(const struct sampler_gpu *);
/* Read the temperatures, and each metric from its first usable source. */
void	sysfs_read(const struct sampler_gpu *, const struct sysfs_metric *,
	    double *value);

#endif
