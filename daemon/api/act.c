/* Turns an operator action from an API request into a replicated log entry. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "api/act.h"
#include "api/resources.h"
#include "api/rights.h"
#include "api/server.h"
#include "lib/str.h"
#include "lib/util.h"
#include "rules/kind.h"
#include "text/reply_detail.h"

static const struct {
	enum entry_kind	entry;
	enum api_named	named;
	/* Refuse unknown names here instead of in the state machine. */
	bool		must;
	/*
	 * Refuse unknown names only if the client asks for that, because older
	 * clients may place holds on objects that do not exist yet.
	 */
	bool		asked;
} kinds[] = {
	{ ENTRY_NODE_DRAIN, API_NAMED_NODE, false, false },
	{ ENTRY_NODE_UNDRAIN, API_NAMED_NODE, false, false },
	{ ENTRY_NODE_REMOVE, API_NAMED_NODE, false, false },
	{ ENTRY_NODE_SEAT, API_NAMED_NODE, false, false },
	{ ENTRY_HOLD_PUT, API_NAMED_ANY, true, true },
	{ ENTRY_NOTE_PUT, API_NAMED_ANY, false, false },
	{ ENTRY_BACKEND_RESTART, API_NAMED_BACKEND, true, false },
	{ ENTRY_BACKEND_START, API_NAMED_BACKEND, true, false },
	{ ENTRY_MODEL_LOAD, API_NAMED_BACKEND, true, false },
	{ ENTRY_MODEL_UNLOAD, API_NAMED_BACKEND, true, false },
	{ ENTRY_MODEL_COPY, API_NAMED_STORE, true, false },
	{ ENTRY_MODEL_PULL, API_NAMED_STORE, true, false },
	{ ENTRY_MODEL_REMOVE, API_NAMED_STORE, true, false },
	{ ENTRY_DRILL, API_NAMED_ANY, true, false },
	{ ENTRY_PLACEMENT_PUT, API_NAMED_MODEL, true, false },
	{ ENTRY_PLACEMENT_REMOVE, API_NAMED_MODEL, false, false },
};

/*
 * Resolve the targets to canonical names.  Returns REPLY_OK, or a refusal with
 * the unknown name or the candidates in detail.
 */
static enum reply
resolve_targets(struct act *act, char detail[FIELDS_DETAIL_BYTES])
{
	const struct api_provider *provider = &act->exchange->api->provider;
	struct entry *entry = &act->entry;
	enum reply reply;
	size_t i, kind = 0;

	while (kind < ARRAY_SIZE(kinds) && kinds[kind].entry != entry->kind)
		kind++;
	if (kind == ARRAY_SIZE(kinds) || provider->name == NULL)
		return REPLY_OK;
	for (i = 0; i < entry->target_count; i++) {
		if (kinds[kind].named != API_NAMED_MODEL &&
		    strcmp(entry->targets[i], "cluster") == 0)
			continue;
		reply = provider->name(provider->context, kinds[kind].named,
		    entry->targets[i], act->names[i], detail);
		/* The confirmation may repeat the name as it was given. */
		if (reply == REPLY_OK && strcmp(entry_text(entry,
		    ARGUMENT_TYPED), entry->targets[i]) == 0)
			entry_replace_text(entry, ARGUMENT_TYPED,
			    act->names[i]);
		if (reply == REPLY_OK)
			entry->targets[i] = act->names[i];
		else if (kinds[kind].must && (!kinds[kind].asked ||
		    act->exchange->request.known_names))
			return reply;
	}
	return REPLY_OK;
}

static void
act_free(struct act *act)
{
	json_decref(act->object);
	explicit_bzero(act->secret, sizeof(act->secret));
	free(act);
}

static void
refuse(struct act *act, enum reply reply, const char *detail)
{
	exchange_refuse(act->exchange, reply, detail);
	act_free(act);
}

static json_t *
result_object(const struct rules_result *result)
{
	char detail[FIELDS_DETAIL_BYTES];
	const struct reply_row *row = reply_find(result->reply);

	reply_detail(result->reply, result->subject, result->have, result->need,
	    detail, sizeof(detail));
	return json_pack("{s:i, s:s, s:s, s:s, s:s, s:I, s:I}",
	    "number", row->number, "name", row->name, "text", row->text,
	    "detail", detail, "subject", result->subject,
	    "have", (json_int_t)result->have,
	    "need", (json_int_t)result->need);
}

