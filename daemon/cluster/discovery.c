#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/discovery.h"
#include "cluster/mdns.h"
#include "lib/str.h"

enum source {
	SOURCE_SEEDS,
	SOURCE_STUN,
	SOURCE_LAN,
	SOURCES
};

struct discovery {
	struct finder		*finder;
	struct finder_found	 found;
	struct mdns		*mdns;	/* NULL if disabled */
	char			 told[SOURCES][FINDER_TEXT_BYTES];
};

int
discovery_start(struct discovery **discovery, uv_loop_t *loop,
    const struct discovery_options *options)
{
	struct discovery *made = calloc(1, sizeof(*made));
	int error;

	*discovery = NULL;
	if (made == NULL)
		return -ENOMEM;
	error = finder_start(&made->finder, &options->finder);
	if (error == 0 && options->lan)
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
	finder_stop(discovery->finder);
	mdns_stop(discovery->mdns);
	free(discovery);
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
		str_copy(addresses[count++], ADDRESS_BYTES, address);
	return count;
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
	finder_results(discovery->finder, &discovery->found);
	for (i = 0; i < found->count; i++)
		count = add_address(found->addresses[i], addresses, count, max);
	return count;
}

void
discovery_outer(struct discovery *discovery, char ipv4[ADDRESS_BYTES],
    char ipv6[ADDRESS_BYTES])
{
	finder_results(discovery->finder, &discovery->found);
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

	finder_results(discovery->finder, &discovery->found);
	if (discovery->mdns != NULL)
		problems[SOURCE_LAN] = mdns_problem(discovery->mdns);
	for (i = 0; i < SOURCES; i++) {
		told = discovery->told[i];
		if (problems[i][0] == '\0' || strcmp(problems[i], told) == 0)
			continue;
		str_copy(told, FINDER_TEXT_BYTES, problems[i]);
		memcpy(text, told, FINDER_TEXT_BYTES);
		return true;
	}
	return false;
}
