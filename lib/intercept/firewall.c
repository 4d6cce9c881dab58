#include "intercept/firewall.h"

#include <stdio.h>
#include <stdlib.h>

#include "intercept/tool.h"
#include "lib/file.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/words.h"
#include "net/address.h"
#include "net/dial.h"

#define TABLE_PREFIX	"drover-intercept-"
#define TABLE		"inet " TABLE_PREFIX "%s"
#define BY_OWNER	"depends on the user or control group of a socket, " \
			"and would treat the router differently from the server"

static const struct nft_family {
	sa_family_t	 number;
	const char	*protocol, *set, *type, *hops, *loopback, *target;
} families[DIVERSION_FAMILIES] = {
	{ AF_INET, "ip", "addresses4", "ipv4_addr", "ttl", "127.0.0.0/8",
	    "127.0.0.1" },
	{ AF_INET6, "ip6", "addresses6", "ipv6_addr", "hoplimit", "::1",
	    "[::1]" },
};

static void
write_set(FILE *script, const char *table, const struct nft_family *family,
    const struct diversion *diversion)
{
	char text[ADDRESS_BYTES];

	fprintf(script, "add set %s %s { type %s; flags timeout; }\n"
	    "flush set %s %s\n", table, family->set, family->type, table,
	    family->set);
	for (size_t i = 0; i < diversion->count; i++) {
		if (diversion->addresses[i].ss_family != family->number)
			continue;
		address_write_bare((const void *)&diversion->addresses[i],
		    text);
		fprintf(script, "add element %s %s { %s timeout %ds }\n", table,
		    family->set, text, FIREWALL_LEASE_MS / 1000);
	}
}

static void
write_rules(FILE *script, const char *table, const struct nft_family *family,
    uint16_t port, uint16_t target, bool delays)
{
	const char *ip = family->protocol;

	/* drover's own connections must reach the server. */
	fprintf(script, "add rule %s divert iif lo %s %s %d return\n", table,
	    ip, family->hops, DIAL_OWN_HOPS);
	/* The router would make a client that NAT has sent here look local. */
	fprintf(script, "add rule %s divert %s daddr %s %s saddr != %s "
	    "return\n", table, ip, family->loopback, ip, family->loopback);
	/*
	 * Only a SYN is diverted, so open connections keep their sockets.  The
	 * socket expression matches only if a server listens, and tproxy only
	 * if this process does, so nothing is dropped after a crash.
	 */
	fprintf(script, "add rule %s divert tcp dport %u "
	    "tcp flags & (syn | ack) == syn %s daddr @%s fib daddr type local "
	    "%stproxy %s to %s:%u%s\n", table, port, ip, family->set,
	    delays ? "socket transparent 0 " : "", ip, family->target, target,
	    delays ? " drop" : "");
}

/* Return commands that work whether or not the table exists, or NULL. */
static char *
build_script(const char *backend, const struct diversion *diversion,
    const uint16_t targets[DIVERSION_FAMILIES], bool delays)
{
	char table[sizeof(TABLE) + INTERCEPT_NAME_BYTES], *text = NULL;
	size_t length;
	FILE *script = open_memstream(&text, &length);

	if (script == NULL)
		return NULL;
	str_setf(table, sizeof(table), TABLE, backend);
	/* The chain runs late, in order to see the destination after NAT. */
	fprintf(script, "add table %s\n"
	    "add chain %s divert { type filter hook prerouting priority 300; }"
	    "\nflush chain %s divert\n", table, table, table);
	for (size_t i = 0; i < DIVERSION_FAMILIES; i++) {
		if (targets[i] == 0)
			continue;
		write_set(script, table, &families[i], diversion);
		write_rules(script, table, &families[i], diversion->port,
		    targets[i], delays);
	}
	if (fclose(script) == 0)
		return text;
	free(text);
	return NULL;
}

/* Give a script to nft after one option, and free the script. */
static bool
run_script(const char *option, char *script, char why[INTERCEPT_TEXT_BYTES])
{
	struct tool_result result = { .error = "out of memory" };

	if (script != NULL)
		result = tool_run((const char *[]){ "nft", option, script,
		    NULL }, TOOL_LIMIT_S);
	free(script);
	free(result.output);
	if (result.is_missing)
		str_clip(why, INTERCEPT_TEXT_BYTES,
		    "nft is not installed; install the package nftables");
	else if (result.timed_out)
		str_clip(why, INTERCEPT_TEXT_BYTES, result.error);
	else if (!result.succeeded)
		str_fmt(why, INTERCEPT_TEXT_BYTES, "nft rejects the rules, "
		    "which need CAP_NET_ADMIN and the kernel modules "
		    "nft_tproxy and nft_fib_inet: %s", result.error);
	return result.succeeded;
}

