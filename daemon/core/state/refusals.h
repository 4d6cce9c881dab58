/*
 * Remembers which of the leader's own entries the rules have refused.  Its
 * tasks propose an entry again for as long as the state calls for it, and each
 * refusal would otherwise add to the replicated log and to the audit log.
 * Does no I/O.
 */
#ifndef DROVER_CORE_REFUSALS_H
#define DROVER_CORE_REFUSALS_H

#include <stdbool.h>
#include <stdint.h>

#include "rules/entry.h"

#define REFUSALS_MAX		256
/* A refusal is forgotten once its entry has not been proposed for this long. */
#define REFUSALS_KEPT_MS	600000

struct refused_entry {
	uint64_t	subject;
	int64_t		until_ms;
	int		reply;
};

/* Must be zeroed before first use.  All times are from one monotonic clock. */
struct refusals {
	struct refused_entry	list[REFUSALS_MAX];
};

/* Return a hash of what the entry is about, which a retry does not change. */
uint64_t refusals_subject(const struct entry *entry);
/* Record the reply to an entry that was proposed. */
void	refusals_record(struct refusals *refusals, uint64_t subject, int reply,
	    int64_t now_ms);
/* Return true if the entry must be previewed before it is proposed. */
bool	refusals_suspect(const struct refusals *refusals, uint64_t subject,
	    int64_t now_ms);
/*
 * Return true if an entry whose preview gave this reply must stay out of the
 * log.  That is the case if the same refusal is already logged, or if there is
 * no space to remember another.
 */
bool	refusals_suppress(struct refusals *refusals, uint64_t subject,
	    int reply, int64_t now_ms);

#endif
