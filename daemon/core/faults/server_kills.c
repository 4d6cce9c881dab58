#include "core/faults/server_kills.h"

#include <string.h>

#include "collect/prompt_cache.h"
#include "config/backend_kind.h"
#include "lib/str.h"
#include "text/value.h"

/* The node's counter can show a kill this long after the server's restart. */
#define LAG_MS		3000
/* A program or a cache is named if it has this share of the memory. */
#define NAMED_SHARE	0.1

#define SIZE(bytes)							\
	value_format_real((char[16]){ "" }, 16, bytes, UNIT_bytes, STYLE_LONG)

static enum kill_evidence
weigh_kill(const struct server_kills *kills, const struct kills_sample *sample,
    const struct memory_group *before)
{
	const struct backend_status *status = sample->status;
	bool has_own_group = !before->is_ours && (sample->work->contained ||
	    status->owner_kind == DROVER_REPAIR_UNIT ||
	    status->owner_kind == DROVER_REPAIR_CONTAINER);

	/* A runner can start and be killed between two samples. */
	if (kills->group.kills > before->kills)
		return has_own_group &&
		    backend_traits(status->kind)->has_engines ?
		    KILL_IN_SERVER : KILL_IN_GROUP;
	/* A restart replaces the group, and with it the counters. */
	if (kills->group.kills == before->kills &&
	    kills->group.inode == before->inode &&
	    sample->now_ms - kills->replaced_ms > LAG_MS)
		return before->is_ours ? KILL_UNKNOWN : KILL_ELSEWHERE;
	return sample->has_stalled || kills->limit_bytes < sample->total_bytes ?
	    KILL_PLAUSIBLE : KILL_UNKNOWN;
}

static void
find_rival(struct server_kills *kills, const struct kills_sample *sample)
{
	const struct consumer *one = sample->consumers->list;

	for (size_t i = 0; i < sample->consumers->count; i++, one++)
		if (one->bytes > kills->rival.bytes &&
		    one->bytes >= NAMED_SHARE * sample->total_bytes &&
		    !(one->is_backend &&
		    strcmp(one->name, sample->status->name) == 0))
			kills->rival = *one;
}

static void
record_kill(struct server_kills *kills, const struct kills_sample *sample)
{
	const struct memory_group before = kills->group;
	enum kill_evidence evidence;

	process_limits_read_group(&kills->group);
	evidence = weigh_kill(kills, sample, &before);
	exit_history_add_kill(&kills->history, evidence, sample->now_ms);
	if (kills->history.oom_ms != sample->now_ms)
		return;
	kills->rival.bytes = 0;
	/* A machine also stalls while it merely drops its page cache. */
	if (kills->limit_bytes < sample->total_bytes &&
	    (kills->group.exhaustions > before.exhaustions ||
	    (evidence >= KILL_PLAUSIBLE &&
	    !(sample->has_stalled && sample->was_full)))) {
		str_fmt(kills->shortage, sizeof(kills->shortage),
		    "at a memory limit of %s", SIZE(kills->limit_bytes));
	} else if (sample->has_stalled) {
		str_fmt(kills->shortage, sizeof(kills->shortage),
		    "when all %s of RAM ran out", SIZE(sample->total_bytes));
		find_rival(kills, sample);
	} else {
		str_set(kills->shortage, sizeof(kills->shortage),
		    "for lack of memory");
	}
}

/* Keep the model's name, because a server in trouble lists no models. */
static void
update_victim(struct exit_victim *victim, const struct work_member *member,
    const struct backend_status *status)
{
	const struct prompt_cache *cache = &member->cache;
	const struct backend_model *model = prompt_cache_find_model(member,
	    status);

	if (model != NULL)
		model_name_shorten(victim->model, model->name);
	/* A process shrinks while it is killed, or paged out before that. */
	if (cache->resident_bytes > victim->bytes)
		victim->bytes = cache->resident_bytes;
	if (cache->bytes > victim->cache_bytes)
		victim->cache_bytes = prompt_cache_explains(cache->bytes,
		    cache->limit_bytes) ? cache->bytes : 0;
}

