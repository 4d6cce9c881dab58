/* Rules for API keys, which authorize and limit inference requests. */

#include <drover/enums.h>

#include "lib/str.h"
#include "rules/applying.h"
#include "rules/eviction.h"
#include "rules/expiry.h"
#include "rules/key_rows.h"

/* Downtime that a few restarts explain, and that is not worth a change. */
#define RESTARTS_MS	600000
/* The space for a key's models in an audit text. */
#define LISTED_BYTES	768
#define MORE_BYTES	32

static const char *
class_word(int64_t class)
{
	static const char *const words[] = {
#define WORD(DICTIONARY, NAME, number, text)	[number] = text,
		DROVER_DICTIONARY_REQUEST_CLASS(WORD)
#undef WORD
	};

	return words[class];
}

static void
describe_models(const char *list, char text[LISTED_BYTES])
{
	size_t length = strlen(list), longest, more;

	if (length < LISTED_BYTES) {
		memcpy(text, list, length + 1);
		return;
	}
	more = key_list_count_names(key_list_take(list, text,
	    LISTED_BYTES - MORE_BYTES), &longest);
	if (more > 0)
		str_add(text, LISTED_BYTES, " and %zu more", more);
}

/*
 * Format the audit text, e.g. "normal, 60 requests and 0 tokens a minute, 4 at
 * once, for llama*, manages models".  The text is hashed, so it must not change
 * for a key that uses no fields of later feature levels.
 */
static void
describe_key(const struct row_key *key, char text[1025])
{
	char budgets[96] = "", models[LISTED_BYTES];

	describe_models(key->models, models);
	if (key->tokens_per_day != 0 || key->tokens_per_month != 0)
		str_setf(budgets, sizeof(budgets),
		    ", %lld tokens a day and %lld a month",
		    (long long)key->tokens_per_day,
		    (long long)key->tokens_per_month);
	str_setf(text, 1025, "%s%s, %lld requests and %lld tokens a minute, "
	    "%lld at once%s%s%s%s%s", class_word(key->class),
	    key->hash[0] == '\0' ? ", of JSON Web Tokens" : "",
	    (long long)key->requests_per_minute,
	    (long long)key->tokens_per_minute, (long long)key->concurrency,
	    key->models[0] != '\0' ? ", for " : "", models,
	    key->manage != 0 ? ", manages models" : "", budgets,
	    key->hosted != 0 ? ", uses hosted backends" : "");
}

/* Copy the entry's arguments into the key.  Omitted fields are unchanged. */
static void
fill_key(struct row_key *key, const struct entry *entry)
{
	key->class = entry_number(entry, ARGUMENT_CLASS, key->class);
	key->requests_per_minute = entry_number(entry, ARGUMENT_REQUESTS,
	    key->requests_per_minute);
	key->tokens_per_minute = entry_number(entry, ARGUMENT_TOKENS,
	    key->tokens_per_minute);
	key->concurrency = entry_number(entry, ARGUMENT_CONCURRENCY,
	    key->concurrency);
	key->manage = entry_number(entry, ARGUMENT_MANAGE, key->manage);
	key->expires_ms = entry_number(entry, ARGUMENT_EXPIRES_MS,
	    key->expires_ms);
	key->tokens_per_day = entry_number(entry, ARGUMENT_DAY_TOKENS,
	    key->tokens_per_day);
	key->tokens_per_month = entry_number(entry, ARGUMENT_MONTH_TOKENS,
	    key->tokens_per_month);
	key->hosted = entry_number(entry, ARGUMENT_HOSTED, key->hosted);
	if (entry_argument(entry, ARGUMENT_MODELS) != NULL)
		put_text(key->models, entry_text(entry, ARGUMENT_MODELS));
	if (entry_argument(entry, ARGUMENT_HASH) != NULL)
		put_text(key->hash, entry_text(entry, ARGUMENT_HASH));
	if (entry_number(entry, ARGUMENT_SUBJECT, 0) != 0)
		key->hash[0] = key->old_hash[0] = '\0';
}

