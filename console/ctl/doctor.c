/*
 * droverctl doctor: report the problems of this node's installation, each with
 * its fix.  Most of them are known to "droverd -n" or to the running daemon.
 */
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/timex.h>
#include <unistd.h>

#include "act.h"
#include "checkup/checkup.h"
#include "checkup/path_probe.h"
#include "config/config.h"
#include "detect/fault.h"
#include "doctor_router_key.h"
#include "lib/clock.h"
#include "lib/json_get.h"
#include "lib/spawn.h"
#include "lib/str.h"
#include "lib/util.h"
#include "net/listener_address.h"
#include "parent/program.h"
#include "process/directory.h"
#include "process/identity.h"
#include "protections.h"
#include "text.h"
#include "tls/certified_name.h"

/* With fewer descriptors, a router serves only a few hundred clients. */
#define FILES_MIN		4096
#define SAMPLE_WAIT_S		3
/* Another node's sample is a few seconds old, so allow more lag than lead. */
#define CLOCK_AHEAD_S		5
#define CLOCK_BEHIND_S		30
#define CONNECT_MS		3000L

#define EACH_ROW(table)							\
	json_array_foreach(json_object_get(json_object_get(doctor->answers, \
	    table), table), i, row)

/* An error has the fault class that droverd raises for it. */
struct problem_kind {
	const char		*check;
	bool			 error;
	enum fault_class	 class;
};

