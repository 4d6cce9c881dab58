/* Says in words who can reach a server, and which edit would change that. */
#include "core/reach/access.h"

#include "config/backend_kind.h"
#include "lib/loopback.h"

#define ANY_HOST	"0.0.0.0"
#define ADD(text, ...)	str_add(text, sizeof(text), __VA_ARGS__)
#define END_TEXT(end)	format_end(end, (char[ADDRESS_BYTES]){ "" })

static const char *
format_end(const struct socket_end *end, char text[ADDRESS_BYTES])
{
	/* Go opens [::] when it is asked for 0.0.0.0. */
	if (network_is_wildcard(&end->address))
		str_setf(text, ADDRESS_BYTES, "0.0.0.0:%u", end->port);
	else
		socket_end_write(end, true, text);
	return text;
}

/* Append the edit that makes the server listen at an address. */
static void
add_edit(char *text, size_t size, const struct server_access *access,
    const char *host, uint16_t port)
{
	const struct backend_traits *traits = backend_traits(access->kind);
	bool is_unit = access->owner_kind == DROVER_REPAIR_UNIT;

	if (access->is_contained) {
		str_add(text, size, "publish the container's port at %s:%u "
		    "(-p, or ports: in Compose), and create it again", host,
		    port);
		return;
	}
	if (traits->ollama_api)
		str_add(text, size, "set %sOLLAMA_HOST=%s:%u",
		    is_unit ? "Environment=" : "", host, port);
	else
		str_add(text, size, "use --host %s --port %u", host, port);
	if (is_unit)
		str_add(text, size, " %s of %s, and restart it",
		    traits->ollama_api ? "under [Service] in an override" :
		    "in ExecStart", CLIP(access->owner, 40));
	else if (access->owner_kind == DROVER_REPAIR_CONTAINER)
		str_add(text, size, ", and create the container again");
	else
		str_add(text, size, " when you start the server");
}

static void
add_opening(char *text, size_t size, const struct server_access *access,
    const char *host, uint16_t port)
{
	add_edit(text, size, access, host, port);
	str_add(text, size, "; %s", access->has_key ?
	    "the network can then reach it, with its key" :
	    backend_traits(access->kind)->manages_models ?
	    "anyone on the network can then use it and delete its models, "
	    "without a key" : "anyone on the network can then use it, without "
	    "a key");
}

static void
describe_open(const struct server_access *access,
    const struct networks *networks, struct server_note *note)
{
	static const char *const users[] = { [NETWORK_LAN] = "other hosts",
		[NETWORK_CONTAINERS] = "containers",
		[NETWORK_VPN] = "hosts on the VPN" };
	const struct attached_network *network;
	uint16_t port = access->address.port;

	NOTE_SAY(note, "it listens on every address, %s a key",
	    access->has_key ? "with" : "without");
	NOTE_ADVISE(note, "this machine uses http://127.0.0.1:%u", port);
	for (size_t kind = 0; kind < ARRAY_SIZE(users); kind++) {
		network = networks_find(networks, (enum network_kind)kind);
		if (network != NULL)
			NOTE_ADVISE(note, "; %s use http://%s:%u", users[kind],
			    NETWORK_TEXT(&network->address), port);
	}
	if (networks_find(networks, NETWORK_CONTAINERS) != NULL)
		NOTE_ADVISE(note, "; in a container, localhost is the "
		    "container itself, and Docker knows host.docker.internal "
		    "only with --add-host host.docker.internal:host-gateway");
}

static void
describe_loopback(const struct server_access *access,
    const struct port_listener *proxy, struct server_note *note)
{
	NOTE_SAY(note, "it %s only on %s, so this machine can connect, but "
	    "other hosts and containers%s cannot", access->is_contained ?
	    "is published" : "listens", END_TEXT(&access->address),
	    access->is_contained ? " outside its network" : "");
	if (proxy != NULL) {
		NOTE_SAY(note, ", unless the program on %s forwards to it",
		    END_TEXT(&proxy->end));
		return;
	}
	NOTE_ADVISE(note, "to admit them, ");
	add_opening(note->advice, sizeof(note->advice), access, ANY_HOST,
	    access->address.port);
	NOTE_ADVISE(note, "; a container with --network host needs no change");
}