/* Check that the segment can hold the key's list beside all others. */
static int
check_models(struct applying *applying, const struct row_key *before,
    const struct row_key *key)
{
	const struct row_key *other;
	size_t longest, parts;

	(void)key_list_count_names(key->models, &longest);
	if (longest > KEY_PATTERN_MAX)
		return refuse(applying, REPLY_BAD_FIELD,
		    "models: a name has at most 255 bytes", 0, 0);
	parts = key_list_count_parts(key->models);
	if (parts == 0)
		return REPLY_OK;
	STATE_EACH(other, applying->state, KEY)
		if (other != before)
			parts += key_list_count_parts(other->models);
	return parts <= KEY_PARTS_MAX ? REPLY_OK : refuse(applying, REPLY_LIMIT,
	    "the lists of all keys exceed 7 MB; use wildcards", 0, 0);
}

/* The segment lacks the last byte of this key's name. */
static bool
has_cut_name(const struct row_key *key)
{
	return key->hash[0] != '\0' && strlen(key->name) >= KEY_NAME_BYTES;
}

/* Routers would merge two keys that are published under one name. */
static int
check_name(struct applying *applying, const struct row_key *key)
{
	const struct row_key *other;

	if (state_meta(applying->state)->feature_level < FEATURE_GROUPS)
		return REPLY_OK;
	STATE_EACH(other, applying->state, KEY)
		if ((has_cut_name(key) || has_cut_name(other)) &&
		    strncmp(key->name, other->name, KEY_NAME_BYTES - 1) == 0)
			return refuse(applying, REPLY_BAD_FIELD, "name: its "
			    "first 63 bytes are those of another key", 0, 0);
	return REPLY_OK;
}

static void
remove_key(struct applying *applying, const struct row_key *key)
{
	char old[1025];

	describe_key(key, old);
	applying_delete(applying, ROW_TABLE_KEY, key);
	applying_auditf(applying, old, "", "key/%s", key->name);
}

/*
 * If the table is full, remove the key that expired first.  An expired key
 * without a secret must stay, because it blocks a token's subject.
 */
static int
reserve_key(struct applying *applying)
{
	const struct cluster_state *state = applying->state;
	const struct row_key *key, *oldest = NULL;

	if (state_count(state, ROW_TABLE_KEY) < RULES_KEYS_MAX)
		return REPLY_OK;
	STATE_EACH(key, state, KEY)
		if (key->hash[0] != '\0' && key->expires_ms != 0 &&
		    key->expires_ms <= applying->now_ms &&
		    (oldest == NULL || key->expires_ms < oldest->expires_ms))
			oldest = key;
	if (oldest == NULL || !eviction_is_enabled(state))
		return check_room(applying, ROW_TABLE_KEY, RULES_KEYS_MAX);
	remove_key(applying, oldest);
	return REPLY_OK;
}

/*
 * The secret can only be set when the key is created, so that a mistake while
 * changing limits cannot replace it and lock out its users.
 */
static int
check_key(struct applying *applying, const struct row_key *before,
    const struct row_key *key)
{
	const struct entry *entry = applying->entry;
	bool hash = entry_argument(entry, ARGUMENT_HASH) != NULL;
	bool subject = entry_number(entry, ARGUMENT_SUBJECT, 0) != 0;

	if (hash && (subject || !digest_text_is_valid(key->hash)))
		return refuse(applying, REPLY_BAD_FIELD, "hash", 0, 0);
	if (hash && before != NULL)
		return refuse(applying, REPLY_EXISTS, key->name, 0, 0);
	if (!hash && !subject && before == NULL)
		return refuse(applying, REPLY_NO_KEY, key->name, 0, 0);
	if (key->class > DROVER_REQUEST_CLASS_URGENT)
		return refuse(applying, REPLY_BAD_FIELD, "class", key->class,
		    DROVER_REQUEST_CLASS_URGENT);
	if (entry_argument(entry, ARGUMENT_EXPIRES_MS) != NULL &&
	    key->expires_ms <= applying->now_ms)
		return refuse(applying, REPLY_BAD_TIME, "expires",
		    key->expires_ms, applying->now_ms);
	return check_models(applying, before, key);
}

/* A deadline of 0 means that there is none. */
static int64_t
advance_deadline(int64_t deadline_ms, int64_t by_ms)
{
	if (deadline_ms == 0)
		return 0;
	return deadline_ms > by_ms ? deadline_ms - by_ms : 1;
}

/*
 * Charge past downtime to the key's existing deadlines, so that it does not
 * count against a new one; see expiry.h.
 */
