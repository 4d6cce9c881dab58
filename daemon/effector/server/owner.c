/* Finds the owner of the server at a backend's URL. */
#include "effector/server/owner.h"

#include <netinet/tcp.h>

#include <errno.h>
#include <pwd.h>
#include <stdio.h>
#include <unistd.h>

#include "backend/store_path.h"
#include "collect/process_table.h"
#include "effector/builtin.h"
#include "effector/rights/parser.h"
#include "effector/rights/server_user.h"
#include "effector/server/container.h"
#include "effector/server/unit.h"
#include "http/http_url.h"
#include "lib/str.h"

#define SET_PROBLEM(search, ...)					\
	str_fmt((search)->problem, sizeof((search)->problem), __VA_ARGS__)

/* The default start of net.ipv4.ip_local_port_range. */
#define EPHEMERAL_PORT_MIN	32768

struct port_search {
	pid_t		pid;
	uint16_t	except;
	uint16_t	highest;	/* higher ports are ignored */
	bool		found;
};

struct owner
owner_configured(const struct config_backend_entry *backend)
{
	struct owner owner = { .user = geteuid() };

	if (backend->unit[0] != '\0') {
		owner.kind = DROVER_REPAIR_UNIT;
		owner.of_user = owner.user != 0;
		str_set(owner.name, sizeof(owner.name), backend->unit);
	} else if (backend->container[0] != '\0')
		owner = container_configured(backend);
	return owner;
}

int
owner_open_directory(const char *state, char *path)
{
	static char opened[PLACE_BYTES];
	int error = 0;

	if (opened[0] == '\0')
		error = place_open(state, OWNER_DIRECTORY, opened);
	str_set(path, PLACE_BYTES, opened);
	return error;
}

void
owner_describe(const struct owner *owner, char text[OWNER_TEXT_BYTES])
{
	if (owner->of_user)
		str_fmt(text, OWNER_TEXT_BYTES, "%s of user %u", owner->name,
		    owner->user);
	else
		str_clip(text, OWNER_TEXT_BYTES, owner->name);
}

int
owner_get_identity(const struct owner *owner, struct process_identity *identity)
{
	const struct passwd *entry = getpwuid(owner->user);
	char name[256];

	if (entry == NULL)
		return -ENOENT;
	if (str_copy(name, sizeof(name), entry->pw_name) != 0)
		return -ENAMETOOLONG;
	return identity_find(identity, name);
}

const struct config_backend_entry *
owner_make_backend(const char *name, const char *url)
{
	static char own_name[OWNER_BACKEND_BYTES], own_url[128];
	static const struct config_backend_entry backend = { .name = own_name,
		.url = own_url, .kind = CONFIG_BACKEND_AUTO, .unit = "",
		.container = "", .container_socket = "", .command = "",
		.user = "", .log = "", .models = "", .key_file = "", .ca = "",
		.spread = "", .tune = "" };

	str_set(own_name, sizeof(own_name), name);
	str_set(own_url, sizeof(own_url), url);
	return &backend;
}

static bool
is_tunable(const char *variable)
{
	enum knob_number knob;

	for (knob = 0; knob < KNOBS; knob++)
		if (strcmp(knobs[knob].variable, variable) == 0)
			return true;
	return strcmp(variable, KNOB_FLASH_VARIABLE) == 0;
}

/* Parse NAME=VALUE.  A part of a long number would be another number. */
static bool
parse_variable(const char *word, char name[32], char value[KNOB_VALUE_BYTES])
{
	int start = 0, end = 0;
	const char *text;
	size_t length;

	if (sscanf(word, "%31[A-Z_]=%n", name, &start) != 1 || start == 0)
		return false;
	text = word + start;
	length = store_path_trim(&text);
	(void)sscanf(text, "%*[a-zA-Z0-9_]%n", &end);
	return length > 0 && end > 0 &&
	    str_build(value, KNOB_VALUE_BYTES, "%.*s", end, text) == 0;
}

static void
list_variables(void *result, const void *input)
{
	const struct buf *environment = input;
	char name[32], value[KNOB_VALUE_BYTES], *text = result;
	const char *words = environment->text;
	size_t at;

	for (at = 0; at < environment->length; at += strlen(words + at) + 1)
		if (parse_variable(words + at, name, value) &&
		    is_tunable(name) && str_extend(text, OWNER_VARIABLES_BYTES,
		    "%s%s=%s", text[0] != '\0' ? " " : "", name, value) != 0)
			break;
}

bool
owner_read_variables(pid_t pid, char text[OWNER_VARIABLES_BYTES])
{
	char words[FAMILY_WORDS_BYTES];
	struct buf environment = { .text = words, .length = process_read_file(
		pid, "environ", words, sizeof(words)) };
	bool parsed;

	memset(text, 0, OWNER_VARIABLES_BYTES);
	parsed = parser_run(list_variables, &environment, text,
	    OWNER_VARIABLES_BYTES);
	text[OWNER_VARIABLES_BYTES - 1] = '\0';
	return parsed && environment.length > 0 &&
	    environment.length < sizeof(words) - 1;
}

