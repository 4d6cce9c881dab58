/*
 * Returns a systemd service to its last working settings; see
 * drover-changes(7).  The values come from the effector's own record of the
 * unit, and never from the step, which only has a digest of those approved.
 */
#include <stdio.h>

#include "effector/builtin.h"
#include "effector/server/exposure.h"
#include "effector/server/unit.h"
#include "effector/settings/server_state.h"
#include "effector/settings/working_state.h"
#include "lib/buf.h"
#include "lib/clock.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "rules/plan.h"

#define ADVICE_BYTES	64

static json_t *
get_restored(const struct working_record *record)
{
	return json_object_get(record->object, "restored");
}

void
restore_refresh(struct working_record *record)
{
	struct owner owner = server_state_get_owner(get_restored(record));

	if (owner.kind == DROVER_REPAIR_UNIT && !unit_is_restored(&owner))
		(void)json_object_del(record->object, "restored");
}

/* List as many settings as leave room for the advice. */
static void
describe_restored(const json_t *restored, char *text, size_t size)
{
	struct buf out = { .text = text, .capacity = size - ADVICE_BYTES };
	const char *key, *value, *separator = ": ";
	size_t length;
	json_int_t plan = 0;
	json_t *entry;

	buf_text(&out, "restored settings override those of ");
	buf_text(&out, server_state_get_owner(restored).name);
	length = out.length;
	json_object_foreach(json_object_get(restored, "settings"), key, entry) {
		value = json_get_string(json_object_get(entry, "former"),
		    "value");
		buf_text(&out, separator);
		buf_text(&out, settings_name(key));
		buf_text(&out, value != NULL ? "=" : " unset");
		buf_text(&out, value != NULL ? value : "");
		separator = ", ";
		plan = json_get_integer(entry, "plan");
		if (!out.failed)
			length = out.length;
	}
	text[length] = '\0';
	str_add(text, size, "%s; correct the unit, or roll back plan %lld",
	    out.failed ? ", ..." : "", (long long)plan);
}

void
restore_review(struct working_record *record, int64_t edited_ms, char *text,
    size_t size)
{
	json_t *restored = get_restored(record);
	struct owner owner = server_state_get_owner(restored);

	text[0] = '\0';
	if (restored == NULL)
		return;
	/* A new quota takes effect without a start, which would check it. */
	if (edited_ms != 0 &&
	    edited_ms != json_get_integer(restored, "edited_ms") &&
	    unit_check_restored(&owner, false))
		(void)json_object_set_new(restored, "edited_ms",
		    json_integer(edited_ms));
	describe_restored(restored, text, size);
}

/* Read what the unit would start now.  The caller releases the result. */
static json_t *
read_definition(const struct config_backend_entry *backend,
    const struct owner *owner)
{
	json_t *state = json_object();

	server_definition_read(state, backend, owner);
	return state;
}

/* Return the name of an offered setting that has changed again, or NULL. */
static const char *
find_new_edit(json_t *settings, const json_t *state)
{
	const json_t *item;
	const char *key;
	json_t *entry;

	json_object_foreach(settings, key, entry) {
		item = json_object_get(json_object_get(state, STATE_QUOTAS),
		    key);
		if (item == NULL)
			item = json_object_get(json_object_get(state,
			    STATE_DEFINITION), key);
		if (!settings_are_equal(item, json_object_get(entry,
		    "present")))
			return settings_name(key);
	}
	return NULL;
}

/*
 * Make the drop-in match the record.  The record is saved first, so that no
 * drop-in is ever in force without being reported.
 */
static bool
write_drop_in(struct working_record *record, const struct owner *owner,
    bool reloads)
{
	struct restored_setting list[UNIT_RESTORED_MAX];
	const json_t *restored = get_restored(record);
	int error = working_record_save(record);
	size_t count = 0;
	const char *key;
	json_t *entry;

	if (error != 0)
		return builtin_report(false, "cannot record the restored "
		    "settings: %s", strerror(-error));
	json_object_foreach(json_object_get(restored, "settings"), key, entry)
		if (count < UNIT_RESTORED_MAX)
			list[count++] = (struct restored_setting){
			    .setting = settings_lookup(key),
			    .value = json_get_string(json_object_get(entry,
			    "former"), "value") };
	return unit_restore(owner, list, count,
	    json_get_flag(restored, "environment_files"), reloads);
}

/* Remove the settings that a plan has restored.  Returns their number. */
static size_t
forget_plan(json_t *restored, int64_t plan)
{
	json_t *settings = json_object_get(restored, "settings"), *entry;
	size_t count = json_object_size(settings);
	const char *key;
	void *next;

	json_object_foreach_safe(settings, next, key, entry)
		if (json_get_integer(entry, "plan") == plan)
			(void)json_object_del(settings, key);
	return count - json_object_size(settings);
}

static bool
has_restored(const struct working_record *record, int64_t plan)
{
	const char *key;
	json_t *entry;

	json_object_foreach(json_object_get(get_restored(record), "settings"),
	    key, entry)
		if (json_get_integer(entry, "plan") == plan)
			return true;
	return false;
}

