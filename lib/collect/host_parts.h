/*
 * The parts of the host collector, each of which fills in some of the metrics
 * of a sample.
 */
#ifndef DROVER_COLLECT_HOST_PARTS_H
#define DROVER_COLLECT_HOST_PARTS_H

#include <math.h>
#include <stdbool.h>

#include "collect/background.h"
#include "collect/sample.h"
#include "collect/source.h"

/* The files in /proc that need no state besides their descriptor. */
enum host_file { HOST_STAT, HOST_LOADAVG, HOST_MEMINFO, HOST_VMSTAT,
	HOST_ARCSTATS, HOST_FILES };

/* The context that each part of the host collector receives for a sample. */
struct collect_round {
	struct source_buffer	*buffer;
	struct collect_source	*files;		/* by enum host_file */
	struct sample		*sample;
	/* Time since the last sample, or NaN. */
	double			 seconds;
	/* Output: a device was added or removed. */
	bool			 changed;
};

/* Append a device with all values NaN.  Returns NULL if out of memory. */
struct sample_device *round_device(struct collect_round *round,
	    enum drover_device_kind kind, const char *name,
	    const char *label);

/*
 * Read a device's file.  Returns true if it has just become unreadable, which
 * means that the device is gone and a rescan is needed.
 */
static inline bool
round_read(struct collect_round *round, struct collect_source *source,
    struct collect_text *text)
{
	bool was_open = source->fd >= 0;

	*text = source_read(source, round->buffer);
	if (!was_open || source->fd >= 0)
		return false;
	round->changed = true;
	return true;
}

/* Add value to a sum, ignoring NaN.  The sum is NaN until a value is added. */
static inline void
round_add(double *sum, double value)
{
	if (!isnan(value))
		*sum = isnan(*sum) ? value : *sum + value;
}

/* memory.c */
void	memory_sample(struct collect_round *round);

/* Parse into node metrics.  Missing metrics are left unchanged. */
void	meminfo_parse(struct collect_text text, double *node);
void	vmstat_parse(struct collect_text text, double *node);
/* Set the total and available memory, and derive the share that is used. */
void	memory_set(double *node, double total, double available);

/* protocol.c */

#define PROTOCOL_COLUMNS	2

/*
 * One counter file.  The line of names and the wanted columns are cached, and
 * searched again only if that line changes.
 */
struct protocol {
	struct collect_source	 source;
	const char	*label;		/* line prefix, e.g. "Tcp:" */
	const char	*wanted[PROTOCOL_COLUMNS];
	enum node_metric metric[PROTOCOL_COLUMNS];
	/* Column index, or -1 if missing. */
	int		 column[PROTOCOL_COLUMNS];
	char		*names;
	size_t		 names_length;
};

void	protocol_open_snmp(struct protocol *protocol, const char *root);
void	protocol_open_netstat(struct protocol *protocol, const char *root);
void	protocol_close(struct protocol *protocol);
void	protocol_sample(struct protocol *protocol, struct collect_round *round);

/* Parse the file.  Missing values are NaN. */
void	protocol_parse(struct protocol *protocol, struct collect_text text,
	    double value[PROTOCOL_COLUMNS]);

/* pressure.c */

/* Stalled time in microseconds. */
struct pressure_totals {
	double	some;
	double	full;
};

struct pressure_file {
	struct collect_source		source;
	struct pressure_totals	before;
	enum node_metric	some;
	/* Metric for "full" pressure, or NODE_METRICS if there is none. */
	enum node_metric	full;
};

struct pressure {
	struct pressure_file	cpu;
	struct pressure_file	memory;
	struct pressure_file	io;
};

void	pressure_open(struct pressure *pressure, const char *root);
void	pressure_close(struct pressure *pressure);
void	pressure_retry(struct pressure *pressure);
void	pressure_sample(struct pressure *pressure, struct collect_round *round);

/* Parse a pressure file.  Missing fields are NaN. */
void	pressure_parse(struct collect_text text,
	    struct pressure_totals *totals);

/* cgroup.c */
struct cgroup_events {
	double	high, max, oom, oom_kill;
};

struct cgroup {
	char			*root;
	char			*membership;	/* /proc/self/cgroup */
	size_t			 membership_length;
	struct collect_source		 usage;
	/* memory.events, or memory.oom_control in v1. */
	struct collect_source		 events;
	/* memory.failcnt, which exists only in v1. */
	struct collect_source		 failures;
	struct pressure		 pressure;
	/* The limit and memory.stat of the topmost visible group. */
	struct collect_source	 top_limit;
	struct collect_source	 top_statistics;
};

void	cgroup_open(struct cgroup *cgroup, const char *root);
void	cgroup_close(struct cgroup *cgroup);
/* Reopen the files if the process has moved to another group. */
void	cgroup_rescan(struct cgroup *cgroup, struct source_buffer *buffer);
/* In a container with a memory limit, this also reduces the node's memory. */
void	cgroup_sample(struct cgroup *cgroup, struct collect_round *round);

/*
 * Find the group's path in the text of /proc/self/cgroup, for a v1 controller
 * or, if controller is NULL, for v2.  Returns an empty text if there is none.
 */
struct collect_text cgroup_path(struct collect_text membership,
	    const char *controller);
/* Parse memory.events or memory.oom_control.  Missing fields are NaN. */
void	cgroup_events_parse(struct collect_text text,
	    struct cgroup_events *events);

/* disk.c */

