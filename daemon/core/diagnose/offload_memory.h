/*
 * The replicas that have been loaded on this node, and the file in the state
 * directory that keeps their past across reboots.
 */
#ifndef DROVER_CORE_OFFLOAD_MEMORY_H
#define DROVER_CORE_OFFLOAD_MEMORY_H

#include <limits.h>

#include "core/diagnose/offload_judge.h"
#include "core/replicas/record.h"
#include "process/io_thread.h"

#define OFFLOAD_FILE		"offload.json"
/* Beyond this number, the replica that was used least recently is dropped. */
#define OFFLOAD_REPLICAS_MAX	512

/* Every member is 0 while it is unknown.  The times are UNIX times. */
struct replica_past {
	int64_t	used_ns;
	double	speed;		/* tokens per second */
	double	memory_bytes;
	int64_t	saved_ns;	/* used_ns when it was last worth storing */
};

struct offload_replica {
	/* These members are stored. */
	char			backend[64], url[128];
	char			model[MODEL_NAME_BYTES];
	double			size_bytes;	/* of the weights, or NaN */
	struct offload_past	past;
	struct replica_past	use;
	/* These identify the load that was examined, and the server's run. */
	uint64_t		examined_load, gpu_run;
	struct gpu_setup	setup;
	int64_t			requested_layers;

	/* The rest belongs to offload.c.  Times are those of CLOCK_BOOTTIME. */
	uint64_t		load, run;	/* load is 0 while unloaded */
	int64_t			loaded_ms, seen_ms, judged_ms;
	int64_t			setup_due_ms;
	int64_t			unloaded_ns;	/* UNIX time */
	unsigned int		failed_queries;
	bool			is_ambiguous;	/* see struct gpu_symptoms */
	bool			is_listed;	/* the backend has the model */
	double			share, held_bytes;
	struct offload_result	result;
	double			result_share;
};

struct offload_memory {
	/* The replicas that were loaded last are at the end. */
	struct offload_replica	*replicas;
	size_t			 count, capacity;
	/* Set this after changing a stored member. */
	bool			 changed;
	char			 path[PATH_MAX];
	struct io_thread	 thread;
	char			*text;		/* for that thread */
	bool			 has_failed;	/* its last write failed */
};

/*
 * Read the file.  An invalid one is logged and replaced.  The structure must be
 * zeroed first, and must last as long as the process.
 */
void	offload_memory_load(struct offload_memory *memory,
	    const char *directory);
/* Start writing the file on another thread, if there are changes. */
void	offload_memory_save(struct offload_memory *memory);
/* Write the last changes, and free the replicas. */
void	offload_memory_close(struct offload_memory *memory);

struct offload_replica *offload_memory_find(const struct offload_memory *memory,
	    const char *backend, const char *url, const char *model);
/*
 * Find or add a replica, and move it to the end.  This moves other replicas
 * too.  Returns NULL if out of memory.
 */
struct offload_replica *offload_memory_use(struct offload_memory *memory,
	    const char *backend, const char *url, const char *model);
/*
 * Keep a replica's use and its need of memory, which may be NaN.  "record" may
 * be NULL.
 */
void	offload_memory_note_use(struct offload_memory *memory,
	    struct replica_past *past, const struct replica_record *record,
	    double bytes);

#endif
