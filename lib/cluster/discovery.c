#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/discovery.h"
#include "cluster/mdns.h"
#include "cluster/srv.h"
#include "cluster/stun.h"
#include "collect/background.h"
#include "lib/clock.h"
#include "lib/str.h"
#include "lib/util.h"
#include "net/address.h"
#include "net/resolve.h"

/* A silent address delays the next lookup of the seeds by several seconds. */
#define STUN_ADDRESSES_MAX	4

enum source {
	SOURCE_SEEDS,
	SOURCE_STUN,
	SOURCE_LAN,
	SOURCES
};

struct finder_found {
	size_t	count;
	char	addresses[FINDER_ADDRESSES_MAX][ADDRESS_BYTES];
	/* This node's external addresses according to STUN, or "". */
	char	outer_ipv4[ADDRESS_BYTES];
	char	outer_ipv6[ADDRESS_BYTES];
	/* The last error of each kind, or "" if there was none. */
	char	seed_problem[FINDER_TEXT_BYTES];
	char	stun_problem[FINDER_TEXT_BYTES];
};

struct discovery {
	struct background	*background;
	struct finder_work	*work;	/* freed by the thread */
	struct finder_found	 found;
	struct mdns		*mdns;	/* NULL if disabled */
	char			 reported[SOURCES][FINDER_TEXT_BYTES];
};

/*
 * Run the blocking parts of discovery periodically in a background thread (see
 * collect/background.h): name resolution, SRV queries and STUN.  libuv's
 * thread pool also writes the log, so a dead name server must not stall it.
 */

#define PACE_NS		(INT64_C(5) * 1000000000)
/* Refresh intervals for DNS, for DNS after a failure, and for STUN. */
#define AGAIN_S		60
#define FAILED_AGAIN_S	10
#define STUN_AGAIN_S	300
#define SRV		"srv:"
/* The thread's stack size; large, because NSS modules run on it. */
#define STACK_BYTES	(1024 * 1024)

struct finder_work {
	/* A seed without a port is an SRV name. */
	struct address_host	 seeds[FINDER_SEEDS_MAX];
	size_t			 seed_count;
	struct address_host	 stun;		/* empty if disabled */
	struct sockaddr_in	 name_server;
	bool			 has_name_server;
	int64_t			 names_due_s;
	int64_t			 stun_due_s;
	struct finder_found	 next;		/* private to the thread */
	struct finder_found	 found;		/* protected by the lock */
};

static int64_t
now_s(void)
{
	return clock_ms(CLOCK_MONOTONIC) / 1000;
}

static size_t
add_address(const char *address, char addresses[][ADDRESS_BYTES], size_t count,
    size_t max)
{
	size_t i;

	for (i = 0; i < count; i++)
		if (strcmp(addresses[i], address) == 0)
			return count;
	if (count < max)
		str_set(addresses[count++], ADDRESS_BYTES, address);
	return count;
}

/* Resolve a host.  On failure, stores no address, and a message in problem. */
static void
find_addresses(struct resolved *list, const struct address_host *host,
    const char *what, char problem[FINDER_TEXT_BYTES])
{
	int error = resolve_host(list, host->name, host->port);

	if (error != 0)
		str_fmt(problem, FINDER_TEXT_BYTES, "%s %s: %s", what,
		    CLIP(host->name, 100), resolve_strerror(error));
}

static void
find_host(struct finder_found *found, const struct address_host *host)
{
	char text[ADDRESS_BYTES];
	struct resolved list;

	find_addresses(&list, host, "seed", found->seed_problem);
	for (size_t i = 0; i < list.count; i++) {
		address_write((struct sockaddr *)&list.addresses[i], text);
		found->count = add_address(text, found->addresses, found->count,
		    FINDER_ADDRESSES_MAX);
	}
}

