/*
 * Stops the idle backends of this node, and starts them again when a router
 * reports requests that wait for them.  Wakes suspended nodes likewise; see
 * drover-sleep(7).  Like routing, this needs no leader, so it uses the
 * published rows and not the shared state.
 */
#include <ifaddrs.h>
#include <net/if.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <drover/rows.h>

#include "core/core.h"
#include "lib/str.h"
#include "lib/time_scale.h"
#include "lib/util.h"
#include "rules/absence.h"
#include "rules/plan.h"

/* Time for all routers to learn that a backend is asleep before it stops. */
#define CLOSING_MS	(policy_time(2000) + 1000)
#define STOPPING_MS	60000
#define MAC_BYTES	6
#define WAKE_PORT	9

/*
 * Return true if a hold or an unresolved fault concerns the backend, if a
 * placement needs it, or if it could not use its GPU after a new start.
 */
static bool
must_stay_awake(struct core *core, const char *backend)
{
	const struct drover_hold_row *hold;
	const struct drover_fault_row *fault;
	const struct drover_route_row *route;
	char target[TARGET_BYTES];
	bool stays = false;

	target_of_backend(target, core->name, backend);
	TABLE_IMAGE_EACH(hold, PUBLISHED(core, HOLD))
		stays |= hold->kind != DROVER_HOLD_KIND_SILENCE &&
		    target_is_held(hold->scope, core->name, target);
	TABLE_IMAGE_EACH(fault, PUBLISHED(core, FAULT))
		stays |= fault->ended == 0 &&
		    (strcmp(fault->target, target) == 0 ||
		    (strcmp(fault->node, core->name) == 0 &&
		    strcmp(fault->class, "gpu.driver") == 0));
	TABLE_IMAGE_EACH(route, PUBLISHED(core, ROUTE))
		stays |= route->wanted > 0 &&
		    strcmp(route->node, core->name) == 0 &&
		    strcmp(route->backend, backend) == 0;
	return stays;
}

/*
 * Return true if the backend has worked since the last sample.  A short request
 * that bypassed the router may show only as a new expiry time of its model.
 */
static bool
was_used(struct backend_entry *entry, const struct backend_status *status)
{
	int64_t expires_ns = entry->sleep.expires_ns;
	size_t i;

	entry->sleep.expires_ns = 0;
	for (i = 0; i < status->model_count; i++)
		entry->sleep.expires_ns = MAX(entry->sleep.expires_ns,
		    status->models[i].expires_ns);
	return entry->sleep.expires_ns > expires_ns ||
	    entry->traffic.ended > 0 ||
	    status->value[BACKEND_METRIC_in_flight] > 0 ||
	    status->value[BACKEND_METRIC_tokens] > 0;
}

/* Return the phase that follows from the latest sample. */
static enum sleep_phase
next_phase(struct core *core, const struct backend_entry *entry,
    const struct backend_status *status, int64_t idle_stop_ms, int64_t now_ms)
{
	const struct backend_sleep *sleep = &entry->sleep;
	bool up = status->state == DROVER_BACKEND_STATE_UP;
	bool down = status->state == DROVER_BACKEND_STATE_DOWN;
	bool awaited = sleep->phase != SLEEP_AWAKE && service_is_awaited(
	    PUBLISHED(core, QUEUE), core->name, status->name);
	int64_t lasted_ms = now_ms - sleep->since_ms;

	switch (sleep->phase) {
	case SLEEP_AWAKE:
		/* A core that has just started does not know the models. */
		if (idle_stop_ms > 0 && down &&
		    entry->state == DROVER_BACKEND_STATE_UNKNOWN)
			return SLEEP_STARTING;
		return idle_stop_ms > 0 && up &&
		    now_ms - sleep->used_ms >= idle_stop_ms &&
		    !must_stay_awake(core, status->name) ? SLEEP_CLOSING :
		    SLEEP_AWAKE;
	case SLEEP_CLOSING:
		if (!up || sleep->used_ms > sleep->since_ms || awaited)
			return SLEEP_AWAKE;
		return lasted_ms < CLOSING_MS ? SLEEP_CLOSING : SLEEP_STOPPING;
	case SLEEP_STOPPING:
		if (sleep->done && !up)
			return SLEEP_ASLEEP;
		return lasted_ms < STOPPING_MS ? SLEEP_STOPPING : SLEEP_AWAKE;
	case SLEEP_ASLEEP:
		if (up)
			return SLEEP_AWAKE;
		return idle_stop_ms == 0 || awaited ? SLEEP_STARTING :
		    SLEEP_ASLEEP;
	default:
		return up || (down && sleep->was_loading) ||
		    lasted_ms >= (int64_t)core->config->router.wake_time_ms ?
		    SLEEP_AWAKE : SLEEP_STARTING;
	}
}

