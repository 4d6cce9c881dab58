/* Check node discovery through seeds, SRV records and multicast DNS. */
#include <sys/resource.h>
#include <sys/stat.h>

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cluster/discovery.h"
#include "cluster/mdns.h"
#include "cluster/srv.h"
#include "net/address.h"
#include "tests/unit/cluster/name_server.h"
#include "tests/unit/collect/loop_await.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

#define SERVICE		"_drover._tcp.example.org"

static const struct name_server_record records[] = {
	{ 20, 0, 7001, "spare.example.org" },
	{ 10, 5, 7002, "localhost" },
	{ 10, 60, 7003, "localhost" },
	{ 10, 60, 7004, "" },
};

static void
srv_records_are_sorted_by_preference(void)
{
	struct srv_target targets[SRV_TARGETS_MAX];
	struct sockaddr_in address;
	const char *why;

	name_server_start(&address, records, 4);
	CU_ASSERT_EQUAL_FATAL(srv_ask(SERVICE, &address, targets, &why), 3);
	CU_ASSERT_STRING_EQUAL(targets[0].host.port, "7003");
	CU_ASSERT_STRING_EQUAL(targets[0].host.name, "localhost");
	CU_ASSERT_STRING_EQUAL(targets[1].host.port, "7002");
	CU_ASSERT_STRING_EQUAL(targets[2].host.name, "spare.example.org");
	name_server_stop();
	name_server_start(&address, records, 0);
	CU_ASSERT_EQUAL(srv_ask(SERVICE, &address, targets, &why), -ENOENT);
	CU_ASSERT_STRING_EQUAL(why, "Unknown host");
	name_server_stop();
}

static void
long_srv_response_keeps_preferred_records(void)
{
	const unsigned char query[64] = { 0, 7, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0,
	    1, 'a', 0, 0, 33, 0, 1 };
	struct name_server_record many[SRV_TARGETS_MAX + 2];
	struct srv_target targets[SRV_TARGETS_MAX];
	unsigned char answer[4096];
	size_t length, i;

	for (i = 0; i < SRV_TARGETS_MAX; i++)
		many[i] = (struct name_server_record){ 20, 0, 7001, "spare" };
	many[i++] = (struct name_server_record){ 10, 0, 7002, "first" };
	many[i++] = (struct name_server_record){ 30, 0, 7003, "last" };
	length = name_server_answer(query, 19, many, i, answer);
	CU_ASSERT_EQUAL_FATAL(srv_read(answer, length, targets),
	    SRV_TARGETS_MAX);
	CU_ASSERT_STRING_EQUAL(targets[0].host.name, "first");
	CU_ASSERT_STRING_EQUAL(targets[SRV_TARGETS_MAX - 1].host.name, "spare");
}

/* A headless service in Kubernetes has a record for each of its pods. */
static void
srv_response_of_large_cluster_is_read(void)
{
	struct name_server_record pods[256];
	struct srv_target targets[SRV_TARGETS_MAX];
	struct sockaddr_in address;
	const char *why;

	for (size_t i = 0; i < sizeof(pods) / sizeof(pods[0]); i++)
		pods[i] = (struct name_server_record){ 0, 1, 7433,
		    "10-244-100-100.drover-peers.inference.svc.cluster.local" };
	name_server_start(&address, pods, sizeof(pods) / sizeof(pods[0]));
	CU_ASSERT_EQUAL(srv_ask(SERVICE, &address, targets, &why),
	    SRV_TARGETS_MAX);
	name_server_stop();
}

static void
damaged_dns_response_yields_no_target(void)
{
	unsigned char query[64] = { 0, 7, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0,
	    1, 'a', 0, 0, 33, 0, 1 };
	unsigned char answer[512], damaged[512];
	struct srv_target targets[SRV_TARGETS_MAX];
	size_t length, i;
	int count;

	length = name_server_answer(query, 19, records, 3, answer);
	CU_ASSERT_EQUAL(srv_read(answer, length, targets), 3);
	for (i = 0; i < length; i++)
		CU_ASSERT_EQUAL(srv_read(answer, i, targets), -EBADMSG);
	for (i = 0; i < length * 8; i++) {
		memcpy(damaged, answer, length);
		damaged[i / 8] ^= (unsigned char)(1 << i % 8);
		count = srv_read(damaged, length, targets);
		CU_ASSERT_TRUE(count == -EBADMSG || (count >= 0 &&
		    count <= 3));
	}
}

