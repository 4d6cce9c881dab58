/* Find the credentials that a restore makes valid again. */
#include <string.h>

#include "act.h"
#include "lib/clock.h"
#include "lib/json_get.h"
#include "rules/expiry.h"
#include "text.h"

#define WORD_BYTES	200

struct revival {
	const struct cluster_state	*backup;
	const struct cluster_state	*present;
	int64_t				 cluster_ms;	/* of the backup */
	int64_t				 wall_ms;
	json_t				*list;
};

static void
add_credential(struct revival *revival, const char *kind, const char *name,
    const char *account, enum verb_id revoke)
{
	json_array_append_new(revival->list, json_pack("{s:s, s:s, s:s*, s:s}",
	    "kind", kind, "name", name, "account", account, "revoke",
	    verbs[revoke].name));
}

static bool
is_before(const struct revival *revival, const struct row_key *key,
    int64_t deadline_ms)
{
	return expiry_key_wall_ms(revival->backup, key, deadline_ms,
	    revival->cluster_ms, revival->wall_ms) > revival->wall_ms;
}

/* A limit of 0 is none. */
static bool
is_lower(int64_t limit, int64_t former)
{
	return limit != 0 && (former == 0 || limit < former);
}

static bool
was_restricted(const struct row_key *key, const struct row_key *now)
{
	return (now->models[0] != '\0' &&
	    strcmp(now->models, key->models) != 0) ||
	    is_lower(now->expires_ms, key->expires_ms) ||
	    is_lower(now->requests_per_minute, key->requests_per_minute) ||
	    is_lower(now->tokens_per_minute, key->tokens_per_minute) ||
	    is_lower(now->concurrency, key->concurrency) ||
	    is_lower(now->tokens_per_day, key->tokens_per_day) ||
	    is_lower(now->tokens_per_month, key->tokens_per_month);
}

/* A key that was rotated since the backup gets its former secret back. */
static void
find_keys(struct revival *revival)
{
	const struct row_key *key, *now;

	STATE_EACH(key, revival->backup, KEY) {
		now = state_key(revival->present, key->name);
		if ((key->expires_ms == 0 ||
		    is_before(revival, key, key->expires_ms)) &&
		    (now == NULL || strcmp(now->hash, key->hash) != 0 ||
		    was_restricted(key, now)))
			add_credential(revival, "key", key->name, NULL,
			    VERB_KEY_REVOKE);
	}
}

/* An account that was demoted since the backup gets its former role back. */
static void
find_accounts(struct revival *revival)
{
	const struct row_account *account, *now;
	const struct row_token *token;

	STATE_EACH(account, revival->backup, ACCOUNT) {
		now = state_account(revival->present, account->name);
		if (now == NULL || now->role < account->role)
			add_credential(revival, "account", account->name, NULL,
			    VERB_ACCOUNT_REMOVE);
	}
	STATE_EACH(token, revival->backup, TOKEN)
		if (state_token(revival->present, token->id) == NULL &&
		    expiry_token_is_valid(token, revival->cluster_ms,
		    revival->wall_ms))
			add_credential(revival, "token", token->id,
			    token->account, VERB_ACCOUNT_REVOKE);
}

static void
find_invitations(struct revival *revival)
{
	const struct row_invitation *invitation, *now;

	STATE_EACH(invitation, revival->backup, INVITATION) {
		now = state_invitation(revival->present, invitation->id);
		if ((now == NULL || now->uses < invitation->uses) &&
		    expiry_invitation_is_open(invitation, revival->cluster_ms,
		    revival->wall_ms))
			add_credential(revival, "invitation", invitation->id,
			    NULL, VERB_CLUSTER_REVOKE);
	}
}

json_t *
revived_find(const struct cluster_state *backup,
    const struct cluster_state *present)
{
	struct revival revival = { .backup = backup, .present = present,
		.cluster_ms = state_meta(backup)->cluster_ms,
		.wall_ms = clock_ms(CLOCK_REALTIME), .list = json_array() };

	find_keys(&revival);
	find_accounts(&revival);
	find_invitations(&revival);
	return revival.list;
}

void
revived_print(FILE *stream, const json_t *list)
{
	char name[WORD_BYTES], account[WORD_BYTES];
	const json_t *row;
	size_t i;

	if (json_array_size(list) > 0)
		fputs("The backup brings back these credentials.  Once droverd "
		    "is running, revoke\nany that must not be valid:\n",
		    stream);
	json_array_foreach(list, i, row) {
		text_clean(name, sizeof(name), json_get_text(row, "name"));
		text_clean(account, sizeof(account),
		    json_get_text(row, "account"));
		fprintf(stream, "    droverctl %s %s%s%s\n",
		    json_get_text(row, "revoke"), name,
		    account[0] != '\0' ? "  # token of " : "", account);
	}
}