#define DOCTOR_ALARM(NAME, check, CLASS)				\
	static const struct problem_kind error_##NAME =			\
	    { check, true, FAULT_##CLASS };
#include "detect/alarms.def"

#define ERROR(NAME)	error_##NAME
#define WARNING(check)	((struct problem_kind){ check, false, FAULT_NONE })

struct doctor {
	json_t		*problems;
	json_t		*answers;	/* API responses by resource name */
	json_t		*protections;	/* the router's, or NULL */
	struct config	*config;
	const struct ctl_options *options;
	int		 errors;
	uid_t		 uid;		/* of droverd's parent process */
	bool		 running, service;
	char		 node[64];
	char		 state[DIRECTORY_PATH_BYTES];
};

/*
 * Record a problem.  Text from a file or from another program belongs in
 * "detail", which is left out of bundles, and never in the summary.
 */
static void __attribute__((format(printf, 5, 6)))
report(struct doctor *doctor, struct problem_kind kind, const char *detail,
    const char *fix, const char *format, ...)
{
	const struct fault_kind *fault = fault_kind_find(kind.class);
	char raw[1024], summary[1024], clean[1024];
	va_list arguments;

	va_start(arguments, format);
	str_vfmt(raw, sizeof(raw), format, arguments);
	va_end(arguments);
	text_clean(summary, sizeof(summary), raw);
	text_clean(clean, sizeof(clean), detail);
	doctor->errors += kind.error;
	json_array_append_new(doctor->problems, json_pack("{ss ss ss ss ss ss}",
	    "severity", kind.error ? "error" : "warning", "check", kind.check,
	    "summary", summary, "detail", clean, "fix", fix, "class",
	    fault != NULL ? fault->name : ""));
}

static bool
is(const json_t *row, const char *member, const char *value)
{
	return strcmp(json_get_text(row, member), value) == 0;
}

static void
check_configuration(struct doctor *doctor, const char *file)
{
	char program[PATH_MAX], line[1024];
	const char *argv[] = { program, "-n", doctor->service ? "--service" :
	    "-n", file != NULL ? "-f" : NULL, file, NULL };
	FILE *output = tmpfile();
	int status;

	program_path(NULL, "droverd", program);
	status = output == NULL ? -1 : spawn_wait(spawn_program(
	    &(struct spawn_options){ .argv = (char **)argv }, SPAWN_NULL,
	    SPAWN_NULL, fileno(output)));
	if (status != 0 && status != 1)
		report(doctor, ERROR(CONFIGURATION), "", "reinstall drover",
		    "cannot run %s -n", program);
	if (output == NULL)
		return;
	for (rewind(output); fgets(line, sizeof(line), output) != NULL;) {
		line[strcspn(line, "\n")] = '\0';
		if (strstr(line, ": ") != NULL &&
		    !str_has_suffix(line, ": configuration OK"))
			report(doctor, status == 0 ? WARNING("configuration") :
			    ERROR(CONFIGURATION), line, "correct it and reload "
			    "droverd; see drover.conf(5)", "droverd -n says");
	}
	fclose(output);
}

static void
check_state(struct doctor *doctor, const struct directory_owner *owner)
{
	struct directory_diagnostic diagnostic;
	char text[DIAGNOSE_TEXT_BYTES];

	if (access(doctor->state, F_OK) != 0)
		return;
	if (directory_check(doctor->state, owner, false, &diagnostic) != 0)
		report(doctor, ERROR(PERMISSIONS), "", "give the directory "
		    "to droverd's user, with mode 0750", "%s", diagnostic.text);
	else if (diagnose_unwritable(doctor->state, text))
		report(doctor, ERROR(UNWRITABLE), "", "check the disk with "
		    "dmesg; see drover-node-setup(7)", "%s", text);
	if (diagnose_foreign_file(doctor->state, owner->uid, text))
		report(doctor, ERROR(PERMISSIONS), "", "give it to the owner "
		    "of the state directory with chown -R, and run doctor "
		    "again", "%s", text);
}

static void
check_limits(struct doctor *doctor)
{
	const char *given = doctor->options->place.directory;
	char runtime[DIRECTORY_PATH_BYTES], text[DIAGNOSE_TEXT_BYTES];
	struct directory_diagnostic diagnostic;
	struct rlimit limit;
	json_t *row;
	size_t i;

	if (directory_runtime(given != NULL ? given :
	    doctor->config->node.runtime_directory, doctor->service, runtime,
	    &diagnostic) == 0 && diagnose_runtime_full(runtime, text))
		report(doctor, ERROR(RUNTIME), "", "remove other files from "
		    "it, or enlarge it; see drover-node-setup(7)", "%s", text);
	EACH_ROW("processes")
		if (is(row, "name", "router") && is(row, "state", "up") &&
		    is(row, "node", doctor->node) &&
		    prlimit((pid_t)json_get_integer(row, "pid"), RLIMIT_NOFILE,
		    NULL, &limit) == 0 && limit.rlim_cur < FILES_MIN)
			report(doctor, WARNING("limits"), "", "raise "
			    "LimitNOFILE or \"ulimit -Hn\" to 65536, and "
			    "restart droverd", "the router's limit on open "
			    "files is only %lu", (unsigned long)limit.rlim_cur);
}

static void
check_access(struct doctor *doctor, struct problem_kind kind, const char *path,
    int mode, const char *fix)
{
	if (faccessat(AT_FDCWD, path, mode, AT_EACCESS) != 0 && errno != ENOENT)
		report(doctor, kind, strerror(errno), fix,
		    "droverd's user cannot access %s", path);
}

static void
check_permissions(struct doctor *doctor)
{
	const char *store = doctor->config->collect.model_store;
	struct directory_owner owner = { 0 };
	struct process_identity user = { 0 };

	if (doctor->service && (identity_find(&user, "drover") != 0 ||
	    identity_join_devices(&user, IDENTITY_NVIDIA_DEVICES) != 0 ||
	    identity_borrow(&user) != 0)) {
		report(doctor, ERROR(PERMISSIONS), "", "run systemd-sysusers",
		    "cannot act as the user drover");
		identity_free(&user);
		return;
	}
	owner.uid = geteuid();
	if (doctor->config->collect.gpu != CONFIG_GPU_OFF)
		check_access(doctor, ERROR(GPU), "/dev/nvidiactl", R_OK | W_OK,
		    "add the user to the device's group, usually video, and "
		    "restart droverd");
	/* The service reads a closed store through the effector. */
	if (!doctor->service)
		check_access(doctor, ERROR(STORE), store, R_OK | X_OK,
		    "run droverd as a service; see drover-model-stores(7)");
	if (doctor->service)
		identity_return();
	identity_free(&user);
	check_state(doctor, &owner);
}

static void
check_certificate(struct doctor *doctor, const char *path, const char *key)
{
	const char *fix = key != NULL ? "install a valid certificate and its "
	    "key, and reload droverd" : "check this node's clock, and then see "
	    "drover-certificates(7)";
	struct certificate_diagnosis found = diagnose_certificate(path, key);

	if (found.problem != NULL)
		report(doctor, ERROR(CERTIFICATE), found.detail, fix, "%s %s",
		    path, found.problem);
	else if (found.expires_soon)
		report(doctor, WARNING("certificates"), "", fix,
		    "%s expires within 14 days", path);
}

/*
 * Binding without listening takes no connections.  SO_REUSEPORT lets it succeed
 * on a port of the router, but not on one that another program holds.
 */
static void
check_listen(struct doctor *doctor, const char *setting, const char *text)
{
	struct sockaddr_storage address;
	int fd, one = 1;

	if (listener_address(text, &address) != 0)
		return;
	fd = socket(address.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one));
	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &one, sizeof(one));
	if (bind(fd, (struct sockaddr *)&address, sizeof(address)) != 0)
		report(doctor, ERROR(LISTEN), strerror(errno), "stop the "
		    "program that \"ss -ltnp\" shows on the port, or change "
		    "the setting", "cannot listen on %s (%s)", text, setting);
	close(fd);
}