static void
settle_downtime(const struct applying *applying, struct row_key *key)
{
	int64_t lag_ms = expiry_key_downtime_ms(key, applying->now_ms,
	    applying->entry->wall_ms);

	if (state_meta(applying->state)->feature_level < FEATURE_MISHAPS)
		return;
	key->made_ms -= lag_ms;
	key->expires_ms = advance_deadline(key->expires_ms, lag_ms);
	key->old_expires_ms = advance_deadline(key->old_expires_ms, lag_ms);
}

void
apply_key_forgive_downtime(struct applying *applying)
{
	const struct row_key *before;
	struct row_key key;
	int64_t lag_ms;

	STATE_EACH(before, applying->state, KEY) {
		key = *before;
		lag_ms = expiry_key_downtime_ms(&key, applying->now_ms,
		    applying->entry->wall_ms);
		key.made_ms -= lag_ms;
		if (lag_ms > RESTARTS_MS &&
		    (key.expires_ms > applying->now_ms ||
		    key.old_expires_ms > applying->now_ms))
			applying_put(applying, ROW_TABLE_KEY, &key);
	}
}

int
apply_key_put(struct applying *applying)
{
	const struct entry *entry = applying->entry;
	const struct row_key *before = state_key(applying->state,
	    entry->targets[0]);
	struct row_key key = { .class = DROVER_REQUEST_CLASS_NORMAL,
		.made_ms = applying->now_ms, .made_wall_ms = entry->wall_ms };
	char old[1025] = "", new[1025];
	int reply;

	if (before != NULL)
		key = *before;
	put_text(key.name, entry->targets[0]);
	if (entry_argument(entry, ARGUMENT_EXPIRES_MS) != NULL)
		settle_downtime(applying, &key);
	fill_key(&key, entry);
	reply = check_key(applying, before, &key);
	if (reply == REPLY_OK && before == NULL)
		reply = check_name(applying, &key);
	if (reply == REPLY_OK && before == NULL)
		reply = reserve_key(applying);
	if (reply != REPLY_OK)
		return reply;
	if (before != NULL && row_equal(ROW_TABLE_KEY, before, &key))
		return REPLY_UNCHANGED;
	put_text(key.who, entry->caller.name);
	if (before != NULL)
		describe_key(before, old);
	describe_key(&key, new);
	applying_put(applying, ROW_TABLE_KEY, &key);
	applying_auditf(applying, old, new, "key/%s", key.name);
	return REPLY_OK;
}

int
apply_key_revoke(struct applying *applying)
{
	const char *name = applying->entry->targets[0];
	const struct row_key *key = state_key(applying->state, name);

	if (key == NULL)
		return refuse(applying, REPLY_NO_KEY, name, 0, 0);
	remove_key(applying, key);
	return REPLY_OK;
}

/*
 * Replace a key's secret.  Only one previous secret is kept, so a second
 * rotation invalidates the oldest secret even if its overlap has not ended.
 */
int
apply_key_rotate(struct applying *applying)
{
	const struct entry *entry = applying->entry;
	const char *name = entry->targets[0];
	const struct row_key *before = state_key(applying->state, name);
	int64_t overlap_ms = entry_number(entry, ARGUMENT_WAIT_MS, 0);
	char new[96];
	struct row_key key;

	if (before == NULL)
		return refuse(applying, REPLY_NO_KEY, name, 0, 0);
	if (before->hash[0] == '\0')
		return refuse(applying, REPLY_NOT_ABLE, "the key applies to "
		    "JSON Web Tokens and has no secret", 0, 0);
	if (!digest_text_is_valid(entry_text(entry, ARGUMENT_HASH)))
		return refuse(applying, REPLY_BAD_FIELD, "hash", 0, 0);
	if (overlap_ms > RULES_SPAN_MS)
		return refuse(applying, REPLY_BAD_FIELD,
		    "overlap: at most 30 days", 0, 0);
	key = *before;
	settle_downtime(applying, &key);
	put_text(key.hash, entry_text(entry, ARGUMENT_HASH));
	put_text(key.old_hash, overlap_ms > 0 ? before->hash : "");
	key.old_expires_ms = overlap_ms > 0 ? applying->now_ms + overlap_ms : 0;
	put_text(key.who, entry->caller.name);
	str_setf(new, sizeof(new), "new secret; the old one expires in %lld s",
	    (long long)overlap_ms / 1000);
	applying_put(applying, ROW_TABLE_KEY, &key);
	applying_auditf(applying, "", new, "key/%s", name);
	return REPLY_OK;
}