static struct discovery *
start(uv_loop_t *loop, const char *seeds,
    const struct sockaddr_in *name_server, const char *stun)
{
	struct discovery_options options = {
		.finder = { .seeds = seeds, .port = "7433", .stun = stun,
		    .name_server = name_server },
	};
	struct discovery *discovery;

	CU_ASSERT_EQUAL_FATAL(discovery_start(&discovery, loop, &options), 0);
	return discovery;
}

static void
nothing(uv_timer_t *timer)
{
	(void)timer;
}

/* Wake the loop every 5 ms, to poll for changes that trigger no callback. */
static void
loop_begin(uv_loop_t *loop, uv_timer_t *beat)
{
	uv_loop_init(loop);
	uv_timer_init(loop, beat);
	uv_timer_start(beat, nothing, 0, 5);
}

static void
loop_end(uv_loop_t *loop, uv_timer_t *beat)
{
	uv_close((uv_handle_t *)beat, NULL);
	uv_run(loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(loop), 0);
}

static bool
has(char addresses[][ADDRESS_BYTES], size_t count, const char *address)
{
	size_t i;

	for (i = 0; i < count; i++)
		if (strcmp(addresses[i], address) == 0)
			return true;
	return false;
}

static void
every_form_of_seed_resolved(void)
{
	static const char seeds[] = "192.0.2.1 localhost:7500  "
	    "[2001:db8::1]:7501 192.0.2.1:7433 srv:" SERVICE " ";
	char addresses[8][ADDRESS_BYTES], text[FINDER_TEXT_BYTES];
	struct sockaddr_in name_server;
	struct discovery *discovery;
	uv_timer_t beat;
	uv_loop_t loop;
	size_t count;

	loop_begin(&loop, &beat);
	name_server_start(&name_server, &records[1], 1);
	discovery = start(&loop, seeds, &name_server, "");
	AWAIT(&loop, discovery_addresses(discovery, "n2", addresses, 8) > 0);
	count = discovery_addresses(discovery, "n2", addresses, 8);
	CU_ASSERT_STRING_EQUAL(addresses[0], "192.0.2.1:7433");
	CU_ASSERT_TRUE(has(addresses, count, "127.0.0.1:7500"));
	CU_ASSERT_TRUE(has(addresses, count, "[2001:db8::1]:7501"));
	CU_ASSERT_TRUE(has(addresses, count, "127.0.0.1:7002"));
	CU_ASSERT_EQUAL(discovery_addresses(discovery, "n2", addresses, 2),
	    2);
	CU_ASSERT_FALSE(discovery_problem(discovery, text));
	discovery_stop(discovery);
	name_server_stop();
	loop_end(&loop, &beat);
}

static void
check_problem(uv_loop_t *loop, struct discovery *discovery,
    const char *expected)
{
	char text[FINDER_TEXT_BYTES] = "";
	bool said = false;

	AWAIT(loop, said || (said = discovery_problem(discovery, text)));
	CU_ASSERT_STRING_EQUAL(text, expected);
}

static void
failure_reported_once(void)
{
	struct discovery_options options = { .finder = {
	    .seeds = "n1 n2:http", .port = "7433", .stun = "" } };
	char text[FINDER_TEXT_BYTES];
	struct sockaddr_in name_server;
	struct discovery *discovery;
	uv_timer_t beat;
	uv_loop_t loop;

	loop_begin(&loop, &beat);
	CU_ASSERT_EQUAL(discovery_start(&discovery, &loop, &options),
	    -EINVAL);
	name_server_start(&name_server, records, 0);
	discovery = start(&loop, "srv:" SERVICE, &name_server,
	    "127.0.0.1:9");
	check_problem(&loop, discovery,
	    "seed srv:" SERVICE ": Unknown host");
	check_problem(&loop, discovery,
	    "STUN server 127.0.0.1:9: Connection refused");
	CU_ASSERT_FALSE(discovery_problem(discovery, text));
	discovery_stop(discovery);
	name_server_stop();
	loop_end(&loop, &beat);
}

/*
 * Mock Avahi programs.  They record their arguments, and the browser prints
 * output captured from Avahi 0.8 on two machines.
 */