/* Probe twice, since a single lost packet can look like a black hole. */
static void
probe_paths(struct doctor *doctor, const json_t *addresses,
    struct path_probe *probes, size_t count)
{
	size_t i, suspects = 0;

	path_probe_run(probes, count);
	for (i = 0; i < count; i++)
		if (probes[i].result == PATH_BLACK_HOLE)
			probes[suspects++] = probes[i];
	path_probe_run(probes, suspects);
	for (i = 0; i < suspects; i++)
		if (probes[i].result == PATH_BLACK_HOLE)
			report(doctor, ERROR(MTU), "", "lower the MTU on both "
			    "nodes, or allow ICMP on the path; see "
			    "drover-requests-failing(7)", "MTU black hole: "
			    "packets of %d bytes to %s at %s are lost, but "
			    "small ones arrive", probes[i].mtu,
			    json_get_text(addresses, probes[i].address),
			    probes[i].address);
}

static void
check_paths(struct doctor *doctor, json_t *addresses)
{
	struct path_probe probes[PATH_PROBES_MAX] = { 0 };
	const char *address;
	size_t count = 0;
	json_t *node;

	json_object_foreach(addresses, address, node) {
		if (str_copy(probes[count].address, sizeof(probes->address),
		    address) == 0)
			count++;
		if (count == PATH_PROBES_MAX) {
			probe_paths(doctor, addresses, probes, count);
			count = 0;
		}
	}
	probe_paths(doctor, addresses, probes, count);
}

static void
check_connections(struct doctor *doctor, json_t *addresses)
{
	char url[256];
	CURLM *multi = curl_multi_init();
	const char *address;
	struct rlimit limit;
	CURLMsg *done;
	CURL *handle;
	json_t *node, *reached = json_object();
	int left;

	/* Connect to all nodes at once, so that the timeouts do not add up. */
	if (getrlimit(RLIMIT_NOFILE, &limit) == 0)
		(void)setrlimit(RLIMIT_NOFILE, &(struct rlimit){ limit.rlim_max,
		    limit.rlim_max });
	json_object_foreach(addresses, address, node) {
		if (str_build(url, sizeof(url), "http://%s", address) != 0)
			continue;
		handle = curl_easy_init();
		curl_easy_setopt(handle, CURLOPT_URL, url);
		curl_easy_setopt(handle, CURLOPT_PROXY, "");
		curl_easy_setopt(handle, CURLOPT_CONNECT_ONLY, 1L);
		curl_easy_setopt(handle, CURLOPT_CONNECTTIMEOUT_MS, CONNECT_MS);
		curl_easy_setopt(handle, CURLOPT_PRIVATE, address);
		curl_multi_add_handle(multi, handle);
	}
	while (curl_multi_perform(multi, &left) == CURLM_OK && left > 0)
		curl_multi_poll(multi, NULL, 0, CONNECT_MS, NULL);
	while ((done = curl_multi_info_read(multi, &left)) != NULL) {
		handle = done->easy_handle;
		curl_easy_getinfo(handle, CURLINFO_PRIVATE, &address);
		if (done->data.result != CURLE_OK)
			report(doctor, ERROR(CONNECT), curl_easy_strerror(
			    done->data.result), "start droverd on that node, "
			    "and open the TCP port in the firewalls between "
			    "the nodes", "cannot connect to %s at %s",
			    json_get_text(addresses, address), address);
		else
			json_object_set(reached, address,
			    json_object_get(addresses, address));
		curl_multi_remove_handle(multi, handle);
		curl_easy_cleanup(handle);
	}
	curl_multi_cleanup(multi);
	check_paths(doctor, reached);
	json_decref(reached);
}