/* Kernel counters since boot.  Times are in ms, and sectors are 512 bytes. */
struct disk_counts {
	double	reads, read_sectors, read_ms;
	double	writes, write_sectors, write_ms;
	double	in_flight;
	double	io_ms;		/* time with a request in flight */
	double	queue_ms;	/* sum of the times of all requests */
};

struct disk {
	char			name[64];	/* e.g. "disk/sda" */
	char			label[64];
	double			size;
	struct collect_source		stat;
	struct disk_counts	before;
	bool			gone;
};

struct disks {
	char		*root;
	struct disk	*disks;
	size_t		 count;
};

void	disks_open(struct disks *disks, const char *root);
void	disks_close(struct disks *disks);
void	disks_rescan(struct disks *disks, struct source_buffer *buffer);
void	disks_sample(struct disks *disks, struct collect_round *round);

/* Parse a stat file.  Missing fields are NaN. */
void	disk_parse(struct collect_text text, struct disk_counts *counts);

/* nic.c */
struct nic_counts {
	double	in, in_packets, in_errors, in_drops;
	double	out, out_packets, out_errors, out_drops;
};

struct nic {
	char			name[24];	/* e.g. "nic/eth0" */
	char			label[24];	/* interface type, if any */
	struct collect_source		operstate;
	struct collect_source		carrier_changes;
	struct nic_counts	before;
	struct nic_counts	now;
	bool			physical;
	bool			counted_by_master;
	bool			listed;
	bool			seen;
	bool			gone;
};

struct nics {
	char		*root;
	struct collect_source	 dev;
	struct nic	*nics;		/* sorted by name */
	size_t		 count;
	/* For each line of /proc/net/dev, the interface last seen there. */
	size_t		*order;
};

void	nics_open(struct nics *nics, const char *root);
void	nics_close(struct nics *nics);
void	nics_rescan(struct nics *nics, struct source_buffer *buffer);
void	nics_sample(struct nics *nics, struct collect_round *round);

/*
 * Parse one line of /proc/net/dev.  Returns false if it does not describe an
 * interface.  name is set to "" if it is too long.
 */
bool	nic_parse(struct collect_text line, char name[16],
	    struct nic_counts *counts);
/* Return 1 if the link is up, 0 if it is down, or NaN if unknown. */
double	operstate_parse(struct collect_text text);

/* hardware.c */
struct hardware {
	struct background	*background;
	struct hardware_context	*context;
};

/* Start reading.  Without memory or a thread, the metrics stay NaN. */
void	hardware_open(struct hardware *hardware, const char *root,
	    const char *sysfs);
void	hardware_close(struct hardware *hardware);
/* Add the sensors to the sample, and complete the devices already in it. */
void	hardware_sample(struct hardware *hardware, struct collect_round *round);

/* sensor.c */
struct sensor {
	char		name[64];
	char		label[64];
	char		disk[32]; /* the disk that the sensor measures, or "" */
	bool		gpu;		/* the sensor is on a graphics card */
	bool		held;		/* use celsius until the next scan */
	double		celsius;
	struct collect_source	input;	/* thousandths of a degree Celsius */
};

struct sensors {
	struct sensor	*sensors;	/* sorted by name */
	size_t		 count;
	size_t		 capacity;
};

/* Rebuild the list of sensors.  sysfs is normally "/sys". */
void	sensors_scan(struct sensors *sensors, const char *sysfs,
	    struct source_buffer *buffer);
void	sensors_close(struct sensors *sensors);

/* Return degrees Celsius, or NaN if the value is implausible. */
double	temperature_parse(struct collect_text text);

/* processor.c */

/* Raw kernel counters.  CPU times are in clock ticks. */
struct processor_counts {
	double	user, nice, system, idle, iowait, irq, softirq, steal;
	double	cpus;
	double	context_switches;
	double	forks;
	double	running;
	double	blocked;
};

/* Mark all counters as unknown. */
void	processor_reset(struct processor_counts *counts);
/* "before" holds the counters of the last sample, and is updated. */
void	processor_sample(struct processor_counts *before,
	    struct collect_round *round);

/* Return true for a directory name such as "cpu7", but not "cpuidle". */
bool	processor_is_cpu(const char *name);
/* Return the number of online physical cores, or 0 if unknown. */
long	processor_cores(const char *root);

/* Parse /proc/stat.  Missing fields are NaN. */
void	processor_parse(struct collect_text text,
	    struct processor_counts *counts);
void	loadavg_parse(struct collect_text text, double load[3]);

/* filesystem.c */
struct filesystem {
	struct background		*background;
	struct filesystem_context	*context;
	char				 name[64];	/* device name */
	/* Why the directory could not be read, as an errno, or 0. */
	int				 error;
	/* What the store's downloads have yet to write, and the free space. */
	double				 pending_bytes, free_bytes;
	enum node_metric		 free;
	enum node_metric		 free_share;
	enum node_metric		 inodes_free;
};

/*
 * Monitor a model store.  NULL or "" selects the one that Ollama's installer
 * creates under root.  If a thread cannot be started, the metrics stay NaN.
 */
void	filesystem_open_store(struct filesystem *filesystem,
	    const char *root, const char *directory);
/* Monitor the store of a reader that is not connected. */
struct store_reader;
void	filesystem_open_reader(struct filesystem *filesystem,
	    const struct store_reader *reader);
void	filesystem_open_state(struct filesystem *filesystem,
	    const char *directory);
void	filesystem_close(struct filesystem *filesystem);
void	filesystem_sample(struct filesystem *filesystem,
	    struct collect_round *round);

#endif
