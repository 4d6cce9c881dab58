/* Rules for registering nodes and marking them up, suspect or down. */

#include "lib/str.h"
#include "rules/absence.h"
#include "rules/applying.h"
#include "rules/typed.h"

static const char *const found_names[] = {
	"unknown", "up", "suspect", "down"
};
static const char *const member_names[] = { "voter", "standby", "plain" };

const char *
member_word(int64_t member)
{
	return member_names[member];
}

const struct row_node *
find_node(const struct applying *applying, size_t target)
{
	return state_node(applying->state, applying->entry->targets[target]);
}

const char *
object_of_node(const struct applying *applying, size_t target, char object[129])
{
	str_setf(object, 129, "node/%s", applying->entry->targets[target]);
	return object;
}

int
check_typed(struct applying *applying)
{
	const struct entry *entry = applying->entry;
	const struct entry_argument *typed = entry_argument(entry,
	    ARGUMENT_TYPED);

	if (typed != NULL && (entry->target_count != 1 ||
	    strcmp(typed->text, entry->targets[0]) != 0))
		return refuse(applying, REPLY_NOT_TYPED, entry->targets[0],
		    0, 0);
	return REPLY_OK;
}

static void
describe_node(const struct row_node *node, char text[1025])
{
	text[0] = '\0';
	if (node != NULL)
		str_setf(text, 1025, "%s%s%s, version %s%s%s",
		    member_names[node->member],
		    node->address[0] != '\0' ? " at " : "", node->address,
		    node->version, node->zone[0] != '\0' ? ", zone " : "",
		    node->zone);
}

/* Once a cluster exists, new and removed nodes need an invitation to join. */
static int
check_new(struct applying *applying)
{
	if (state_cluster(applying->state) != NULL)
		return refuse(applying, REPLY_NO_NODE,
		    applying->entry->targets[0], 0, 0);
	return check_room(applying, ROW_TABLE_NODE, RULES_NODES_MAX);
}

int
apply_node_register(struct applying *applying)
{
	const struct entry *entry = applying->entry;
	const struct row_node *before = find_node(applying, 0);
	struct row_node node = { .state_ms = applying->now_ms,
		.registered_ms = applying->now_ms };
	char object[129], old[1025], new[1025];
	int reply;

	if (before != NULL)
		node = *before;
	put_text(node.name, entry->targets[0]);
	put_text(node.address, entry_text(entry, ARGUMENT_ADDRESS));
	put_text(node.version, entry_text(entry, ARGUMENT_VERSION));
	node.member = entry_number(entry, ARGUMENT_MEMBER, MEMBER_PLAIN);
	node.server = entry_number(entry, ARGUMENT_SERVER, node.server);
	if (entry_argument(entry, ARGUMENT_ZONE) != NULL)
		put_text(node.zone, entry_text(entry, ARGUMENT_ZONE));
	if (before != NULL && row_equal(ROW_TABLE_NODE, before, &node))
		return REPLY_UNCHANGED;
	reply = before != NULL ? REPLY_OK : check_new(applying);
	if (reply != REPLY_OK)
		return reply;
	describe_node(before, old);
	describe_node(&node, new);
	applying_put(applying, ROW_TABLE_NODE, &node);
	applying_audit(applying, object_of_node(applying, 0, object), old, new);
	return REPLY_OK;
}

int
apply_node_state(struct applying *applying)
{
	const struct entry *entry = applying->entry;
	const struct row_node *before = find_node(applying, 0);
	struct absence absence = typed_entry_absence(entry);
	struct row_node node;
	char object[129];

	if (before == NULL)
		return refuse(applying, REPLY_NO_NODE, entry->targets[0], 0, 0);
	node = *before;
	node.state = entry_number(entry, ARGUMENT_STATE, NODE_UNKNOWN);
	if (!absence_is_news(applying->state, before, node.state, absence.kind))
		return REPLY_UNCHANGED;
	if (node.state != before->state)
		node.state_ms = applying->now_ms;
	typed_set_absence(&node, entry_text(entry, ARGUMENT_REASON), &absence);
	if (before->state == NODE_UP)
		applying->changes->meta.serving_index = applying->index;
	applying_put(applying, ROW_TABLE_NODE, &node);
	applying_audit(applying, object_of_node(applying, 0, object),
	    found_names[before->state], found_names[node.state]);
	return REPLY_OK;
}
