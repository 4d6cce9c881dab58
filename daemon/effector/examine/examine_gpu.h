/* The GPU checks of an examination.  None of them runs as root. */
#ifndef DROVER_EFFECTOR_EXAMINE_GPU_H
#define DROVER_EFFECTOR_EXAMINE_GPU_H

#include "effector/examine/examine.h"

static inline bool
gpu_is_contained(const struct examination *exam)
{
	return exam->owner.kind == DROVER_REPAIR_CONTAINER ||
	    exam->symptoms.gpu.is_contained;
}

/* advice.c, which does no I/O. */

/* Return true if there is an error, and it can concern a GPU of this node. */
bool	advice_concerns_gpu(const struct examination *exam,
	    const struct known_error *error);
/* Word an action for this server.  The message may be NULL. */
void	advice_write(char advice[DIAGNOSIS_ADVICE_BYTES],
	    const struct examination *exam, enum error_action action,
	    const char *message);

/* gpu_log.c */

/* What the log says about the server's start, or about one load. */
struct gpu_passage {
	const struct known_error *error;	/* or NULL */
	char		line[LOG_LINE_BYTES + 1];
	int64_t		layers, gpu_layers, slots;
	double		gpu_bytes, cpu_bytes;
	/* One more than the number of GPU layers that was asked for, or 0. */
	int64_t		asked;
	bool		overflows;
	bool		names_model;
	/* The sizes that Ollama logs for this runner are only its plan. */
	bool		has_llama_runner;
	bool		is_used;	/* it has any of these facts */
};

/* The state of the scan of a log.  Zero it, and set "exam". */
struct gpu_scan {
	const struct examination *exam;
	enum gpu_presence	presence;
	bool			lists_devices;	/* such a list is being read */
	bool			ends_in_nccl;
	struct gpu_passage	start, current;
	/* The last finished load, and the last one of the examined model. */
	struct gpu_passage	finished, named;
};

/* Process the next line of the log.  Does no I/O. */
void	gpu_log_add_line(struct gpu_scan *scan, const char *line);
/* Copy the result to a setup that has no facts from a log yet. */
void	gpu_log_conclude(const struct gpu_scan *scan,
	    struct gpu_setup *setup);
/* Scan all the evidence, and copy the result to exam->setup. */
void	gpu_log_setup(struct examination *exam);

/* gpu_options.c */

/* Add the requests in a command line to a setup.  Does no I/O. */
void	gpu_options_add_arguments(struct gpu_setup *setup,
	    const struct examination *exam, const struct program_line *line);
/* Likewise for an environment, in which each variable ends with a NUL. */
void	gpu_options_add_variables(struct gpu_setup *setup,
	    const struct examination *exam, const char *words, size_t length);
/* Add the requests of the server's processes to exam->setup. */
void	gpu_options_setup(struct examination *exam);

/* check_gpu.c */

/* Fill in exam->setup. */
void	gpu_setup_make(struct examination *exam);
/*
 * If the error message is about the GPU, add its meaning and the advice to the
 * clue, and return true.
 */
bool	gpu_explain_message(struct examination *exam, struct clue *clue);

#endif
