/*
 * The effector's side of backend/store_protocol.h.  A session reads one store
 * with the rights of its server.  It must run in a process of its own.
 */
#ifndef DROVER_EFFECTOR_STORE_SESSION_H
#define DROVER_EFFECTOR_STORE_SESSION_H

#include "backend/store_protocol.h"
#include "effector/rights/server_store.h"

/* Respond to the requests on a connection until it or the session ends. */
void	store_session_serve(const struct server_store *store, int socket);

#endif
