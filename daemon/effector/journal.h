/*
 * The effector's write-ahead journal, STATE/effector/journal.  Each line is
 * synced before the effector proceeds, so after a crash it knows which steps
 * never started, which finished, and which have an unknown result.
 *	accepted   the step was received and has not started
 *	started    the operation is about to run
 *	finished   the operation ended with this code and text
 *	forgotten  the core has acknowledged the result
 *	fence      the highest token used on a target
 *
 * The message of a "started" line may also have the members "started_ms" and
 * "boot", which older versions ignore.
 */
#ifndef DROVER_EFFECTOR_JOURNAL_H
#define DROVER_EFFECTOR_JOURNAL_H

#include <stdbool.h>
#include <stdint.h>

#include "effector/message.h"

/* A larger journal is not copied from an untrusted directory. */
#define JOURNAL_BYTES_MAX	(16 * 1024 * 1024)
#define JOURNAL_JOBS_MAX	64
#define JOURNAL_FENCES_MAX	256

enum job_state {
	JOB_ACCEPTED,
	JOB_STARTED,
	JOB_FINISHED,
	JOB_FORGOTTEN
};

struct job {
	struct effector_message	message; /* the step, and later its result */
	enum job_state		state;
	int64_t			accepted_ms;	/* CLOCK_BOOTTIME */
	/* This is 0 if the job started before the last boot. */
	int64_t			started_ms;
	/* The job was started by this effector process. */
	bool			lives;
};

struct fence {
	char	target[65];
	int64_t	token;
};

struct journal {
	int		fd;
	char		path[4096];
	struct job	jobs[JOURNAL_JOBS_MAX];
	size_t		job_count;
	struct fence	fences[JOURNAL_FENCES_MAX];
	size_t		fence_count;
};

/*
 * Replay the journal, ignoring a torn last line, and compact it unless the disk
 * is full.  Returns 0 or a negative errno, which is -EUCLEAN if the file is
 * corrupt.
 */
int	journal_open(struct journal *journal, const char *directory);
void	journal_close(struct journal *journal);

/* Return the job for this attempt, or NULL. */
struct job *journal_job(struct journal *journal,
	    const struct effector_message *message);
/* Return the highest token used on the target, or 0. */
int64_t	journal_fence(const struct journal *journal, const char *target);
/*
 * Add a job.  Returns 0, -EEXIST for a duplicate, -ENOSPC if the table is
 * full, or a write error.  Nothing changes on error.
 */
int	journal_accept(struct journal *journal,
	    const struct effector_message *message, int64_t now_ms);
int	journal_start(struct journal *journal, struct job *job, int64_t now_ms);
int	journal_finish(struct journal *journal, struct job *job,
	    int64_t code, const char *text);
/* Prevent steps with this token or a lower one from acting on the target. */
int	journal_bar(struct journal *journal, const char *target, int64_t token);
/* Remove the job, and compact a large file.  The pointer becomes invalid. */
int	journal_forget(struct journal *journal, struct job *job);
/*
 * Forget all tokens above a log index, because a new log will use them again.
 * This invalidates pointers to jobs, and takes effect even after a write error.
 */
int	journal_rewind(struct journal *journal, int64_t index);

#endif
