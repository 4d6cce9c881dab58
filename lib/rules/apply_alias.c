/*
 * Rules for model aliases.  The leader validates the list of models before it
 * proposes an entry; see api/aliases.c.
 */
#include <stdio.h>

#include "lib/str.h"
#include "rules/applying.h"

/* Format the audit text, e.g. "llama3:70b llama3:8b, queue limit 4". */
static void
describe_alias(const struct row_alias *alias, char text[1025])
{
	if (alias == NULL)
		text[0] = '\0';
	else if (alias->queue_limit < 0)
		copy_text(text, 1025, alias->models);
	else
		str_setf(text, 1025, "%s, queue limit %lld", alias->models,
		    (long long)alias->queue_limit);
}

/* Audit a change of an alias.  A NULL row means that it does not exist. */
static void
audit_alias(struct applying *applying, const struct row_alias *before,
    const struct row_alias *after)
{
	char old[1025], new[1025];

	describe_alias(before, old);
	describe_alias(after, new);
	applying_auditf(applying, old, new, "alias/%s",
	    applying->entry->targets[0]);
}

int
apply_alias_put(struct applying *applying)
{
	const struct entry *entry = applying->entry;
	const char *models = entry_text(entry, ARGUMENT_TEXT);
	struct row_alias alias = { .wall_ms = entry->wall_ms,
		.queue_limit = entry_number(entry, ARGUMENT_REQUESTS, -1) };
	const struct row_alias *before;

	if (models[0] == '\0' || strlen(models) >= sizeof(alias.models))
		return refuse(applying, REPLY_BAD_FIELD, "models, bytes",
		    (int64_t)strlen(models), (int64_t)sizeof(alias.models) - 1);
	put_text(alias.name, entry->targets[0]);
	put_text(alias.models, models);
	put_text(alias.who, entry->caller.name);
	put_text(alias.reason, entry_text(entry, ARGUMENT_REASON));
	before = state_row(applying->state, ROW_TABLE_ALIAS, &alias);
	if (before == NULL && check_room(applying, ROW_TABLE_ALIAS,
	    RULES_ALIASES_MAX) != REPLY_OK)
		return REPLY_LIMIT;
	if (before != NULL && strcmp(before->models, models) == 0 &&
	    before->queue_limit == alias.queue_limit)
		return REPLY_UNCHANGED;
	applying_put(applying, ROW_TABLE_ALIAS, &alias);
	audit_alias(applying, before, &alias);
	return REPLY_OK;
}

int
apply_alias_remove(struct applying *applying)
{
	struct row_alias key = { 0 };
	const struct row_alias *alias;

	put_text(key.name, applying->entry->targets[0]);
	alias = state_row(applying->state, ROW_TABLE_ALIAS, &key);
	if (alias == NULL)
		return refuse(applying, REPLY_NO_ALIAS, key.name, 0, 0);
	applying_delete(applying, ROW_TABLE_ALIAS, alias);
	audit_alias(applying, alias, NULL);
	return REPLY_OK;
}