/* Read the nodes again, after they have had time to send another sample. */
static json_t *
read_nodes_later(const struct doctor *doctor)
{
	struct session session = { .quiet = true };
	json_t *response = NULL;

	sleep(SAMPLE_WAIT_S +
	    (unsigned int)(doctor->config->collect.interval_ms / 1000));
	if (client_open(&session.client, &doctor->options->place,
	    doctor->options->timeout_ms) == CLIENT_OK)
		response = session_read(&session, "/api/v1/nodes");
	session_close(&session);
	return response != NULL ? response : json_object();
}

static bool
has_newer_sample(const json_t *later, const json_t *node)
{
	json_t *row;
	size_t i;

	json_array_foreach(json_object_get(later, "nodes"), i, row)
		if (is(row, "name", json_get_text(node, "name")))
			return json_get_number(row, "sampled") >
			    json_get_number(node, "sampled");
	return false;
}

static bool
is_live_peer(const json_t *node)
{
	return !is(node, "here", "yes") && is(node, "state", "up") &&
	    !is(node, "agentless", "yes");
}

/* An old sample shows a slow clock only if new samples keep arriving. */
static void
check_clocks(struct doctor *doctor)
{
	double offset, now_ns = (double)clock_ns(CLOCK_REALTIME);
	double behind_s = CLOCK_BEHIND_S +
	    (double)doctor->config->collect.interval_ms / 1000;
	json_t *row, *later = NULL;
	size_t i;

	EACH_ROW("nodes") {
		offset = (json_get_number(row, "sampled") - now_ns) / NS_PER_S;
		if (!is_live_peer(row) ||
		    !(json_get_number(row, "sampled") > 0) ||
		    (offset <= CLOCK_AHEAD_S && offset >= -behind_s))
			continue;
		if (offset < 0 && later == NULL)
			later = read_nodes_later(doctor);
		if (offset > 0 || has_newer_sample(later, row))
			report(doctor, WARNING("clocks"), "", "run chronyd or "
			    "systemd-timesyncd on both nodes", "the clock of "
			    "%s differs from this node's by about %+.0f s",
			    json_get_text(row, "name"), offset);
		else
			report(doctor, WARNING("ports"), "", "run doctor on "
			    "that node, to check the MTU of the path from it",
			    "%s is up, but its samples do not arrive",
			    json_get_text(row, "name"));
	}
	json_decref(later);
}

/* Without a daemon, the saved roster still lists the members' addresses. */
static void
check_cluster(struct doctor *doctor, const struct config *config)
{
	json_t *addresses = json_object(), *roster, *row;
	char path[PATH_MAX];
	size_t i;

	if (!certified_name_read(doctor->state, doctor->node))
		config_node_name(config, doctor->node);
	str_setf(path, sizeof(path), "%s/cluster/node.pem", doctor->state);
	check_certificate(doctor, path, NULL);
	str_setf(path, sizeof(path), "%s/cluster/ca.crt", doctor->state);
	check_certificate(doctor, path, NULL);
	str_setf(path, sizeof(path), "%s/cluster/roster.json", doctor->state);
	roster = json_load_file(path, 0, NULL);
	json_array_foreach(json_object_get(roster, "members"), i, row)
		if (!is(row, "name", doctor->node))
			json_object_set(addresses, json_get_text(row,
			    "address"), json_object_get(row, "name"));
	if (roster != NULL && !doctor->running)
		check_listen(doctor, "cluster.listen", config->cluster.listen);
	if (roster != NULL)
		check_listen(doctor, "router.peers", config->router.peers);
	if (json_object_size(addresses) > 0 &&
	    adjtimex(&(struct timex){ 0 }) == TIME_ERROR)
		report(doctor, WARNING("clocks"), "", "run chronyd or "
		    "systemd-timesyncd", "this node's clock is unsynchronized");
	check_clocks(doctor);
	EACH_ROW("nodes")
		if (is_live_peer(row))
			json_object_set(addresses, json_get_text(row, "router"),
			    json_object_get(row, "name"));
	json_object_del(addresses, "");
	check_connections(doctor, addresses);
	json_decref(addresses);
	json_decref(roster);
}