/* Have the effector stop or start the backend, once it is connected. */
static void
send_task(struct core *core, struct backend_sleep *sleep, const char *backend)
{
	bool stops = sleep->phase == SLEEP_STOPPING;
	struct effector_message task = { .type = EFFECTOR_TASK,
		.timeout_ms = stops ? STOPPING_MS :
		    (int64_t)core->config->router.wake_time_ms };

	if (sleep->sent || !core->route.link.link.up ||
	    (!stops && sleep->phase != SLEEP_STARTING))
		return;
	str_copy(task.op, sizeof(task.op),
	    stops ? "backend.stop" : "backend.wake");
	str_copy(task.node, sizeof(task.node), core->name);
	target_of_backend(task.target, core->name, backend);
	str_copy(task.argument, sizeof(task.argument), backend);
	effector_link_send(&core->route.link, &task);
	sleep->sent = true;
}

static void
enter_phase(struct backend_sleep *sleep, enum sleep_phase phase, int64_t now_ms)
{
	*sleep = (struct backend_sleep){ .phase = phase, .since_ms = now_ms,
		.used_ms = now_ms, .expires_ns = sleep->expires_ns };
}

void
sleep_update_backend(void *context, struct backend_entry *entry,
    struct backend_status *status)
{
	struct core *core = context;
	struct backend_sleep *sleep = &entry->sleep;
	/* This clock stops while the machine is suspended. */
	int64_t now_ms = (int64_t)uv_now(&core->loop);
	size_t index = (size_t)(entry - core->backends.entries);
	bool used = was_used(entry, status) || sleep->phase == SLEEP_STARTING;
	enum sleep_phase phase;

	if (used)
		core->used_ms = core->sample.boottime_ns / NS_PER_MS;
	if (used || sleep->used_ms == 0 ||
	    status->state != DROVER_BACKEND_STATE_UP)
		sleep->used_ms = now_ms;
	phase = next_phase(core, entry, status,
	    index >= core->config->backend_count ? 0 :
	    (int64_t)core->config->backends[index].idle_stop_ms, now_ms);
	if (phase != sleep->phase)
		enter_phase(sleep, phase, now_ms);
	sleep->was_loading = status->state == DROVER_BACKEND_STATE_LOADING;
	send_task(core, sleep, status->name);
	if (phase == SLEEP_AWAKE)
		return;
	status->state = phase == SLEEP_STARTING ? DROVER_BACKEND_STATE_WAKING :
	    DROVER_BACKEND_STATE_ASLEEP;
	str_copy(status->message, sizeof(status->message),
	    phase == SLEEP_STARTING ? "starting on demand" :
	    "stopped while idle; the next request starts it");
}