static void
check_port(void *context, const struct socket_seen *seen)
{
	struct port_search *search = context;

	if (seen->local.port != search->except &&
	    seen->local.port <= search->highest &&
	    holder_holds(search->pid, seen->inode) == 1)
		search->found = true;
}

static bool
has_other_port(pid_t pid, uint16_t except, uint16_t highest)
{
	struct port_search search = { .pid = pid, .except = except,
		.highest = highest };

	(void)netns_visit_sockets(pid, TCP_LISTEN, 0, check_port, &search);
	return search.found;
}

/* An unknown program can be the server if it serves only this port. */
static pid_t
choose_server(const struct occupant *occupant)
{
	if (occupant->holder <= 1)
		return 0;
	if (occupant->server != 0)
		return occupant->server;
	return occupant->forwards || holder_is_proxy(occupant->holder) ||
	    has_other_port(occupant->holder, occupant->port,
	    UINT16_MAX) ? 0 :
	    occupant->holder;
}

/*
 * Check that the user who opened the port has control of the server.  Any user
 * can pass a socket to another process, or imitate the command line of a
 * forwarder that leads to another user's container.
 */
static bool
is_own_port(const struct occupant *occupant, pid_t server,
    const struct owner *owner)
{
	struct process_stat process;

	if (owner->of_user && occupant->user == owner->user)
		return true;
	if (occupant->holder != server)
		return occupant->user == 0;
	return process_read(server, &process) && process.uid == occupant->user;
}

/* Return the owner's main process, or 0.  Names a container that has an ID. */
static pid_t
find_first_process(struct owner_search *search, struct owner *owner)
{
	struct unit_status status;
	struct container container;

	if (owner->kind == DROVER_REPAIR_CONTAINER) {
		if (!container_find(&container, owner)) {
			SET_PROBLEM(search, "%s", container.problem);
			return 0;
		}
		/* Unlike the ID, the name survives an update of the image. */
		if (container.name[0] != '\0')
			str_set(owner->name, sizeof(owner->name),
			    container.name);
		return container.pid;
	}
	if (geteuid() != 0 && !owner->of_user) {
		SET_PROBLEM(search, "only root can restart %s", owner->name);
		return 0;
	}
	if (!unit_read(&status, owner))
		SET_PROBLEM(search, "cannot query systemd for %s", owner->name);
	else if (status.pid == 0)
		SET_PROBLEM(search, "%s has no main process", owner->name);
	return status.pid;
}

/* Find the owner of a listening server.  "rejected" receives an unfit one. */
static bool
identify(struct owner_search *search, const struct occupant *occupant,
    struct owner *rejected)
{
	pid_t first, other, server = choose_server(occupant);
	char name[HOLDER_NAME_BYTES];
	struct program_line line;
	struct owner_group group;

	if (server == 0 || !owner_group_read(&group, server) ||
	    owner_group_contains(&group, getpid()) ||
	    !is_own_port(occupant, server, &group.owner))
		return false;
	first = find_first_process(search, &group.owner);
	if (first <= 1)
		return false;
	other = owner_group_find_other(&group, first, server);
	/* The server may have been replaced meanwhile. */
	if (!program_line_read(&line, server))
		return false;
	if (other != 0) {
		holder_name(other, name);
		SET_PROBLEM(search, "%s also runs %s (pid %d)",
		    group.owner.name, name, (int)other);
		*rejected = group.owner;
		return false;
	}
	search->owner = group.owner;
	search->server = server;
	return true;
}

/*
 * The workers of a starting server such as vLLM listen on ephemeral ports long
 * before the server opens its own.
 */
bool
owner_has_moved(pid_t first, enum drover_owner_state state, uint16_t port)
{
	uint16_t highest = state == DROVER_OWNER_STATE_STARTING ?
	    EPHEMERAL_PORT_MIN - 1 : UINT16_MAX;
	struct process_table table = { 0 };
	bool found;

	if (first <= 1)
		return false;
	found = has_other_port(first, port, highest);
	process_table_fill(&table);
	for (size_t i = 0; !found && i < table.count; i++)
		found = process_table_descends(&table, &table.list[i], first) &&
		    has_other_port(table.list[i].pid, port, highest);
	process_table_clear(&table);
	return found;
}

/* What a remembered owner has to do with its backend's port. */
enum port_claim {
	CLAIM_NONE,		/* it is stopped or gone */
	CLAIM_ACTIVE,		/* it runs or tries to run a server there */
	CLAIM_MOVED
};

static enum port_claim
get_unit_claim(const struct owner *owner, uint16_t port)
{
	struct unit_status status;

	if (!unit_read(&status, owner) ||
	    status.state == DROVER_OWNER_STATE_STOPPED)
		return CLAIM_NONE;
	return owner_has_moved(status.pid, status.state, port) ? CLAIM_MOVED :
	    CLAIM_ACTIVE;
}

