/*
 * Identifies the weights of a server that reports no digest, by the hash of its
 * model file or else by a probe; see drover-replicas(7).  Call these functions
 * from the loop's thread.
 */
#ifndef DROVER_COLLECT_IDENTITY_H
#define DROVER_COLLECT_IDENTITY_H

#include <stdbool.h>
#include <stdint.h>

#include <jansson.h>

#include "replica/model_name.h"
#include "replica/weights.h"

struct backend_model;
struct backend_status;
struct backend_watch;

/* The evidence that a comparison with other weights requires. */
enum identity_need {
	IDENTITY_NOTHING,
	IDENTITY_ANY,		/* a hash, or else a probe */
	IDENTITY_PROBE		/* both, as the other weights have no hash */
};

struct backend_identity {
	struct file_job	*job;		/* NULL unless a file is being read */
	/* A hash of the process and its file, or 0 after an outage. */
	uint64_t	 instance;
	uint32_t	 reported;	/* the server's own instance */
	uint64_t	 stamp;		/* see fingerprint.def */
	bool		 has_file;	/* the stamp is that of the file */
	bool		 is_unread;	/* no job has tried to hash it */
	bool		 is_stale;
	bool		 needs_probe;
	char		 weights[8];
	/* When to stop waiting for a probe, or 0 if none was requested. */
	uint64_t	 probe_ms;
	char		 probed[MODEL_NAME_BYTES];
	char		 probe[WEIGHTS_PROBE_BYTES];
};

/*
 * Advance the identification, once per sample.  Returns false if the backend is
 * not of a kind that can be identified.
 */
bool	identity_update(struct backend_watch *watch,
	    const struct backend_status *status, enum identity_need need);
/* Fill in the columns of a row, except for the names. */
void	identity_describe(const struct backend_watch *watch,
	    const struct backend_model *model,
	    struct drover_fingerprint_row *row);
/* Abandon any file that is being read. */
void	identity_stop(struct backend_identity *identity);

/* Summarize a vector, or a completion with its logprobs; "" if impossible. */
void	identity_probe_vector(char probe[WEIGHTS_PROBE_BYTES],
	    const json_t *vector);
void	identity_probe_text(char probe[WEIGHTS_PROBE_BYTES],
	    const json_t *choice);

#endif
