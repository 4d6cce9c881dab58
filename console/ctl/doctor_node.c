/* The doctor's checks of this node's configuration, files and ports. */
#include <errno.h>
#include <fcntl.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

#include "checkup/checkup.h"
#include "doctor.h"
#include "lib/spawn.h"
#include "lib/str.h"
#include "net/listener_address.h"
#include "process/identity.h"
#include "process/program.h"

/* With fewer descriptors, a router serves only a few hundred clients. */
#define FILES_MIN		4096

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
		doctor_report(doctor, ERROR(CONFIGURATION), "",
		    "reinstall drover", "cannot run %s -n", program);
	if (output == NULL)
		return;
	for (rewind(output); fgets(line, sizeof(line), output) != NULL;) {
		line[strcspn(line, "\n")] = '\0';
		if (strstr(line, ": ") != NULL &&
		    !str_has_suffix(line, ": configuration OK"))
			doctor_report(doctor, status == 0 ?
			    WARNING("configuration") : ERROR(CONFIGURATION),
			    line,
			    "correct it and reload droverd; see drover.conf(5)",
			    "droverd -n says");
	}
	fclose(output);
}

static void
check_state(struct doctor *doctor, const struct directory_owner *owner)
{
	struct directory_diagnostic diagnostic;
	char text[CHECKUP_TEXT_BYTES];

	if (access(doctor->state, F_OK) != 0)
		return;
	if (directory_check(doctor->state, owner, false, &diagnostic) != 0)
		doctor_report(doctor, ERROR(PERMISSIONS), "",
		    "give the directory to droverd's user, with mode 0750",
		    "%s", diagnostic.text);
	else if (checkup_unwritable(doctor->state, text))
		doctor_report(doctor, ERROR(UNWRITABLE), "",
		    "check the disk with dmesg; see drover-node-setup(7)", "%s",
		    text);
	if (checkup_foreign_file(doctor->state, owner->uid, text))
		doctor_report(doctor, ERROR(PERMISSIONS), "",
		    "give it to the owner of the state directory with chown "
		    "-R, and run doctor again", "%s", text);
}

static void
check_limits(struct doctor *doctor)
{
	const char *given = doctor->options->place.directory;
	char runtime[DIRECTORY_PATH_BYTES], text[CHECKUP_TEXT_BYTES];
	struct directory_diagnostic diagnostic;
	struct rlimit limit;
	json_t *row;
	size_t i;

	if (directory_runtime(given != NULL ? given :
	    doctor->config->node.runtime_directory, doctor->service, runtime,
	    &diagnostic) == 0 && checkup_runtime_full(runtime, text))
		doctor_report(doctor, ERROR(RUNTIME), "", "remove other files "
		    "from it, or enlarge it; see drover-node-setup(7)", "%s",
		    text);
	EACH_ROW("processes")
		if (row_is(row, "name", "router") && row_is(row, "state",
		    "up") && row_is(row, "node", doctor->node) &&
		    prlimit((pid_t)json_get_integer(row, "pid"), RLIMIT_NOFILE,
		    NULL, &limit) == 0 && limit.rlim_cur < FILES_MIN)
			doctor_report(doctor, WARNING("limits"), "", "raise "
			    "LimitNOFILE or \"ulimit -Hn\" to 65536, and "
			    "restart droverd", "the router's limit on open "
			    "files is only %lu", (unsigned long)limit.rlim_cur);
}

static void
check_access(struct doctor *doctor, struct problem_kind kind, const char *path,
    int mode, const char *fix)
{
	if (faccessat(AT_FDCWD, path, mode, AT_EACCESS) != 0 && errno != ENOENT)
		doctor_report(doctor, kind, strerror(errno), fix,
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
		doctor_report(doctor, ERROR(PERMISSIONS), "",
		    "run systemd-sysusers", "cannot act as the user drover");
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

void
doctor_check_certificate(struct doctor *doctor, const char *path,
    const char *key)
{
	const char *fix = key != NULL ? "install a valid certificate and its "
	    "key, and reload droverd" : "check this node's clock, and then see "
	    "drover-certificates(7)";
	struct certificate_diagnosis found = checkup_certificate(path, key);

	if (found.problem != NULL)
		doctor_report(doctor, ERROR(CERTIFICATE), found.detail, fix,
		    "%s %s", path, found.problem);
	else if (found.expires_soon)
		doctor_report(doctor, WARNING("certificates"), "", fix,
		    "%s expires within 14 days", path);
}

/*
 * Binding without listening takes no connections.  SO_REUSEPORT lets it succeed
 * on a port of the router, but not on one that another program holds.
 */
void
doctor_check_listen(struct doctor *doctor, const char *setting,
    const char *text)
{
	struct sockaddr_storage address;
	int fd, one = 1;

	if (listener_address(text, &address) != 0)
		return;
	fd = socket(address.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &one, sizeof(one));
	(void)setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &one, sizeof(one));
	if (bind(fd, (struct sockaddr *)&address, sizeof(address)) != 0)
		doctor_report(doctor, ERROR(LISTEN), strerror(errno),
		    "stop the program that \"ss -ltnp\" shows on the port, or "
		    "change the setting", "cannot listen on %s (%s)", text,
		    setting);
	close(fd);
}

/* Only droverd knows whether the router's port has ever been used. */
static void
check_router_port(struct doctor *doctor)
{
	json_t *row;
	size_t i;

	EACH_ROW("server_notes")
		if (row_is(row, "topic", "port") &&
		    row_is(row, "node", doctor->node)) {
			doctor_note(doctor, "ports", json_get_text(row, "text"),
			    json_get_text(row, "advice"));
			return;
		}
	doctor_check_listen(doctor, "router.listen",
	    doctor->config->router.listen);
}

void
doctor_check_node(struct doctor *doctor, const struct verb_call *call)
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
		doctor_check_cluster(doctor, config);
	}
	check_limits(doctor);
	doctor_check_prompt_caches(doctor);
	check_router_port(doctor);
	if (!doctor->running)
		doctor_check_listen(doctor, "api.listen", config->api.listen);
	doctor_check_certificate(doctor, config->api.certificate,
	    config->api.key);
	doctor_check_certificate(doctor, config->router.certificate,
	    config->router.key);
	for (i = 0; i < config->certificate_count; i++)
		doctor_check_certificate(doctor,
		    config->certificates[i].certificate,
		    config->certificates[i].key);
	for (i = 0; i < config->notify_count; i++)
		doctor_check_receiver(doctor, config->notify[i].name);
	doctor_check_senders(doctor, config);
}
