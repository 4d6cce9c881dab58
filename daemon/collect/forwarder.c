#include "collect/forwarder.h"
#include "lib/str.h"

#include <stdlib.h>
#include <string.h>

static void
parse_docker_proxy(struct forwarder *forwarder,
    const struct program_line *line, uint16_t host_port)
{
	const char *address = program_line_option(line, "-container-ip");
	const char *protocol = program_line_option(line, "-proto");

	if (address == NULL || strlen(address) >= sizeof(forwarder->address) ||
	    (protocol != NULL && strcmp(protocol, "tcp") != 0) ||
	    program_parse_port(program_line_option(line, "-host-port")) !=
	    host_port)
		return;
	forwarder->port = program_parse_port(program_line_option(line,
	    "-container-port"));
	str_copy(forwarder->address, sizeof(forwarder->address), address);
}

/*
 * Map a host port using a list of "[ADDRESS/]FIRST[-LAST][:FIRST[-LAST]]"
 * entries.  Returns the container's port, or 0 if no entry matches.
 */
static uint16_t
map_port(const char *list, uint16_t host_port)
{
	unsigned long first, last, target;
	const char *slash;
	size_t length;
	char *end;

	for (; *list != '\0'; list += length + (list[length] == ',')) {
		length = strcspn(list, ",");
		slash = memchr(list, '/', length);
		first = strtoul(slash != NULL ? slash + 1 : list, &end, 10);
		last = *end == '-' ? strtoul(end + 1, &end, 10) : first;
		target = *end == ':' ? strtoul(end + 1, NULL, 10) : first;
		if (first <= host_port && host_port <= last)
			return (uint16_t)(target + host_port - first);
	}
	return 0;
}

/* Both pasta and slirp4netns accept a pid or a path for the namespace. */
static void
parse_namespace(struct forwarder *forwarder, const char *argument)
{
	if (argument == NULL)
		return;
	if (argument[0] == '/')
		str_copy(forwarder->netns, sizeof(forwarder->netns), argument);
	else if (argument[strspn(argument, "0123456789")] == '\0')
		forwarder->pid = atoi(argument);
}

static void
parse_pasta(struct forwarder *forwarder, const struct program_line *line,
    uint16_t host_port)
{
	const char *previous = line->bytes, *argument;

	while ((argument = program_line_next(line, previous)) != NULL) {
		if (forwarder->port == 0 && (strcmp(previous, "-t") == 0 ||
		    strcmp(previous, "--tcp-ports") == 0))
			forwarder->port = map_port(argument, host_port);
		previous = argument;
	}
	parse_namespace(forwarder, program_line_option(line, "--netns"));
}

/* The command line ends with the namespace and the name of the tap device. */
static void
parse_slirp(struct forwarder *forwarder, const struct program_line *line,
    uint16_t host_port)
{
	const char *before = NULL, *last = line->bytes, *argument;

	(void)host_port;
	while ((argument = program_line_next(line, last)) != NULL) {
		before = last;
		last = argument;
	}
	if (before != line->bytes && last[0] != '-')
		parse_namespace(forwarder, before);
}

/*
 * Known forwarders.  Those without a parser receive their port mappings
 * through a pipe instead of the command line.
 */
static const struct known_forwarder {
	const char	 *name;
	void		(*parse)(struct forwarder *forwarder,
			    const struct program_line *line,
			    uint16_t host_port);
} known_forwarders[] = {
	{ "docker-proxy", parse_docker_proxy },
	{ "pasta", parse_pasta },
	{ "pasta.avx2", parse_pasta },
	{ "rootlesskit", NULL },
	{ "rootlessport", NULL },
	{ "slirp4netns", parse_slirp },
};

bool
forwarder_parse(struct forwarder *forwarder, const struct program_line *line,
    uint16_t host_port)
{
	const struct known_forwarder *known;
	size_t i;

	memset(forwarder, 0, sizeof(*forwarder));
	for (i = 0; i < sizeof(known_forwarders) / sizeof(*known); i++) {
		known = &known_forwarders[i];
		if (strcmp(known->name, program_line_name(line)) != 0)
			continue;
		if (known->parse != NULL)
			known->parse(forwarder, line, host_port);
		return true;
	}
	return false;
}

bool
forwarder_read(struct forwarder *forwarder, int pid, uint16_t host_port)
{
	struct program_line line;

	return program_line_read(&line, pid) &&
	    forwarder_parse(forwarder, &line, host_port);
}
