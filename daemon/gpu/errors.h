/* Classify GPU errors, and parse the kernel's messages about them. */
#ifndef DROVER_GPU_ERRORS_H
#define DROVER_GPU_ERRORS_H

#include <stdbool.h>
#include <stdio.h>

/* An error keeps its fault open for this long. */
#define GPU_ERROR_HOLD_MS	600000

enum recovery {
#define RECOVERY(NAME, code, advice, xids, messages) RECOVERY_##NAME = (code),
#include "gpu/errors.def"
#undef RECOVERY
};

struct gpu_error {
	enum recovery	recovery;
	unsigned int	xid;		/* 0 for other errors */
	bool		oom_kill;
	/* The PCI address without its function, or "" if there is none. */
	char		address[16];
	char		text[96];
};

struct kernel_log {
	FILE	*stream;	/* NULL if no log is read */
	bool	 live;		/* the timestamps are from this boot */
	char	 address[16];	/* from NVIDIA's last message that had one */
	char	 buffer[8192];	/* /dev/kmsg must be read in whole records */
};

struct gpu_error gpu_error_of_xid(unsigned int xid);
/* Keep the more serious error, or the first.  An empty text means none. */
void	gpu_error_merge(struct gpu_error *worst, struct gpu_error error);
/* Open /dev/kmsg, or a file in its format or in that of dmesg(1). */
int	kernel_log_open(struct kernel_log *log, const char *path);
/* Get the next error.  Returns false if there is none at the moment. */
bool	kernel_log_next(struct kernel_log *log, struct gpu_error *error);

#endif