/*
 * Record the first exit of a sample.  The server precedes its runners in the
 * list, so their exits do not count separately from its own.
 */
static void
record_exit(struct server_kills *kills, const struct known_process *process,
    int64_t now_ms)
{
	struct process_exit *exit = &kills->exit;
	bool is_server = process->pid == kills->server;

	exit_history_add_exit(&kills->history, &process->victim, now_ms);
	if (exit->exited_ms == now_ms || !(is_server || process->has_model))
		return;
	*exit = (struct process_exit){ .found_ms = process->found_ms,
		.exited_ms = now_ms, .is_server = is_server };
	model_name_shorten(exit->model, process->victim.model);
}

static void
follow_processes(struct server_kills *kills, const struct kills_sample *sample)
{
	const struct work *work = sample->work;
	struct known_process next[WORK_PROCESSES_MAX] = { 0 };
	size_t i, j, count = work->server != 0 ? work->count : 0;

	for (i = 0; i < kills->count; i++) {
		for (j = 0; j < count; j++)
			if (work->members[j].pid == kills->processes[i].pid)
				break;
		if (j < count)
			next[j] = kills->processes[i];
		else
			record_exit(kills, &kills->processes[i],
			    sample->now_ms);
	}
	for (j = 0; j < count; j++) {
		if (next[j].pid == 0)
			next[j].found_ms = sample->now_ms;
		next[j].pid = work->members[j].pid;
		update_victim(&next[j].victim, &work->members[j],
		    sample->status);
		next[j].has_model = work->members[j].program.blob != 0;
	}
	memcpy(kills->processes, next, sizeof(next));
	kills->count = count;
}

static double
find_largest_bytes(const struct server_kills *kills)
{
	double bytes = 0;

	for (size_t i = 0; i < kills->count; i++) {
		const struct exit_victim *process = &kills->processes[i].victim;

		if (process->model[0] != '\0' && process->bytes > bytes)
			bytes = process->bytes;
	}
	return bytes;
}

static void
describe_kills(struct server_kills *kills)
{
	const struct exit_victim *victim = &kills->history.victim;
	const size_t size = sizeof(kills->text);
	char *text = kills->text;

	str_fmt(text, size, "the kernel killed %s %s",
	    victim->model[0] != '\0' ? CLIP(victim->model, 32) :
	    "a process of the server", kills->shortage);
	if (kills->history.kills > 1)
		str_add(text, size, " (%u times)", kills->history.kills);
	if (kills->rival.bytes > victim->cache_bytes)
		str_add(text, size, "; %s (pid %d) held %s",
		    CLIP(kills->rival.name, 24), kills->rival.pid,
		    SIZE(kills->rival.bytes));
	else if (victim->cache_bytes > NAMED_SHARE * victim->bytes)
		str_add(text, size, "; its prompt cache held about %s; set %s",
		    SIZE(victim->cache_bytes), PROMPT_CACHE_VARIABLE);
}

const char *
server_kills_step(struct server_kills *kills, const struct kills_sample *sample)
{
	const struct work *work = sample->work;

	if (work->server != 0)
		kills->limit_bytes = work->memory_limit_bytes;
	if (sample->consumers != NULL && kills->server != 0)
		record_kill(kills, sample);
	follow_processes(kills, sample);
	if (work->server != 0 && work->server != kills->server) {
		kills->replaced_ms = kills->server != 0 ? sample->now_ms : 0;
		kills->server = work->server;
		process_limits_find_group(&kills->group, sample->root,
		    work->server);
	}
	if (exit_history_step(&kills->history, find_largest_bytes(kills),
	    sample->now_ms))
		describe_kills(kills);
	return exit_history_is_fault(&kills->history, sample->now_ms) ?
	    kills->text : NULL;
}
