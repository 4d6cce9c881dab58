/*
 * Check which configurations load, and that errors are reported with their
 * line and column.
 */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "tests/unit/suite.h"
#include "tests/unit/config/text_of.h"

#define URL_ALLOWED \
	"http[s]://[USER:PASSWORD@]HOST[:PORT][/PATH], at most 127 bytes\n"

static void
expect_of(const char *text, bool strict, const char *lines)
{
	char *all = complaints_of(text, strict);

	if (strcmp(all, lines) != 0)
		fprintf(stderr, "\ntext:\n%s\nexpected:\n%s\ngot:\n%s\n", text,
		    lines, all);
	CU_ASSERT_STRING_EQUAL(all, lines);
	free(all);
}

/* Check that loading text produces exactly these error lines. */
static void
expect(const char *text, const char *lines)
{
	expect_of(text, false, lines);
}

/* Check for errors that are reported only in strict mode. */
static void
expect_warning(const char *text, const char *lines)
{
	expect_of(text, false, "");
	expect_of(text, true, lines);
}

static void
empty_file_gives_defaults(void)
{
	static const char *const texts[] = { "", "\n", "# nothing\n", "---\n",
	    "--- {}\n", "node:\nbackends:\nfault_tolerance:\n", "{}",
	    "\xef\xbb\xbf# a byte order mark\n" };
	struct config *defaults = NULL, *config;
	struct config_errors errors = { 0 };
	size_t i;

	CU_ASSERT_EQUAL(config_load(&defaults, NULL, &errors), 0);
	CU_ASSERT_EQUAL(errors.count, 0);
	for (i = 0; i < sizeof(texts) / sizeof(texts[0]); i++) {
		config = load(texts[i]);
		CU_ASSERT_PTR_NOT_NULL_FATAL(config);
		CU_ASSERT_EQUAL(config_difference(defaults, config, NULL,
		    NULL), 0);
		config_free(config);
	}
	config_free(defaults);
}

static void
every_type_reaches_its_field(void)
{
	struct config *config = load(
	    "node: {name: gpu-1.rack_2, address: \"[::1] \\u00e9\",\n"
	    "       runtime_directory: /run/x}\n"
	    "log: {level: debug, target: stderr}\n"
	    "collect:\n"
	    "    interval: 1.5s\n"
	    "    gpu: off\n"
	    "backend: {discover: no, probe_timeout: 1m}\n"
	    "backends:\n"
	    "  - {name: a, url: \"http://[::1]:80/\"}\n"
	    "  - name: b\n"
	    "    url: http://h:65535\n"
	    "    kind: llama-server\n"
	    "recovery: {max_retries: 0, initial_backoff: 10ms}\n"
	    "fault_tolerance:\n"
	    "    redundancy: {update_interval: 29m60s}\n"
	    "    predictive_detection: {threshold: 12.5%}\n");

	CU_ASSERT_PTR_NOT_NULL_FATAL(config);
	CU_ASSERT_STRING_EQUAL(config->node.name, "gpu-1.rack_2");
	CU_ASSERT_STRING_EQUAL(config->node.address, "[::1] \xc3\xa9");
	CU_ASSERT_STRING_EQUAL(config->node.runtime_directory, "/run/x");
	CU_ASSERT_EQUAL(config->log.level, CONFIG_LOG_DEBUG);
	CU_ASSERT_EQUAL(config->log.target, CONFIG_LOG_STDERR);
	CU_ASSERT_EQUAL(config->collect.interval_ms, 1500);
	CU_ASSERT_EQUAL(config->collect.gpu, CONFIG_GPU_OFF);
	CU_ASSERT_FALSE(config->backend.discover);
	CU_ASSERT_EQUAL(config->backend.probe_timeout_ms, 60000);
	CU_ASSERT_EQUAL_FATAL(config->backend_count, 2);
	CU_ASSERT_STRING_EQUAL(config->backends[0].url, "http://[::1]:80");
	CU_ASSERT_EQUAL(config->backends[0].kind, CONFIG_BACKEND_AUTO);
	CU_ASSERT_STRING_EQUAL(config->backends[1].name, "b");
	CU_ASSERT_EQUAL(config->backends[1].kind,
	    CONFIG_BACKEND_LLAMA_SERVER);
	CU_ASSERT_EQUAL(config->recovery.max_retries, 0);
	CU_ASSERT_EQUAL(config->recovery.initial_backoff_ms, 10);
	CU_ASSERT_EQUAL(config->fault_tolerance.redundancy.update_interval_ms,
	    1800000);
	CU_ASSERT_EQUAL(config->fault_tolerance.predictive_detection.threshold,
	    0.125);
	config_free(config);
}