/* A clone or a removed node does not receive the cluster's faults. */
static void
check_membership(struct doctor *doctor)
{
	json_t *status = json_object_get(doctor->answers, "cluster/status");
	json_t *zone = json_object_get(json_object_get(status, "state"),
	    "crowded_zone");
	struct router_key_problem shared;
	json_t *row;
	size_t i;

	if (zone != NULL)
		report(doctor, WARNING("zones"), "", json_get_text(zone,
		    "advice"), "zone %s holds %.0f of the %.0f voters, so its "
		    "loss would stop all commands and repairs",
		    json_get_text(zone, "name"), json_get_number(zone, "held"),
		    json_get_number(zone, "voters"));
	json_array_foreach(json_object_get(status, "members"), i, row)
		if (is(row, "role", "removed"))
			report(doctor, ERROR(REFUSED),
			    json_get_text(row, "problem"), "join the cluster "
			    "again; for a clone, see drover-node-cloned(7)",
			    "the cluster refuses this node");
	if (router_key_find_problem(doctor->answers, &shared))
		report(doctor, WARNING("boundaries"), "", shared.fix, "%s",
		    shared.summary);
}

static struct problem_kind
classify_fault(const json_t *fault)
{
	const struct fault_kind *kind = fault_kind_by_name(json_get_text(fault,
	    "class"));

	return (struct problem_kind){ "faults", !is(fault, "severity", "minor"),
		kind != NULL ? kind->number : FAULT_NONE };
}

static void
check_daemon(struct doctor *doctor)
{
	char fix[128];
	json_t *row;
	size_t i;

	EACH_ROW("processes")
		if (is(row, "state", "backoff") || is(row, "state", "hung") ||
		    (is(row, "state", "absent") && is(row, "name", "gpu") &&
		    is(row, "node", doctor->node) &&
		    diagnose_has_nvidia(doctor->config->collect.sysfs_root)))
			report(doctor, is(row, "name", "gpu") ? ERROR(GPU) :
			    is(row, "name", "router") ? ERROR(ROUTER) :
			    ERROR(PROCESS), json_get_text(row, "message"),
			    "see the node's log and droverd(8)", "%s on %s is "
			    "not running", json_get_text(row, "name"),
			    json_get_text(row, "node"));
	EACH_ROW("backends")
		if (!is(row, "hosted", "yes") && (is(row, "repair", "none") ||
		    is(row, "repair", "unlisted")))
			report(doctor, WARNING("backends"), "", "list it in "
			    "backends with its unit, container or command; see "
			    "drover.conf(5)", "drover cannot restart %s/%s",
			    json_get_text(row, "node"),
			    json_get_text(row, "name"));
	EACH_ROW("notify")
		if (!is(row, "problem", ""))
			report(doctor, ERROR(NOTIFY), json_get_text(row,
			    "problem"), "correct the receiver, and run "
			    "\"droverctl notify test\"", "cannot notify %s",
			    json_get_text(row, "name"));
	EACH_ROW("faults") {
		if (is(row, "severity", "info") || strstr("suspected silenced "
		    "resolved cleared", json_get_text(row, "state")) != NULL)
			continue;
		str_fmt(fix, sizeof(fix), "see droverctl fault %lld",
		    json_get_integer(row, "id"));
		report(doctor, classify_fault(row),
		    json_get_text(row, "text"), fix, "%s on %s",
		    json_get_text(row, "class"), json_get_text(row, "target"));
	}
}

static void
check_protections(struct doctor *doctor)
{
	const char *fix = "let droverd's container or unit use seccomp(2) and "
	    "landlock(7), and restart droverd";
	const json_t *active = doctor->protections;

	if (!is(active, "filter_error", ""))
		report(doctor, WARNING("confinement"), json_get_text(active,
		    "filter_error"), fix, "the router cannot install its "
		    "system call filter");
	if (!is(active, "landlock_error", ""))
		report(doctor, WARNING("confinement"), json_get_text(active,
		    "landlock_error"), fix, "the router cannot use Landlock");
	if (json_get_integer(active, "unexpected_calls") > 0)
		report(doctor, WARNING("confinement"), "", "see droverd's log; "
		    "if requests fail, set router.confinement to deny-list",
		    "the router has made system calls that are not allowed");
	if (json_is_true(json_object_get(active, "shares_user")))
		report(doctor, WARNING("confinement"), "", "give the router a "
		    "user of its own; see \"Router isolation\" in droverd(8)",
		    "the boundary between router and core is open: both run "
		    "as the same user");
}

