/*
 * Bindings for the NVML library, which is loaded at run time so that drover
 * builds without NVIDIA's headers and runs without its driver.  Only the parts
 * of NVML's public interface that drover needs are declared.
 *
 * Any NVML call can block forever if a GPU or the driver is stuck.  Every call
 * is therefore bracketed by nvml_call_begin() and nvml_call_end(), so that
 * another thread can see how long it has been running.
 */
#ifndef DROVER_GPU_NVML_H
#define DROVER_GPU_NVML_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>

/* The nvmlReturn_t values that drover distinguishes. */
enum nvml_result {
	NVML_SUCCESS = 0,
	NVML_NOT_SUPPORTED = 3,
	NVML_NO_PERMISSION = 4,
	NVML_NOT_FOUND = 6,
	NVML_DRIVER_NOT_LOADED = 9,
	NVML_TIMEOUT = 10,
	NVML_LIBRARY_NOT_FOUND = 12,
	NVML_FUNCTION_NOT_FOUND = 13,
	NVML_GPU_IS_LOST = 15,
	NVML_RESET_REQUIRED = 16,
	NVML_OPERATING_SYSTEM = 17,	/* blocked, as by a cgroup */
	NVML_VERSION_MISMATCH = 18,
	NVML_GPU_NOT_FOUND = 28,
	NVML_UNKNOWN = 999
};

#define NVML_TEMPERATURE_GPU		0	/* nvmlTemperatureSensors_t */
#define NVML_THRESHOLD_SLOWDOWN		1
#define NVML_MARGIN_VERSION		0x1000008
#define NVML_CLOCK_GRAPHICS		0	/* nvmlClockType_t */
#define NVML_CLOCK_SM			1
#define NVML_CLOCK_MEMORY		2
#define NVML_ECC_CORRECTED		0	/* nvmlMemoryErrorType_t */
#define NVML_ECC_UNCORRECTED		1
#define NVML_ECC_AGGREGATE		1	/* nvmlEccCounterType_t */
#define NVML_EVENT_XID			UINT64_C(8)
#define NVML_FIELD_RECOVERY_ACTION	230
#define NVML_ACTION_RESET		1
#define NVML_ACTION_REBOOT		2
#define NVML_ACTION_DRAIN_AND_RESET	4

/* The clock event reasons, which also describe the GPUs of other vendors. */
#define NVML_REASON_SETTING		0x2
#define NVML_REASON_POWER_CAP		0x4
#define NVML_REASON_SLOWDOWN		0x8
#define NVML_REASON_THERMAL		0x20

struct nvml_device;
struct nvml_event_set;

struct nvml_utilization {	/* nvmlUtilization_t */
	unsigned int	gpu;		/* percent */
	unsigned int	memory;
};

struct nvml_memory {		/* nvmlMemory_t */
	unsigned long long	total;	/* bytes */
	unsigned long long	free;
	unsigned long long	used;
};

struct nvml_margin {		/* nvmlMarginTemperature_v1_t */
	unsigned int	version;
	int		celsius;
};

struct nvml_pci {		/* nvmlPciInfo_t */
	char		legacy_address[16];
	unsigned int	domain, bus, device, device_id, subsystem_id;
	char		address[32];
};

struct nvml_process {		/* nvmlProcessInfo_t */
	unsigned int		pid;
	unsigned long long	bytes;	/* all ones if unknown */
	unsigned int		gpu_instance, compute_instance;
};

struct nvml_process_load {	/* nvmlProcessUtilizationSample_t */
	unsigned int		pid;
	unsigned long long	time_us;
	unsigned int		sm, memory, encoder, decoder;	/* percent */
};

struct nvml_field {		/* nvmlFieldValue_t */
	unsigned int	id, scope;
	long long	time_us, latency_us;
	int		type, result;
	union {
		unsigned int		number;
		unsigned long long	widest;
	}		value;
};

struct nvml_event {		/* nvmlEventData_t */
	struct nvml_device	*device;
	unsigned long long	 type;
	unsigned long long	 data;	/* Xid number, for an Xid event */
	unsigned int		 gpu_instance;
	unsigned int		 compute_instance;
};

/* The call in progress, as seen by the watchdog thread. */
struct nvml_call {
	_Atomic(const char *)	symbol;		/* NULL if none */
	atomic_int		gpu;		/* GPU index, or -1 */
	_Atomic(int64_t)	since_ns;	/* CLOCK_MONOTONIC */
};

struct nvml {
	void			*library;
	struct nvml_call	*call;
	uint64_t		 inode;		/* of the library's file */
#define NVML_FUNCTION(member, need, symbol, former, arguments)		\
	int			(*member)arguments;
#include "gpu/nvml.def"
#undef NVML_FUNCTION
};

/* Declare each function's name as nvml_symbol_MEMBER, e.g. nvml_symbol_init. */
#define NVML_FUNCTION(member, need, symbol, former, arguments)		\
	extern const char nvml_symbol_##member[];
#include "gpu/nvml.def"
#undef NVML_FUNCTION

/*
 * Load the library, given its soname or absolute path.  Returns 0, -ENOENT if
 * it cannot be loaded, or -ENOSYS if a required function is missing.  On
 * error, why receives a one-line message.  Missing optional functions are
 * NULL.
 */
int	nvml_open(struct nvml *nvml, struct nvml_call *call,
	    const char *library, char *why, unsigned int size);
void	nvml_close(struct nvml *nvml);
/* Check whether an upgrade has replaced the file of the loaded library. */
bool	nvml_is_replaced(const struct nvml *nvml);

void	nvml_call_begin(struct nvml_call *call, const char *symbol, int gpu);
/* Returns result, so that NVML_CALL() can be an expression. */
int	nvml_call_end(struct nvml_call *call, int result);

/*
 * Call an NVML function under the watchdog and return its result.  Yields
 * NVML_FUNCTION_NOT_FOUND if the library lacks the function.
 */
#define NVML_CALL(nvml, gpu, function, ...)				\
	((nvml)->function == NULL ? NVML_FUNCTION_NOT_FOUND :		\
	(nvml_call_begin((nvml)->call, nvml_symbol_##function, (gpu)),	\
	nvml_call_end((nvml)->call, (nvml)->function(__VA_ARGS__))))

/* Say why NVML lists no GPU, given the result of the last call. */
const char *nvml_result_text(int result);

#endif