static void
find_seed(struct finder_work *work, const struct address_host *seed)
{
	struct srv_target targets[SRV_TARGETS_MAX];
	const char *why;
	int i, count;

	if (seed->port[0] != '\0') {
		find_host(&work->next, seed);
		return;
	}
	count = srv_ask(seed->name, work->has_name_server ?
	    &work->name_server : NULL, targets, &why);
	for (i = 0; i < count; i++)
		find_host(&work->next, &targets[i].host);
	if (count < 0)
		str_fmt(work->next.seed_problem, FINDER_TEXT_BYTES,
		    "seed " SRV "%s: %s", CLIP(seed->name, 100), why);
}

static void
publish_results(struct background *background, struct finder_work *work)
{
	background_lock(background);
	work->found = work->next;
	background_unlock(background);
}

/* Query a STUN server.  On failure, returns false and keeps "outer". */
static bool
ask_stun(const struct sockaddr_storage *at, char outer[ADDRESS_BYTES],
    char problem[FINDER_TEXT_BYTES])
{
	struct sockaddr_storage address;
	char server[ADDRESS_BYTES];
	int error, code;

	error = stun_ask((const struct sockaddr *)at, address_length(at),
	    STUN_FIRST_MS, &address, &code);
	if (error == 0) {
		address_write_bare((struct sockaddr *)&address, outer);
		return true;
	}
	address_write((const struct sockaddr *)at, server);
	if (error == -EPROTO)
		str_fmt(problem, FINDER_TEXT_BYTES,
		    "STUN server %s returned error %d", server, code);
	else
		str_fmt(problem, FINDER_TEXT_BYTES, "STUN server %s: %s",
		    server, strerror(-error));
	return false;
}

static void
find_outer(struct finder_work *work)
{
	struct finder_found *next = &work->next;
	const struct sockaddr_storage *at;
	bool four = false, six = false;
	struct resolved list;

	find_addresses(&list, &work->stun, "STUN server", next->stun_problem);
	for (size_t i = 0; i < MIN(list.count, STUN_ADDRESSES_MAX); i++) {
		at = &list.addresses[i];
		if (at->ss_family == AF_INET && !four)
			four = ask_stun(at, next->outer_ipv4,
			    next->stun_problem);
		if (at->ss_family == AF_INET6 && !six)
			six = ask_stun(at, next->outer_ipv6,
			    next->stun_problem);
	}
	/* Most networks have only one family, so one success is enough. */
	if (four || six)
		next->stun_problem[0] = '\0';
}

static void
run_lookups(struct background *background, void *context)
{
	struct finder_work *work = context;
	size_t i;

	if (now_s() >= work->names_due_s) {
		work->next.count = 0;
		work->next.seed_problem[0] = '\0';
		for (i = 0; i < work->seed_count; i++)
			find_seed(work, &work->seeds[i]);
		publish_results(background, work);
		work->names_due_s = now_s() +
		    (work->next.seed_problem[0] == '\0' ? AGAIN_S :
		    FAILED_AGAIN_S);
	}
	if (work->stun.name[0] != '\0' && now_s() >= work->stun_due_s) {
		find_outer(work);
		publish_results(background, work);
		work->stun_due_s = now_s() + STUN_AGAIN_S;
	}
}

static int
read_seed(struct address_host *seed, const char *text, const char *port)
{
	if (!str_has_prefix(text, SRV))
		return address_host_read(seed, text, port);
	text += sizeof(SRV) - 1;
	if (text[0] == '\0' || strlen(text) >= sizeof(seed->name))
		return -EINVAL;
	memcpy(seed->name, text, strlen(text) + 1);
	seed->port[0] = '\0';
	return 0;
}

static int
read_seeds(struct finder_work *work, const char *seeds, const char *port)
{
	char word[ADDRESS_HOST_BYTES + 8];
	int error = 0;
	size_t length;

	for (seeds += strspn(seeds, " "); error == 0 && *seeds != '\0';
	    seeds += strspn(seeds, " ")) {
		length = strcspn(seeds, " ");
		if (length >= sizeof(word) ||
		    work->seed_count == FINDER_SEEDS_MAX)
			return -EINVAL;
		memcpy(word, seeds, length);
		word[length] = '\0';
		error = read_seed(&work->seeds[work->seed_count++], word, port);
		seeds += length;
	}
	return error;
}

