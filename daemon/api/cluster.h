/* Join tokens and certificates for the nodes of a cluster. */
#ifndef DROVER_API_CLUSTER_H
#define DROVER_API_CLUSTER_H

#include "api/exchange.h"
#include "api/fields.h"
#include "rules/row.h"
#include "tls/token.h"

/*
 * Replace "secret" with the complete join token, unless there is no cluster
 * yet.  Returns REPLY_OK, or a refusal with a one-line message in "detail".
 */
enum reply cluster_word(const struct api_exchange *exchange,
	    char secret[TOKEN_BYTES], char detail[FIELDS_DETAIL_BYTES]);

/* Sign a PEM certificate request, and respond as api_join() describes. */
void	cluster_certify(struct api_exchange *exchange,
	    const struct row_node *node, const char *request);

#endif
