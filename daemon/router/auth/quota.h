/*
 * The limits and local usage of API keys: the key table from core.seg, with
 * two token buckets per key.  Does no I/O and no locking, and takes the time
 * as an argument.
 *
 * In a cluster, a lease decides on each request.  The buckets hold this node's
 * share of the limits, which applies whenever no owner is available.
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

#include "router/auth/key_owner.h"
#include "router/auth/lease.h"
#include "rules/digest.h"

struct bucket {
	double	level;
	int64_t	at_ms;
};

enum budget_period { BUDGET_DAY, BUDGET_MONTH, BUDGET_PERIODS };

/*
 * The tokens that the cluster is known to have used in the current period: the
 * core's total, plus what this router has counted since.
 */
struct budget_use {
	double	tokens;
	int64_t	end_ns;
};

struct grant {
	struct drover_key_row	 row;
	struct bucket		 requests, tokens;
	struct lease		 lease;
	struct budget_use	 spent[BUDGET_PERIODS];
	struct drover_usage_row	 usage;
	bool			 used;		/* listed in grants->used */
	/* Revoked; the last holder frees it. */
	bool			 revoked;
};

/* A key's current secret, or its old one during the overlap of a rotation. */
struct grant_secret {
	unsigned char	 digest[DIGEST_BYTES];
	struct grant	*grant;
};

struct grants {
	struct grant	**list;		/* sorted by name */
	struct grant_secret *secrets;	/* sorted by digest */
	struct grant	**used;		/* in order of first use */
	size_t		  count, secret_count, used_count;
	struct key_owners owners;
};

/* The reason for a rejection.  retry_after_s is 0 if waiting does not help. */
struct grant_refusal {
	int		status;
	const char	*why;
	unsigned int	retry_after_s;
};

/* One request's use of a grant.  Zero it before use. */
struct grant_use {
	int64_t	since_ms;
	bool	waits;		/* for the key's owner */
	bool	leased;		/* is counted in the lease */
};

/* Replace the key table.  On -ENOMEM nothing changes. */
int	quota_load_keys(struct grants *grants,
	    const struct drover_key_row *rows, size_t count, int64_t now_ms);
void	quota_free(struct grants *grants);

/* Each lookup returns NULL if there is no such key. */
struct grant *quota_of_secret(const struct grants *grants,
	    const unsigned char digest[DIGEST_BYTES]);
struct grant *quota_of_name(const struct grants *grants, const char *name);

/* Check whether the key has a rate or concurrency limit. */
bool	grant_has_limits(const struct grant *grant);
/*
 * Admit and charge a request, or fill in *refusal.  now_ns is UNIX time.  An
 * admitted request holds the grant until grant_release().  If use->waits is set
 * on return, there is no decision yet; call this again or release the grant.
 * A refusal frees a grant that was revoked in the meantime.
 */
bool	grant_admit(struct grants *grants, struct grant *grant,
	    struct grant_use *use, int64_t now_ms, int64_t now_ns,
	    struct grant_refusal *refusal);
/* Like grant_admit(), for a request that a peer has already charged. */
bool	grant_hold(struct grant *grant, int64_t now_ns,
	    struct grant_refusal *refusal);
void	grant_release(struct grant *grant, struct grant_use *use,
	    unsigned int tokens, int64_t now_ms);
/* As lease_apply().  Also sets the local share to the level of the cluster. */
void	grant_renew(struct grant *grant, const struct lease_reply *reply,
	    int64_t now_ms);

/* Check whether a digest is that of an old secret whose overlap has ended. */
bool	grant_is_replaced(const struct grant *grant,
	    const unsigned char digest[DIGEST_BYTES], int64_t now_ns);
/*
 * If a token budget is exhausted, count the request as refused, write a message
 * to "why" and return the seconds until the reset.  Otherwise return 0.
 */
unsigned int grant_check_budgets(struct grant *grant, int64_t now_ns,
	    char why[128]);
/* Count tokens against the budgets. */
void	grant_charge(struct grant *grant, unsigned int tokens, int64_t now_ns);

#endif
