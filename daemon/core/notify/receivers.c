/*
 * Derives the cluster's receivers from the offers of its nodes.  Outlets with
 * the same name are one receiver, which has the filters of its best holder.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <drover/enums.h>

#include "config/value.h"
#include "core/notify/notifier.h"
#include "lib/json_get.h"
#include "lib/str.h"

/* The removal of the last receiver is a fault for this long. */
#define REMOVED_MS	policy_time(86400000)
#define FORM_BYTES	32

/* The order in which holders are tried.  Members are more trusted. */
enum holder_rank {
	HOLDER_SELF,
	HOLDER_MEMBER,
	HOLDER_OTHER,
	HOLDER_ABSENT,
	HOLDER_NONE	/* the node's outlets do not serve the cluster */
};

struct receiver *
receivers_find(const struct notifier *notify, const char *name)
{
	for (size_t i = 0; i < notify->receiver_count; i++)
		if (strcmp(notify->receivers[i]->entry.name, name) == 0)
			return notify->receivers[i];
	return NULL;
}

static void
free_receiver(struct receiver *receiver)
{
	notices_free(&receiver->notices);
	json_decref(receiver->offer);
	json_decref(receiver->holders);
	json_decref(receiver->absent);
	free(receiver);
}

void
receivers_free(struct notifier *notify)
{
	while (notify->receiver_count > 0)
		free_receiver(notify->receivers[--notify->receiver_count]);
}

/* The strings of a configuration are not const, but nothing changes them. */
static char *
borrow_text(const json_t *offer, const char *member)
{
	return (char *)(uintptr_t)json_get_text(offer, member);
}

static void
set_offer(struct receiver *receiver, json_t *offer)
{
	json_incref(offer);
	json_decref(receiver->offer);
	receiver->offer = offer;
	receiver->entry = (struct config_notify_entry){
		.name = borrow_text(offer, "name"),
		.class = borrow_text(offer, "class"),
		.node = borrow_text(offer, "node"),
		.quiet = borrow_text(offer, "quiet"),
		.form = json_get_integer(offer, "form"),
		.severity = json_get_integer(offer, "severity"),
		.delay_ms = (uint64_t)json_get_integer(offer, "delay_ms"),
		.repeat_ms = (uint64_t)json_get_integer(offer, "repeat_ms"),
		.group = json_get_flag(offer, "group") };
}

static bool
has_holder(const struct receiver *receiver)
{
	return json_array_size(receiver->holders) > 0 ||
	    json_array_size(receiver->absent) > 0;
}

static void
add_holder(struct notifier *notify, const char *node, enum holder_rank rank,
    json_t *offer)
{
	struct receiver *receiver = receivers_find(notify,
	    json_get_text(offer, "name"));

	if (receiver == NULL) {
		if (notify->receiver_count == NOTIFIER_RECEIVERS ||
		    (receiver = calloc(1, sizeof(*receiver))) == NULL)
			return;
		receiver->notify = notify;
		receiver->holders = json_array();
		receiver->absent = json_array();
		set_offer(receiver, offer);
		notify->receivers[notify->receiver_count++] = receiver;
	} else if (!has_holder(receiver)) {
		set_offer(receiver, offer);
	}
	json_array_append_new(rank == HOLDER_ABSENT ? receiver->absent :
	    receiver->holders, json_string(node));
}

static enum holder_rank
get_rank(const struct notifier *notify, const char *node)
{
	const struct cluster_state *state =
	    shared_current(notify->options.shared);
	const struct row_node *row = state == NULL ? NULL :
	    state_node(state, node);

	if (strcmp(node, notify->options.node) == 0)
		return HOLDER_SELF;
	if (row == NULL || row->seat == SEAT_PLAIN)
		return HOLDER_NONE;
	if (!offers_is_reachable(notify, node))
		return HOLDER_ABSENT;
	return row->member != MEMBER_PLAIN ? HOLDER_MEMBER : HOLDER_OTHER;
}

static void
add_holders(struct notifier *notify, enum holder_rank rank)
{
	json_t *message, *offer;
	const char *node;
	size_t i;

	json_object_foreach(notify->offers, node, message) {
		if (get_rank(notify, node) != rank)
			continue;
		json_array_foreach(json_object_get(message, "receivers"), i,
		    offer)
			add_holder(notify, node, rank, offer);
	}
}

void
receivers_sync(struct notifier *notify)
{
	struct receiver *receiver;
	size_t i, kept = 0;

	for (i = 0; i < notify->receiver_count; i++) {
		json_array_clear(notify->receivers[i]->holders);
		json_array_clear(notify->receivers[i]->absent);
	}
	for (enum holder_rank rank = HOLDER_SELF; rank < HOLDER_NONE; rank++)
		add_holders(notify, rank);
	for (i = 0; i < notify->receiver_count; i++) {
		receiver = notify->receivers[i];
		if (has_holder(receiver))
			notify->receivers[kept++] = receiver;
		else
			free_receiver(receiver);
	}
	notify->receiver_count = kept;
}