static json_t *
outcome_body(struct act *act, const struct api_outcome *outcome)
{
	const struct rules_result *result = &outcome->result;
	json_t *body = json_pack("{s:s, s:I, s:b, s:s, s:I, s:I}",
	    "request", act->entry.request,
	    "index", (json_int_t)result->index,
	    "repeated", result->repeated, "subject", result->subject,
	    "have", (json_int_t)result->have,
	    "need", (json_int_t)result->need);

	if (outcome->leader != NULL && outcome->leader[0] != '\0')
		json_object_set_new(body, "leader",
		    json_string(outcome->leader));
	if (!reply_is_done(result->reply))
		return body;
	if (act->entry.kind == ENTRY_CLUSTER_INIT)
		act_open_cluster(act, body);
	if (act->entry.kind == ENTRY_ALIAS_PUT)
		act_report_alias(act, body);
	if (act->secret[0] == '\0')
		return body;
	json_object_set_new(body, "id", json_string(act->id));
	/*
	 * A repeated request stored no new secret, and the original secret
	 * cannot be recovered.
	 */
	if (!result->repeated)
		json_object_set_new(body, "token", json_string(act->secret));
	return body;
}

static void
send_result(struct act *act)
{
	exchange_reply_detail(act->exchange, (enum reply)act->reply,
	    act->detail, act->answer);
	act_free(act);
}

static void
revoked(void *context, const struct api_outcome *outcome)
{
	(void)outcome;
	send_result(context);
}

static void
done(void *context, const struct api_outcome *outcome)
{
	struct act *act = context;
	struct api_exchange *exchange = act->exchange;
	int reply = outcome->result.reply;

	/* This node lost leadership after the request arrived. */
	if (reply == REPLY_NOT_LEADER &&
	    exchange->performed == NULL && pass_is_due(exchange)) {
		act_free(act);
		pass_on(exchange);
		return;
	}
	reply_detail(outcome->result.reply, outcome->result.subject,
	    outcome->result.have, outcome->result.need, act->detail,
	    sizeof(act->detail));
	if (act->entry.kind == ENTRY_CLUSTER_REKEY && reply_is_done(reply))
		reply = (int)act_rekey(act, outcome->result.repeated,
		    act->detail);
	act->reply = reply;
	act->answer = outcome_body(act, outcome);
	/*
	 * A repeated rekey request must not revoke invitations created since
	 * the original request.
	 */
	if (act->entry.kind != ENTRY_CLUSTER_REKEY || !reply_is_done(reply) ||
	    outcome->result.repeated ||
	    !act_revoke_invitations(act, revoked, act))
		send_result(act);
}

static enum reply
parse_id(struct act *act)
{
	const char *name = act->exchange->match.name;
	size_t length = strspn(name, "0123456789");

	if (length == 0 || length > 18 || name[length] != '\0')
		return REPLY_BAD_FIELD;
	(void)entry_add_number(&act->entry, ARGUMENT_ID,
	    strtoll(name, NULL, 10));
	return REPLY_OK;
}

static enum reply
parse_target(struct act *act)
{
	const struct route_match *match = &act->exchange->match;

	if (match->route->target == ROUTE_TARGET_ID)
		return parse_id(act);
	if (match->route->target == ROUTE_TARGET_BODY)
		return REPLY_OK;
	if (!entry_name_is_valid(match->name))
		return REPLY_BAD_NAME;
	return entry_add_target(&act->entry, match->name) == 0 ? REPLY_OK :
	    REPLY_BAD_FIELD;
}

/* Validate a setting against the schema before it is replicated. */
static enum reply
check_setting(struct act *act, char detail[FIELDS_DETAIL_BYTES])
{
	const struct api_provider *provider = &act->exchange->api->provider;

	/* Use the canonical form of the value, which older nodes can parse. */
	if (config_normal(act->exchange->match.name, entry_text(&act->entry,
	    ARGUMENT_VALUE), act->value, sizeof(act->value)))
		entry_replace_text(&act->entry, ARGUMENT_VALUE, act->value);
	return provider->setting == NULL ? REPLY_STARTING :
	    provider->setting(provider->context, act->exchange->match.name,
	    entry_text(&act->entry, ARGUMENT_VALUE), detail,
	    FIELDS_DETAIL_BYTES);
}