static void
invalid_values_report_position_and_range(void)
{
	expect("collect:\n    interval: 5\n    gpu: on\n",
	    "test:2:15: collect.interval: \"5\" has no unit; allowed: a "
	    "duration from 100ms to 1m\ntest:3:10: collect.gpu: \"on\" is not "
	    "a valid choice; allowed: one of auto, off, all\n");
	expect("fault_tolerance: {retry_attempts: 11, replication_factor: 6}\n",
	    "test:1:35: fault_tolerance.retry_attempts: \"11\" is too large; "
	    "allowed: a whole number from 1 to 10\n"
	    "test:1:59: fault_tolerance.replication_factor: \"6\" is too "
	    "large; allowed: a whole number from 0 to 5\n");
	expect("store: {size: 2}\n", "test:1:15: store.size: \"2\" has no "
	    "unit; allowed: a size from 256MiB to 1TiB, or 0B for no limit\n");
	expect("backend: {discover: maybe}\n",
	    "test:1:21: backend.discover: \"maybe\" is neither true nor "
	    "false; allowed: true or false\n");
	expect("node:\n    name:\n    address: ~\n",
	    "test:2:10: node.name has no value; it must be a name of letters, "
	    "digits, \".\", \"_\", \"-\", at most 63 bytes\n"
	    "test:3:14: node.address has no value; it must be text, at most 63 "
	    "bytes\n");
	expect("node: {state_directory: var/lib}\n",
	    "test:1:25: node.state_directory: \"var/lib\" is not an absolute "
	    "path; allowed: an absolute path, at most 1000 bytes\n");
	expect("node: {address: \"a\\0b\\u009b\"}\n",
	    "test:1:17: node.address: \"a\\x00b\\xc2\\x9b\" contains control "
	    "characters; allowed: text, at most 63 bytes\n");
}

static void
invalid_structure_rejected(void)
{
	expect("- a\n", "test:1:1: the file must consist of \"name: value\" "
	    "lines, but it is a list\n");
	expect("collect: 3\nlog: {level: [info], target: {a: b}}\n",
	    "test:1:10: collect must consist of \"name: value\" lines, but it "
	    "is a single value\n"
	    "test:2:14: log.level is a list; it must be one of warning, info, "
	    "debug\n"
	    "test:2:30: log.target is a mapping; it must be one of auto, "
	    "stderr, journal\n");
	expect("backends: {name: a}\n",
	    "test:1:11: backends must be a list whose items begin with \"- \", "
	    "but it is a mapping\n");
	expect("backends: [a, []]\n",
	    "test:1:12: each item of backends must have lines such as \"name: "
	    "...\", but this one is a single value\n"
	    "test:1:15: each item of backends must have lines such as \"name: "
	    "...\", but this one is a list\n");
	expect("? [a]\n: b\n? {c: d}\n: e\nlog: {level: debug}\n",
	    "test:1:3: a key must be a word, but this one is a list\n"
	    "test:3:3: a key must be a word, but this one is a mapping\n");
}

static void
unknown_keys_get_suggestion(void)
{
	expect("colect: {interval: 1s}\n",
	    "test:1:1: unknown key \"colect\"; did you mean \"collect\"?\n");
	expect("backend: {probe-interval: 1s, probeTimeout: 2s}\n",
	    "test:1:11: unknown key \"probe-interval\" in backend; did you "
	    "mean \"probe_interval\"?\n"
	    "test:1:31: unknown key \"probeTimeout\" in backend; did you mean "
	    "\"probe_timeout\"?\n");
	expect("log: {gpu_timeout: 1s}\n",
	    "test:1:7: unknown key \"gpu_timeout\" in log; it belongs under "
	    "collect\n");
	expect("fault_tolerance: {predictive_detection: {promote:\n"
	    "  {gpu: {lost: true}}}}\n",
	    "test:2:4: unknown key \"gpu\" in fault_tolerance."
	    "predictive_detection.promote; allowed: disk_full, node_mem, "
	    "gpu_mem, gpu_thermal, backend_slow, net_flap\n");
	expect("log: {colour: red}\n",
	    "test:1:7: unknown key \"colour\" in log; allowed: level, "
	    "target\n");
	expect("backends: [{name: a, url: http://h:1, knd: auto}]\n",
	    "test:1:39: unknown key \"knd\" in backends; did you mean "
	    "\"kind\"?\n");
	expect("\"a\\0b\": 1\n\"\": 2\n",
	    "test:1:1: unknown key \"a\\x00b\"\n"
	    "test:2:1: unknown key \"\"\n");
}

