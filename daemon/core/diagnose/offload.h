/*
 * Tracks where the models of the local backends run, and raises model.offgpu;
 * see drover-model-offgpu(7).
 */
#ifndef DROVER_CORE_OFFLOAD_H
#define DROVER_CORE_OFFLOAD_H

#include "core/diagnose/offload_memory.h"
#include "core/module.h"

struct offload {
	const struct core_services	*core;
	struct offload_memory		 memory;
	struct log_reader		 effector;
	/* The load that the effector is examining, or 0. */
	uint64_t			 examining;
	/* When the PCI devices were last searched, and the result. */
	int64_t				 searched_ms;
	bool				 has_driverless_card;
	/* The driver does not list the processes, as under WSL. */
	bool				 lacks_lists;
	uint64_t			 boot;	/* hash of the boot ID */
};

extern const struct core_module offload_module;

/* Replace the rows of the offload table.  Returns 0 or -ENOMEM. */
int	offload_set_rows(const struct offload *offload,
	    struct table_image *image);
/* Return the GPU memory of a model's processes, or NaN if it is unknown. */
double	offload_get_bytes(const struct offload *offload,
	    const struct backend_status *status, const char *model);
/*
 * Return the result for the model of a finding, or NULL if there is none.  If
 * "device" is "", it is that of the backend's model that was loaded last.  The
 * result is valid until the next tick.
 */
const struct offload_result *offload_get_result(const struct offload *offload,
	    const struct backend_status *status, const char *device);
/* Sum the usage for a backend.  It lists no GPU if the server is remote. */
void	offload_get_usage(const struct offload *offload,
	    const struct backend_status *status, struct gpu_usage *usage);

#endif
