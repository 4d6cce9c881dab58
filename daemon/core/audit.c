#include "lib/str.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/random.h>

#include <jansson.h>

#include "api/passed.h"
#include "core/core.h"
#include "lib/json_writer.h"
#include "process/log.h"
#include "rules/line.h"

#define AGAIN_MS	2000
/*
 * If a record cannot be submitted within this time, it is only written to this
 * node's own log.
 */
#define GIVE_UP_MS	3600000
#define ACTS_MAX	64

struct audit_act {
	struct audit_act	*next;
	enum entry_kind		 kind;
	struct peer		 peer;		/* VIA_SYSTEM if drover
						   itself acted */
	char			 request[ENTRY_NAME_MAX + 1];
	char			 text[AUDIT_TEXT_BYTES];
	uint64_t		 since_ms;
};

/*
 * Return true if a retry may succeed.  The current leader may be too old to
 * accept records from other nodes.
 */
static bool
is_retryable(enum reply reply)
{
	return (int)reply >= REPLY_INTERNAL || reply == REPLY_NO_RESOURCE;
}

/* Handle the reply for the first queued record. */
static void
handle_reply(struct core *core, enum reply reply)
{
	struct audit_act *act = core->audited;
	uint64_t now_ms = uv_now(&core->loop);

	core->auditing = false;
	core->audited_ms = now_ms;
	if (!reply_is_done((int)reply) && is_retryable(reply) &&
	    now_ms - act->since_ms < GIVE_UP_MS)
		return;
	if (!reply_is_done((int)reply))
		log_warnx("cannot write \"%s\" to the audit log: %d %s",
		    act->text, (int)reply, reply_find((int)reply)->text);
	core->audited_ms = 0;
	core->audited = act->next;
	free(act);
}

static void
proposal_done(void *context, const struct rules_result *result)
{
	handle_reply(context, (enum reply)result->reply);
}

static void
propose_record(struct core *core, const struct audit_act *act)
{
	struct entry entry = { .kind = (uint16_t)act->kind,
		.request = act->request, .caller = peer_caller(&act->peer) };

	entry.measured_index = shared_applied(&core->shared);
	entry.measured_ms = shared_time_ms(&core->shared);
	(void)entry_add_target(&entry, core->name);
	(void)entry_add_text(&entry, ARGUMENT_TEXT, act->text);
	shared_propose(&core->shared, &entry, proposal_done, core);
}

static void
forward_done(void *context, enum reply reply, const void *bytes, size_t length)
{
	struct passed_answer answer;

	if (reply == REPLY_OK)
		reply = passed_reply_decode(bytes, length, &answer) == 0 &&
		    reply_find(answer.reply) != NULL ?
		    (enum reply)answer.reply : REPLY_INTERNAL;
	handle_reply(context, reply);
}

/* Forward the record to the leader.  drover's own actions have no caller. */
static void
forward_record(struct core *core, const struct audit_act *act)
{
	json_t *body = json_pack("{s:s, s:s, s:i}", "request", act->request,
	    "text", act->text, "kind", (int)act->kind);
	void *bytes = NULL;
	size_t length;

	if (body != NULL && act->peer.via != VIA_SYSTEM)
		json_object_set_new(body, "caller", json_pack(
		    "{s:o, s:o, s:i}", "name",
		    json_string_lossy(act->peer.name), "origin",
		    json_string_lossy(act->peer.origin), "via",
		    (int)act->peer.via));
	if (body != NULL && passed_request_make(REQUEST_POST,
	    "/api/v1/cluster/audit", body, &bytes, &length) == 0)
		cluster_forward_request(&core->cluster, API_SCOPE_LEADER, bytes,
		    length, forward_done, core);
	else
		handle_reply(core, REPLY_BUSY);
	json_decref(body);
	free(bytes);
}

void
audit_flush(struct core *core)
{
	uint64_t now_ms = uv_now(&core->loop);

	while (core->audited != NULL && !core->auditing &&
	    (core->audited_ms == 0 || now_ms - core->audited_ms >= AGAIN_MS)) {
		core->auditing = true;
		if (cluster_forward_is_local(&core->cluster, API_SCOPE_LEADER))
			propose_record(core, core->audited);
		else
			forward_record(core, core->audited);
	}
}

static bool
is_kind_supported(struct core *core, enum entry_kind kind)
{
	const struct cluster_state *shared = shared_current(&core->shared);

	return kind == ENTRY_CONFIG_RELOAD || (shared != NULL &&
	    model_meta(shared)->feature_level >= kind_find(kind)->since);
}

void
audit_add(struct core *core, enum entry_kind kind, const struct peer *peer,
    const char *text)
{
	struct audit_act *act, **at;
	uint64_t number;
	size_t count = 0;

	/* Skip the record if older voters could not decode the entry. */
	if (!is_kind_supported(core, kind))
		return;
	for (at = &core->audited; *at != NULL; at = &(*at)->next)
		count++;
	if (count >= ACTS_MAX || (act = calloc(1, sizeof(*act))) == NULL) {
		log_warnx("cannot queue \"%s\" for the audit log", text);
		return;
	}
	act->kind = kind;
	act->peer = (struct peer){ .role = ROLE_SYSTEM, .via = VIA_SYSTEM };
	snprintf(act->peer.name, sizeof(act->peer.name), "drover/%.57s",
	    core->name);
	if (peer != NULL)
		act->peer = *peer;
	/* Use a random ID, because a repeated ID marks a retry. */
	if (getrandom(&number, sizeof(number), GRND_NONBLOCK) < 0)
		number = uv_hrtime();
	snprintf(act->request, sizeof(act->request), "%.20s.%016" PRIx64,
	    core->name, number);
	str_copy(act->text, sizeof(act->text), text);
	/*
	 * An entry must contain a valid line of text, or it is rejected and the
	 * record is lost.
	 */
	line_make(act->text);
	act->since_ms = uv_now(&core->loop);
	*at = act;
	audit_flush(core);
}

void
audit_free(struct core *core)
{
	struct audit_act *act;

	while ((act = core->audited) != NULL) {
		log_warnx("exiting before \"%s\" was written to the audit log",
		    act->text);
		core->audited = act->next;
		free(act);
	}
}
