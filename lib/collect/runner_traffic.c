/*
 * Measures the traffic between "ollama serve" and one of its runners.  A runner
 * streams every token to its server, even if the client receives nothing yet.
 */
#include "collect/work.h"

#include <netinet/tcp.h>

#include <stdio.h>
#include <unistd.h>

#include "collect/process_table.h"
#include "collect/socket_diag.h"
#include "config/backend_kind.h"

/* Go's HTTP client closes a connection that has been idle for 90 s. */
#define IDLE_LIMIT_MS		95000
/* Ollama checks the health of a runner a few times before each request. */
#define HEALTH_CHECKS_MAX	3
/* llama-server sends a comment of at most this size on a silent stream. */
#define PING_BYTES		16

struct traffic_sample {
	const struct runner_traffic	*previous;
	struct runner_traffic		 next;
	unsigned int			 connections;
	unsigned int			 unfinished;
};

static struct runner_connection
find_previous(const struct runner_traffic *traffic,
    const struct socket_seen *seen)
{
	size_t i;

	for (i = 0; i < traffic->count; i++)
		if (traffic->connections[i].peer_port == seen->remote.port &&
		    traffic->connections[i].bytes_out <= seen->bytes_out)
			return traffic->connections[i];
	return (struct runner_connection){ 0 };
}

static void
sample_connection(void *context, const struct socket_seen *seen)
{
	struct traffic_sample *sample = context;
	struct runner_connection old = find_previous(sample->previous, seen);
	uint32_t in = seen->segments_in - old.segments_in;
	uint32_t out = seen->segments_out - old.segments_out;
	bool unanswered = seen->waits || seen->unread > 0;

	/*
	 * A request often follows the reply to a health check within one kernel
	 * clock tick.  In that case only the TCP segment counts show which came
	 * last.
	 */
	if (seen->same_tick && (in == 0 && out == 0 ? old.unanswered :
	    in == out + 1 && out <= HEALTH_CHECKS_MAX))
		unanswered = true;
	sample->connections++;
	sample->unfinished += unanswered || seen->silent_ms > IDLE_LIMIT_MS;
	if (sample->next.count == RUNNER_CONNECTIONS_MAX)
		return;
	/*
	 * A health check reply is as large as a token, so size cannot tell them
	 * apart.  However, health checks send at most two TCP segments for each
	 * one received.
	 */
	if (out > 2 * in && seen->bytes_out - old.bytes_out > PING_BYTES)
		sample->next.output_bytes += (double)(seen->bytes_out -
		    old.bytes_out);
	sample->next.connections[sample->next.count++] =
	    (struct runner_connection){ seen->bytes_out, seen->segments_in,
	    seen->segments_out, seen->remote.port, unanswered };
}

static bool
sample_sockets(struct traffic_sample *sample, uint16_t port)
{
	struct socket_diag diag;
	int error = socket_diag_open(&diag);

	if (error == 0)
		error = socket_diag_dump(&diag, 1U << TCP_ESTABLISHED,
		    SOCKET_DIAG_LOCAL, &port, 1, sample_connection, sample);
	socket_diag_close(&diag);
	return error == 0;
}

static void
count_connection(void *context, const struct socket_seen *seen)
{
	struct traffic_sample *sample = context;

	sample->connections++;
	sample->unfinished += seen->unread > 0;
}

/*
 * Socket statistics are not available for another network namespace.  The I/O
 * counters include the write(2) calls of a Go runner, but not the send(2) calls
 * of llama-server.  A health check reads about as much as it writes.
 */
static bool
sample_io(struct traffic_sample *sample, int pid)
{
	struct runner_traffic *next = &sample->next;
	char text[512];
	double excess;

	if (process_read_file(pid, "io", text, sizeof(text)) == 0 ||
	    sscanf(text, "rchar: %lf wchar: %lf", &next->read,
	    &next->written) != 2)
		return false;
	excess = next->written - sample->previous->written -
	    2 * (next->read - sample->previous->read);
	if (excess > 0)
		next->output_bytes += excess;
	return true;
}

void
runner_traffic_sample(struct runner_traffic *traffic,
    const struct program_info *runner, struct hang_engine *engine)
{
	struct traffic_sample sample = { .previous = traffic,
		.next.output_bytes = traffic->output_bytes };
	bool pooled = backend_traits(runner->kind)->has_engines, counted;

	if (runner->port == 0)
		return;
	if (netns_of_process(engine->pid) == netns_of_process(getpid())) {
		counted = sample_sockets(&sample, runner->port);
		engine->traffic_known = counted &&
		    sample.connections <= RUNNER_CONNECTIONS_MAX;
	} else {
		counted = netns_visit_sockets(engine->pid, TCP_ESTABLISHED,
		    runner->port, count_connection, &sample);
		engine->traffic_known = pooled && sample_io(&sample,
		    engine->pid);
	}
	if (!counted) {
		engine->traffic_known = false;
		return;
	}
	*traffic = sample.next;
	if (engine->traffic_known)
		engine->output_bytes = traffic->output_bytes;
	/*
	 * Ollama opens a connection to llama-server for each request.  It keeps
	 * connections to its own runner open, and an idle one cannot be told
	 * from a response that has stalled.
	 */
	engine->requests = pooled ? sample.unfinished : sample.connections;
	engine->requests_known = engine->requests > 0 ||
	    sample.connections == 0;
}