static void
duplicate_keys_rejected(void)
{
	expect("log:\n    level: info\n    level: debug\nlog: {}\n",
	    "test:3:5: log.level is already given in line 2; remove one of the "
	    "two\n"
	    "test:4:1: log is already given in line 1; remove one of the "
	    "two\n");
	expect("backends: []\nbackends: [a]\n",
	    "test:2:1: backends is already given in line 1; remove one of the "
	    "two\n");
	expect("backends: [{name: a, name: b, url: http://h:1}]\n",
	    "test:1:22: backends[0].name is already given in line 1; remove "
	    "one of the two\n");
}

static void
anchors_aliases_tags_and_further_documents_are_refused(void)
{
	expect("log: &a {level: !!str info}\ncollect: *a\n",
	    "test:1:6: YAML anchors are not supported; remove &a\n"
	    "test:1:17: YAML tags are not supported; remove the tag "
	    "tag:yaml.org,2002:str\n"
	    "test:2:10: YAML aliases are not supported; replace *a with the "
	    "value that it refers to\n");
	expect("log: {level: debug}\n---\nlog: {level: info}\n",
	    "test:2:1: the file must contain only one YAML document\n");
}

static void
syntax_error_does_not_hide_earlier_errors(void)
{
	expect("log:\n    level: \"loud\"\ncollect:\n\tgpu: auto\n",
	    "test:2:12: log.level: \"loud\" is not a valid choice; allowed: "
	    "one of warning, info, debug\ntest:4:1: a tab is not allowed here; "
	    "indent with spaces\n");
	expect("log: {level: info\n",
	    "test:2:1: invalid YAML: did not find expected ',' or '}', while "
	    "parsing a flow mapping that began in line 1\n");
	expect("# caf\xc3\xa9\nnode: {name: \xff}\n",
	    "test:2:14: the file must be printable text in UTF-8: invalid "
	    "leading UTF-8 octet\n");
	expect("node: {name: a\x01}\n",
	    "test:1:15: the file must be printable text in UTF-8: control "
	    "characters are not allowed\n");
}

static void
depth_is_limited(void)
{
	char text[1200];
	size_t i;

	for (i = 0; i < 1000; i++)
		text[i] = i == 0 ? '[' : i % 2 != 0 ? '[' : ' ';
	text[i] = '\0';
	expect(text, "test:1:1: the file must consist of \"name: value\" "
	    "lines, but it is a list\n"
	    "test:1:32: values must not be nested more than 16 levels deep\n");
}

static void
errors_are_limited(void)
{
	struct config_errors errors = { 0 };
	struct config *config;
	size_t size, i;
	char *text = NULL;
	FILE *stream = open_memstream(&text, &size);

	for (i = 0; i < 3 * CONFIG_ERRORS_MAX; i++)
		fprintf(stream, "wrong%zu: 1\n", i);
	fclose(stream);
	CU_ASSERT_EQUAL(config_load_text(&config, "test", text, size, &errors),
	    -EINVAL);
	CU_ASSERT_EQUAL_FATAL(errors.count, CONFIG_ERRORS_MAX + 1);
	CU_ASSERT_STRING_EQUAL(errors.errors[CONFIG_ERRORS_MAX].text,
	    "test: more than 1000 errors; the others are not shown");
	config_errors_free(&errors);
	free(text);
}

/* A deleted user or an unreachable directory service must not stop a node. */
static void
unknown_users_errors_only_on_request(void)
{
	static const char text[] = "backends:\n"
	    "  - name: a\n"
	    "    url: http://h:1\n"
	    "    command: serve\n"
	    "    user: drover-no-such-user\n";
	struct config_errors errors = { 0 };
	struct config *config;

	CU_ASSERT_EQUAL(config_load_text(&config, "test", text, strlen(text),
	    &errors), 0);
	CU_ASSERT_EQUAL(errors.count, 0);
	config_free(config);
	errors.asks_users = true;
	CU_ASSERT_EQUAL(config_load_text(&config, "test", text, strlen(text),
	    &errors), -EINVAL);
	CU_ASSERT_EQUAL_FATAL(errors.count, 1);
	CU_ASSERT_STRING_EQUAL(errors.errors[0].text, "test:5:11: "
	    "backends[0].user: there is no user \"drover-no-such-user\"; "
	    "allowed: a user on this machine");
	config_errors_free(&errors);
}