void
sleep_task_done(void *context, const struct effector_message *result)
{
	struct core *core = context;
	struct backend_entry *entry = core->backends.entries;
	char object[80];
	size_t i;

	for (i = 0; i < core->backends.shown; i++, entry++) {
		if (!entry->sleep.sent || strcmp(result->argument,
		    core->backends.statuses[i].name) != 0)
			continue;
		entry->sleep.done = true;
		backend_watch_refresh(entry->watch, NULL);
		if (result->code == STEP_CODE_DONE)
			return;
		snprintf(object, sizeof(object), "backend/%.63s",
		    result->argument);
		event_emit(&core->sink, EVENT_SLEEP_FAILED, object,
		    "%s failed: %s", result->op, result->text);
		enter_phase(&entry->sleep, SLEEP_AWAKE,
		    (int64_t)uv_now(&core->loop));
	}
}

/* Broadcast a magic packet: six bytes 0xff, then the address 16 times. */
static void
send_wake_packet(const char *mac)
{
	struct sockaddr_in to, mask;
	unsigned char packet[17 * MAC_BYTES];
	struct ifaddrs *all = NULL, *one;
	int on = 1, fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	size_t i;

	for (i = 0; i < sizeof(packet); i++)
		packet[i] = i < MAC_BYTES ? 0xff :
		    (unsigned char)strtoul(mac + 3 * (i % MAC_BYTES), NULL, 16);
	(void)setsockopt(fd, SOL_SOCKET, SO_BROADCAST, &on, sizeof(on));
	(void)getifaddrs(&all);
	for (one = all; one != NULL; one = one->ifa_next) {
		if ((one->ifa_flags & IFF_BROADCAST) == 0 ||
		    one->ifa_addr == NULL ||
		    one->ifa_addr->sa_family != AF_INET)
			continue;
		memcpy(&to, one->ifa_addr, sizeof(to));
		memcpy(&mask, one->ifa_netmask, sizeof(mask));
		to.sin_addr.s_addr |= ~mask.sin_addr.s_addr;
		to.sin_port = htons(WAKE_PORT);
		(void)sendto(fd, packet, sizeof(packet), MSG_DONTWAIT,
		    (struct sockaddr *)&to, sizeof(to));
	}
	freeifaddrs(all);
	close(fd);
}

/* Return true if this node's router has clients, or a model is being copied. */
static bool
is_routing(struct core *core)
{
	const struct drover_transfer_row *transfer;
	const struct drover_queue_row *queue;
	bool busy = false;

	TABLE_IMAGE_EACH(queue, &core->local_rows[DROVER_TABLE_QUEUE])
		busy |= queue->waiting + queue->in_flight > 0 ||
		    queue->request_rate > 0;
	TABLE_IMAGE_EACH(transfer, PUBLISHED(core, TRANSFER))
		busy |= transfer->state == DROVER_TRANSFER_STATE_RUNNING;
	return busy;
}

void
sleep_update_nodes(struct core *core)
{
	int64_t limit_ms = (int64_t)core->config->node.idle_suspend_ms;
	int64_t now_ms = core->sample.boottime_ns / NS_PER_MS;
	const struct drover_node_row *node;
	size_t i;

	/* Every node sends, since only some may share the sleeper's network. */
	TABLE_IMAGE_EACH(node, PUBLISHED(core, NODE))
		if (node->state == DROVER_NODE_STATE_ASLEEP &&
		    str_has_prefix(node->state_reason, ABSENCE_ASLEEP) &&
		    service_is_awaited(PUBLISHED(core, QUEUE), node->name,
		    NULL))
			send_wake_packet(node->state_reason +
			    strlen(ABSENCE_ASLEEP));
	/* A gap between samples means that the machine has just resumed. */
	if (limit_ms == 0 || is_routing(core) || now_ms - core->checked_ms >
	    (int64_t)core->config->collect.interval_ms + CLOSING_MS)
		core->used_ms = now_ms;
	core->checked_ms = now_ms;
	core->idle = now_ms - core->used_ms > limit_ms;
	for (i = 0; core->idle && i < core->backends.shown; i++)
		core->idle = !must_stay_awake(core,
		    core->backends.statuses[i].name);
}
