/* Raises faults for the errors that "droverctl doctor" finds in local files. */
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "checkup/checkup.h"
#include "core/faults/inspection.h"
#include "core/publish/row_text.h"
#include "lib/clock.h"
#include "lib/protected.h"
#include "lib/str.h"
#include "lib/vec.h"
#include "process/directory.h"

#define FINISH_MS	500
#define INTERVAL_MS	15000
/* The time that a node gets to renew its certificate; see certificate.c. */
#define RENEWAL_MS	60000

struct inspected_certificate {
	char	setting[32];
	char	path[CONFIG_PATH_BYTES], key[CONFIG_PATH_BYTES];
};

static bool
share_file_system(const char *one, const char *other)
{
	struct stat first, second;

	return stat(one, &first) == 0 && stat(other, &second) == 0 &&
	    first.st_dev == second.st_dev;
}

static void
check_directories(struct setup_inspection *setup)
{
	const struct directory_owner owner = { .uid = geteuid() };
	const char *state = setup->paths.state_directory;
	struct directory_diagnostic diagnostic;
	char text[CHECKUP_TEXT_BYTES];

	/* disk.full covers the file system of the state directory. */
	if (checkup_runtime_full(setup->paths.runtime_directory, text) &&
	    !share_file_system(setup->paths.runtime_directory, state))
		inspection_add(&setup->inspection, FAULT_RUNTIME_FULL, "", "",
		    text);
	if (checkup_unwritable(state, text))
		inspection_add(&setup->inspection, FAULT_STATE_UNWRITABLE, "",
		    "", text);
	else if (directory_check(state, &owner, false, &diagnostic) != 0)
		inspection_add(&setup->inspection, FAULT_SETUP_INVALID, "",
		    "permissions", diagnostic.text);
	else if (checkup_foreign_file(state, owner.uid, text))
		inspection_add(&setup->inspection, FAULT_SETUP_INVALID, "",
		    "permissions", text);
}

/* The errors are not quoted, because they can contain a secret. */
static void
check_configuration(struct setup_inspection *setup, const char *path)
{
	struct config_errors errors = { 0 };
	struct config *config = NULL;
	struct stat status = { 0 };
	char text[256];

	if (stat(path, &status) == 0 && (!S_ISREG(status.st_mode) ||
	    (status.st_ctim.tv_sec == setup->valid.tv_sec &&
	    status.st_ctim.tv_nsec == setup->valid.tv_nsec)))
		return;
	if (config_load(&config, path, &errors) == 0) {
		setup->valid = status.st_ctim;
	} else {
		str_fmt(text, sizeof(text), "cannot load %s, so droverd "
		    "would not start again; run \"droverd -n\"",
		    CLIP(path, 80));
		inspection_add(&setup->inspection, FAULT_SETUP_INVALID, "",
		    "configuration", text);
	}
	config_errors_free(&errors);
	config_free(config);
}

static void
report_expiry(struct setup_inspection *setup, const char *setting,
    const char *path, time_t expires)
{
	char date[32], text[256];
	struct tm fields;

	if (gmtime_r(&expires, &fields) == NULL ||
	    strftime(date, sizeof(date), "%F %T UTC", &fields) == 0)
		return;
	str_fmt(text, sizeof(text), "the certificate %s expires at %s; %s",
	    CLIP(path, 79), date, str_has_prefix(setting, "cluster/") ?
	    "see drover-certificates(7)" : "renew it and reload droverd");
	inspection_add(&setup->inspection, FAULT_CERTIFICATE_EXPIRING, "",
	    setting, text);
}

/* A key that the core cannot read is not requested from droverd. */
static void
check_certificate(struct setup_inspection *setup, const char *setting,
    const char *path, const char *key)
{
	char copy[PATH_MAX], text[256];
	const struct certificate_diagnosis found = checkup_certificate(
	    protected_path(path, copy), access(key, R_OK) == 0 ? key : NULL);

	if (found.renewal_overdue)
		report_expiry(setup, setting, path, found.expires);
	if (found.problem == NULL)
		return;
	str_fmt(text, sizeof(text), "the certificate %s %s; run "
	    "\"droverctl doctor\"", CLIP(path, 90), found.problem);
	inspection_add(&setup->inspection, FAULT_SETUP_INVALID, "", setting,
	    text);
}

static void
check_cluster_certificate(struct setup_inspection *setup, const char *name)
{
	char path[PATH_MAX];

	str_setf(path, sizeof(path), "%s/%s", setup->paths.state_directory,
	    name);
	check_certificate(setup, name, path, "");
}

/*
 * A node that returns after months renews its certificate as soon as it reaches
 * the cluster, so an old certificate is a fault only if that does not happen.
 */
static bool
awaits_renewal(struct setup_inspection *setup)
{
	int64_t now_ms = clock_ms(CLOCK_MONOTONIC);
	struct certificate_diagnosis found;
	char path[PATH_MAX];

	str_setf(path, sizeof(path), "%s/cluster/node.pem",
	    setup->paths.state_directory);
	found = checkup_certificate(path, NULL);
	if (!found.expired && !found.renewal_overdue) {
		setup->renewable_ms = 0;
		return false;
	}
	if (setup->renewable_ms == 0 && setup->led)
		setup->renewable_ms = now_ms;
	return setup->renewable_ms == 0 ||
	    now_ms - setup->renewable_ms < RENEWAL_MS;
}

static void
run_checks(void *context)
{
	struct setup_inspection *setup = context;
	size_t i;

	check_directories(setup);
	if (setup->paths.configuration != NULL)
		check_configuration(setup, setup->paths.configuration);
	if (!awaits_renewal(setup))
		check_cluster_certificate(setup, "cluster/node.pem");
	check_cluster_certificate(setup, "cluster/ca.crt");
	for (i = 0; i < setup->count; i++)
		check_certificate(setup, setup->certificates[i].setting,
		    setup->certificates[i].path, setup->certificates[i].key);
}

static void
add_certificate(struct setup_inspection *setup, const char *setting,
    const char *path, const char *key)
{
	struct inspected_certificate *one;

	if (path[0] == '\0')
		return;
	one = vec_append(&setup->certificates, &setup->count,
	    &setup->capacity);
	if (one == NULL)
		return;
	COPY(one->setting, setting);
	COPY(one->path, path);
	COPY(one->key, key);
}

void
inspect_setup(struct setup_inspection *setup, struct faults *faults,
    const struct config *config, const struct child_options *options)
{
	char setting[40];
	size_t i;

	if (!inspection_poll(&setup->inspection, faults))
		return;
	setup->paths = *options;
	setup->led = setup->has_leader;
	setup->count = 0;
	add_certificate(setup, "api.certificate", config->api.certificate,
	    config->api.key);
	add_certificate(setup, "router.certificate", config->router.certificate,
	    config->router.key);
	for (i = 0; i < config->certificate_count; i++) {
		str_fmt(setting, sizeof(setting), "certificates/%zu", i);
		add_certificate(setup, setting,
		    config->certificates[i].certificate,
		    config->certificates[i].key);
	}
	inspection_start(&setup->inspection, INTERVAL_MS, run_checks, setup);
}

void
inspect_setup_finish(struct setup_inspection *setup)
{
	if (setup->inspection.pending)
		(void)io_thread_finish(&setup->inspection.thread, FINISH_MS);
}