static const char browse[] = "#!/bin/sh\n"
    "echo \"$*\" >\"${0%/*}/browsed\"\n"
    "cat <<'END'\n"
    "+;eth0;IPv6;n1;_drover._tcp;local\n"
    "+;eth0;IPv6;n2;_drover._tcp;local\n"
    "+;eth0;IPv4;n2;_drover._tcp;local\n"
    "+;eth0;IPv4;n\\0322\\.x\\\\y\\059z;_drover._tcp;local\n"
    "=;eth0;IPv4;n2;_drover._tcp;local;n2.local;10.77.0.2;8440;"
    "\"node=n2\" \"cluster=prod\"\n"
    "=;eth0;IPv6;n2;_drover._tcp;local;n2.local;"
    "fe80::98a5:8aff:feb9:c0b5;8440;\"node=n2\" \"cluster=prod\"\n"
    "=;eth0;IPv4;n\\0322\\.x\\\\y\\059z;_drover._tcp;local;n1.local;"
    "10.77.0.1;8441;\"x=\\\"q\\\"\" \"cluster=a;b\"\n"
    "=;eth0;IPv4;n3;_drover._tcp;local;n3.local;10.77.0.3;8440;"
    "\"node=n3\" \"cluster=test\"\n"
    "END\n"
    "exec sleep 60\n";
static const char publish[] = "#!/bin/sh\n"
    "echo \"$*\" >\"${0%/*}/published.new\"\n"
    "mv \"${0%/*}/published.new\" \"${0%/*}/published\"\n"
    "exec sleep 60\n";

static void
write_program(const char *directory, const char *name, const char *text)
{
	char path[SCRATCH_BYTES + 32];
	FILE *file;

	snprintf(path, sizeof(path), "%s/%s", directory, name);
	file = fopen(path, "w");
	CU_ASSERT_PTR_NOT_NULL_FATAL(file);
	fputs(text, file);
	fclose(file);
	CU_ASSERT_EQUAL(chmod(path, 0700), 0);
}

static bool
read_line(const char *directory, const char *name, char line[256])
{
	char path[SCRATCH_BYTES + 32];
	FILE *file;

	snprintf(path, sizeof(path), "%s/%s", directory, name);
	file = fopen(path, "r");
	line[0] = '\0';
	if (file == NULL)
		return false;
	(void)!fgets(line, 256, file);
	fclose(file);
	return line[0] != '\0';
}

static void
nodes_on_the_lan_are_found_by_name(void)
{
	struct discovery_options options = {
		.finder = { .seeds = "", .port = "7433", .stun = "" },
		.lan = true, .cluster = "prod", .node = "n1", .port = 7433,
	};
	char directory[SCRATCH_BYTES], path[4096], line[256];
	const char *before = getenv("PATH");
	char addresses[8][ADDRESS_BYTES];
	struct discovery *discovery;
	uv_timer_t beat;
	uv_loop_t loop;

	scratch_make(directory, "discovery");
	write_program(directory, "avahi-browse", browse);
	write_program(directory, "avahi-publish-service", publish);
	snprintf(path, sizeof(path), "%s:%s", directory, before);
	loop_begin(&loop, &beat);
	setenv("PATH", path, 1);
	CU_ASSERT_EQUAL_FATAL(discovery_start(&discovery, &loop, &options),
	    0);
	setenv("PATH", before, 1);
	AWAIT(&loop, discovery_addresses(discovery, "n2", addresses, 8) == 2);
	CU_ASSERT_STRING_EQUAL(addresses[0], "10.77.0.2:8440");
	CU_ASSERT_STRING_EQUAL(addresses[1],
	    "[fe80::98a5:8aff:feb9:c0b5%eth0]:8440");
	CU_ASSERT_EQUAL(discovery_addresses(discovery, "n3", addresses, 8),
	    0);
	CU_ASSERT_TRUE(read_line(directory, "browsed", line));
	CU_ASSERT_STRING_EQUAL(line, "-rpkf _drover._tcp\n");
	AWAIT(&loop, read_line(directory, "published", line));
	CU_ASSERT_STRING_EQUAL(line,
	    "-f n1 _drover._tcp 7433 node=n1 cluster=prod\n");
	discovery_stop(discovery);
	/* This returns only after both child processes have exited. */
	loop_end(&loop, &beat);
	scratch_remove(directory);
}

