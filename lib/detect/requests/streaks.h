/*
 * The part of tracker.h that finds the clients whose last requests got no
 * answer, whoever is to blame.
 *
 * A streak is published from its first failure, as a row of class FAULT_NONE.
 * The core shows such rows as notes, and checks whether a fault explains them.
 * After three tries, the class becomes requests.rejected, for which no release
 * has a plan.  FINDING_TIMEOUTS with status 200 means that responses were cut.
 */
#ifndef DROVER_DETECT_STREAKS_H
#define DROVER_DETECT_STREAKS_H

#include "detect/requests/failure_set.h"

#define STREAKS_MAX	16
/* Clients that share a slot displace each other until they are served again. */
#define STREAKS_SLOTS	2048
/* A client that leaves sooner has cancelled its request. */
#define STREAKS_WAIT_MS	4000

/* The kinds of evidence.  Only requests of one kind form a streak. */
enum streak_kind {
	STREAK_NONE,
	STREAK_FAILED,	/* an error, or a very long wait */
	STREAK_TIMED,	/* a shorter wait, which a timer may have ended */
	STREAK_CUT	/* likewise, but the response had started */
};

struct streak {
	/* Hashes of the caller, and of all that identifies the streak. */
	uint64_t		caller, key;
	/* The key of a similar request that names no program. */
	uint64_t		unnamed;
	enum streak_kind	kind;
	bool			was_served;
	/* The number of tries, and the size and first end of the last one. */
	unsigned int		tries, attempts;
	int64_t			tried_ms;
	/* The time at which the streak becomes a fault, or 0. */
	int64_t			due_ms;
	double			duration_ms;
	/* Its own device, and the one that rejections.h gives its failures. */
	char			device[MODEL_NAME_BYTES];
	char			group[MODEL_NAME_BYTES];
	struct failure_set	set;
	struct failure_sample	last;
};

/* Must be zeroed before first use. */
struct streaks {
	size_t		count;
	struct streak	list[STREAKS_MAX];
	/* Parts of the keys of the clients that have been served. */
	uint32_t	served[STREAKS_SLOTS];
};

/*
 * Count a request.  "subject" names its model, or else its backend.
 * "is_suspect" says that it may be the start of an outage.
 */
void	streaks_record(struct streaks *streaks, const char *subject,
	    const struct request_record *request, bool is_suspect,
	    int64_t now_ms);
/* End the streaks of a caller whom another source has served since. */
void	streaks_overrule(struct streaks *streaks, const char *caller,
	    const char *endpoint, int64_t served_ms);
/* Add a requests.rejected finding for the worst streak of each device. */
void	streaks_report(const struct streaks *streaks,
	    struct finding_list *list, int64_t now_ms);
/* Then list the recent streaks that are not faults, or are so no longer. */
void	streaks_report_others(const struct streaks *streaks,
	    struct finding_list *list, int64_t now_ms);

#endif
