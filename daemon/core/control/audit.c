#include "core/control/audit.h"

#include <inttypes.h>
#include <stdlib.h>
#include <sys/random.h>

#include <jansson.h>

#include "core/api/passed.h"
#include "lib/json_writer.h"
#include "lib/str.h"
#include "process/log.h"
#include "rules/line.h"

#define AGAIN_MS	2000
/*
 * If a record cannot be submitted within this time, it is only written to this
 * node's own log.
 */
#define GIVE_UP_MS	3600000
#define RECORDS_MAX	64

struct audit_record {
	struct audit_record	*next;
	enum entry_kind		 kind;
	struct peer		 peer;		/* VIA_SYSTEM if drover
						   itself acted */
	char			 request[ENTRY_NAME_MAX + 1];
	char			 text[AUDIT_TEXT_BYTES];
	uint64_t		 since_ms;
};

/* Handle the reply for the first queued record. */
static void
handle_reply(struct audit *audit, enum reply reply)
{
	struct audit_record *record = audit->queue;
	uint64_t now_ms = uv_now(audit->core->loop);

	audit->submitted = false;
	audit->failed_ms = now_ms;
	if (!reply_is_done((int)reply) && (int)reply >= REPLY_INTERNAL &&
	    now_ms - record->since_ms < GIVE_UP_MS)
		return;
	if (!reply_is_done((int)reply))
		log_warnx("cannot write \"%s\" to the audit log: %d %s",
		    record->text, (int)reply, reply_find((int)reply)->text);
	audit->failed_ms = 0;
	audit->queue = record->next;
	free(record);
}

static void
proposal_done(void *context, const struct rules_result *result)
{
	handle_reply(context, (enum reply)result->reply);
}

static void
propose_record(struct audit *audit, const struct audit_record *record)
{
	const struct core_services *core = audit->core;
	struct entry entry = { .kind = (uint16_t)record->kind,
		.request = record->request,
		    .caller = peer_caller(&record->peer) };

	entry.measured_index = shared_applied(core->shared);
	entry.measured_ms = shared_time_ms(core->shared);
	(void)entry_add_target(&entry, core->name);
	(void)entry_add_text(&entry, ARGUMENT_TEXT, record->text);
	shared_propose(core->shared, &entry, proposal_done, audit);
}

static void
forward_done(void *context, enum reply reply, const void *bytes, size_t length)
{
	struct passed_response response;

	if (reply == REPLY_OK)
		reply = passed_reply_decode(bytes, length, &response) == 0 &&
		    reply_find(response.reply) != NULL ?
		    (enum reply)response.reply : REPLY_INTERNAL;
	handle_reply(context, reply);
}

/* Forward the record to the leader.  drover's own actions have no caller. */
static void
forward_record(struct audit *audit, const struct audit_record *record)
{
	json_t *body = json_pack("{s:s, s:s, s:i}", "request", record->request,
	    "text", record->text, "kind", (int)record->kind);
	void *bytes = NULL;
	size_t length;

	if (body != NULL && record->peer.via != VIA_SYSTEM)
		json_object_set_new(body, "caller", json_pack(
		    "{s:o, s:o, s:i}", "name",
		    json_string_lossy(record->peer.name), "origin",
		    json_string_lossy(record->peer.origin), "via",
		    (int)record->peer.via));
	if (body != NULL && passed_request_make(REQUEST_POST,
	    "/api/v1/cluster/audit", body, &bytes, &length) == 0)
		cluster_forward_request(audit->core->cluster, API_SCOPE_LEADER,
		    bytes, length, forward_done, audit);
	else
		handle_reply(audit, REPLY_BUSY);
	json_decref(body);
	free(bytes);
}

static void
audit_flush(void *state)
{
	struct audit *audit = state;
	const struct core_services *core = audit->core;
	uint64_t now_ms = uv_now(core->loop);

	while (audit->queue != NULL && !audit->submitted &&
	    (audit->failed_ms == 0 || now_ms - audit->failed_ms >= AGAIN_MS)) {
		audit->submitted = true;
		if (cluster_forward_is_local(core->cluster, API_SCOPE_LEADER))
			propose_record(audit, audit->queue);
		else
			forward_record(audit, audit->queue);
	}
}

void
audit_add(struct audit *audit, enum entry_kind kind, const struct peer *peer,
    const char *text)
{
	const struct core_services *core = audit->core;
	struct audit_record *record, **at;
	uint64_t number;
	size_t count = 0;

	/* Only reloads are forwarded by a node that has no log. */
	if (kind != ENTRY_CONFIG_RELOAD && shared_current(core->shared) == NULL)
		return;
	for (at = &audit->queue; *at != NULL; at = &(*at)->next)
		count++;
	if (count >= RECORDS_MAX ||
	    (record = calloc(1, sizeof(*record))) == NULL) {
		log_warnx("cannot queue \"%s\" for the audit log", text);
		return;
	}
	record->kind = kind;
	record->peer = (struct peer){ .role = ROLE_SYSTEM, .via = VIA_SYSTEM };
	str_setf(record->peer.name, sizeof(record->peer.name), "drover/%s",
	    CLIP(core->name, 57));
	if (peer != NULL)
		record->peer = *peer;
	/* Use a random ID, because a repeated ID marks a retry. */
	if (getrandom(&number, sizeof(number), GRND_NONBLOCK) < 0)
		number = uv_hrtime();
	str_setf(record->request, sizeof(record->request), "%s.%016" PRIx64,
	    CLIP(core->name, 20), number);
	str_clip(record->text, sizeof(record->text), text);
	/*
	 * An entry must contain a valid line of text, or it is rejected and the
	 * record is lost.
	 */
	line_make(record->text);
	record->since_ms = uv_now(core->loop);
	*at = record;
	audit_flush(audit);
}

static void
audit_free(void *state)
{
	struct audit *audit = state;
	struct audit_record *record;

	while ((record = audit->queue) != NULL) {
		log_warnx("exiting before \"%s\" was written to the audit log",
		    record->text);
		audit->queue = record->next;
		free(record);
	}
}

const struct core_module audit_module = {
	.tick = audit_flush,
	.free = audit_free,
};
