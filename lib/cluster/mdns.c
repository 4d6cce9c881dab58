#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/mdns.h"
#include "lib/str.h"
#include "process/read_room.h"

#define SERVICE_TYPE	"_drover._tcp"
#define AGAIN_MS	60000
/* The conventional exit status for "command not found". */
#define STATUS_ABSENT	127
#define WORDS_MAX	12

/* An Avahi helper process and its output. */
struct helper {
	struct mdns	*mdns;
	uv_process_t	 process;
	uv_pipe_t	 output;
	uv_timer_t	 again;
	const char	*words[WORDS_MAX + 1];
	char		 line[1024];
	size_t		 length;
	int		 open;		/* open libuv handles */
	bool		 absent;	/* program is not installed */
	char		 problem[160];
};

struct mdns {
	uv_loop_t		*loop;
	struct helper		 browser;
	struct helper		 publisher;
	struct mdns_services	 services;
	char			 port[6];
	char			 node[MDNS_NAME_BYTES];
	char			 node_text[MDNS_NAME_BYTES + 8];
	char			 cluster_text[MDNS_NAME_BYTES + 8];
	bool			 stopping;
};

static void	helper_start(struct helper *helper);

/*
 * Parse the output of "avahi-browse --resolve --parsable" for the service type
 * _drover._tcp into a list of nodes.  Does no I/O.
 *
 *	+;eth0;IPv4;n2;_drover._tcp;local
 *	=;eth0;IPv4;n2;_drover._tcp;local;n2.local;192.0.2.2;8440;"node=n2" ...
 *	-;eth0;IPv4;n2;_drover._tcp;local
 */

/* The fields of a line.  Interface, protocol and name form the key. */
enum field {
	FIELD_EVENT,
	FIELD_INTERFACE,
	FIELD_PROTOCOL,
	FIELD_NAME,
	FIELD_TYPE,
	FIELD_DOMAIN,
	FIELD_HOST,
	FIELD_ADDRESS,
	FIELD_PORT,
	FIELD_TEXTS,
	FIELDS
};

struct mdns_part {
	const char	*begin;
	int		 length;
};

/* Split a line and return the field count.  Semicolons in names are escaped. */
static int
split_fields(const char *line, struct mdns_part parts[FIELDS])
{
	int count;

	for (count = 0; count < FIELDS; count++) {
		parts[count].begin = line;
		/* The last field extends to the end of the line. */
		parts[count].length = (int)(count == FIELD_TEXTS ?
		    strlen(line) : strcspn(line, ";"));
		line += parts[count].length;
		if (*line == '\0')
			return count + 1;
		line++;
	}
	return count;
}

/* Copy the value of a "KEY=VALUE" TXT entry.  Returns false on failure. */
static bool
find_text(const struct mdns_part *texts, const char *key, char *value,
    size_t size)
{
	const char *found = strstr(texts->begin, key);

	if (found == NULL)
		return false;
	found += strlen(key);
	return str_build(value, size, "%.*s", (int)strcspn(found, "\""),
	    found) == 0;
}

static struct mdns_service *
find_service(struct mdns_services *services, const char *key)
{
	size_t i;

	for (i = 0; i < services->count; i++)
		if (strcmp(services->list[i].key, key) == 0)
			return &services->list[i];
	return NULL;
}

static int
write_address(const struct mdns_part parts[FIELDS], char address[ADDRESS_BYTES])
{
	const struct mdns_part *bare = &parts[FIELD_ADDRESS];
	const struct mdns_part *port = &parts[FIELD_PORT];
	const struct mdns_part *zone = &parts[FIELD_INTERFACE];

	if (memchr(bare->begin, ':', (size_t)bare->length) == NULL)
		return str_build(address, ADDRESS_BYTES, "%.*s:%.*s",
		    bare->length, bare->begin, port->length, port->begin);
	if (str_has_prefix(bare->begin, "fe80:"))
		return str_build(address, ADDRESS_BYTES, "[%.*s%%%.*s]:%.*s",
		    bare->length, bare->begin, zone->length, zone->begin,
		    port->length, port->begin);
	return str_build(address, ADDRESS_BYTES, "[%.*s]:%.*s", bare->length,
	    bare->begin, port->length, port->begin);
}

