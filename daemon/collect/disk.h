/*
 * Metrics of whole disks, from /sys/block/NAME/stat of every disk that is
 * backed by hardware or a hypervisor.  Loop, zram, RAM, device-mapper and RAID
 * devices are skipped, so that I/O is not counted twice.
 */
#ifndef DROVER_COLLECT_DISK_H
#define DROVER_COLLECT_DISK_H

#include "collect/round.h"
#include "collect/source.h"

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

#endif
