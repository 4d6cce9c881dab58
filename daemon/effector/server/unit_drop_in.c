/*
 * Applies tuned and restored values to a unit through drop-in files, which
 * packaging/remove-drop-ins deletes when drover is uninstalled.
 */
#include "effector/server/unit.h"

#include <limits.h>
#include <pwd.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/stat.h>
#include <sys/statvfs.h>

#include "effector/builtin.h"
#include "effector/server/exposure.h"
#include "lib/file.h"
#include "lib/str.h"

/* systemd applies these in order of name, and so after override.conf. */
#define KEPT_FILE	"zz-drover-kept.conf"
#define TRIAL_FILE	"zz-drover-trial.conf"
#define TEXT_BYTES	512
#define NAME_BYTES	160

#define RESTORE_BYTES	4096
#define RESTORE_HEADER	"# Written by drover; see drover-changes(7).\n"
#define UNIT_CHARACTERS	"abcdefghijklmnopqrstuvwxyz" \
	"ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.:@"

static void
add_variable(char text[TEXT_BYTES], const char *name, const char *value)
{
	char before[TEXT_BYTES];

	str_set(before, sizeof(before), text[0] != '\0' ? text :
	    "# Written by drover; see drover-tuning(7).\n[Service]\n");
	str_setf(text, TEXT_BYTES, "%sEnvironment=%s=%s\n", before, name,
	    value);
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

/* Write the path of a unit's drop-in directory, relative to the unit files. */
static void
get_drop_in_name(char name[NAME_BYTES], const struct owner *owner)
{
	str_setf(name, NAME_BYTES, "%s%s.d", owner->name,
	    str_has_suffix(owner->name, ".service") ? "" : ".service");
}

/* Write the directory of the unit files or, with "drop_in", of the drop-ins. */
static void
get_directory(char path[PATH_MAX], const struct owner *owner, bool lasting,
    bool drop_in)
{
	char base[1024], name[NAME_BYTES];
	const struct passwd *user;

	if (!owner->of_user)
		str_set(base, sizeof(base), lasting ? "/etc" : "/run");
	else if (!lasting)
		str_setf(base, sizeof(base), "/run/user/%u", owner->user);
	else {
		user = getpwuid(owner->user);
		if (user == NULL || str_build(base, sizeof(base), "%s/.config",
		    user->pw_dir) != 0)
			str_set(base, sizeof(base), "/nonexistent/.config");
	}
	get_drop_in_name(name, owner);
	str_setf(path, PATH_MAX, "%s/systemd/%s%s%s", base,
	    owner->of_user ? "user" : "system", drop_in ? "/" : "",
	    drop_in ? name : "");
}

static bool
file_exists(const char *directory, const char *file)
{
	char path[PATH_MAX + NAME_BYTES];
	struct stat status;

	str_setf(path, sizeof(path), "%s/%s", directory, file);
	return lstat(path, &status) == 0;
}

/*
 * Write a file, or remove it if the text is empty.  droverd's sandbox makes
 * these directories read-only, so the unit's systemd instance runs the
 * commands.  It reduces "$$" to "$".
 */
static bool
update_file(const struct owner *owner, const char *directory, const char *file,
    const char *text)
{
	static const char write_script[] = "mkdir -p \"$$1\" && cd \"$$1\" && "
	    "printf %s \"$$3\" >\"$$2+\" && sync \"$$2+\" && "
	    "mv \"$$2+\" \"$$2\"";
	static const char remove_script[] = "rm -f \"$$1/$$2\" && "
	    "case $$1 in *.d) rmdir --ignore-fail-on-non-empty \"$$1\"; esac";

	if (text[0] == '\0' && !file_exists(directory, file))
		return true;
	if (unit_run_tool(owner, (const char *[]){ "systemd-run", "--quiet",
	    "--collect", "--service-type=oneshot",
	    "--description=drover: update a drop-in file", "/bin/sh", "-c",
	    text[0] != '\0' ? write_script : remove_script, "sh", directory,
	    file, text, NULL }, NULL, 0) == 0)
		return true;
	return builtin_report(false, "cannot update %s/%s; see the journal",
	    directory, file);
}

static const char *
get_values_file(bool lasting)
{
	return lasting ? KEPT_FILE : TRIAL_FILE;
}

/* Root does not read a user's file, which thus never counts as current. */
static bool
has_values(const struct owner *owner, bool lasting, const char *text)
{
	char directory[PATH_MAX], path[PATH_MAX + NAME_BYTES];
	char present[TEXT_BYTES + 1] = "";

	get_directory(directory, owner, lasting, true);
	if (text[0] == '\0')
		return !file_exists(directory, get_values_file(lasting));
	str_setf(path, sizeof(path), "%s/%s", directory,
	    get_values_file(lasting));
	if (!owner->of_user)
		(void)file_read_text(path, 0, present, sizeof(present));
	return strcmp(present, text) == 0;
}

static bool
update_values(const struct owner *owner, bool lasting, const char *text)
{
	char directory[PATH_MAX];

	get_directory(directory, owner, lasting, true);
	return has_values(owner, lasting, text) ||
	    update_file(owner, directory, get_values_file(lasting), text);
}

bool
unit_needs_reload(const struct owner *owner)
{
	char output[64];

	(void)unit_run_tool(owner, (const char *[]){ "systemctl", "show",
	    "--property=NeedDaemonReload", "--", owner->name, NULL }, output,
	    sizeof(output));
	return !str_has_prefix(output, "NeedDaemonReload=no");
}

bool
unit_reload_files(const struct owner *owner)
{
	struct exposure lost = exposure_find(owner);

	if (unit_run_tool(owner, (const char *[]){ "systemctl",
	    "daemon-reload", NULL }, NULL, 0) != 0)
		return false;
	if (lost.count > 0)
		builtin_warn("reloading systemd took the GPUs from %s (%s%s; "
		    "see drover-containers(7)); ", lost.text,
		    lost.cure[0] != '\0' ? "run " : "a restart cures that",
		    lost.cure);
	return true;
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
    const struct knob_values *trial, const char *variables,
    enum unit_urgency urgency)
{
	char kept_text[TEXT_BYTES], trial_text[TEXT_BYTES];
	struct exposure exposure = { .count = 0 };
	bool done;

	format_values(kept_text, kept, variables);
	format_values(trial_text, trial, variables);
	if (has_values(owner, true, kept_text) &&
	    has_values(owner, false, trial_text)) {
		/* An earlier attempt may have ended before its reload. */
		if ((kept_text[0] == '\0' && trial_text[0] == '\0') ||
		    !unit_needs_reload(owner))
			return true;
		return exposure_find(owner).count > 0 ?
		    trial_text[0] == '\0' : unit_reload_files(owner);
	}
	if (urgency != UNIT_REQUIRED)
		exposure = exposure_find(owner);
	if (exposure.count > 0 && urgency == UNIT_OPTIONAL)
		return builtin_report(false, "cannot change %s: reloading "
		    "systemd would take the GPUs from %s; see "
		    "drover-containers(7)", owner->name, exposure.text);
	done = update_values(owner, true, kept_text);
	if (!update_values(owner, false, trial_text))
		done = false;
	return (exposure.count > 0 || unit_reload_files(owner)) && done;
}

/*
 * A drop-in cannot yield to a later edit by itself.  Its unit therefore waits
 * at each start for a check, which removes the drop-in if a line that mentions
 * one of its settings has changed.  The check is a separate unit, because
 * ExecStartPre would run it with the server's environment.  It runs unattended,
 * so it postpones a reload that would take the GPUs from a container.
 */
static const char check_script[] =
    "base=$${0%.sh}\n"
    "text=$$(systemctl $$scope cat -- \"$$unit\") || exit 0\n"
    "sum=$$({\n"
    "\tprintf '%s\\n' \"$$text\"\n"
    "\tsystemctl $$scope show --value -p EnvironmentFiles -- \"$$unit\" |\n"
    "\t    sed 's/ (ignore_errors=.*//' | {\n"
    "\t\tIFS=\n"
    "\t\twhile read -r pattern; do grep -h '' $$pattern </dev/null; done\n"
    "\t}\n"
    "} 2>/dev/null | grep -wE \"$$names\" | sha256sum)\n"
    "[ -s \"$$base.sum\" ] || echo \"$$sum\" >\"$$base.sum\" || exit\n"
    "[ \"$$sum\" != \"$$(cat \"$$base.sum\")\" ] || exit 0\n"
    "echo \"$$unit was edited; removing its restored settings\"\n"
    "rm -f \"$$base\".* \"$${base%/*/*}/$$check\"\n"
    "rmdir --ignore-fail-on-non-empty \"$${base%/*}\"\n"
    "[ -x \"$$reload\" ] || exec systemctl $$scope daemon-reload\n"
    "\"$$reload\" \"$$unit\" || [ $$? -eq 75 ]\n";

/* The contents of the files.  An empty text removes its file. */
struct restore_texts {
	char	drop_in[RESTORE_BYTES];
	char	environment[RESTORE_BYTES];
	char	script[RESTORE_BYTES];
	char	check[RESTORE_BYTES];
	bool	too_long;
};

#define APPEND_TEXT(texts, file, ...)					\
	((texts)->too_long |= str_extend((texts)->file, RESTORE_BYTES,	\
	    __VA_ARGS__) != 0)

/* The name must not be that of a template's instance. */
static void
get_check_name(char name[NAME_BYTES], const struct owner *owner)
{
	char *at;

	str_setf(name, NAME_BYTES, "drover-restore-%s%s", owner->name,
	    str_has_suffix(owner->name, ".service") ? "" : ".service");
	while ((at = strchr(name, '@')) != NULL)
		*at = '_';
}

bool
unit_may_restore(const struct restored_setting *restored)
{
	const struct server_setting *setting = restored->setting;

	if (setting == NULL || !setting->restored)
		return false;
	return restored->value == NULL ? setting->kind == SETTING_VARIABLE :
	    settings_has_form(restored->value, setting->form);
}

static void
format_setting(struct restore_texts *texts,
    const struct restored_setting *restored)
{
	const char *name = restored->setting->name, *value = restored->value;

	if (value == NULL)
		APPEND_TEXT(texts, drop_in, "UnsetEnvironment=%s\n", name);
	else if (restored->setting->kind == SETTING_VARIABLE) {
		APPEND_TEXT(texts, drop_in, "Environment=%s=%s\n", name, value);
		APPEND_TEXT(texts, environment, "%s=%s\n", name, value);
	} else if (strcmp(name, "CPUQuota") == 0 &&
	    strcmp(value, "infinity") == 0)
		APPEND_TEXT(texts, drop_in, "%s=\n", name);
	else
		APPEND_TEXT(texts, drop_in, "%s=%s\n", name, value);
}

static void
format_restore(struct restore_texts *texts, const struct owner *owner,
    const struct restored_setting *list, size_t count, bool environment_files)
{
	const char *scope = owner->of_user ? "user" : "system";
	char check[NAME_BYTES], drop_in[NAME_BYTES], base[2 * NAME_BYTES];
	char reload[PATH_MAX];
	size_t i;

	if (owner->of_user || !exposure_get_script(reload) ||
	    strpbrk(reload, "'$") != NULL)
		reload[0] = '\0';
	get_check_name(check, owner);
	get_drop_in_name(drop_in, owner);
	/* systemd expands %E and %t to the roots that get_directory() uses. */
	str_setf(base, sizeof(base), "%s/systemd/%s/%s/" RESTORE_FILES,
	    unit_can_store_values(owner) ? "%E" : "%t", scope, drop_in);

	APPEND_TEXT(texts, drop_in, RESTORE_HEADER
	    "# It is removed when you edit one of these settings elsewhere.\n"
	    "[Unit]\nWants=%s\nAfter=%s\n[Service]\n", check, check);
	for (i = 0; i < count; i++)
		format_setting(texts, &list[i]);
	/* Only a later environment file can override an environment file. */
	if (environment_files && texts->environment[0] != '\0')
		APPEND_TEXT(texts, drop_in, "EnvironmentFile=-%s.env\n", base);
	else
		texts->environment[0] = '\0';

	APPEND_TEXT(texts, script, RESTORE_HEADER
	    "reload='%s'\nscope=--%s\nunit=%s\ncheck=%s\nnames='", reload,
	    scope, owner->name, check);
	for (i = 0; i < count; i++)
		APPEND_TEXT(texts, script, "%s%s", i > 0 ? "|" : "",
		    list[i].setting->name);
	APPEND_TEXT(texts, script, "'\n%s", check_script);

	APPEND_TEXT(texts, check, RESTORE_HEADER
	    "[Unit]\nDescription=drover: check %s for edits\n"
	    "DefaultDependencies=no\nAfter=local-fs.target\n"
	    "StartLimitIntervalSec=0\n"
	    "[Service]\nType=oneshot\nTimeoutStartSec=30\n"
	    "ExecStart=/bin/sh %s.sh\n", owner->name, base);
}

/* The drop-in exists only while the other files do. */
static bool
write_restore(const struct restore_texts *texts, const struct owner *owner)
{
	char units[PATH_MAX], drop_ins[PATH_MAX], check[NAME_BYTES];
	bool lasting = unit_can_store_values(owner);

	get_directory(units, owner, lasting, false);
	get_directory(drop_ins, owner, lasting, true);
	get_check_name(check, owner);
	return update_file(owner, drop_ins, RESTORE_FILES ".conf", "") &&
	    update_file(owner, drop_ins, RESTORE_FILES ".sum", "") &&
	    update_file(owner, drop_ins, RESTORE_FILES ".env",
	    texts->environment) &&
	    update_file(owner, drop_ins, RESTORE_FILES ".sh", texts->script) &&
	    update_file(owner, units, check, texts->check) &&
	    update_file(owner, drop_ins, RESTORE_FILES ".conf", texts->drop_in);
}

bool
unit_restore(const struct owner *owner, const struct restored_setting *list,
    size_t count, bool environment_files, bool reloads)
{
	struct restore_texts texts = { .drop_in = "" };

	if (owner->name[strspn(owner->name, UNIT_CHARACTERS)] != '\0')
		return builtin_report(false, "cannot restore the settings of a "
		    "unit whose name contains an escape");
	for (size_t i = 0; i < count; i++)
		if (!unit_may_restore(&list[i]))
			return builtin_report(false, "the record of %s has a "
			    "setting that cannot be restored", owner->name);
	if (count > 0)
		format_restore(&texts, owner, list, count, environment_files);
	if (texts.too_long)
		return builtin_report(false, "cannot restore the settings of "
		    "%s: they exceed %d bytes", owner->name, RESTORE_BYTES - 1);
	if (!write_restore(&texts, owner))
		return false;
	if (reloads && !unit_reload_files(owner))
		return builtin_report(false, "systemctl daemon-reload failed");
	/* The first run of the check stores the checksum. */
	if (count > 0 && !unit_check_restored(owner, true))
		return builtin_report(false, "cannot watch %s for edits; see "
		    "the journal", owner->name);
	return true;
}

bool
unit_is_restored(const struct owner *owner)
{
	char directory[PATH_MAX];

	get_directory(directory, owner, unit_can_store_values(owner), true);
	return file_exists(directory, RESTORE_FILES ".conf");
}

bool
unit_check_restored(const struct owner *owner, bool wait)
{
	char check[NAME_BYTES], output[64];

	get_check_name(check, owner);
	return unit_run_tool(owner, (const char *[]){ "systemctl", "start",
	    wait ? "--quiet" : "--no-block", "--", check, NULL }, output,
	    sizeof(output)) == 0;
}
