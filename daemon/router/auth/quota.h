/*
 * The limits and local usage of API keys: the key table from core.seg, with
 * two token buckets per key.  Does no I/O and no locking, and takes the time
 * as an argument.
 *
 * A bucket starts full, holds one minute's allowance and refills at a constant
 * rate.  A response's token count is known only at its end, so that bucket can
 * go negative, and then admits nothing until it has refilled.
 */
#ifndef DROVER_ROUTER_AUTH_QUOTA_H
#define DROVER_ROUTER_AUTH_QUOTA_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/rows.h>

#include "rules/digest.h"

struct bucket {
	double	level;
	int64_t	at_ms;
};

struct grant {
	struct drover_key_row	 row;
	unsigned char		 digest[DIGEST_BYTES];
	struct bucket		 requests, tokens;
	struct drover_usage_row	 usage;
	bool			 used;		/* at least once */
	bool			 gone; /* revoked; the last holder frees it */
};

struct grants {
	struct grant	**list;		/* sorted by name */
	struct grant	**secrets; /* keys with a secret, sorted by digest */
	struct grant	**used;		/* in order of first use */
	size_t		  count, secret_count, used_count;
};

/* The reason for a rejection.  retry_after_s is 0 if waiting does not help. */
struct grant_refusal {
	int		status;
	const char	*why;
	unsigned int	retry_after_s;
};

/* Replace the key table.  On -ENOMEM nothing changes. */
int	quota_load_keys(struct grants *grants,
	    const struct drover_key_row *rows, size_t count, int64_t now_ms);
void	quota_free(struct grants *grants);

/* Each lookup returns NULL if there is no such key. */
struct grant *quota_of_secret(const struct grants *grants,
	    const unsigned char digest[DIGEST_BYTES]);
struct grant *quota_of_name(const struct grants *grants, const char *name);

/*
 * Admit and charge a request, or fill in refusal.  now_ns is UNIX time.  An
 * admitted request holds the grant until grant_release().
 */
bool	grant_admit(struct grants *grants, struct grant *grant,
	    int64_t now_ms, int64_t now_ns, struct grant_refusal *refusal);
/* Like grant_admit(), for a request that a peer has already charged. */
bool	grant_hold(struct grant *grant, int64_t now_ns,
	    struct grant_refusal *refusal);
void	grant_release(struct grant *grant, unsigned int tokens,
	    int64_t now_ms);

#endif