static enum port_claim
get_container_claim(const struct owner *owner, uint16_t port)
{
	struct container container;

	/* An engine may not respond while it stops the container. */
	if (!container_find(&container, owner))
		return container.missing ? CLAIM_NONE : CLAIM_ACTIVE;
	if (container.host_network) {
		if (owner_has_moved(container.pid, container.owner_state, port))
			return CLAIM_MOVED;
	} else if (!container_publishes(&container, port)) {
		/* The ports of a pod are published by another container. */
		return container.port_count > 0 ? CLAIM_MOVED : CLAIM_NONE;
	}
	return container.owner_state == DROVER_OWNER_STATE_STOPPED ?
	    CLAIM_NONE : CLAIM_ACTIVE;
}

/*
 * Accept a remembered owner, unless its server has moved.  While the port stays
 * open, the owner must claim it.  The holder is then a forwarder that waits for
 * the server, or a program that keeps the server from starting.
 */
static bool
recall(struct owner_search *search, const struct owner_record *record,
    const struct occupant *occupant, uint16_t port)
{
	const struct owner *owner = &record->owner;
	enum port_claim claim;

	claim = owner->kind == DROVER_REPAIR_UNIT ?
	    get_unit_claim(owner, port) : get_container_claim(owner, port);
	if (claim != CLAIM_ACTIVE && occupant->port != 0 &&
	    occupant_find_holder(record->url) == occupant->holder)
		return false;
	if (claim == CLAIM_MOVED) {
		SET_PROBLEM(search, "%s listens on another port", owner->name);
		return false;
	}
	*search = (struct owner_search){ .owner = *owner };
	return true;
}

bool
owner_is_same(const struct owner *one, const struct owner *other)
{
	return one->kind == other->kind && one->user == other->user &&
	    strcmp(one->name, other->name) == 0;
}

/*
 * Return true if a recognized server without an accepted owner runs outside the
 * remembered one.  A server that is exiting proves nothing, and neither does a
 * container whose engine could not be queried.
 */
static bool
displaces(pid_t server, const struct owner *remembered,
    const struct owner *rejected)
{
	struct program_line line;
	struct owner_group group;

	if (server == 0 || (rejected->kind == DROVER_REPAIR_UNKNOWN &&
	    owner_group_read(&group, server) &&
	    group.owner.kind == DROVER_REPAIR_CONTAINER &&
	    strcmp(group.owner.socket, remembered->socket) == 0))
		return false;
	return program_line_read(&line, server);
}

static bool
may_have_owner(const struct config_backend_entry *backend)
{
	return backend->command[0] == '\0' && !backend->hosted;
}

static void
refuse_unverified(struct owner_search *search, struct owner owner)
{
	search->owner = (struct owner){ .kind = DROVER_REPAIR_UNKNOWN };
	search->server = 0;
	SET_PROBLEM(search, "%s is not known to run a model server",
	    owner.name);
}

bool
owner_of_occupant(struct owner_search *search, const char *state,
    const struct config_backend_entry *backend, const struct occupant *occupant)
{
	struct owner rejected = { .kind = DROVER_REPAIR_UNKNOWN };
	struct owner_record record;
	struct http_url url;
	bool found, remembered;

	memset(search, 0, sizeof(*search));
	if (!may_have_owner(backend) || http_url_parse(&url, backend->url) != 0)
		return false;
	search->owner = owner_configured(backend);
	search->server = occupant->server;
	if (search->owner.kind != DROVER_REPAIR_UNKNOWN)
		return true;
	found = identify(search, occupant, &rejected);
	if (found && occupant->server != 0)
		return true;
	remembered = owner_recall(&record, state, backend);
	if (found && remembered && owner_is_same(&search->owner, &record.owner))
		return true;
	/* A server without an owner is verified too, for access to its log. */
	if (!owner_verify_occupant(state, backend, occupant) && found) {
		refuse_unverified(search, search->owner);
		found = false;
	}
	if (!remembered) {
		if (occupant->port == 0 &&
		    record.owner.kind != DROVER_REPAIR_UNKNOWN)
			refuse_unverified(search, record.owner);
		return found;
	}
	if (owner_is_same(&rejected, &record.owner)) {
		owner_forget(state, backend->name);
		return false;
	}
	if (displaces(occupant->server, &record.owner, &rejected))
		return false;
	return recall(search, &record, occupant,
	    program_parse_port(url.port)) || found;
}

bool
owner_find(struct owner_search *search, const char *state,
    const struct config_backend_entry *backend)
{
	struct occupant occupant = { .holder = 0 };

	if (may_have_owner(backend))
		occupant = occupant_find(backend);
	return owner_of_occupant(search, state, backend, &occupant);
}
