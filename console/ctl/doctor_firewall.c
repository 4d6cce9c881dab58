/* The doctor's check of whether the firewall blocks a server's port. */
#include <arpa/inet.h>

#include <stdlib.h>
#include <unistd.h>

#include "doctor.h"
#include "intercept/tool.h"
#include "lib/loopback.h"
#include "packet_filter.h"

/* Returns NULL if the rules cannot be read. */
static json_t *
read_rules(bool *lacks_nft)
{
	struct tool_result nft = tool_run((const char *[]){ "nft", "-j", "list",
	    "ruleset", NULL }, TOOL_LIMIT_S);
	/* Naming a table would make the legacy tool create it. */
	struct tool_result iptables = tool_run((const char *[]){
	    "iptables-save", NULL }, TOOL_LIMIT_S);
	char *filter = iptables.succeeded ? strstr(iptables.output,
	    "\n*filter\n") : NULL;
	char *end = filter != NULL ? strstr(filter, "\nCOMMIT") : NULL;
	json_t *rules = NULL;

	*lacks_nft = nft.is_missing;
	if (end != NULL)
		*end = '\0';
	if (nft.succeeded || (nft.is_missing && iptables.succeeded))
		rules = packet_filter_parse(nft.output, filter);
	free(nft.output);
	free(iptables.output);
	return rules;
}

static void
add_verdict(struct note_list *notes, const struct filter_verdict *verdict,
    const struct attached_network *network, uint16_t port)
{
	bool blocks = verdict->result == FILTER_BLOCKS;
	struct server_note *note = note_add(notes, "reach", blocks);
	struct in6_addr first = network->address;
	char range[INET6_ADDRSTRLEN + 16];

	first.s6_addr32[3] &= htonl((uint32_t)(UINT64_MAX <<
	    (128 - network->prefix)));
	str_setf(range, sizeof(range), "%s/%u", NETWORK_TEXT(&first),
	    network->prefix - 96);
	NOTE_SAY(note, "%sthe firewall (%s) blocks port %u for %s on %s",
	    blocks ? "" : "doctor cannot tell whether ",
	    verdict->manager == MANAGER_UFW ? "ufw" :
	    verdict->manager == MANAGER_FIREWALLD ? "firewalld" :
	    verdict->place, port, network->kind == NETWORK_CONTAINERS ?
	    "containers" : "other hosts", network->interface);
	if (!blocks) {
		NOTE_SAY(note, "; a rule depends on the sender, or on a "
		    "condition that doctor does not know");
		return;
	}
	NOTE_ADVISE(note, "to admit everyone in %s, ", range);
	if (verdict->manager == MANAGER_UFW)
		NOTE_ADVISE(note, "run: ufw prepend allow from %s to any port "
		    "%u proto tcp", range, port);
	else if (verdict->manager == MANAGER_FIREWALLD)
		NOTE_ADVISE(note, "run for the zone of %s: firewall-cmd "
		    "--permanent --add-rich-rule='rule family=ipv4 source "
		    "address=%s port port=%u protocol=tcp accept' && "
		    "firewall-cmd --reload", network->interface, range, port);
	else
		NOTE_ADVISE(note, "accept TCP port %u from there at the start "
		    "of that chain", port);
}

static void
judge_networks(struct note_list *notes, const json_t *rules, bool lacks_nft,
    const struct in6_addr *address, uint16_t port)
{
	struct networks networks = { .count = 0 };
	const struct attached_network *at = networks.list;
	size_t admitted = 0, judged = 0;
	struct filter_verdict verdict;

	networks_read(&networks);
	for (; at < networks.list + networks.count; at++) {
		/* A single address does not show where its peers are. */
		if (at->kind == NETWORK_ROUTE || at->prefix == 128 ||
		    !IN6_IS_ADDR_V4MAPPED(&at->address) ||
		    !(network_is_wildcard(address) ||
		    IN6_ARE_ADDR_EQUAL(address, &at->address)))
			continue;
		judged++;
		verdict = packet_filter_judge(rules, at, port);
		if (verdict.result == FILTER_ADMITS)
			admitted++;
		else
			add_verdict(notes, &verdict, at, port);
	}
	if (admitted == judged && lacks_nft)
		NOTE_SAY(note_add(notes, "reach", false), "doctor cannot tell "
		    "whether the firewall blocks port %u: nft is not "
		    "installed, and iptables shows no obstacle", port);
	else if (admitted == judged)
		NOTE_SAY(note_add(notes, "reach", false), judged > 0 ?
		    "this machine's firewall admits the attached IPv4 networks "
		    "to port %u" : "doctor cannot tell whether the firewall "
		    "blocks port %u at this address", port);
}

void
doctor_check_firewall(const json_t *server, struct note_list *notes)
{
	uint16_t port = (uint16_t)json_get_integer(server, "port");
	const char *obstacle = "nft and iptables-save cannot list its rules";
	struct in6_addr address;
	bool lacks_nft = false;
	json_t *rules = NULL;

	if (port == 0 || !network_parse(&address, json_get_text(server,
	    "address")) || loopback_has(&address))
		return;
	if (json_get_flag(server, "contained"))
		obstacle = "the container engine forwards it, and a port that "
		    "Docker publishes bypasses ufw";
	else if (geteuid() != 0)
		obstacle = "only root can read its rules";
	else
		rules = read_rules(&lacks_nft);
	if (rules != NULL)
		judge_networks(notes, rules, lacks_nft, &address, port);
	else
		NOTE_SAY(note_add(notes, "reach", false), "doctor cannot tell "
		    "whether the firewall blocks port %u: %s", port, obstacle);
	json_decref(rules);
}
