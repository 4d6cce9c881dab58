/*
 * The rule for the end of a replica's fault.  When a detector no longer sees
 * the symptom, the finding stays until the replica has given a valid response
 * to a client or to a canary.  If nothing can test the replica, the finding
 * ends as unverified, so that the replica returns to service.  Does no I/O.
 */
#ifndef DROVER_CORE_RECOVERY_H
#define DROVER_CORE_RECOVERY_H

#include "core/faults/faults.h"
#include "lib/time_scale.h"
#include "replica/model_name.h"

#define RECOVERY_MAX		64
/* How long to wait for a canary or a running request that shows nothing. */
#define RECOVERY_PATIENCE_MS	30000
/* How long to wait for clients whose requests have been failing. */
#define RECOVERY_CLIENTS_MS	policy_time(10000)
/* A failure counts for this long, which exceeds the pause between trials. */
#define RECOVERY_FAILURE_MS	policy_time(45000)

enum recovery_state {
	RECOVERY_PENDING,	/* nothing has tested the replica yet */
	RECOVERY_FAILING,	/* a test has failed */
	RECOVERY_UNVERIFIED,	/* the finding has ended without a test */
	RECOVERY_OVER
};

/* The test of a finding whose symptom has gone. */
struct retest {
	struct finding_place	place;
	enum fault_class	class;
	enum recovery_state	state;
	/* The model to test, or "" if any model will do. */
	char			model[MODEL_NAME_BYTES];
	int64_t			since_ms;	/* start of the symptom */
	int64_t			ended_ms;	/* when its end was reported */
	int64_t			ready_ms;	/* when the server came up */
	/* Canaries succeeded in spite of the fault, so they prove nothing. */
	bool			needs_client;
	bool			canary_fails;
	/*
	 * A direct request has got a whole response.  That can be forged, so it
	 * only keeps a finding that ends anyway from being called unverified.
	 */
	bool			has_direct_success;
};

struct recoveries {
	struct retest	list[RECOVERY_MAX];
	size_t		count;
};

/*
 * Report that a finding's symptom has gone.  Returns true if the finding must
 * stay for now.
 */
bool	recovery_begin(struct faults *faults,
	    struct finding_standing *standing);
/* Report that the symptom is present. */
void	recovery_cancel(struct faults *faults,
	    struct finding_standing *standing);
/* Check whether the symptom of the finding has gone. */
bool	recovery_has_begun(const struct faults *faults,
	    const struct finding_standing *standing);
/* End the findings that can end.  faults_sample() calls this. */
void	recovery_step(struct faults *faults,
	    const struct backend_status *backends, size_t count);
/* Report, until the next step, that a finding has ended without a test. */
void	recovery_add_unverified(struct faults *faults, enum fault_class class,
	    const struct finding_place *place);
/*
 * Return the model for which a canary would test a recovery, "" for any model,
 * or NULL if no canary is needed.
 */
const char *recovery_find_model(const struct faults *faults,
	    const struct backend_status *status);
/* Check whether a local backend is up again, but fails its canaries. */
bool	recovery_is_failing(const struct faults *faults, const char *backend);

#endif
