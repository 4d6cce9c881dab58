#include "collect/container_clients.h"

#include <netinet/tcp.h>

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <string.h>

#include "collect/backend.h"
#include "collect/process_table.h"
#include "collect/socket_diag.h"
#include "collect/work.h"
#include "config/backend_kind.h"
#include "lib/util.h"

/* Shares of a CPU that show work.  A server also answers drover's polls. */
#define SERVER_PERCENT		10
#define RUNNER_PERCENT		2
/* Work that has lasted this long is a response, which may then pause. */
#define RESPONSE_SAMPLES	3
#define PAUSE_MS		15000

struct port_choice {
	uint16_t	wanted, found;
};

/* Runners and Docker's resolver listen on ephemeral ports, which are higher. */
static void
choose_port(void *context, const struct socket_seen *seen)
{
	struct port_choice *choice = context;
	uint16_t port = seen->local.port;

	if (choice->found == 0 || port == choice->wanted ||
	    (choice->found != choice->wanted && port < choice->found))
		choice->found = port;
}

static void
count_socket(void *count, const struct socket_seen *seen)
{
	(void)seen;
	++*(size_t *)count;
}

/* Update the counters PassiveOpens and CurrEstab of the namespace. */
static bool
have_sockets_changed(struct container_clients *state)
{
	uint64_t accepted = state->accepted, established = state->established;
	char text[4096];
	const char *line;

	return process_read_file(state->server, "net/snmp", text,
	    sizeof(text)) == 0 || (line = strstr(text, "\nTcp:")) == NULL ||
	    sscanf(line, " %*[^\n] Tcp: %*s %*s %*s %*s %*s %" SCNu64
	    " %*s %*s %" SCNu64, &state->accepted, &state->established) != 2 ||
	    accepted != state->accepted || established != state->established;
}

/* Reading the sockets takes milliseconds, so avoid it at rest. */
static void
read_hidden(struct container_clients *state,
    const struct container_sample *sample)
{
	struct port_choice port = { .wanted = sample->port };
	size_t count = 0;

	if (!have_sockets_changed(state) && state->requests == 0 &&
	    state->accounted == sample->accounted)
		return;
	if (!netns_visit_sockets(sample->server, TCP_LISTEN, 0, choose_port,
	    &port) || !netns_visit_sockets(sample->server, TCP_ESTABLISHED,
	    port.found != 0 ? port.found : port.wanted, count_socket, &count)) {
		/* Keep the last count, and retry in the next sample. */
		state->accounted = SIZE_MAX;
		return;
	}
	state->accounted = sample->accounted;
	state->hidden = count - MIN(count, sample->accounted);
}

static bool
is_working(struct container_clients *state,
    const struct container_sample *sample, const struct backend_status *status)
{
	const struct work_report *report = sample->processes;
	double seconds = (double)(sample->now_ms - state->at_ms) / 1000;
	bool busy, after_canary = status->canary_ms != state->canary_ms;
	double cpu_s = 0;

	for (size_t i = 0; i < report->engine_count; i++)
		cpu_s += report->engines[i].cpu_s;
	busy = !(report->percent < SERVER_PERCENT) ||
	    (backend_traits(status->kind)->has_engines &&
	    100 * (cpu_s - state->engine_cpu_s) > RUNNER_PERCENT * seconds);
	state->engine_cpu_s = cpu_s;
	state->canary_ms = status->canary_ms;
	state->at_ms = sample->now_ms;
	state->busy_samples = busy ? state->busy_samples + 1 : 0;
	if (state->busy_samples >= RESPONSE_SAMPLES)
		state->busy_until_ms = sample->now_ms + PAUSE_MS;
	return state->busy_samples > (after_canary ? 1U : 0U) ||
	    sample->now_ms < state->busy_until_ms;
}

void
container_clients_add(struct container_clients *state,
    const struct container_sample *sample, struct backend_status *status)
{
	double *in_flight = &status->value[BACKEND_METRIC_in_flight];
	size_t count, recent = 0;

	if (state->server != sample->server)
		*state = (struct container_clients){ .server = sample->server };
	/*
	 * A connection reaches the host's forwarder before the container, so a
	 * single sample can be too low.
	 */
	count = state->hidden;
	read_hidden(state, sample);
	count = MAX(count, state->hidden);
	for (size_t i = 0; i < MIN(count, CONTAINER_CLIENTS_TIMED); i++) {
		if (i >= state->connections)
			state->opened_ms[i] = sample->now_ms;
		recent += sample->now_ms - state->opened_ms[i] <
		    sample->idle_ms;
	}
	state->connections = count;
	state->requests = is_working(state, sample, status) ? count : recent;
	status->value[BACKEND_METRIC_connections] += (double)count;
	/* Behind NAT, the count stays unknown unless there is such a client. */
	if (state->requests > 0)
		*in_flight = fmax(*in_flight, status->routed) +
		    (double)state->requests;
}
