/* The state of the diagnosis of one finding, private to this directory. */
#ifndef DROVER_CORE_DIAGNOSE_JOB_H
#define DROVER_CORE_DIAGNOSE_JOB_H

#include "core/diagnose/diagnoser.h"
#include "core/diagnose/observe.h"
#include "core/faults/findings.h"

/* The traits that FAULT_DIAGNOSIS() gives to a class in faults.def. */
enum diagnosis_trait {
	/* The effector's checks find the cause; the source is the fallback. */
	CHECKS = 1 << 0,
	/* The source finds the cause, and the effector adds the changes. */
	CHANGES = 1 << 1,
	/* The server's last error response can explain the fault. */
	ERRORS = 1 << 2,
	/* The evidence appears only when a request fails. */
	REQUESTS = 1 << 3,
	/* Any client can provoke the fault, so it must lead to no repair. */
	CLIENTS = 1 << 4
};

struct diagnosis_job {
	struct diagnosis_job	*next;
	struct diagnoser	*diagnoser;
	enum fault_class	 class;
	unsigned int		 traits;
	struct finding_place	 place;
	struct diagnosis	 diagnosis;
	/* The last cause that the class's source has found. */
	struct diagnosis	 observed;
	int64_t			 onset_ms;	/* UNIX time */
	/* The most GPU memory that another program has held since then. */
	double			 holder_share;
	/* These are loop times.  The first is when checks became possible. */
	uint64_t		 scheduled_ms, sent_ms, due_ms, delay_ms;
	/* When the checks last set the diagnosis. */
	uint64_t		 adopted_ms;
	/* The state of the backend when the checks last started. */
	enum drover_backend_state state;
	int			 server;	/* its last known pid */
	/* When it restarted, in CLOCK_BOOTTIME, or 0 after the pause. */
	int64_t			 restarted_ms;
	bool			 was_idle;
	/* The errors have a status of 4xx. */
	bool			 blames_request;
	/* The checks run only to quote an error from the log. */
	bool			 needs_quotation;
	bool			 is_running;
	bool			 is_wanted;	/* in the latest sample */
	bool			 is_outdated;	/* "observed" has changed */
	bool			 is_doubted;	/* the last run found nothing */
};

/* Add what only the core knows to a request for the effector's checks. */
void	job_add_facts(json_t *request, struct diagnosis_job *job,
	    const struct finding_subject *subject);
/* Return true if the job's model has failed since a time of CLOCK_BOOTTIME. */
bool	job_has_failed_since(const struct diagnosis_job *job,
	    const struct backend_status *status, int64_t since_ms);

#endif