/* Return the first route with the model's lowest cache_tokens, or NULL. */
static const json_t *
find_smallest_cache(struct doctor *doctor, const char *model)
{
	const json_t *smallest = NULL;
	double tokens;
	json_t *row;
	size_t i;

	EACH_ROW("routes") {
		tokens = json_get_number(row, "cache_tokens");
		if (tokens > 0 && is(row, "model", model) &&
		    (smallest == NULL ||
		    tokens < json_get_number(smallest, "cache_tokens")))
			smallest = row;
	}
	return smallest;
}

/* The size of a cache is unknown, so suggest less than what overflows it. */
static void
check_prompt_caches(struct doctor *doctor)
{
	const char *model;
	char fix[160];
	json_t *row;
	size_t i;

	EACH_ROW("routes") {
		model = json_get_text(row, "model");
		if (!(json_get_number(row, "cache_tokens") > 0) ||
		    row != find_smallest_cache(doctor, model))
			continue;
		str_fmt(fix, sizeof(fix), "enlarge the cache, or give the "
		    "model a route with active_tokens: %.0f; see "
		    "drover-scheduling(7)",
		    json_get_number(row, "cache_tokens") * 2 / 3);
		report(doctor, WARNING("cache"), "", fix, "conversations with "
		    "%s overflow the prompt cache of %s/%s", model,
		    json_get_text(row, "node"), json_get_text(row, "backend"));
	}
}

/* The leader lists the receivers of all nodes that serve the cluster. */
static void
check_receiver(struct doctor *doctor, const char *name)
{
	json_t *row;
	size_t i;

	EACH_ROW("notify")
		if (is(row, "name", name))
			return;
	if (json_object_get(doctor->answers, "notify") != NULL)
		report(doctor, WARNING("notify"), "", "reload droverd; the "
		    "receivers of a plain node do not serve the cluster",
		    "the leader has not loaded the receiver %s", name);
}

/* Count the nodes that can deliver an alert, up to two, and get the first. */
static size_t
count_senders(const struct doctor *doctor, const char **first)
{
	json_t *row, *node;
	size_t i, j;

	*first = NULL;
	EACH_ROW("notify") {
		if (json_get_flag(row, "heartbeat"))
			continue;
		json_array_foreach(json_object_get(row, "nodes"), j, node) {
			if (!json_is_string(node))
				continue;
			if (*first == NULL)
				*first = json_string_value(node);
			else if (strcmp(*first, json_string_value(node)) != 0)
				return 2;
		}
	}
	return *first != NULL;
}

static void
check_senders(struct doctor *doctor, const struct config *config)
{
	const char *sender;
	size_t i, nodes = 0, senders = count_senders(doctor, &sender);
	json_t *row;

	EACH_ROW("nodes")
		nodes += !is(row, "agentless", "yes");
	if (senders == 1 && nodes > 1)
		report(doctor, WARNING("notify"), "", "copy its notify list to "
		    "another node; see drover-notify(7)", "only %s can send "
		    "alerts, so its own failure would not be reported", sender);
	if (senders == 0 && config->notify_count == 0 &&
	    config->healing.notify[0] == '\0')
		report(doctor, WARNING("notify"), "", "add a receiver; see "
		    "drover-notify(7)", "this node cannot send alerts");
}

static void
check_node(struct doctor *doctor, const struct verb_call *call)
{
	const char *file = call->options[VERB_OPTION_FILE];
	const char *state = call->options[VERB_OPTION_STATE_DIRECTORY];
	struct config_errors errors = { 0 };
	struct directory_diagnostic diagnostic;
	struct config *config;
	char found[CONFIG_PATH_BYTES];
	size_t i;

	if (file == NULL)
		file = json_get_string(json_object_get(doctor->answers,
		    "config"), "path");
	if (file == NULL && config_find(found, doctor->service) == 0)
		file = found;
	check_configuration(doctor, file);
	(void)config_load(&config, file, &errors);
	config_errors_free(&errors);
	if ((doctor->config = config) == NULL)
		return;
	if (directory_state(state != NULL ? state :
	    config->node.state_directory, doctor->service, doctor->state,
	    &diagnostic) == 0) {
		check_permissions(doctor);
		check_cluster(doctor, config);
	}
	check_limits(doctor);
	check_prompt_caches(doctor);
	check_listen(doctor, "router.listen", config->router.listen);
	if (!doctor->running)
		check_listen(doctor, "api.listen", config->api.listen);
	check_certificate(doctor, config->api.certificate, config->api.key);
	check_certificate(doctor, config->router.certificate,
	    config->router.key);
	for (i = 0; i < config->certificate_count; i++)
		check_certificate(doctor, config->certificates[i].certificate,
		    config->certificates[i].key);
	for (i = 0; i < config->notify_count; i++)
		check_receiver(doctor, config->notify[i].name);
	check_senders(doctor, config);
}