static enum reply
prepare(struct act *act, char detail[FIELDS_DETAIL_BYTES])
{
	static const struct {
		uint16_t	kind;
		enum reply	(*prepare)(struct act *act,
				    char detail[FIELDS_DETAIL_BYTES]);
	} all[] = {
		{ ENTRY_CONFIG_SET, check_setting },
		{ ENTRY_TOKEN_PUT, act_make_token },
		{ ENTRY_INVITATION_PUT, act_make_invitation },
		{ ENTRY_KEY_PUT, act_make_key },
		{ ENTRY_KEY_ROTATE, act_rotate_key },
		{ ENTRY_ALIAS_PUT, act_check_alias },
		{ ENTRY_ALIAS_REMOVE, act_check_alias },
		{ ENTRY_HOST_ADD, act_check_host },
		{ ENTRY_CLUSTER_INIT, act_make_authority },
		{ ENTRY_CLUSTER_REKEY, act_check_rekey },
		{ ENTRY_NODE_SEAT, act_check_seat },
	};
	size_t i;

	for (i = 0; i < ARRAY_SIZE(all); i++)
		if (all[i].kind == act->entry.kind)
			return all[i].prepare(act, detail);
	return REPLY_OK;
}

/* Build and authorize the log entry.  Returns REPLY_OK if it is complete. */
static enum reply
make_entry(struct act *act, char detail[FIELDS_DETAIL_BYTES])
{
	enum reply reply = parse_target(act);

	snprintf(detail, FIELDS_DETAIL_BYTES, "%.60s",
	    act->exchange->match.name);
	if (reply == REPLY_OK)
		reply = api_fields_read(&act->fields, &act->entry, act->object,
		    act->now_ms, detail);
	if (reply == REPLY_OK)
		reply = resolve_targets(act, detail);
	if (reply != REPLY_OK)
		return reply;
	peer_name(&act->exchange->peer);
	act->entry.caller = peer_caller(&act->exchange->peer);
	/*
	 * A generated request ID does not make retries idempotent, but it
	 * distinguishes requests in the audit log.
	 */
	if (act->fields.request == NULL && exchange_make_id(act->exchange) != 0)
		return REPLY_INTERNAL;
	act->entry.request = act->fields.request != NULL ?
	    act->fields.request : act->exchange->id;
	act->entry.measured_index = act->fields.version;
	reply = rights_of_act(act->exchange, &act->entry, detail);
	return reply == REPLY_OK ? prepare(act, detail) : reply;
}

static void
reopen_cluster(struct act *act)
{
	json_t *body = json_object();

	act_open_cluster(act, body);
	exchange_reply(act->exchange, REPLY_OK, body);
	act_free(act);
}

static void
show_preview(struct act *act)
{
	const struct api_provider *provider = &act->exchange->api->provider;
	struct rules_result result;
	json_t *body;

	body = provider->preview(provider->context, &act->entry, &result);
	if (body == NULL) {
		refuse(act, REPLY_INTERNAL, "out of memory");
		return;
	}
	json_object_set_new(body, "would", result_object(&result));
	exchange_reply(act->exchange, REPLY_PREVIEW, body);
	act_free(act);
}

void
resource_act(struct api_exchange *exchange)
{
	const struct api_provider *provider = &exchange->api->provider;
	char detail[FIELDS_DETAIL_BYTES];
	enum reply reply;
	struct act *act;
	json_t *object;

	if (provider->propose == NULL) {
		exchange_refuse(exchange, REPLY_STARTING, "");
		return;
	}
	if (resource_model(exchange) == NULL)
		return;
	object = body_object(exchange);
	if (object == NULL)
		return;
	act = calloc(1, sizeof(*act));
	if (act == NULL) {
		json_decref(object);
		exchange_refuse(exchange, REPLY_INTERNAL, "out of memory");
		return;
	}
	act->exchange = exchange;
	act->object = object;
	act->entry.kind = exchange->match.route->entry;
	act->now_ms = exchange_time_ms(exchange);
	reply = make_entry(act, detail);
	if (reply == REPLY_ROLE)
		notice_refused(exchange);
	if (reply != REPLY_OK)
		refuse(act, reply, detail);
	else if (act->fields.preview)
		show_preview(act);
	else if (act_begins_again(act))
		reopen_cluster(act);
	else
		provider->propose(provider->context, &act->entry, done, act);
}
