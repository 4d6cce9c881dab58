/*
 * Prepare the files for joining a cluster; see settle.h.  The node's existing
 * state is not changed before stage_commit().
 *
 * Functions return 0, or a negative errno with a one-line message in detail.
 */
#ifndef DROVER_JOIN_STAGE_H
#define DROVER_JOIN_STAGE_H

#include <stdbool.h>

#include "tls/authority.h"

/* The strings from the cluster's response. */
struct stage_answer {
	const char	*certificate;
	const char	*authority;
	const char	*roster;	/* the member list, in JSON */
};

/*
 * Create a certificate request for the cluster with the given CA fingerprint.
 * Returns -EEXIST if the node already has a certificate from a different CA; a
 * NULL fingerprint skips that check.  A retry uses the same key.
 */
int	stage_request(const char *directory, const char *fingerprint,
	    char request[PEM_BYTES], char detail[TLS_DETAIL_BYTES]);
/*
 * Check whether a member belongs to this node's current cluster.  The member
 * is identified by its key, which does not change when the CA is renewed.
 */
bool	stage_knows(const char *directory, const struct identity *member);
/*
 * Verify that the response is for this node name and from the expected CA,
 * then commit the join and store the new identity in *node.  The caller must
 * complete the join with join_settle().
 */
int	stage_commit(const char *directory, const char *name,
	    const char *fingerprint, const struct stage_answer *answer,
	    struct identity *node, char detail[TLS_DETAIL_BYTES]);

#endif