static void
describe_single(const struct server_access *access,
    const struct networks *networks, struct server_note *note)
{
	const struct attached_network *network = networks_find_own(networks,
	    &access->address.address);
	struct socket_end local = access->address;

	NOTE_SAY(note, "this machine, its containers%s can connect at "
	    "http://%s", network == NULL || network->kind == NETWORK_LAN ?
	    " and the network" : network->kind == NETWORK_VPN ?
	    " and the VPN" : ", and no other hosts",
	    END_TEXT(&access->address));
	if (network_parse(&local.address, "127.0.0.1") &&
	    !access_accepts(access, &local))
		NOTE_SAY(note, "; it does not listen on localhost");
	NOTE_ADVISE(note, "give the clients that address, or ");
	add_opening(note->advice, sizeof(note->advice), access, ANY_HOST,
	    local.port);
}

static const struct port_listener *
find_proxy(const struct server_access *access)
{
	const struct port_listener *at = access->listeners;

	for (; at < access->listeners + access->listener_count; at++)
		if (at->end.port == access->address.port &&
		    !loopback_has(&at->end.address))
			return at;
	return NULL;
}

void
access_describe(const struct server_access *access,
    const struct networks *networks, struct note_list *notes)
{
	struct server_note *note;

	if (access->listener_count == 0)
		return;
	if (access->former.port != 0) {
		note = note_add(notes, "reach", true);
		NOTE_SAY(note, "it has moved from %s to %s",
		    END_TEXT(&access->former), END_TEXT(&access->address));
		NOTE_ADVISE(note, "give its clients the new address");
	}
	note = note_add(notes, "reach", false);
	if (network_is_wildcard(&access->address.address))
		describe_open(access, networks, note);
	else if (loopback_has(&access->address.address))
		describe_loopback(access, find_proxy(access), note);
	else
		describe_single(access, networks, note);
}

/*
 * Return true if the server accepted all refused clients on a single IPv4
 * address, which this machine still has.
 */
static bool
had_single_address(const struct server_access *access,
    const struct networks *networks, const struct recent_client *first)
{
	const struct recent_client *client = first;

	while ((client = access_next_refused(access, client)) != NULL)
		if (!IN6_ARE_ADDR_EQUAL(&client->listener, &first->listener))
			return false;
	return IN6_IS_ADDR_V4MAPPED(&first->listener) &&
	    networks_find_own(networks, &first->listener) != NULL;
}

void
access_explain_refusal(const struct server_access *access,
    const struct networks *networks, struct diagnosis *diagnosis)
{
	const struct recent_client *first = access_next_refused(access, NULL);
	bool needs_network = !loopback_has(&access->address.address);
	const struct recent_client *client;

	if (first == NULL)
		return;
	diagnosis->cause = DIAGNOSIS_ADDRESS;
	diagnosis->weight = CLUE_CERTAIN;
	diagnosis->restart_is_useless = true;
	ADD(diagnosis->summary, "it now listens only on %s",
	    END_TEXT(&access->address));
	ADD(diagnosis->explanation, "the server now listens on %s, and no "
	    "longer on %s, which was used by", END_TEXT(&access->address),
	    END_TEXT(&first->target));
	for (client = first; client != NULL;
	    client = access_next_refused(access, client)) {
		ADD(diagnosis->explanation, "%s %s", client == first ? "" : ",",
		    NETWORK_TEXT(&client->peer));
		needs_network |= !loopback_has(&client->target.address);
	}
	/* Do not open a server to every network if it was bound to a VPN. */
	if (needs_network)
		add_opening(diagnosis->advice, sizeof(diagnosis->advice),
		    access, had_single_address(access, networks, first) ?
		    NETWORK_TEXT(&first->listener) : ANY_HOST,
		    first->target.port);
	else
		add_edit(diagnosis->advice, sizeof(diagnosis->advice), access,
		    "127.0.0.1", first->target.port);
	ADD(diagnosis->evidence, "if the change is deliberate, run droverctl "
	    "fault intended with the ID of this fault");
}
