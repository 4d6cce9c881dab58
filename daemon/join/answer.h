/*
 * The JSON request to join a cluster, and the cluster's response:
 *
 *	{"name", "secret", "request", "version", "address"}
 *	{"reply": {"number", "name", "text", "detail"}, "certificate",
 *	    "authority", "members": [{"name", "address"}]}
 */
#ifndef DROVER_JOIN_ANSWER_H
#define DROVER_JOIN_ANSWER_H

#include <jansson.h>

#include "join/stage.h"

struct join_question {
	const char	*name;		/* name of the joining node */
	const char	*secret;
	const char	*request;	/* certificate request */
	const char	*address;	/* advertised address, or "" */
};

/* Encode a request.  The caller frees the result, which is NULL on failure. */
char	*question_write(const struct join_question *question);

struct join_answer {
	struct stage_answer	 stage;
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
int	answer_read(const char *text, struct join_answer *answer,
	    char detail[TLS_DETAIL_BYTES]);
void	answer_free(struct join_answer *answer);

#endif