/* Return the form's word in drover.conf, or "webhook" for the default. */
static const char *
format_form(const struct config_notify_entry *entry, char form[FORM_BYTES])
{
	const struct config_parameter *member = config_members;

	if (entry->form == CONFIG_NOTIFY_JSON)
		return "webhook";
	while (strcmp(member->section, "notify") != 0 ||
	    strcmp(member->name, "form") != 0)
		member++;
	(void)value_write(member, &entry->form, form, FORM_BYTES);
	return form;
}

/* Describe the destination, omitting any parts that may be secret. */
static void
describe_destination(const struct config_notify_entry *entry, char to[288])
{
	const char *host = strstr(entry->webhook, "://");
	char form[FORM_BYTES];
	const char *at;

	if (host != NULL) {
		host += 3;
		at = memrchr(host, '@', strcspn(host, "/?#"));
		host = at != NULL ? at + 1 : host;
		str_fmt(to, 288, "%s %.*s", format_form(entry, form),
		    (int)strcspn(host, "/?#"), host);
	} else if (entry->mail[0] != '\0') {
		str_fmt(to, 288, "mail %s", entry->mail);
	} else {
		str_fmt(to, 288, "command %.*s", (int)strcspn(entry->command,
		    " "), entry->command);
	}
}

/* Return the members that differ for a user of this node, or NULL. */
static json_t *
describe_locally(const struct receiver *receiver, const struct outlet *outlet)
{
	char to[288];

	if (outlet == NULL)
		return NULL;
	describe_destination(outlet->entry, to);
	return json_pack("{s:s, s:s*}", "to", to, "problem",
	    receiver->retry.problem[0] != '\0' && outlet->detail[0] != '\0' ?
	    outlet->detail : NULL);
}

json_t *
receivers_describe(const struct receiver *receiver, bool testing)
{
	const struct config_notify_entry *entry = &receiver->entry;
	const struct outlet *outlet = outlets_find(receiver->notify,
	    entry->name);
	bool reachable = json_array_size(receiver->holders) > 0;
	const char *holder = json_string_value(json_array_get(reachable ?
	    receiver->holders : receiver->absent, 0));
	char to[288], problem[SPAWN_SAID_BYTES], form[FORM_BYTES];

	str_fmt(to, sizeof(to), "%s on %s",
	    json_get_flag(receiver->offer, "command") ? "command" :
	    json_get_flag(receiver->offer, "mail") ? "mail" :
	    format_form(entry, form), CLIP(holder, 64));
	if (reachable)
		str_clip(problem, sizeof(problem), receiver->retry.problem);
	else
		str_fmt(problem, sizeof(problem), "%s is unreachable",
		    CLIP(holder, 64));
	return json_pack("{s:s, s:s, s:s, s:s, s:s, s:I, s:b, s:b, s:s, s:b, "
	    "s:o, s:o*}", "name", entry->name, "to", to,
	    "severity", severity_word(entry->severity), "class", entry->class,
	    "node", entry->node, "last_ms", (json_int_t)receiver->last_ms,
	    "sending", receiver->order != 0, "testing", testing,
	    "problem", problem,
	    "heartbeat", entry->form == CONFIG_NOTIFY_HEARTBEAT,
	    "nodes", json_copy(receiver->holders),
	    "local", describe_locally(receiver, outlet));
}

bool
notify_lacks_receiver(const struct notifier *notify,
    char text[NOTIFY_TEXT_BYTES])
{
	int64_t emptied_ms = json_get_integer(notify->directory, "emptied_ms");
	const struct receiver *receiver;
	const char *node;
	json_t *entry;

	for (size_t i = 0; i < notify->receiver_count; i++) {
		receiver = notify->receivers[i];
		if (receiver->entry.form != CONFIG_NOTIFY_HEARTBEAT &&
		    json_array_size(receiver->holders) > 0)
			return false;
	}
	json_object_foreach(json_object_get(notify->directory, "nodes"), node,
	    entry) {
		if (json_get_flag(entry, "plain"))
			continue;
		str_fmt(text, NOTIFY_TEXT_BYTES, "no notification can be "
		    "sent: %s is unreachable, and no running node has a "
		    "receiver; see drover-notify(7)", CLIP(node, 64));
		return true;
	}
	str_clip(text, NOTIFY_TEXT_BYTES, "no notification can be sent: the "
	    "last receiver was removed; see drover-notify(7)");
	return emptied_ms != 0 && notifier_wall_ms() - emptied_ms < REMOVED_MS;
}
