/*
 * Applies tuned values to a unit through drop-in files, which
 * packaging/remove-drop-ins deletes when drover is uninstalled.
 */
#include "effector/unit.h"

#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "effector/builtin.h"
#include "lib/str.h"

/* systemd applies these in order of name, and so after override.conf. */
#define KEPT_FILE	"zz-drover-kept.conf"
#define TRIAL_FILE	"zz-drover-trial.conf"
#define TEXT_BYTES	512

static void
add_variable(char text[TEXT_BYTES], const char *name, const char *value)
{
	size_t length = strlen(text);

	snprintf(text + length, TEXT_BYTES - length, "%sEnvironment=%s=%s\n",
	    length > 0 ? "" : "# Written by drover; see drover-tuning(7).\n"
	    "[Service]\n", name, value);
}

static void
format_values(char text[TEXT_BYTES], const struct knob_values *values,
    const char *variables)
{
	enum knob_number knob;

	text[0] = '\0';
	for (knob = 0; knob < KNOBS; knob++)
		if (values->of[knob][0] != '\0' &&
		    knobs[knob].variable[0] != '\0')
			add_variable(text, knobs[knob].variable,
			    values->of[knob]);
	if (knob_compare(KNOB_KV, values->of[KNOB_KV],
	    knobs[KNOB_KV].default_value) != 0 &&
	    strstr(variables, KNOB_FLASH_VARIABLE "=0") == NULL &&
	    strcasestr(variables, KNOB_FLASH_VARIABLE "=f") == NULL)
		add_variable(text, KNOB_FLASH_VARIABLE, "1");
}

static void
get_directory(char path[PATH_MAX], const struct owner *owner, bool lasting)
{
	const struct passwd *user;
	char base[1024];

	if (!owner->of_user)
		str_copy(base, sizeof(base), lasting ? "/etc" : "/run");
	else if (!lasting)
		snprintf(base, sizeof(base), "/run/user/%u", owner->user);
	else {
		user = getpwuid(owner->user);
		snprintf(base, sizeof(base), "%.1000s/.config",
		    user != NULL ? user->pw_dir : "/nonexistent");
	}
	snprintf(path, PATH_MAX, "%s/systemd/%s/%s%s.d", base,
	    owner->of_user ? "user" : "system", owner->name,
	    str_has_suffix(owner->name, ".service") ? "" : ".service");
}

/*
 * Write a file, or remove it if the text is empty.  droverd's sandbox makes
 * these directories read-only, so the unit's systemd instance runs the
 * commands.  It reduces "$$" to "$".
 */
static bool
update_file(const struct owner *owner, bool lasting, const char *text,
    bool *changed)
{
	static const char write_script[] = "mkdir -p \"$$1\" && cd \"$$1\" && "
	    "printf %s \"$$3\" >\"$$2+\" && sync \"$$2+\" && "
	    "mv \"$$2+\" \"$$2\"";
	static const char remove_script[] = "rm -f \"$$1/$$2\" && "
	    "rmdir --ignore-fail-on-non-empty \"$$1\"";
	const char *file = lasting ? KEPT_FILE : TRIAL_FILE;
	char directory[PATH_MAX], path[PATH_MAX + 32];
	struct stat status;

	get_directory(directory, owner, lasting);
	snprintf(path, sizeof(path), "%s/%s", directory, file);
	if (text[0] == '\0' && lstat(path, &status) != 0)
		return true;
	*changed = true;
	if (unit_run_tool(owner, (const char *[]){ "systemd-run", "--quiet",
	    "--collect", "--service-type=oneshot",
	    "--description=drover: update tuned values", "/bin/sh", "-c",
	    text[0] != '\0' ? write_script : remove_script, "sh", directory,
	    file, text, NULL }, NULL, 0) == 0)
		return true;
	return builtin_report(false, "cannot update %s; see the journal", path);
}

bool
unit_can_store_values(const struct owner *owner)
{
	struct statvfs status;

	/* Check systemd's view, because our own /etc is always read-only. */
	return owner->of_user ||
	    statvfs("/proc/1/root/etc/systemd/system", &status) != 0 ||
	    (status.f_flag & ST_RDONLY) == 0;
}

bool
unit_set_values(const struct owner *owner, const struct knob_values *kept,
    const struct knob_values *trial, const char *variables)
{
	char text[TEXT_BYTES];
	bool changed = false, done;

	format_values(text, kept, variables);
	done = update_file(owner, true, text, &changed);
	format_values(text, trial, variables);
	if (!update_file(owner, false, text, &changed))
		done = false;
	if (changed && unit_run_tool(owner, (const char *[]){ "systemctl",
	    "daemon-reload", NULL }, NULL, 0) != 0)
		return false;
	return done;
}