static void
add_service(struct mdns_services *services,
    const struct mdns_part parts[FIELDS], const char *key)
{
	struct mdns_service found, *known = find_service(services, key);
	char cluster[MDNS_NAME_BYTES];

	if (!find_text(&parts[FIELD_TEXTS], "\"cluster=", cluster,
	    sizeof(cluster)) ||
	    !find_text(&parts[FIELD_TEXTS], "\"node=", found.node,
	    sizeof(found.node)) || write_address(parts, found.address) != 0)
		return;
	if (strcmp(cluster, services->cluster) != 0 ||
	    found.node[0] == '\0' || !address_is_valid(found.address))
		return;
	if (known == NULL) {
		if (services->count == MDNS_SERVICES_MAX)
			return;
		known = &services->list[services->count++];
	}
	str_set(found.key, sizeof(found.key), key);
	*known = found;
}

void
mdns_services_line(struct mdns_services *services, const char *line)
{
	struct mdns_service *known;
	struct mdns_part parts[FIELDS];
	char key[sizeof(known->key)];
	int length, count = split_fields(line, parts);

	if (count <= FIELD_NAME)
		return;
	length = (int)(parts[FIELD_NAME].begin - parts[FIELD_INTERFACE].begin) +
	    parts[FIELD_NAME].length;
	if ((size_t)length >= sizeof(key))
		return;
	str_setf(key, sizeof(key), "%.*s", length,
	    parts[FIELD_INTERFACE].begin);
	if (line[0] == '=' && count == FIELDS)
		add_service(services, parts, key);
	known = find_service(services, key);
	if (line[0] == '-' && known != NULL)
		*known = services->list[--services->count];
}

/* Run the Avahi helper processes. */

static void
try_again(uv_timer_t *timer)
{
	helper_start(timer->data);
}

/* Both the process and the pipe must be closed before a restart. */
static void
handle_closed(uv_handle_t *handle)
{
	struct helper *helper = handle->data;
	struct mdns *mdns = helper->mdns;

	helper->open--;
	if (!mdns->stopping && helper->open == 1 && !helper->absent)
		uv_timer_start(&helper->again, try_again, AGAIN_MS, 0);
	if (mdns->stopping && mdns->browser.open + mdns->publisher.open == 0)
		free(mdns);
}

static void
helper_close(struct helper *helper)
{
	uv_close((uv_handle_t *)&helper->process, handle_closed);
	uv_close((uv_handle_t *)&helper->output, handle_closed);
}

static void
on_helper_exit(uv_process_t *process, int64_t status, int number)
{
	struct helper *helper = process->data;

	/* Discard the browser's results, which would become stale. */
	if (helper == &helper->mdns->browser)
		helper->mdns->services.count = 0;
	helper->absent = status == STATUS_ABSENT;
	if (helper->absent)
		str_fmt(helper->problem, sizeof(helper->problem),
		    "mDNS requires %s (Debian package avahi-utils)",
		    helper->words[3]);
	else
		str_fmt(helper->problem, sizeof(helper->problem), "mDNS: "
		    "%s exited with status %d, signal %d", helper->words[3],
		    (int)status, number);
	helper_close(helper);
}

/* Split the output into lines.  Overlong lines are truncated. */
static void
on_output(uv_stream_t *stream, ssize_t length, const uv_buf_t *buffer)
{
	struct helper *helper = stream->data;
	ssize_t i;

	if (length < 0)
		uv_read_stop(stream);
	for (i = 0; i < length; i++) {
		if (buffer->base[i] != '\n') {
			if (helper->length + 1 < sizeof(helper->line))
				helper->line[helper->length++] =
				    buffer->base[i];
			continue;
		}
		helper->line[helper->length] = '\0';
		helper->length = 0;
		helper->problem[0] = '\0';
		mdns_services_line(&helper->mdns->services, helper->line);
	}
}