static int
parse_options(struct finder_work *work, const struct finder_options *options)
{
	int error = read_seeds(work, options->seeds, options->port);

	if (error == 0 && options->stun[0] != '\0')
		error = address_host_read(&work->stun, options->stun,
		    STUN_PORT);
	work->has_name_server = options->name_server != NULL;
	if (work->has_name_server)
		work->name_server = *options->name_server;
	return error;
}

/* Copy the latest results. */
static void
fetch_results(struct discovery *discovery)
{
	background_lock(discovery->background);
	discovery->found = discovery->work->found;
	background_unlock(discovery->background);
}

/* The interface, which runs in the loop's thread. */

int
discovery_start(struct discovery **discovery, uv_loop_t *loop,
    const struct discovery_options *options)
{
	static const struct background_work kind = { .round = run_lookups,
	    .release = free, .pace_ns = PACE_NS, .stack_bytes = STACK_BYTES };
	struct discovery *made = calloc(1, sizeof(*made));
	int error;

	*discovery = NULL;
	if (made == NULL)
		return -ENOMEM;
	made->work = calloc(1, sizeof(*made->work));
	error = made->work == NULL ? -ENOMEM :
	    parse_options(made->work, &options->finder);
	if (error == 0)
		error = background_start(&made->background, &kind, made->work);
	if (error != 0) {
		free(made->work);
		free(made);
		return error;
	}
	if (options->lan)
		error = mdns_start(&made->mdns, loop, options->cluster,
		    options->node, options->port);
	if (error == 0)
		*discovery = made;
	else
		discovery_stop(made);
	return error;
}

void
discovery_stop(struct discovery *discovery)
{
	if (discovery == NULL)
		return;
	background_stop(discovery->background);
	mdns_stop(discovery->mdns);
	free(discovery);
}

size_t
discovery_addresses(struct discovery *discovery, const char *node,
    char addresses[][ADDRESS_BYTES], size_t max)
{
	const struct finder_found *found = &discovery->found;
	const struct mdns_services *services;
	size_t i, count = 0;

	if (discovery->mdns != NULL) {
		services = mdns_services(discovery->mdns);
		for (i = 0; i < services->count; i++)
			if (strcmp(services->list[i].node, node) == 0)
				count = add_address(services->list[i].address,
				    addresses, count, max);
	}
	fetch_results(discovery);
	for (i = 0; i < found->count; i++)
		count = add_address(found->addresses[i], addresses, count, max);
	return count;
}

void
discovery_outer(struct discovery *discovery, char ipv4[ADDRESS_BYTES],
    char ipv6[ADDRESS_BYTES])
{
	fetch_results(discovery);
	memcpy(ipv4, discovery->found.outer_ipv4, ADDRESS_BYTES);
	memcpy(ipv6, discovery->found.outer_ipv6, ADDRESS_BYTES);
}

bool
discovery_problem(struct discovery *discovery, char text[FINDER_TEXT_BYTES])
{
	const char *problems[SOURCES] = { discovery->found.seed_problem,
	    discovery->found.stun_problem, "" };
	char *told;
	int i;

	fetch_results(discovery);
	if (discovery->mdns != NULL)
		problems[SOURCE_LAN] = mdns_problem(discovery->mdns);
	for (i = 0; i < SOURCES; i++) {
		told = discovery->reported[i];
		if (strcmp(problems[i], told) == 0)
			continue;
		/* Record a recovery too, so that a recurrence is reported. */
		str_clip(told, FINDER_TEXT_BYTES, problems[i]);
		if (told[0] == '\0')
			continue;
		memcpy(text, told, FINDER_TEXT_BYTES);
		return true;
	}
	return false;
}
