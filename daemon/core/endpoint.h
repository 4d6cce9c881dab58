/*
 * The endpoints of the management API: a UNIX socket in the runtime directory,
 * and TLS at api.listen.
 */
#ifndef DROVER_CORE_ENDPOINT_H
#define DROVER_CORE_ENDPOINT_H

#include "core/core.h"

/* Start serving.  A failure is reported, and the node continues without it. */
void	endpoint_start(struct core *core);
/*
 * Move the TLS listener to the address in a configuration that is about to
 * become active.  Returns 0, or a negative errno with a one-line message in
 * "detail" and the listener unchanged.
 */
int	endpoint_move(struct core *core, const struct config *config,
	    char detail[TLS_DETAIL_BYTES]);
/*
 * Reload the certificate, which may have changed on disk or in the
 * configuration.  If listening failed earlier, try again.
 */
void	endpoint_renew(struct core *core);

#endif