static void
backends_must_be_complete_and_unique(void)
{
	expect("backends:\n"
	    "  - name: a\n"
	    "    url: http://h:1\n"
	    "  - name: A\n"
	    "    url: http://H:1/\n"
	    "  - kind: ollama\n",
	    "test:4:11: backends[1].name: \"A\" is already used by backends[0] "
	    "in line 2; allowed: a unique value\ntest:5:10: backends[1].url: "
	    "\"http://H:1\" is already used by backends[0] in line 3; allowed: "
	    "a unique value\ntest:6:5: backends[2] has no name; it is "
	    "required: a name of letters, digits, \".\", \"_\", \"-\", at most "
	    "63 bytes\ntest:6:5: backends[2] has no url; it is required: "
	    URL_ALLOWED);
}

static void
backend_urls_are_checked(void)
{
	static const struct { const char *url, *why; } cases[] = {
		{ "h:1", "does not begin with http:// or https://" },
		{ "http://:1", "has no host" },
		{ "http://h:", "needs a port from 1 to 65535" },
		{ "http://h:65536", "needs a port from 1 to 65535" },
		{ "http://h/a?b", "contains more than a host, a port and a "
		    "path" },
		{ "http://[::1:1", "has no IPv6 address in its brackets" },
		{ "http://[::g]:1", "has no IPv6 address in its brackets" },
		{ "http://[", "has no IPv6 address in its brackets" },
		{ "http://[::1%]:1", "has no IPv6 address in its brackets" },
	};
	char text[256], lines[256];
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		snprintf(text, sizeof(text), "backends: [{name: a, url: "
		    "\"%s\"}]\n", cases[i].url);
		snprintf(lines, sizeof(lines), "test:1:27: backends[0].url: "
		    "\"%s\" %s; allowed: " URL_ALLOWED,
		    cases[i].url, cases[i].why);
		expect(text, lines);
	}
	expect("backends: [{name: a, url: \"http://[fe80::1%eth0]:1\"}]\n",
	    "");
	expect("backends: [{name: a, url: \"https://u:p@h/a/v1/\"}]\n", "");
	/* No message quotes the credentials. */
	expect("backends: [{name: a, url: \"u:p@h\"}]\n", "test:1:27: "
	    "backends[0].url: \"h\" does not begin with http:// or https://; "
	    "allowed: " URL_ALLOWED);
	expect("backends: [{name: a, url: \"http://u:p/w@h\"}]\n", "test:1:27: "
	    "backends[0].url: the text before \"@\" has a \"/\" (write %2F), a "
	    "control character or over 255 bytes; allowed: " URL_ALLOWED);
	expect("backends: [{name: a, url: \"http://u:p@h\", key_file: /k}]\n",
	    "test:1:53: backends[0].key_file: the URL also has credentials; "
	    "allowed: only one of them\n");
	expect_warning("backends: [{name: a, url: "
	    "\"http://u:p@localhost:11435/v1\"}]\n",
	    "test:1:27: backends[0].url: \"http://localhost:11435/v1\" is "
	    "where drover's own router listens; allowed: another port, or "
	    "another router.listen\n");
}

static void
collector_must_be_http_url(void)
{
	static const struct { const char *endpoint, *why; } wrong[] = {
		{ "127.0.0.1:4318", "does not begin with http:// or https://" },
		{ "grpc://h:4317", "does not begin with http:// or https://" },
		{ "http://", "has no host" },
		{ "http:///v1", "has no host" },
		{ "http://[::1:1", "has no IPv6 address in its brackets" },
		{ "http://h:0", "needs a port from 1 to 65535" },
		{ "http://h:1a", "has something other than a port after its "
		    "host" },
		{ "https://h/?a=b",
		    "contains more than a host, a port and a path" },
	}, sound[] = {
		{ "http://127.0.0.1:4318", NULL }, { "https://h", NULL },
		{ "http://[::1]:4318/", NULL }, { "https://h/otlp/x", NULL },
	};
	char text[256], lines[256];
	size_t i;

	for (i = 0; i < sizeof(wrong) / sizeof(wrong[0]); i++) {
		snprintf(text, sizeof(text), "telemetry: {endpoint: \"%s\"}\n",
		    wrong[i].endpoint);
		snprintf(lines, sizeof(lines), "test:1:23: telemetry.endpoint: "
		    "\"%s\" %s; allowed: "
		    "http[s]://HOST[:PORT][/PATH], at most 255 bytes\n",
		    wrong[i].endpoint, wrong[i].why);
		expect(text, lines);
	}
	for (i = 0; i < sizeof(sound) / sizeof(sound[0]); i++) {
		snprintf(text, sizeof(text), "telemetry: {endpoint: \"%s\"}\n",
		    sound[i].endpoint);
		expect(text, "");
	}
	expect("telemetry: {endpoint: \"https://u:p@h\"}\n", "test:1:23: "
	    "telemetry.endpoint: the URL must not contain credentials or "
	    "\"@\"; allowed: http[s]://HOST[:PORT][/PATH], at most 255 "
	    "bytes\n");
}

