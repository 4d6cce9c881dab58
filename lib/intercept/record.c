#include "intercept/record.h"

#include <ctype.h>
#include <glob.h>
#include <limits.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "intercept/firewall.h"
#include "intercept/protocol.h"
#include "lib/clock.h"
#include "lib/file.h"
#include "lib/json_get.h"
#include "lib/str.h"

#define SETTINGS_VERSION	1

bool
intercept_name_is_valid(const char *backend)
{
	size_t length = strspn(backend, "abcdefghijklmnopqrstuvwxyz"
	    "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-");

	return isalnum((unsigned char)backend[0]) && backend[length] == '\0' &&
	    length < INTERCEPT_NAME_BYTES;
}

static const char *
get_path(char path[PATH_MAX], const char *directory, const char *backend)
{
	str_setf(path, PATH_MAX, "%s/%s.json", directory, backend);
	return path;
}

static json_t *
load_file(const char *directory, const char *backend)
{
	char path[PATH_MAX];

	if (!intercept_name_is_valid(backend))
		return NULL;
	return json_load_file(get_path(path, directory, backend), 0, NULL);
}

/* Write an object, which may be NULL for lack of memory, and release it. */
static int
save_file(json_t *object, const char *directory, const char *backend,
    unsigned int flags)
{
	char path[PATH_MAX], *text = json_dumps(object, 0);
	int error = -ENOMEM;

	if (text != NULL)
		error = file_replace(get_path(path, directory, backend), 0644,
		    (struct file_piece[]){ { text, strlen(text) },
		    { "\n", 1 } }, 2, flags | FILE_SHARED);
	free(text);
	json_decref(object);
	return error;
}

bool
intercept_settings_read(struct intercept_settings *settings,
    const char *backend)
{
	json_t *object = load_file(INTERCEPT_DIRECTORY, backend);
	bool valid = json_get_integer(object, "version") == SETTINGS_VERSION &&
	    str_copy(settings->backend, sizeof(settings->backend),
	    backend) == 0 && str_copy(settings->url, sizeof(settings->url),
	    json_get_text(object, "url")) == 0;

	settings->router = (uid_t)json_get_integer(object, "router_uid");
	settings->failover = json_get_flag(object, "failover");
	json_decref(object);
	return valid;
}

int
intercept_settings_write(const struct intercept_settings *settings)
{
	mode_t mask = umask(022);

	/* If a directory cannot be created, saving the file reports it. */
	(void)mkdir("/etc/drover", 0755);
	(void)mkdir(INTERCEPT_DIRECTORY, 0755);
	umask(mask);
	return save_file(json_pack("{s:i, s:s, s:I, s:b}",
	    "version", SETTINGS_VERSION, "url", settings->url,
	    "router_uid", (json_int_t)settings->router,
	    "failover", settings->failover),
	    INTERCEPT_DIRECTORY, settings->backend, 0);
}

int
intercept_settings_remove(const char *backend)
{
	char path[PATH_MAX];

	if (unlink(get_path(path, INTERCEPT_DIRECTORY, backend)) != 0)
		return -errno;
	(void)rmdir(INTERCEPT_DIRECTORY);
	return 0;
}

void
intercept_settings_list(void (*visit)(void *context, const char *backend),
    void *context)
{
	glob_t found;
	char *name;

	if (glob(INTERCEPT_DIRECTORY "/*.json", 0, NULL, &found) != 0)
		return;
	for (size_t i = 0; i < found.gl_pathc; i++) {
		name = found.gl_pathv[i] + strlen(INTERCEPT_DIRECTORY "/");
		name[strlen(name) - strlen(".json")] = '\0';
		if (intercept_name_is_valid(name))
			visit(context, name);
	}
	globfree(&found);
}

struct intercept_status
intercept_status_read(const char *backend)
{
	struct intercept_status status = { .state = INTERCEPT_STOPPED,
		.text = "drover-intercept is not running" };
	json_t *object = load_file(INTERCEPT_RUNTIME, backend);
	json_int_t state = json_get_integer(object, "state");

	if (state > INTERCEPT_STOPPED && state <= INTERCEPT_ACTIVE &&
	    clock_ms(CLOCK_MONOTONIC) - json_get_integer(object, "written_ms") <
	    FIREWALL_LEASE_MS) {
		status.state = (enum intercept_state)state;
		status.failover = json_get_flag(object, "failover");
		status.since_ns = json_get_integer(object, "since_ns");
		str_clip(status.text, sizeof(status.text),
		    json_get_text(object, "text"));
	}
	json_decref(object);
	return status;
}

void
intercept_status_write(const struct intercept_status *status,
    const char *backend)
{
	(void)save_file(json_pack("{s:i, s:b, s:I, s:I, s:s}",
	    "state", (int)status->state, "failover", status->failover,
	    "since_ns", (json_int_t)status->since_ns,
	    "written_ms", (json_int_t)clock_ms(CLOCK_MONOTONIC),
	    "text", status->text), INTERCEPT_RUNTIME, backend, FILE_UNSYNCED);
}
