/* The parts of drover-join; see main.c. */
#ifndef DROVER_JOIN_JOIN_H
#define DROVER_JOIN_JOIN_H

#include <stdbool.h>

#include <jansson.h>

#include "tls/authority.h"
#include "tls/tls.h"

/* ask.c */

#define ASK_SECONDS	10

/*
 * Send a request to HOST:PORT (see tls/token.h).  The caller must free the
 * NUL-terminated *answer.  Returns 0, or a negative errno with a one-line
 * message in detail.
 */
int	join_request(const char *address, SSL_CTX *context,
	    const char *question, char **response,
	    char detail[TLS_DETAIL_BYTES]);
/* Perform only the handshake, and return the member's verified identity. */
int	ask_who(const char *address, SSL_CTX *context,
	    struct identity *member, char detail[TLS_DETAIL_BYTES]);

/* stage.c */

/* The strings from the cluster's response. */
struct stage_response {
	const char	*certificate;
	const char	*authority;
	const char	*roster;	/* the member list, in JSON */
	const char	*router;	/* the router's certificate */
};

/*
 * Create a certificate request for the cluster with the given CA fingerprint.
 * Returns -EEXIST if the node already has a certificate from a different CA; a
 * NULL fingerprint skips that check.  A retry uses the same key.
 */
int	stage_request(const char *directory, const char *fingerprint,
	    char request[PEM_BYTES], char detail[TLS_DETAIL_BYTES]);
/* Create the router's certificate request, after stage_request(). */
int	stage_request_router(const char *directory, char request[PEM_BYTES],
	    char detail[TLS_DETAIL_BYTES]);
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
	    const char *fingerprint, const struct stage_response *response,
	    struct identity *node, char detail[TLS_DETAIL_BYTES]);

struct join_question {
	const char	*name;		/* name of the joining node */
	const char	*secret;
	const char	*request;	/* certificate request */
	const char	*address;	/* advertised address, or "" */
	const char	*router;	/* the router's request */
};

/* Encode a request.  The caller frees the result, which is NULL on failure. */
char	*question_write(const struct join_question *question);

struct join_response {
	struct stage_response	 stage;
	json_t			*json;		/* owns the strings in stage */
	char			*roster;
};

/*
 * Parse a response.  Returns 0 if the node was admitted; the caller must then
 * call answer_free().  Otherwise stores a one-line message in detail and
 * returns one of:
 *
 *	-EACCES		the cluster refused the node permanently
 *	-EEXIST		a node of that name is still up
 *	-EAGAIN		retry later, or with another member
 *	-EBADMSG	the response is invalid
 */
int	answer_read(const char *text, struct join_response *response,
	    char detail[TLS_DETAIL_BYTES]);
void	answer_free(struct join_response *response);

#endif