static void
kill_process(uv_handle_t *handle, void *context)
{
	(void)context;
	if (handle->type == UV_PROCESS && uv_is_active(handle))
		uv_process_kill((uv_process_t *)handle, SIGKILL);
}

/* Skip the minute that passes before an Avahi program is restarted. */
static void
skip_restart_delay(uv_handle_t *handle, void *context)
{
	uv_timer_t *timer = (uv_timer_t *)handle;

	(void)context;
	if (handle->type == UV_TIMER && uv_is_active(handle) &&
	    uv_timer_get_repeat(timer) == 0)
		uv_timer_start(timer, timer->timer_cb, 0, 0);
}

static bool
browser_is_running(uv_loop_t *loop, struct discovery *discovery)
{
	char addresses[8][ADDRESS_BYTES];

	uv_walk(loop, skip_restart_delay, NULL);
	return discovery_addresses(discovery, "n2", addresses, 8) == 2;
}

static void
recurring_failure_reported_again(void)
{
	struct discovery_options options = {
		.finder = { .seeds = "", .port = "7433", .stun = "" },
		.lan = true, .cluster = "prod", .node = "n1",
	};
	char directory[SCRATCH_BYTES], path[4096], text[FINDER_TEXT_BYTES];
	const char *before = getenv("PATH");
	struct discovery *discovery;
	uv_timer_t beat;
	uv_loop_t loop;

	scratch_make(directory, "discovery");
	write_program(directory, "avahi-browse", browse);
	snprintf(path, sizeof(path), "%s:%s", directory, before);
	loop_begin(&loop, &beat);
	setenv("PATH", path, 1);
	CU_ASSERT_EQUAL_FATAL(discovery_start(&discovery, &loop, &options),
	    0);
	for (int i = 0; i < 2; i++) {
		AWAIT(&loop, browser_is_running(&loop, discovery));
		CU_ASSERT_FALSE(discovery_problem(discovery, text));
		uv_walk(&loop, kill_process, NULL);
		check_problem(&loop, discovery,
		    "mDNS: avahi-browse exited with status 0, signal 9");
	}
	setenv("PATH", before, 1);
	discovery_stop(discovery);
	loop_end(&loop, &beat);
	scratch_remove(directory);
}

/* The node announces itself through the real Avahi and must find itself. */
static void
discovery_works_with_real_avahi(void)
{
	struct discovery_options options = {
		.finder = { .seeds = "", .port = "7433", .stun = "" },
		.lan = true, .cluster = "prod", .node = "n1", .port = 7433,
	};
	char addresses[8][ADDRESS_BYTES];
	struct discovery *discovery;
	uv_timer_t beat;
	uv_loop_t loop;

	loop_begin(&loop, &beat);
	CU_ASSERT_EQUAL_FATAL(discovery_start(&discovery, &loop, &options),
	    0);
	AWAIT(&loop, discovery_addresses(discovery, "n1", addresses, 8) > 0);
	CU_ASSERT_TRUE(address_is_valid(addresses[0]));
	discovery_stop(discovery);
	loop_end(&loop, &beat);
}

static void
missing_avahi_reported(void)
{
	struct discovery_options options = {
		.finder = { .seeds = "", .port = "7433", .stun = "" },
		.lan = true, .cluster = "prod", .node = "n1",
	};
	const char *before = getenv("PATH");
	struct discovery *discovery;
	uv_timer_t beat;
	uv_loop_t loop;

	loop_begin(&loop, &beat);
	setenv("PATH", "/nowhere", 1);
	CU_ASSERT_EQUAL_FATAL(discovery_start(&discovery, &loop, &options),
	    0);
	setenv("PATH", before, 1);
	check_problem(&loop, discovery, "mDNS requires "
	    "avahi-browse (Debian package avahi-utils)");
	discovery_stop(discovery);
	loop_end(&loop, &beat);
}

static void
failed_start_is_not_missing_avahi(void)
{
	struct rlimit limit, none;
	struct mdns *mdns;
	uv_timer_t beat;
	uv_loop_t loop;
	int error;

	loop_begin(&loop, &beat);
	CU_ASSERT_EQUAL_FATAL(getrlimit(RLIMIT_NOFILE, &limit), 0);
	none = (struct rlimit){ .rlim_max = limit.rlim_max };
	CU_ASSERT_EQUAL_FATAL(setrlimit(RLIMIT_NOFILE, &none), 0);
	error = mdns_start(&mdns, &loop, "prod", "n1", 0);
	CU_ASSERT_EQUAL(setrlimit(RLIMIT_NOFILE, &limit), 0);
	CU_ASSERT_EQUAL_FATAL(error, 0);
	CU_ASSERT_STRING_EQUAL(mdns_problem(mdns),
	    "mDNS: cannot start avahi-browse: too many open files");
	mdns_stop(mdns);
	loop_end(&loop, &beat);
}

