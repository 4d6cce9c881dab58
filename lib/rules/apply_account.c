/* Rules for accounts and their tokens. */
#include <stdio.h>

#include "lib/str.h"
#include "rules/applying.h"
#include "rules/eviction.h"

/*
 * Return whether an account such as "root@n4" was created for an earlier node
 * named n4.  Updating the account then assigns it to the current node.
 */
static bool
belongs_to_former_node(const struct applying *applying,
    const struct row_account *account)
{
	const char *at = strrchr(account->name, '@');
	const struct row_node *node = at == NULL ||
	    state_meta(applying->state)->feature_level < FEATURE_PINS ?
	    NULL : state_node(applying->state, at + 1);

	return node != NULL && account->at_ms < node->registered_ms;
}

int
apply_account_put(struct applying *applying)
{
	const struct entry *entry = applying->entry;
	const struct row_account *before = state_account(applying->state,
	    entry->targets[0]);
	int64_t role = entry_number(entry, ARGUMENT_ROLE, ROLE_NONE);
	struct row_account account = { .role = role,
		.at_ms = applying->now_ms, .wall_ms = entry->wall_ms };
	const char *full_name = entry_text(entry, ARGUMENT_FULL_NAME);
	int reply = before != NULL ? REPLY_OK :
	    check_room(applying, ROW_TABLE_ACCOUNT, RULES_ACCOUNTS_MAX);

	if (reply != REPLY_OK)
		return reply;
	if (role < ROLE_VIEWER || role > ROLE_ADMIN)
		return refuse(applying, REPLY_BAD_FIELD, "role", role,
		    ROLE_VIEWER);
	if (before != NULL && entry_argument(entry, ARGUMENT_FULL_NAME) == NULL)
		full_name = before->full_name;
	if (before != NULL && before->role == role &&
	    strcmp(before->full_name, full_name) == 0 &&
	    !belongs_to_former_node(applying, before))
		return REPLY_UNCHANGED;
	put_text(account.name, entry->targets[0]);
	put_text(account.full_name, full_name);
	put_text(account.who, entry->caller.name);
	applying_put(applying, ROW_TABLE_ACCOUNT, &account);
	applying_auditf(applying, before == NULL ? "" :
	    role_name((int)before->role), role_name((int)role), "account/%s",
	    account.name);
	return REPLY_OK;
}

static int64_t
count_tokens(const struct applying *applying, const char *account)
{
	const struct row_token *token;
	int64_t count = 0;

	STATE_EACH(token, applying->state, TOKEN)
		count += strcmp(token->account, account) == 0;
	return count;
}

static void
remove_tokens_of(struct applying *applying, const char *account)
{
	const struct row_token *token;

	STATE_EACH(token, applying->state, TOKEN)
		if (strcmp(token->account, account) == 0)
			applying_delete(applying, ROW_TABLE_TOKEN, token);
}

/* Delete the tokens first, because they reference the account in SQLite. */
int
apply_account_remove(struct applying *applying)
{
	const char *name = applying->entry->targets[0];
	const struct row_account *account = state_account(applying->state,
	    name);
	char old[1025];

	if (account == NULL)
		return refuse(applying, REPLY_NO_ACCOUNT, name, 0, 0);
	str_setf(old, sizeof(old), "%s with %lld tokens",
	    role_name((int)account->role),
	    (long long)count_tokens(applying, name));
	remove_tokens_of(applying, name);
	applying_delete(applying, ROW_TABLE_ACCOUNT, account);
	applying_auditf(applying, old, "", "account/%s", name);
	return REPLY_OK;
}

/* Count the tokens that are held against the account's limit. */
static int64_t
count_held_tokens(const struct applying *applying, const char *account)
{
	const struct row_token *token;
	int64_t count = 0;

	STATE_EACH(token, applying->state, TOKEN)
		count += strcmp(token->account, account) == 0 &&
		    (token->expires_ms > applying->now_ms ||
		    !eviction_is_enabled(applying->state));
	return count;
}

static int
check_token(struct applying *applying, const struct row_token *token)
{
	int64_t count = count_held_tokens(applying, token->account);

	if (!digest_text_is_valid(token->hash))
		return refuse(applying, REPLY_BAD_FIELD, "hash", 0, 0);
	if (state_account(applying->state, token->account) == NULL)
		return refuse(applying, REPLY_NO_ACCOUNT, token->account, 0, 0);
	if (state_token(applying->state, token->id) != NULL)
		return refuse(applying, REPLY_EXISTS, token->id, 0, 0);
	if (token->expires_ms <= applying->now_ms)
		return refuse(applying, REPLY_BAD_TIME, "expires",
		    token->expires_ms, applying->now_ms);
	if (count >= RULES_TOKENS_MAX)
		return refuse(applying, REPLY_LIMIT, token->account, count,
		    RULES_TOKENS_MAX);
	return REPLY_OK;
}

int
apply_token_put(struct applying *applying)
{
	const struct entry *entry = applying->entry;
	struct row_token token = { .made_ms = applying->now_ms,
		.made_wall_ms = entry->wall_ms };
	int reply;

	put_text(token.id, entry->targets[0]);
	put_text(token.account, entry_text(entry, ARGUMENT_ACCOUNT));
	put_text(token.hash, entry_text(entry, ARGUMENT_HASH));
	put_text(token.who, entry->caller.name);
	token.expires_ms = entry_number(entry, ARGUMENT_EXPIRES_MS, 0);
	token.expires_wall_ms = entry_number(entry, ARGUMENT_EXPIRES_WALL_MS,
	    0);
	reply = check_token(applying, &token);
	if (reply != REPLY_OK)
		return reply;
	applying_expire(applying, ROW_TABLE_TOKEN,
	    offsetof(struct row_token, expires_ms));
	applying_put(applying, ROW_TABLE_TOKEN, &token);
	applying_auditf(applying, "", token.account, "token/%s", token.id);
	return REPLY_OK;
}

int
apply_token_revoke(struct applying *applying)
{
	const char *id = applying->entry->targets[0];
	const struct row_token *token = state_token(applying->state, id);

	if (token == NULL)
		return refuse(applying, REPLY_NO_TOKEN, id, 0, 0);
	applying_delete(applying, ROW_TABLE_TOKEN, token);
	applying_auditf(applying, token->account, "", "token/%s", id);
	return REPLY_OK;
}