static void
listener_needs_address_and_port(void)
{
	static const struct { const char *listen, *why; } cases[] = {
		{ "8443", "does not begin with an IP address" },
		{ "node1:8443", "does not begin with an IP address" },
		{ "10.0.0.256:8443", "does not begin with an IP address" },
		{ "10.0.0.1", "has no port" },
		{ "10.0.0.1:", "needs a port from 1 to 65535" },
		{ "10.0.0.1:0", "needs a port from 1 to 65535" },
		{ "10.0.0.1:65536", "needs a port from 1 to 65535" },
		{ "10.0.0.1/8:1", "has something other than a port after its "
		    "host" },
		{ "[::1]", "has no port" },
		{ "[10.0.0.1]:1", "has no IPv6 address in its brackets" },
		{ "::1:8443", "has an IPv6 address without brackets" },
	};
	char text[256], lines[256];
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		snprintf(text, sizeof(text), "api: {listen: \"%s\"}\n",
		    cases[i].listen);
		snprintf(lines, sizeof(lines), "test:1:15: api.listen: \"%s\" "
		    "%s; allowed: ADDRESS:PORT or [ADDRESS]:PORT, such as "
		    "0.0.0.0:8443\n", cases[i].listen, cases[i].why);
		expect(text, lines);
	}
	expect("api: {listen: \"0.0.0.0:8443\"}\n", "");
	expect("api: {listen: \"[::]:8443\"}\n", "");
	expect("api: {listen: \"[fe80::1%eth0]:1\"}\n", "");
	expect("api: {listen: \"\"}\n", "");
	expect_warning("router: {peers: \"127.0.0.1:99999\"}\n", "test:1:17: "
	    "router.peers: \"127.0.0.1:99999\" needs a port from 1 to 65535; "
	    "allowed: ADDRESS:PORT or [ADDRESS]:PORT, such as 0.0.0.0:8443\n");
	expect("router:\n  listen: [::]:11435\n", "test:2:11: router.listen "
	    "is a list; an address in brackets must be quoted: "
	    "\"[::]:11435\"\n");
}

/* Alternative spellings of a value are normalized to one form. */
static void
text_values_normalized(void)
{
	struct config *config = load(
	    "api: {listen: \":8443\"}\n"
	    "router: {listen: localhost:11435, origins: \"a,b ,  c\"}\n"
	    "cluster:\n"
	    "  seeds:\n"
	    "    - n1:7433\n"
	    "    - srv:drover.example\n"
	    "backends: [{name: a, url: \"http://b:1\", models: [x, y:7b]}]\n"
	    "policies: [{name: p, allow: \"watch, drain\"}]\n");

	CU_ASSERT_PTR_NOT_NULL_FATAL(config);
	CU_ASSERT_STRING_EQUAL(config->api.listen, "0.0.0.0:8443");
	CU_ASSERT_STRING_EQUAL(config->router.listen, "127.0.0.1:11435");
	CU_ASSERT_STRING_EQUAL(config->router.origins, "a b c");
	CU_ASSERT_STRING_EQUAL(config->cluster.seeds,
	    "n1:7433 srv:drover.example");
	CU_ASSERT_STRING_EQUAL(config->backends[0].models, "x,y:7b");
	CU_ASSERT_STRING_EQUAL(config->policies[0].allow, "watch drain");
	config_free(config);
	expect("cluster: {seeds: [a, [b]]}\n", "test:1:18: cluster.seeds is an "
	    "empty list or contains something other than words; it must be "
	    "text, "
	    "at most 1000 bytes\n");
}

