#include "core/control/log_outage.h"

#include <stdlib.h>

#include "core/faults/faults_parts.h"
#include "core/faults/local_faults.h"
#include "core/heal/policies.h"
#include "core/machine/self_check.h"
#include "core/notify/notify.h"
#include "effector/owner_record.h"
#include "lib/clock.h"
#include "lib/str.h"
#include "rules/fault_group.h"

static const struct drover_node_row *
find_own_row(const struct core_services *core)
{
	const struct drover_node_row *row;

	TABLE_IMAGE_EACH(row, CORE_TABLE(core, NODE))
		if (row->here)
			return row;
	return NULL;
}

static const struct drover_backend_row *
find_backend(const struct core_services *core, const char *wanted)
{
	const struct drover_backend_row *row;
	char target[TARGET_BYTES];

	TABLE_IMAGE_EACH(row, &core->local_rows[DROVER_TABLE_BACKEND]) {
		target_of_backend(target, row->node, row->name);
		if (strcmp(target, wanted) == 0)
			return row;
	}
	return NULL;
}

/* Return the configured or discovered owner, as far as it is known. */
static struct owner
find_owner(const struct core_services *core, const char *backend)
{
	const struct config_backend_entry *entry = core->config->backends;
	const struct drover_node_row *node = find_own_row(core);
	struct owner_record record;
	char directory[PATH_MAX];

	str_setf(directory, sizeof(directory), "%s/" OWNER_DIRECTORY,
	    core->options->state_directory);
	(void)owner_record_read(&record, directory, backend);
	if (record.owner.name[0] == '\0' && node != NULL)
		repair_find_launcher(node->launchers, backend,
		    record.owner.name, sizeof(record.owner.name));
	for (size_t i = 0; i < core->config->backend_count; i++, entry++)
		if (strcmp(entry->name, backend) == 0 &&
		    strstr(entry->container_socket, "podman") != NULL)
			record.owner.podman = true;
	return record.owner;
}

static void
add_restart(const struct core_services *core,
    const struct drover_backend_row *backend, char *note, size_t size)
{
	struct owner owner = find_owner(core, backend->name);
	unsigned int repair = owner.name[0] != '\0' ? backend->repair :
	    DROVER_REPAIR_UNKNOWN;

	str_add(note, size, "; on %s, ", core->name);
	if (owner.of_user)
		str_add(note, size, "as user %u, ", owner.user);
	if (repair == DROVER_REPAIR_UNIT)
		str_add(note, size, "run \"%s restart %s\"", owner.of_user ?
		    "systemctl --user" : "sudo systemctl", owner.name);
	else if (repair == DROVER_REPAIR_CONTAINER)
		str_add(note, size, "run \"%s%s restart %s\"",
		    owner.of_user ? "" : "sudo ",
		    owner.podman ? "podman" : "docker", owner.name);
	else if (repair == DROVER_REPAIR_COMMAND)
		str_add(note, size, "stop the server and run its command from "
		    "drover.conf, \"%s\"", owner.name);
	else
		str_add(note, size, "restart the server by hand");
}

static bool
could_restart_help(const struct finding_standing *finding)
{
	return !finding->diagnosis.restart_is_useless &&
	    (finding->class == FAULT_BACKEND_CRASH ||
	    finding->class == FAULT_BACKEND_STUCK ||
	    finding->class == FAULT_BACKEND_BADOUTPUT ||
	    finding->class == FAULT_MODEL_FAILING ||
	    finding->class == FAULT_REQUESTS_FAILING);
}

/* The other faults have their diagnosis, or the usual action of their class. */
static void
advise_repair(void *context, const struct finding_standing *finding,
    char note[LOCAL_FAULTS_NOTE_BYTES])
{
	const struct healing *healing = context;
	const struct core_services *core = healing->core;
	const struct drover_backend_row *backend = find_backend(core,
	    finding->diagnosis.server[0] != '\0' ? finding->diagnosis.server :
	    finding->place.object);
	bool restarts = backend != NULL && !backend->hosted &&
	    could_restart_help(finding);

	if (!restarts &&
	    fault_group_family(finding->class) != FAULT_FAMILY_SERVER)
		return;
	str_clip(note, LOCAL_FAULTS_NOTE_BYTES,
	    core->shared->starved ? "the disk is full" :
	    notify_get_loss(healing->notify)->is_local ?
	    "drover cannot save its state" : healing->local->input.has_leader ?
	    "the leader's disk is full" : "there is no leader");
	if (restarts)
		add_restart(core, backend, note, LOCAL_FAULTS_NOTE_BYTES);
}

void
log_outage_start(struct healing *healing)
{
	const struct core_services *core = healing->core;
	struct local_faults *local = malloc(sizeof(*local));

	if (local == NULL)
		return;
	*local = (struct local_faults){ .node = core->name,
		.place = { core->options->state_directory,
		    core->options->runtime_directory },
		.reconciler = healing->reconciler,
		.findings = &core->faults->findings,
		.published = CORE_TABLE(core, FAULT),
		.holds = CORE_TABLE(core, HOLD),
		.advise = advise_repair, .context = healing };
	local_faults_load(local);
	healing->healer.local = healing->local = local;
}

/* The only voter reports its own full disk through self_check.c. */
static bool
is_leader_full(const struct core_services *core)
{
	const struct drover_member_row *row;
	bool is_full = false;

	if (shared_leads(core->shared) && !core->shared->others)
		return false;
	TABLE_IMAGE_EACH(row, CORE_TABLE(core, MEMBER))
		if (strcmp(row->name, core->cluster->leader) == 0)
			is_full = row->disk_full;
	return is_full;
}

void
log_outage_detect(struct healing *healing)
{
	const struct core_services *core = healing->core;
	const struct notify_nobody *loss = notify_get_loss(healing->notify);
	const struct drover_node_row *node = find_own_row(core);
	struct local_faults_input input = { .lost_ms = loss->since_ms,
		.boot_ms = core->sample->boottime_ns / NS_PER_MS,
		.wall_ms = core->sample->wall_ns / NS_PER_MS,
		.has_leader = loss->led || shared_leads(core->shared),
		.state = shared_current(core->shared),
		.is_drained = node != NULL && node->drain != DRAIN_NONE &&
		    node->drain != DRAIN_WAITING };
	int64_t lost_ms = healing->local->input.lost_ms;
	struct row_fault outage;

	/* The rows and diagnoses of the last update are published by now. */
	notify_poll_local(healing->notify);
	if (input.lost_ms == 0 && is_leader_full(core))
		input.lost_ms = lost_ms != 0 ? lost_ms : input.wall_ms;
	if (self_check_local_fault(core->self_check, &outage)) {
		if (outage.class == FAULT_QUORUM_LOST)
			quorum_describe_missing(core->cluster, outage.text);
		input.outage = &outage;
	}
	healing->local->sink = core->shared->applied_sink;
	local_faults_update(healing->local, &input);
	notify_send_past(healing->notify);
}

void
log_outage_free(struct healing *healing)
{
	if (healing->local != NULL)
		local_faults_free(healing->local);
	free(healing->local);
}
