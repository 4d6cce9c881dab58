#include "effector/server/exposure.h"

#include <fcntl.h>
#include <stdio.h>
#include <unistd.h>

#include "effector/builtin.h"
#include "effector/server/container.h"
#include "lib/file.h"
#include "lib/hash.h"
#include "lib/spawn.h"
#include "lib/str.h"

#define SCRIPT		"reload-systemd"
#define LIST_BYTES	32768
/* Space for " and 999 more". */
#define MORE_BYTES	16
#define WARNINGS	4096
#define WARNING_STEP	1000003

bool
exposure_get_script(char path[PATH_MAX])
{
	ssize_t length = readlink("/proc/self/exe", path,
	    PATH_MAX - sizeof(SCRIPT));
	char *slash = length <= 0 ? NULL : memrchr(path, '/', (size_t)length);

	if (slash == NULL)
		return false;
	memcpy(slash + 1, SCRIPT, sizeof(SCRIPT));
	return access(path, X_OK) == 0;
}

/* Returns false, and changes nothing, if the container does not fit. */
static bool
add_container(struct exposure *exposure, const char *name, const char *engine,
    const char *last_engine)
{
	struct exposure more = *exposure;
	int error = str_extend(more.text, sizeof(more.text) - MORE_BYTES,
	    "%s%s", more.text[0] != '\0' ? ", " : "", name);

	if (error == 0 && strcmp(engine, "-") != 0)
		error = strcmp(engine, last_engine) == 0 ?
		    str_extend(more.cure, sizeof(more.cure), " %s", name) :
		    str_extend(more.cure, sizeof(more.cure), "%s%s restart %s",
		    more.cure[0] != '\0' ? "; " : "", engine, name);
	if (error == 0)
		*exposure = more;
	return error == 0;
}

struct exposure
exposure_parse(char *text)
{
	struct exposure exposure = { .count = 0 };
	const char *name, *engine, *last_engine = "";
	size_t omitted = 0;
	char *line;

	while ((line = strsep(&text, "\n")) != NULL) {
		name = strsep(&line, " ");
		engine = strsep(&line, " ");
		if (engine == NULL)
			continue;
		exposure.count++;
		exposure.digest += hash_string(HASH_START, name);
		if (name[strspn(name, CONTAINER_NAME_CHARACTERS)] == '\0' &&
		    add_container(&exposure, name, engine, last_engine))
			last_engine = engine;
		else
			omitted++;
	}
	if (omitted > 0)
		str_add(exposure.text, sizeof(exposure.text),
		    omitted < exposure.count ? " and %zu more" : "%zu unnamed",
		    omitted);
	return exposure;
}

/* Without NVIDIA's devices, no scan is needed to know that nothing is lost. */
static struct exposure
assume_exposure(void)
{
	if (access("/dev/nvidiactl", F_OK) != 0)
		return (struct exposure){ .count = 0 };
	return (struct exposure){ .count = 1, .digest = HASH_START,
		.text = "any container at risk (the scan for them failed)",
		.scan_failed = true };
}

struct exposure
exposure_find(const struct owner *owner)
{
	char script[PATH_MAX], text[LIST_BYTES];
	char *words[] = { script, (char *)"--scan", NULL };
	ssize_t length;
	int ends[2];
	pid_t pid;

	/* A user's instance of systemd controls no devices. */
	if (owner->kind != DROVER_REPAIR_UNIT || owner->of_user)
		return (struct exposure){ .count = 0 };
	if (!exposure_get_script(script) || pipe2(ends, O_CLOEXEC) != 0)
		return assume_exposure();
	pid = spawn_program(&(struct spawn_options){ .argv = words,
	    .dies_with_parent = true }, SPAWN_NULL, ends[1], SPAWN_NULL);
	close(ends[1]);
	length = file_read_all(ends[0], text, sizeof(text) - 1);
	close(ends[0]);
	if (spawn_wait(pid) != 0 || length < 0)
		return assume_exposure();
	text[length] = '\0';
	return exposure_parse(text);
}

/* A warning adds one of WARNINGS multiples of WARNING_STEP to the digest. */
static int64_t
get_warning_offset(const struct exposure *exposure)
{
	return (int64_t)(exposure->digest % WARNINGS + 1) * WARNING_STEP;
}

/* The operator may have protected the containers after reading the warning. */
bool
exposure_is_approved(const struct exposure *exposure, int64_t offer,
    int64_t approved)
{
	int64_t offset;

	if (offer <= 0 || approved <= 0)
		return false;
	offset = approved - offer;
	if (offset < 0)
		offset += MEASUREMENT_MAX;
	if (exposure->count > 0)
		return offset == get_warning_offset(exposure);
	return offset % WARNING_STEP == 0 && offset / WARNING_STEP <= WARNINGS;
}

/*
 * Write the most detailed warning that fits.  The last one fits beside the
 * longest list of settings.
 */
static void
format_warning(const struct exposure *exposure, char *text, size_t size)
{
	if (str_build(text, size, "(WARNING: this reloads systemd, which takes "
	    "the GPUs from %s%s; see drover-containers(7)) ",
	    exposure->scan_failed ? "" : exposure->count > 1 ?
	    "the containers " : "the container ", exposure->text) != 0 &&
	    str_build(text, size, "(WARNING: takes the GPUs from %s) ",
	    exposure->text) != 0)
		str_clip(text, size, "(containers lose their GPUs) ");
}

size_t
exposure_measure_warning(const struct exposure *exposure)
{
	char text[DIAGNOSIS_RESTORES_BYTES] = "";

	if (exposure->count > 0)
		format_warning(exposure, text, sizeof(text));
	return strlen(text);
}

/* The warning comes first, because the plan's reason may be cut. */
void
exposure_warn(const struct exposure *exposure, struct diagnosis *diagnosis)
{
	char settings[sizeof(diagnosis->restores)];

	if (exposure->count == 0 || !diagnosis->blames_settings)
		return;
	str_set(settings, sizeof(settings), diagnosis->restores);
	format_warning(exposure, diagnosis->restores,
	    sizeof(settings) - strlen(settings));
	str_add(diagnosis->restores, sizeof(settings), "%s", settings);
	diagnosis->offer = (diagnosis->offer - 1 +
	    get_warning_offset(exposure)) % MEASUREMENT_MAX + 1;
}

void
exposure_record(const char *state, const char *backend,
    const struct owner *owner)
{
	char directory[PLACE_BYTES];

	if (owner_open_directory(state, directory) == 0)
		owner_record_set_exposed(directory, backend,
		    exposure_find(owner).count > 0);
}