/* Text copied from web pages or documents often contains no-break spaces. */
static void
unusual_space_characters_reported(void)
{
	expect("collect: {interval: 5\xc2\xa0s}\n", "test:1:21: "
	    "collect.interval: \"5\xc2\xa0s\" contains a no-break space; "
	    "allowed: a duration from 100ms to 1m\n");
	expect("\xc3\xbc: 1\n\tnode:\n", "test:1:1: unknown key \"\xc3\xbc\"; "
	    "allowed: node, cluster, log, api, router, transfers, "
	    "collect, scrub, checks, usage, store, telemetry, backend, rpc, "
	    "healing, detection, recovery, circuit_breaker, fault_tolerance, "
	    "certificates, routes, peers, backends, policies, notify\n"
	    "test:2:1: a tab is not allowed here; indent with spaces\n");
	expect("node:\xc2\xa0n1\n", "test:1:1: the file must consist of "
	    "\"name: value\" lines, but it contains a no-break space instead "
	    "of a space\n");
}

static void
router_cannot_be_own_backend(void)
{
	expect_of("router: {listen: \"192.168.1.5:11434\"}\n"
	    "backends: [{name: o, url: \"http://localhost:11434\"}]\n", true,
	    "");
	expect_warning("router: {listen: \"127.0.0.1:11434\"}\n"
	    "backends:\n"
	    "  - {name: o, url: \"http://localhost:11434\"}\n"
	    "  - {name: p, url: \"http://n2:11434\"}\n",
	    "test:3:20: backends[0].url: \"http://localhost:11434\" is where "
	    "drover's own router listens; allowed: another port, or another "
	    "router.listen\n");
	expect_warning("router: {listen: \"127.0.0.1:11434\"}\n"
	    "backends:\n"
	    "  - {name: o, url: \"http://0.0.0.0:11434\"}\n"
	    "  - {name: p, url: \"http://127.0.0.2:11434\"}\n"
	    "  - {name: q, url: \"http://[::1]:11434\"}\n",
	    "test:3:20: backends[0].url: \"http://0.0.0.0:11434\" is where "
	    "drover's own router listens; allowed: another port, or another "
	    "router.listen\n");
	expect_of("router: {listen: \"127.0.0.2:11434\"}\n"
	    "backends: [{name: o, url: \"http://localhost:11434\"}]\n", true,
	    "");
	expect_warning("router: {listen: \"[::]:443\"}\n"
	    "backends:\n"
	    "  - {name: o, url: \"https://[::1]/v1\"}\n"
	    "  - {name: p, url: \"http://localhost\"}\n",
	    "test:3:20: backends[0].url: \"https://[::1]/v1\" is where "
	    "drover's own router listens; allowed: another port, or another "
	    "router.listen\n");
}

static void
group_needs_other_nodes_and_llama_server(void)
{
	expect("node: {name: n1}\nbackends:\n"
	    "- {name: a, url: \"http://h:1\", command: x, spread: [n2, n1]}\n"
	    "- {name: b, url: \"http://h:2\", command: x, spread: n3 n2 n3}\n"
	    "- {name: c, url: \"http://h:3\", spread: n4}\n",
	    "test:3:52: backends[0].spread: \"n1\" is this node; allowed: "
	    "other nodes\ntest:4:52: backends[1].spread: \"n3\" is listed "
	    "twice; allowed: once\ntest:4:52: backends[1].spread: \"n2\" is in "
	    "another group; allowed: one group per node\ntest:5:40: "
	    "backends[2].spread: drover does not start a llama-server here; "
	    "allowed: only with a llama-server command\n");
}

static void
peer_must_be_another_cluster_router(void)
{
	expect_warning("router: {listen: \"127.0.0.1:11435\"}\n"
	    "peers:\n"
	    "  - {name: o, url: \"http://localhost:11435\"}\n"
	    "  - {name: p, url: \"https://eu.example/\"}\n"
	    "  - {name: q, url: \"https://eu.example/ai\"}\n",
	    "test:3:20: peers[0].url: \"http://localhost:11435\" is where the "
	    "router of this node listens; allowed: the router of another "
	    "cluster\ntest:5:20: peers[2].url: \"https://eu.example/ai\" has a "
	    "path; allowed: https://HOST:PORT or http://HOST:PORT\n");
}

static void
policies_must_use_known_names(void)
{
	/* An empty list would become "", which means all strategies. */
	expect("policies: [{name: a, allow: []}]\n", "test:1:29: "
	    "policies[0].allow is an empty list or contains something other "
	    "than words; it must be text, at most 500 bytes\n");
	expect_warning("policies: [{name: a, allow: \", \"}]\n", "test:1:29: "
	    "policies[0].allow: unknown strategy \",\"; did you mean "
	    "\"tune\"?\n");
	expect_warning("policies:\n"
	    "  - {name: a, class: backend.crsh}\n"
	    "  - {name: b, class: \"backend.*\", allow: \"watch restart\"}\n",
	    "test:2:22: policies[0].class: unknown fault class "
	    "\"backend.crsh\"; did you mean \"backend.crash\"?\ntest:3:42: "
	    "policies[1].allow: unknown strategy \"restart\"; did you mean "
	    "\"backend.restart\"?\n");
}

