/*
 * The sources that FAULT_DIAGNOSIS() names in faults.def.  Each derives a cause
 * from what the core already knows, without I/O.
 */
#ifndef DROVER_CORE_OBSERVE_H
#define DROVER_CORE_OBSERVE_H

#include "core/module.h"
#include "detect/health/diagnosis.h"
#include "shm/finding_table.h"

#define OBSERVE_RECIPIENT_BYTES	64

/* What a finding concerns. */
struct finding_subject {
	const struct core_services	*core;
	const char			*device;
	/* The backend if it is on this node, or NULL. */
	const struct backend_status	*status;
	/* The facts if the finding is the router's, or NULL. */
	const struct finding_row	*row;
	/* If a group's worker has caused the finding, its name and the text. */
	const char			*worker, *text;
};

/* Fill in a zeroed diagnosis, or leave it unchanged if no cause is known. */
typedef void	observe_source(const struct finding_subject *subject,
		    struct diagnosis *found);

/* observe.c */
observe_source	observe_nothing, observe_offload, observe_gpu_clock,
		    observe_missing_gpu, observe_key, observe_lockout,
		    observe_lost_worker, observe_silent_worker;

observe_source	observe_timings;

/* observe_deaths.c */
observe_source	observe_deaths;

/* Return the deaths on the subject's backend if they are a fault, or NULL. */
const struct deaths *observe_find_deaths(const struct finding_subject *subject);

/* observe_store.c */
observe_source	observe_failed_pull, observe_full_disk;

/* observe_router.c */
observe_source	observe_failures, observe_rejections, observe_reloads;

/* Return true if the row, which may be NULL, quotes the error of a server. */
bool	observe_quotes_server(const struct finding_row *row);
/* Return true if the state of a server cannot explain a finding's errors. */
bool	observe_is_refusal(const struct finding_row *row);
/* Write why the requests have failed.  Returns false if that is unknown. */
bool	observe_write_reason(char text[DIAGNOSIS_EXPLANATION_BYTES],
	    const struct finding_row *row);
/* Write the start of a sentence, such as "app (curl) gets ". */
void	observe_name_recipient(char text[OBSERVE_RECIPIENT_BYTES],
	    const struct finding_row *row);
/* Add the server and what the failed requests share to a diagnosis. */
void	observe_add_scope(const struct finding_subject *subject,
	    struct diagnosis *found);

#endif