bool
firewall_divert(const char *backend, const struct diversion *diversion,
    const uint16_t targets[DIVERSION_FAMILIES], char why[INTERCEPT_TEXT_BYTES])
{
	return run_script("--terse", build_script(backend, diversion, targets,
	    false), why);
}

bool
firewall_delay(const char *backend, const struct diversion *diversion,
    const uint16_t targets[DIVERSION_FAMILIES], char why[INTERCEPT_TEXT_BYTES])
{
	return run_script("--terse", build_script(backend, diversion, targets,
	    true), why);
}

void
firewall_remove(const char *backend)
{
	char command[sizeof("delete table " TABLE) + INTERCEPT_NAME_BYTES];

	str_setf(command, sizeof(command), "delete table " TABLE, backend);
	free(tool_run((const char *[]){ "nft", command, NULL },
	    TOOL_LIMIT_S).output);
}

/* Search an expression in the format of libnftables-json(5). */
static bool
uses_owner(json_t *expression)
{
	static const char *const keys[] = { "cgroup", "skgid", "skuid" };
	const char *name;
	json_t *part;
	size_t i;

	if (json_object_get(expression, "socket") != NULL || WORDS_HAVE(keys,
	    json_get_text(json_object_get(expression, "meta"), "key")))
		return true;
	json_array_foreach(expression, i, part)
		if (uses_owner(part))
			return true;
	json_object_foreach(expression, name, part)
		if (uses_owner(part))
			return true;
	return false;
}

static bool
check_nftables(char why[INTERCEPT_TEXT_BYTES])
{
	struct tool_result result = tool_run((const char *[]){ "nft", "--json",
	    "--terse", "list", "ruleset", NULL }, TOOL_LIMIT_S);
	json_t *ruleset = result.succeeded ?
	    json_loads(result.output, JSON_DECODE_INT_AS_REAL, NULL) : NULL;
	bool passes = ruleset != NULL;
	json_t *item, *rule;
	size_t i;

	if (!passes)
		str_fmt(why, INTERCEPT_TEXT_BYTES, "cannot read the firewall's "
		    "rules: %s", result.succeeded ? "nft prints invalid JSON" :
		    result.error);
	json_array_foreach(json_object_get(ruleset, "nftables"), i, item) {
		rule = json_object_get(item, "rule");
		if (str_has_prefix(json_get_text(rule, "table"),
		    TABLE_PREFIX) || !uses_owner(json_object_get(rule, "expr")))
			continue;
		str_fmt(why, INTERCEPT_TEXT_BYTES, "a rule in the chain %s of "
		    "the nftables table %s " BY_OWNER,
		    CLIP(json_get_text(rule, "chain"), 64),
		    CLIP(json_get_text(rule, "table"), 64));
		passes = false;
	}
	json_decref(ruleset);
	free(result.output);
	return passes;
}

/* nft does not show the extensions that the rules of iptables use. */
static bool
check_iptables(const char *program, char why[INTERCEPT_TEXT_BYTES])
{
	static const char *const matches[] = {
		" -m cgroup", " -m owner", " -m socket"
	};
	struct tool_result result = tool_run((const char *[]){ program, NULL },
	    TOOL_LIMIT_S);
	bool passes = result.succeeded || result.is_missing;

	if (!passes)
		str_fmt(why, INTERCEPT_TEXT_BYTES,
		    "cannot read the firewall's rules: %s", result.error);
	for (size_t i = 0; result.succeeded && i < ARRAY_SIZE(matches); i++) {
		if (strstr(result.output, matches[i]) == NULL)
			continue;
		str_fmt(why, INTERCEPT_TEXT_BYTES, "a rule with%s, which %s "
		    "shows, " BY_OWNER, matches[i], program);
		passes = false;
	}
	free(result.output);
	return passes;
}

/* A legacy tool would load its kernel module, so run it only if needed. */
static bool
check_legacy(const char *program, const char *table_list,
    char why[INTERCEPT_TEXT_BYTES])
{
	char names[16];

	return file_read_text(table_list, 0, names, sizeof(names)) <= 0 ||
	    check_iptables(program, why);
}

bool
firewall_check(char why[INTERCEPT_TEXT_BYTES])
{
	static const struct diversion example = { .port = 1 };

	return run_script("--check", build_script("check", &example,
	    (const uint16_t[]){ 1, 0 }, false), why) && check_nftables(why) &&
	    check_iptables("iptables-nft-save", why) &&
	    check_iptables("ip6tables-nft-save", why) &&
	    check_legacy("iptables-legacy-save", "/proc/net/ip_tables_names",
	    why) &&
	    check_legacy("ip6tables-legacy-save", "/proc/net/ip6_tables_names",
	    why);
}
