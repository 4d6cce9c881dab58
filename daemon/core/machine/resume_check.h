/*
 * Decides whether the GPUs of this node work after a suspension.  NVML can stay
 * healthy while CUDA is broken, so the models must prove it.  One that stayed
 * loaded must generate text, and the next one to load must be in GPU memory.
 * This does no I/O, and its times are in CLOCK_BOOTTIME.
 */
#ifndef DROVER_CORE_RESUME_CHECK_H
#define DROVER_CORE_RESUME_CHECK_H

#include "collect/backend.h"
#include "collect/sample.h"
#include "core/publish/table_image.h"
#include "lib/time_scale.h"

#define RESUME_REPLICAS_MAX	128
/* Time in which a GPU must respond, and a reason for the CPU must be found. */
#define RESUME_GRACE_MS		policy_time(30000)
/* A GPU that stops responding within this time counts as broken by it. */
#define RESUME_WINDOW_MS	policy_time(120000)
#define RESUME_TEXT_BYTES	80

struct resume_replica {
	uint64_t	key;		/* hash of the backend and the model */
	double		share;		/* the last good percentage, or NaN */
	int64_t		seen_ms;	/* when it was last loaded */
	int64_t		suspect_ms;	/* since when it has looked broken */
	bool		loaded;
	/* It has stayed loaded since before the suspension. */
	bool		survivor;
	bool		reported;	/* it has passed since the resume */
};

/* Zero it before first use. */
struct resume_check {
	struct resume_replica	replicas[RESUME_REPLICAS_MAX];
	/* A bit for each GPU that responded before the suspension. */
	uint64_t		gpus;
	int64_t			woke_ms;	/* 0 before the first resume */
	int64_t			silent_ms;	/* since when a GPU is silent */
	bool			gpus_reported;
	/* No model has been loaded into GPU memory since the resume. */
	bool			awaits_load;
};

struct resume_input {
	const struct sample_device	*gpus;
	size_t				 gpu_count;
	const struct backend_status	*backends;
	size_t				 backend_count;
	const struct table_image	*offload;	/* this node's rows */
	int64_t				 now_ms;
	/* After a resume, the GPUs' values may be stale for this long. */
	int64_t				 stale_ms;
	/* A suspension has begun, so the driver may already be silent. */
	bool				 suspending;
};

enum resume_outcome {
	RESUME_NOTHING,
	RESUME_PASSED,
	RESUME_FAILED
};

struct resume_result {
	enum resume_outcome	 outcome;
	char			 text[RESUME_TEXT_BYTES];
	/* The model that needs a canary, or NULL, and its backend's index. */
	const char		*probe_model;
	size_t			 probe_backend;
};

/* Start the check.  Call this before the first sample after a resume. */
void	resume_check_start(struct resume_check *check, int64_t now_ms);
/* Process each sample, also before a suspension.  Each outcome occurs once. */
struct resume_result resume_check_sample(struct resume_check *check,
	    const struct resume_input *input);
/* Return true while a result is due, which another suspension would lose. */
bool	resume_check_is_busy(const struct resume_check *check, int64_t now_ms);

#endif