static void
certificate_requires_key(void)
{
	expect("api: {certificate: /c, key: /k}\n", "");
	expect("api:\n    certificate: /c\n",
	    "test:2:18: api.certificate: api.key must be set as well\n");
	expect("api:\n    key: /k\n",
	    "test:2:10: api.key: api.certificate must be set as well\n");
	expect("api: {certificate: /c, key: k}\n",
	    "test:1:29: api.key: \"k\" is not an absolute path; allowed: an "
	    "absolute path, at most 1000 bytes\n");
}

static void
constraints_between_values_checked(void)
{
	expect("fault_tolerance:\n    self_healing:\n"
	    "        monitoring_interval: 20s\n", "");
	expect("fault_tolerance:\n    self_healing:\n"
	    "        monitoring_interval: 25s\n        healing_interval: 1m\n",
	    "test:4:27: fault_tolerance.self_healing.healing_interval: 1m is "
	    "less than 3 times fault_tolerance.self_healing."
	    "monitoring_interval, which is 25s; allowed: at least 1m15s, "
	    "because the outcome must be known before the next repair\n");
	expect("fault_tolerance:\n    self_healing: {healing_interval: 2m}\n",
	    "test:2:38: fault_tolerance.predictive_detection.window_size: 5m "
	    "is less than 3 times fault_tolerance.self_healing."
	    "healing_interval, which is 2m; allowed: at least 6m, because a "
	    "prediction needs several rounds of history\n"
	    "test:2:38: fault_tolerance.config_adaptation.interval: 15m is "
	    "less than 10 times fault_tolerance.self_healing."
	    "healing_interval, which is 2m; allowed: at least 20m, because "
	    "adapting faster than healing works would oscillate\n");
	expect("fault_tolerance: {predictive_detection: {prediction_interval: "
	    "61s}, self_healing: {healing_interval: 1m}}\n",
	    "test:1:63: fault_tolerance.predictive_detection."
	    "prediction_interval: 1m1s is more than fault_tolerance."
	    "self_healing.healing_interval, which is 1m; allowed: at most "
	    "1m, because each round needs a fresh prediction\n");
}

/* Check which parameters the upgrade's check names, in the file's order. */
static void
expect_former(const char *text, const char *first, const char *second)
{
	struct config_errors errors = { .upgrades = true };
	const char *named[] = { first, second, NULL };
	struct config *config;

	(void)config_load_text(&config, "test", text, strlen(text), &errors);
	CU_ASSERT_EQUAL_FATAL(errors.count,
	    (size_t)(first != NULL) + (second != NULL));
	for (size_t i = 0; i < errors.count && named[i] != NULL; i++)
		CU_ASSERT_PTR_NOT_NULL(strstr(errors.errors[i].text, named[i]));
	config_errors_free(&errors);
	config_free(config);
	expect(text, "");
}

static void
upgrade_names_values_whose_effect_changes(void)
{
	expect_former("", NULL, NULL);
	expect_former("recovery: {max_retries: 4}", NULL, NULL);
	expect_former("recovery: {max_retries: 5}\ndetection: {timeout: 10 s}",
	    "test:1:25: recovery.max_retries: 5 was ignored",
	    "test:2:22: detection.timeout: 10s was ignored");
	expect_former("recovery: {initial_backoff: 1s}", "ignored", NULL);
	expect_former("recovery: {maximum_backoff: 60s}", NULL, NULL);
	expect_former("recovery: {maximum_backoff: 2m}",
	    "2m implied recovery.initial_backoff: 1s", NULL);
	expect_former("recovery: {initial_backoff: 1s, maximum_backoff: 2m}",
	    NULL, NULL);
	expect_former("fault_tolerance: {enabled: no}", "circuit_breaker",
	    NULL);
	expect_former("fault_tolerance: {self_healing: {healing_threshold: "
	    "70%}, predictive_detection: {enabled: on}}", "0.7 was ignored",
	    "promoted");
	CU_ASSERT_TRUE(config_had_former_meanings("0.9.1"));
	CU_ASSERT_TRUE(config_had_former_meanings("yes"));
	CU_ASSERT_FALSE(config_had_former_meanings("0.19.0"));
	CU_ASSERT_FALSE(config_had_former_meanings("0.100.0"));
}