static void
query_daemon(struct doctor *doctor, const struct ctl_options *options)
{
	static const char *const targets[] = { "version", "config", "nodes",
	    "devices", "backends", "models", "processes", "cluster/status",
	    "faults", "notify", "routes" };
	struct session session = { .quiet = true };
	enum client_fault fault = client_open(&session.client, &options->place,
	    options->timeout_ms);
	struct stat status;
	char target[64];
	json_t *response;
	size_t i;

	for (i = 0; fault == CLIENT_OK && i < ARRAY_SIZE(targets); i++) {
		str_setf(target, sizeof(target), "/api/v1/%s", targets[i]);
		response = session_read(&session, target);
		if (response == NULL && session.client.diagnostic[0] != '\0')
			fault = CLIENT_FAILED;
		json_object_set_new(doctor->answers, targets[i], response);
	}
	doctor->running = json_object_size(doctor->answers) > 0;
	doctor->service = doctor->running ?
	    str_has_prefix(session.client.name, "/run/drover/") :
	    options->place.directory == NULL && access("/var/lib/drover",
	    F_OK) == 0;
	doctor->protections = protections_read(session.client.name,
	    json_object_get(json_object_get(doctor->answers, "processes"),
	    "processes"));
	/* The service's parent is root.  Otherwise it owns the socket. */
	doctor->uid = doctor->service ? 0 : stat(session.client.name,
	    &status) == 0 ? status.st_uid : geteuid();
	if (fault != CLIENT_OK)
		report(doctor, ERROR(DAEMON), session.client.diagnostic,
		    "start it, or see \"journalctl -u droverd\"; to use the "
		    "service, be root or a member of the group drover",
		    "cannot query droverd");
	session_close(&session);
}

int
act_doctor(const struct ctl_options *options)
{
	const char *bundle = options->call.options[VERB_OPTION_BUNDLE];
	struct doctor doctor = { .problems = json_array(),
		.answers = json_object(), .options = options };
	json_t *row, *result = json_pack("{so}", "problems", doctor.problems);
	int status = 0;
	size_t i;

	query_daemon(&doctor, options);
	if (doctor.uid != geteuid())
		report(&doctor, WARNING("permissions"), "", "run doctor as the "
		    "user who starts droverd, which is root for the service",
		    "this node's files and ports were not checked");
	else
		check_node(&doctor, &options->call);
	check_daemon(&doctor);
	check_membership(&doctor);
	check_protections(&doctor);
	if (doctor.protections != NULL)
		json_object_set_new(result, "confinement", doctor.protections);
	if (!options->json)
		protections_print(doctor.protections);
	if (options->json)
		act_print_json(json_incref(result));
	else if (json_array_size(doctor.problems) == 0)
		puts("no problems found");
	for (i = 0; !options->json &&
	    (row = json_array_get(doctor.problems, i)) != NULL; i++)
		printf("%s: %s: %s%s%s\n    fix: %s\n",
		    json_get_text(row, "severity"), json_get_text(row, "check"),
		    json_get_text(row, "summary"), is(row, "detail", "") ? "" :
		    ": ", json_get_text(row, "detail"),
		    json_get_text(row, "fix"));
	json_object_set_new(doctor.answers, "doctor", result);
	if (bundle != NULL)
		status = act_bundle(bundle, doctor.answers, doctor.config);
	json_decref(doctor.answers);
	config_free(doctor.config);
	if (status == 0)
		status = act_flush();
	return status == 0 && doctor.errors > 0 ? CTL_EXIT_FAILED : status;
}
