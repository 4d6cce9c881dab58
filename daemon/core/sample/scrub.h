/*
 * The scrub reads each model file in an Ollama store once per interval and
 * compares it with its digest.  A new file was verified by Ollama and is not
 * due for one interval; a modified file is due immediately.  The results are
 * saved in a file, so that a restart neither loses them nor repeats the work.
 *
 * The scrub_*() functions block, so scrubber_poll() runs them in a thread.
 */
#ifndef DROVER_CORE_SCRUB_H
#define DROVER_CORE_SCRUB_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "backend/store_reader.h"
#include "config/config.h"
#include "replica/model_name.h"

#define SCRUB_DAMAGE_MAX	32
/*
 * Intervals between manifest scans.  The shortest applies while a file is
 * damaged, so that a repair is noticed quickly.
 */
#define SCRUB_LOOK_MS		600000
#define SCRUB_DAMAGED_MS	2000
#define SCRUB_UNREADABLE_MS	30000
/* Minimum intervals between the scans, and the reads, that failures cause. */
#define SCRUB_SUSPECT_MS	5000
#define SCRUB_REREAD_MS		3600000

/* A damaged model, with a description of its first damaged file. */
struct scrub_damage {
	char	model[160];	/* "HOST/NAMESPACE/MODEL:TAG" */
	char	blob[BLOB_NAME_BYTES];
	char	text[96];
};

struct scrub_report {
	struct scrub_damage	damage[SCRUB_DAMAGE_MAX];
	size_t			count;
	/* When the next step is due.  A time in the past means immediately. */
	int64_t			due_ms;
};

struct scrub_order {
	int64_t	now_ms;		/* UNIX time, like due_ms */
	int64_t	interval_ms;
	int64_t	bytes;		/* read budget for this step */
	bool	scans;		/* scan the manifests now */
	/* That scan makes the files of this model due, unless it is "". */
	char	suspect[MODEL_NAME_BYTES];
};

struct scrub;

/* Create a scrub whose results are saved in file.  Returns NULL on ENOMEM. */
struct scrub *scrub_new(const struct store_reader *store, const char *file);
void	scrub_free(struct scrub *scrub);
/* Run one step.  Bytes over the budget are charged to the next step. */
void	scrub_step(struct scrub *scrub, const struct scrub_order *order,
	    struct scrub_report *report);

/*
 * Runs the scrub of a model store, at most one step
 * per sample.  Each step has its own thread, so that a hung disk does not block
 * the core.
 */

/*
 * While requests are running, the bandwidth is divided by this.  The scrub
 * does not pause, because a node may never be idle.
 */
#define SCRUBBER_BUSY_SHARE	20

/* While a step runs, scrub, order and made belong to its thread. */
struct scrubber {
	struct scrub		*scrub;
	uint64_t		 store_hash;
	struct scrub_order	 order;
	_Atomic bool		 runs;
	struct scrub_report	 made;
	struct scrub_report	 published;	/* result of the last step */
	/* See scrubber_suspect().  The times are from CLOCK_BOOTTIME. */
	int64_t			 suspected_ms;
	bool			 scans;
	char			 suspect[MODEL_NAME_BYTES];
};

struct scrubber_input {
	const struct store_reader *store;	/* must not be connected */
	const char	*file;		/* see scrub_new() */
	bool		 busy;
	int64_t		 now_ms;	/* UNIX time */
};

/*
 * Request a scan, which finds missing, truncated and modified files, because a
 * request failed at failed_ms.  If "model" is not "", its files are also read.
 */
void	scrubber_suspect(struct scrubber *scrubber, const char *model,
	    int64_t failed_ms, int64_t now_ms);
/* Update "published", and start the next step if it is due. */
void	scrubber_poll(struct scrubber *scrubber, const struct config *config,
	    const struct scrubber_input *input);

#endif