static void
constraints_skip_rejected_values(void)
{
	expect("recovery: {initial_backoff: 2h, maximum_backoff: 20ms}\n",
	    "test:1:29: recovery.initial_backoff: \"2h\" is too large; "
	    "allowed: a duration from 0s to 1h\n");
	expect("recovery: {initial_backoff: 30ms, maximum_backoff: 20ms}\n",
	    "test:1:52: recovery.maximum_backoff: 20ms is less than "
	    "recovery.initial_backoff, which is 30ms; allowed: at least 30ms, "
	    "because the delay grows from the initial value to the maximum\n");
}

static void
unreadable_files_reported(void)
{
	char path[] = "/tmp/drover-config-XXXXXX";
	struct config_errors errors = { 0 };
	struct config *config;
	int fd = mkstemp(path);

	CU_ASSERT_FATAL(fd >= 0);
	CU_ASSERT(dprintf(fd, "%*s", CONFIG_FILE_BYTES_MAX + 1, "") > 0);
	close(fd);
	CU_ASSERT_EQUAL(config_load(&config, path, &errors), -EFBIG);
	CU_ASSERT_PTR_NULL(config);
	CU_ASSERT_EQUAL_FATAL(errors.count, 1);
	CU_ASSERT_PTR_NOT_NULL(strstr(errors.errors[0].text,
	    ": more than 1024 KiB"));
	config_errors_free(&errors);
	unlink(path);
	CU_ASSERT_EQUAL(config_load(&config, path, &errors), -ENOENT);
	CU_ASSERT_EQUAL_FATAL(errors.count, 1);
	CU_ASSERT_PTR_NOT_NULL(strstr(errors.errors[0].text,
	    ": cannot be read: No such file or directory"));
	config_errors_free(&errors);
	CU_ASSERT_EQUAL(config_load(&config, "/", &errors), -EISDIR);
	config_errors_free(&errors);
}

static void
long_list_reported_once(void)
{
	char text[1024] = "certificates:\n";

	for (int i = 0; i < 19; i++)
		strcat(text, "- {certificate: /c, key: /k}\n");
	expect(text,
	    "test:18:3: certificates must not have more than 16 items\n");
}

static const struct suite_test tests[] = {
	{ "an upgrade names the values whose effect changes",
	    upgrade_names_values_whose_effect_changes },
	{ "an empty file gives the defaults", empty_file_gives_defaults },
	{ "every type reaches its field", every_type_reaches_its_field },
	{ "invalid values report position and range",
	    invalid_values_report_position_and_range },
	{ "invalid structure is rejected", invalid_structure_rejected },
	{ "unknown keys get a suggestion", unknown_keys_get_suggestion },
	{ "duplicate keys are rejected", duplicate_keys_rejected },
	{ "anchors, aliases, tags and further documents are refused",
	    anchors_aliases_tags_and_further_documents_are_refused },
	{ "a syntax error does not hide earlier errors",
	    syntax_error_does_not_hide_earlier_errors },
	{ "depth is limited", depth_is_limited },
	{ "errors are limited", errors_are_limited },
	{ "a list that is too long is reported once", long_list_reported_once },
	{ "backends must be complete and unique",
	    backends_must_be_complete_and_unique },
	{ "backend URLs are checked", backend_urls_are_checked },
	{ "a collector must be an HTTP URL", collector_must_be_http_url },
	{ "a listener needs an address and a port",
	    listener_needs_address_and_port },
	{ "text values are normalized", text_values_normalized },
	{ "unusual space characters are reported",
	    unusual_space_characters_reported },
	{ "the router cannot be its own backend",
	    router_cannot_be_own_backend },
	{ "a group needs other nodes and llama-server",
	    group_needs_other_nodes_and_llama_server },
	{ "a peer must be another cluster's router",
	    peer_must_be_another_cluster_router },
	{ "policies must use known names", policies_must_use_known_names },
	{ "unknown users are errors only on request",
	    unknown_users_errors_only_on_request },
	{ "a certificate requires its key", certificate_requires_key },
	{ "constraints between values are checked",
	    constraints_between_values_checked },
	{ "constraints skip rejected values",
	    constraints_skip_rejected_values },
	{ "unreadable files are reported", unreadable_files_reported },
};

SUITE_MAIN("config load", tests)
