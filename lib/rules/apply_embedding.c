/*
 * Rules that record which weights compute the embeddings of a name.  The
 * proposer has identified the weights; see replica/weights.h.
 */
#include "rules/applying.h"
#include "text/stored/stored_text.h"

/* The audit log shows the same ID of the weights as the faults do. */
static const char *
describe_record(char text[128], const struct row_embedding *row)
{
	int length = (int)strcspn(row->identity, ".");

	stored_format(text, 128, "%s%.*s%s%s", length > 0 ? "weights " :
	    "weights without a hash", length, row->identity,
	    row->holders[0] != '\0' ? " on " : "", row->holders);
	return text;
}

static int
store_embedding(struct applying *applying, const char *holders, bool by_leader)
{
	const struct entry *entry = applying->entry;
	const char *identity = entry_text(entry, ARGUMENT_HASH);
	struct row_embedding row = { .version = 0 };
	const struct row_embedding *before;
	char old[128] = "", new[128];

	put_text(row.model, entry_text(entry, ARGUMENT_DEVICE));
	if (row.model[0] == '\0' || strlen(identity) >= sizeof(row.identity) ||
	    strlen(holders) >= sizeof(row.holders))
		return refuse(applying, REPLY_BAD_FIELD, "model", 0, 0);
	before = state_row(applying->state, ROW_TABLE_EMBEDDING, &row);
	if (before != NULL) {
		row = *before;
		(void)describe_record(old, &row);
	} else if (check_room(applying, ROW_TABLE_EMBEDDING,
	    RULES_EMBEDDINGS_MAX) != REPLY_OK)
		return REPLY_LIMIT;
	/* An operator's choice may have overtaken the leader's entry. */
	if (by_leader && entry_number(entry, ARGUMENT_ID, 0) != row.version)
		return REPLY_UNCHANGED;
	put_text(row.identity, identity);
	put_text(row.holders, holders);
	row.version++;
	if (!by_leader)
		row.changed_wall_ms = 0;
	else if (entry_number(entry, ARGUMENT_REPLACE, 0) != 0)
		row.changed_wall_ms = entry->wall_ms;
	applying_put(applying, ROW_TABLE_EMBEDDING, &row);
	applying_auditf(applying, old, describe_record(new, &row), "model/%s",
	    row.model);
	return REPLY_OK;
}

int
apply_embedding_put(struct applying *applying)
{
	return store_embedding(applying,
	    entry_text(applying->entry, ARGUMENT_TEXT), true);
}

int
apply_model_accept(struct applying *applying)
{
	return store_embedding(applying, applying->entry->targets[0], false);
}