static void
a_service_that_leaves_is_forgotten(void)
{
	static struct mdns_services services = { .cluster = "prod" };
	static const char came[] = "=;eth0;IPv4;n2;_drover._tcp;local;"
	    "n2.local;10.77.0.2;8440;\"node=n2\" \"cluster=prod\"";
	char cut[sizeof(came)];
	size_t i;

	for (i = 0; i + 1 < sizeof(came); i++) {
		memcpy(cut, came, i);
		cut[i] = '\0';
		mdns_services_line(&services, cut);
	}
	/* A line that lacks only its final quote is still accepted. */
	CU_ASSERT_EQUAL(services.count, 1);
	mdns_services_line(&services, came);
	CU_ASSERT_EQUAL(services.count, 1);
	mdns_services_line(&services, "-;eth0;IPv6;n2;_drover._tcp;local");
	CU_ASSERT_EQUAL(services.count, 1);
	mdns_services_line(&services, "-;eth0;IPv4;n2;_drover._tcp;local");
	CU_ASSERT_EQUAL(services.count, 0);
}

/* Every node is announced once for each interface and protocol. */
static void
large_cluster_is_listed_in_full(void)
{
	static struct mdns_services services = { .cluster = "prod" };
	char line[128];

	for (int i = 0; i < 4 * 256; i++) {
		snprintf(line, sizeof(line), "=;eth%d;IPv4;n%d;_drover._tcp;"
		    "local;n.local;192.0.2.%d;7433;\"node=n%d\" "
		    "\"cluster=prod\"", i % 4, i / 4, i / 4, i / 4);
		mdns_services_line(&services, line);
	}
	CU_ASSERT_EQUAL(services.count, 4 * 256);
}

static void
long_cluster_name_is_not_cut(void)
{
	static struct mdns_services services;
	char line[256];

	memset(services.cluster, 'c', sizeof(services.cluster) - 1);
	snprintf(line, sizeof(line), "=;eth0;IPv4;n2;_drover._tcp;local;"
	    "n2.local;192.0.2.2;7433;\"node=n2\" \"cluster=%sx\"",
	    services.cluster);
	mdns_services_line(&services, line);
	CU_ASSERT_EQUAL(services.count, 0);
}

static const struct suite_test tests[] = {
	{ "SRV records are sorted by preference",
	    srv_records_are_sorted_by_preference },
	{ "a long SRV response keeps the preferred records",
	    long_srv_response_keeps_preferred_records },
	{ "the SRV response of a large cluster is read",
	    srv_response_of_large_cluster_is_read },
	{ "a damaged DNS response yields no target",
	    damaged_dns_response_yields_no_target },
	{ "every form of seed is resolved", every_form_of_seed_resolved },
	{ "a failure is reported once", failure_reported_once },
	{ "a recurring failure is reported again",
	    recurring_failure_reported_again },
	{ "nodes on the LAN are found by name",
	    nodes_on_the_lan_are_found_by_name },
	{ "a large cluster is listed in full",
	    large_cluster_is_listed_in_full },
	{ "missing Avahi is reported", missing_avahi_reported },
	{ "a failed start is not taken for missing Avahi",
	    failed_start_is_not_missing_avahi },
	{ "a service that leaves is forgotten",
	    a_service_that_leaves_is_forgotten },
	{ "a long cluster name is not cut", long_cluster_name_is_not_cut },
};

/* tests/process/cluster/avahi.sh starts Avahi and runs this with --avahi. */
static const struct suite_test with_avahi[] = {
	{ "discovery works with the real Avahi",
	    discovery_works_with_real_avahi },
};

int
main(int argc, char **argv)
{
	if (argc > 1 && strcmp(argv[1], "--avahi") == 0)
		return suite_run("avahi", with_avahi, 1, 1, argv);
	return suite_run("discovery", tests, sizeof(tests) / sizeof(tests[0]),
	    argc, argv);
}
