/*
 * Measures the traffic between "ollama serve" and one of its runners.  A runner
 * streams every token to its server, even if the client receives nothing yet.
 */
#ifndef DROVER_COLLECT_RUNNER_TRAFFIC_H
#define DROVER_COLLECT_RUNNER_TRAFFIC_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "collect/program.h"
#include "detect/hang.h"

#define RUNNER_CONNECTIONS_MAX	32

/* The previous sample of one runner.  Zero it before its first use. */
struct runner_traffic {
	struct runner_connection {
		uint64_t	bytes_out;
		uint32_t	segments_in, segments_out;
		uint16_t	peer_port;
		bool		unanswered;
	}		connections[RUNNER_CONNECTIONS_MAX];
	size_t		count;
	double		written, read;	/* byte counts from /proc/PID/io */
	double		output_bytes;
};

/*
 * Sample the runner engine->pid, and fill in output_bytes, requests and their
 * flags in engine.
 */
void	runner_traffic_sample(struct runner_traffic *traffic,
	    const struct program_info *runner, struct hang_engine *engine);

#endif
