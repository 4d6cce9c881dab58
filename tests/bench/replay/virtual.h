/*
 * Replay a trace in virtual time, through drover's scheduler or through a
 * simulation of another proxy's balancing.  The results do not depend on the
 * machine, and an hour of traffic takes a fraction of a second.
 */
#ifndef DROVER_BENCH_REPLAY_VIRTUAL_H
#define DROVER_BENCH_REPLAY_VIRTUAL_H

#include "protocol/request_fields.h"
#include "tests/bench/replay/scene.h"

enum virtual_proxy {
	VIRTUAL_DROVER,
	VIRTUAL_LEAST_CONN,
	VIRTUAL_HASH,		/* of the conversation, or of the model */
	VIRTUAL_MAXCONN,	/* least connections, limited, with a queue */
	/* The same, with true weights and a server for the popular model. */
	VIRTUAL_INFORMED,
	VIRTUAL_PROXIES
};

/*
 * Parse each request of the trace as the router would.  The caller frees the
 * array.
 */
struct request_fields *virtual_parse(const struct trace *trace);
/*
 * Only VIRTUAL_DROVER needs the fields.  maxconn is the limit of each server,
 * or 0 for none.  The scene's last servers are absent if their speed is 0.
 */
struct score virtual_run(struct replay *replay,
	    const struct request_fields *fields, enum virtual_proxy proxy,
	    unsigned int maxconn);

#endif