static void
helper_start(struct helper *helper)
{
	uv_stdio_container_t streams[2] = {
		{ .flags = UV_IGNORE },
		{ .flags = UV_CREATE_PIPE | UV_WRITABLE_PIPE,
		    .data.stream = (uv_stream_t *)&helper->output },
	};
	uv_process_options_t options = { .exit_cb = on_helper_exit,
		.file = helper->words[0], .args = (char **)helper->words,
		.stdio_count = 2, .stdio = streams };
	uv_loop_t *loop = helper->mdns->loop;
	int error;

	helper->length = 0;
	helper->process.data = helper->output.data = helper;
	uv_pipe_init(loop, &helper->output, 0);
	helper->open += 2;
	error = uv_spawn(loop, &helper->process, &options);
	if (error == UV_ENOENT) {
		on_helper_exit(&helper->process, STATUS_ABSENT, 0);
		return;
	}
	if (error != 0) {
		str_fmt(helper->problem, sizeof(helper->problem),
		    "mDNS: cannot start %s: %s", helper->words[3],
		    uv_strerror(error));
		helper_close(helper);
		return;
	}
	/* The helper must not keep the core's loop alive. */
	uv_unref((uv_handle_t *)&helper->process);
	uv_unref((uv_handle_t *)&helper->output);
	uv_read_start((uv_stream_t *)&helper->output, read_room, on_output);
}

/*
 * Set up a helper to run under setpriv, so that it exits if the core is killed.
 */
static void
helper_init(struct mdns *mdns, struct helper *helper, const char *const *words)
{
	static const char *const bound[] = { "setpriv", "--pdeathsig",
		"TERM" };
	size_t i;

	for (i = 0; i < 3; i++)
		helper->words[i] = bound[i];
	for (; words[i - 3] != NULL; i++)
		helper->words[i] = words[i - 3];
	helper->mdns = mdns;
	helper->again.data = helper;
	uv_timer_init(mdns->loop, &helper->again);
	uv_unref((uv_handle_t *)&helper->again);
	helper->open = 1;
}

int
mdns_start(struct mdns **mdns, uv_loop_t *loop, const char *cluster,
    const char *node, unsigned int port)
{
	struct mdns *made = calloc(1, sizeof(*made));
	const char *browse[] = { "avahi-browse", "-rpkf", SERVICE_TYPE, NULL };

	*mdns = made;
	if (made == NULL)
		return -ENOMEM;
	made->loop = loop;
	str_set(made->services.cluster, sizeof(made->services.cluster),
	    cluster);
	str_setf(made->port, sizeof(made->port), "%u", port & 0xffffU);
	str_set(made->node, sizeof(made->node), node);
	str_setf(made->node_text, sizeof(made->node_text), "node=%s",
	    made->node);
	str_setf(made->cluster_text, sizeof(made->cluster_text),
	    "cluster=%s", made->services.cluster);
	helper_init(made, &made->browser, browse);
	helper_init(made, &made->publisher, (const char *[]){
	    "avahi-publish-service", "-f", made->node, SERVICE_TYPE, made->port,
	    made->node_text, made->cluster_text, NULL });
	helper_start(&made->browser);
	if (port != 0)
		helper_start(&made->publisher);
	return 0;
}

static void
helper_stop(struct helper *helper)
{
	if (uv_is_active((uv_handle_t *)&helper->process)) {
		/* The loop waits for the exit, and Avahi tolerates SIGKILL. */
		uv_ref((uv_handle_t *)&helper->process);
		uv_process_kill(&helper->process, SIGKILL);
	}
	uv_close((uv_handle_t *)&helper->again, handle_closed);
}

void
mdns_stop(struct mdns *mdns)
{
	if (mdns == NULL)
		return;
	mdns->stopping = true;
	helper_stop(&mdns->browser);
	helper_stop(&mdns->publisher);
}

const struct mdns_services *
mdns_services(const struct mdns *mdns)
{
	return &mdns->services;
}

const char *
mdns_problem(const struct mdns *mdns)
{
	return mdns->browser.problem[0] != '\0' ? mdns->browser.problem :
	    mdns->publisher.problem;
}