/* Add the offered settings to those that earlier plans have restored. */
static void
accept_offer(struct working_record *record, json_t *offer, const json_t *state,
    int64_t plan)
{
	json_t *restored = server_state_set(record->object, "restored"), *entry;
	json_t *settings = json_object_get(offer, "settings");
	const char *key;

	if (!json_equal(json_object_get(restored, "owner"),
	    json_object_get(offer, "owner")))
		(void)json_object_clear(restored);
	(void)json_object_set(restored, "owner",
	    json_object_get(offer, "owner"));
	(void)json_object_set_new(restored, "environment_files",
	    json_boolean(json_get_flag(state, "environment_files")));
	json_object_foreach(settings, key, entry)
		(void)json_object_set_new(server_state_set(restored,
		    "settings"), key, json_pack("{s:O*, s:I}", "former",
		    json_object_get(entry, "former"), "plan",
		    (json_int_t)plan));
}

/* Returns false after printing the reason. */
static bool
restore_offer(struct working_record *record, const struct step_context *asked,
    const struct config_backend_entry *backend, int64_t digest)
{
	json_t *offer = json_object_get(record->object, "offer"), *state;
	struct owner owner = server_state_get_owner(offer);
	struct owner_search search;
	struct exposure exposure = exposure_find(&owner);
	/* The digest also covers the plan's warning about containers. */
	bool is_approved = digest != 0 && exposure_is_approved(&exposure,
	    json_get_integer(offer, "digest"), digest);
	const char *edited;

	if (owner.kind != DROVER_REPAIR_UNIT)
		return builtin_report(false, "no setting that drover can "
		    "restore has changed since %s last served", backend->name);
	if (exposure.count > 0 && !is_approved)
		return builtin_report(false, "reloading systemd would take the "
		    "GPUs from %s, and the plan did not say so; see "
		    "drover-containers(7)", exposure.text);
	if (!is_approved)
		return builtin_report(false, "the settings to restore %s "
		    "changed since the plan was proposed", digest != 0 ?
		    "have" : "may have");
	if (!owner_find(&search, asked->state_directory, backend) ||
	    search.owner.kind != owner.kind ||
	    search.owner.user != owner.user ||
	    strcmp(search.owner.name, owner.name) != 0)
		return builtin_report(false, "%s no longer runs %s", owner.name,
		    backend->name);
	/* The drop-in would mask an edit that systemd has not yet loaded. */
	if (unit_needs_reload(&owner) && !unit_reload_files(&owner))
		return builtin_report(false, "systemctl daemon-reload failed");
	state = read_definition(backend, &owner);
	edited = find_new_edit(json_object_get(offer, "settings"), state);
	if (edited == NULL)
		accept_offer(record, offer, state, asked->plan);
	json_decref(state);
	if (edited != NULL)
		return builtin_report(false, "%s has been edited again; "
		    "restart %s to apply the edit", edited, owner.name);
	return write_drop_in(record, &owner, true);
}

/* Returns NULL after printing the reason. */
static const struct config_backend_entry *
open_record(struct working_record *record, const struct step_context *asked)
{
	const struct config_backend_entry *backend = builtin_backend(asked);
	int error;

	if (backend == NULL)
		return NULL;
	error = working_record_open(record, asked->state_directory,
	    backend->name);
	if (error != 0) {
		(void)builtin_report(0, "cannot open the record of %s in %s: "
		    "%s", backend->name, asked->state_directory,
		    strerror(-error));
		return NULL;
	}
	restore_refresh(record);
	return backend;
}

int
settings_restore(const struct step_context *asked)
{
	struct working_record record;
	const struct config_backend_entry *backend = open_record(&record,
	    asked);
	struct owner owner;
	bool done;

	if (backend == NULL)
		return STEP_CODE_REFUSED;
	owner = server_state_get_owner(get_restored(&record));
	/* A repeated step finds its own values in the unit. */
	done = has_restored(&record, asked->plan) ?
	    write_drop_in(&record, &owner, exposure_find(&owner).count == 0) :
	    restore_offer(&record, asked, backend, asked->number);
	working_record_close(&record);
	return done ? backend_restart(asked) : STEP_CODE_REFUSED;
}

int
settings_undo(const struct step_context *asked)
{
	struct working_record record;
	struct unit_status status;
	struct exposure exposure;
	struct owner owner;
	json_t *before;
	size_t count;
	bool done;

	if (open_record(&record, asked) == NULL)
		return STEP_CODE_REFUSED;
	owner = server_state_get_owner(get_restored(&record));
	before = json_deep_copy(get_restored(&record));
	count = forget_plan(get_restored(&record), asked->plan);
	/* No approval covers the harm that this reload might do. */
	exposure = exposure_find(&owner);
	done = count == 0 ||
	    write_drop_in(&record, &owner, exposure.count == 0);
	if (!done)
		(void)json_object_set(record.object, "restored", before);
	json_decref(before);
	restore_refresh(&record);
	working_record_close(&record);
	if (!done)
		return STEP_CODE_NOT_NOW;
	if (count == 0)
		return builtin_report(STEP_CODE_DONE,
		    "no setting of this plan is in force");
	if (exposure.count > 0)
		return builtin_report(STEP_CODE_DONE, "%s may keep the "
		    "restored settings until systemd is reloaded, which would "
		    "take the GPUs from %s; see drover-containers(7)",
		    owner.name, exposure.text);
	/* The unit's own settings are expected to fail, so do not test them. */
	if (unit_read(&status, &owner) &&
	    status.state != DROVER_OWNER_STATE_STOPPED)
		(void)unit_restart(&owner);
	return builtin_report(STEP_CODE_DONE, "%s has its own settings again",
	    owner.name);
}
