/* Tests of the rules for API keys. */
#include <stdio.h>
#include <string.h>

#include <drover/enums.h>

#include "rules/expiry.h"
#include "rules/key_rows.h"
#include "tests/unit/rules/applied.h"
#include "tests/unit/rules/level.h"
#include "tests/unit/suite.h"

#define HASH	"aaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaaa" \
	"aaaa"

static struct entry entry;

static void
raise_level(void)
{
	new_system_entry(&entry, ENTRY_FEATURE_LEVEL);
	entry_add_number(&entry, ARGUMENT_LEVEL, FEATURE_NEWEST);
	entry_add_fact(&entry, FACT_VOTERS_LEVEL, "", FEATURE_NEWEST);
	CU_ASSERT_EQUAL_FATAL(apply(&entry), REPLY_OK);
}

static void
begin(void)
{
	state_drop(rows);
	rows = state_new();
	CU_ASSERT_PTR_NOT_NULL_FATAL(rows);
	now_ms = 1000;
	raise_level();
}

static void
new_key(const char *name)
{
	new_entry(&entry, ENTRY_KEY_PUT);
	entry_add_target(&entry, name);
}

static int
put_key(const char *name)
{
	new_key(name);
	entry_add_text(&entry, ARGUMENT_HASH, HASH);
	return apply(&entry);
}

static int
revoke(const char *name)
{
	new_entry(&entry, ENTRY_KEY_REVOKE);
	entry_add_target(&entry, name);
	return apply(&entry);
}

static void
key_has_only_given_limits(void)
{
	const struct row_key *key;

	begin();
	CU_ASSERT_EQUAL(put_key("shop"), REPLY_OK);
	key = state_key(rows, "shop");
	CU_ASSERT_PTR_NOT_NULL_FATAL(key);
	CU_ASSERT_STRING_EQUAL(key->hash, HASH);
	CU_ASSERT_EQUAL(key->class, DROVER_REQUEST_CLASS_NORMAL);
	CU_ASSERT_EQUAL(key->requests_per_minute, 0);
	CU_ASSERT_EQUAL(key->expires_ms, 0);
	CU_ASSERT_STRING_EQUAL(key->who, "alice");
	CU_ASSERT_EQUAL(revoke("shop"), REPLY_OK);
	CU_ASSERT_PTR_NULL(state_key(rows, "shop"));
	CU_ASSERT_EQUAL(revoke("shop"), REPLY_NO_KEY);
}

static void
update_keeps_secret_and_other_fields(void)
{
	const struct row_key *key;

	begin();
	CU_ASSERT_EQUAL(put_key("shop"), REPLY_OK);
	new_key("shop");
	entry_add_number(&entry, ARGUMENT_TOKENS, 5000);
	entry_add_text(&entry, ARGUMENT_MODELS, "llama*");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	new_key("shop");
	entry_add_number(&entry, ARGUMENT_REQUESTS, 60);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	new_key("shop");
	entry_add_number(&entry, ARGUMENT_REQUESTS, 60);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_UNCHANGED);
	key = state_key(rows, "shop");
	CU_ASSERT_PTR_NOT_NULL_FATAL(key);
	CU_ASSERT_STRING_EQUAL(key->hash, HASH);
	CU_ASSERT_STRING_EQUAL(key->models, "llama*");
	CU_ASSERT_EQUAL(key->tokens_per_minute, 5000);
	CU_ASSERT_EQUAL(key->requests_per_minute, 60);
}

static void
a_second_secret_for_a_key_is_refused(void)
{
	begin();
	new_key("shop");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_NO_KEY);
	CU_ASSERT_EQUAL(put_key("shop"), REPLY_OK);
	CU_ASSERT_EQUAL(put_key("shop"), REPLY_EXISTS);
}

static void
a_subject_has_no_secret(void)
{
	begin();
	new_key("ann@example.org");
	entry_add_number(&entry, ARGUMENT_SUBJECT, 1);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	CU_ASSERT_STRING_EQUAL(state_key(rows, "ann@example.org")->hash, "");
	new_key("bo");
	entry_add_number(&entry, ARGUMENT_SUBJECT, 1);
	entry_add_text(&entry, ARGUMENT_HASH, HASH);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_BAD_FIELD);
}

static void
invalid_key_entries_rejected(void)
{
	begin();
	new_key("shop");
	entry_add_text(&entry, ARGUMENT_HASH, "abc");
	CU_ASSERT_EQUAL(apply(&entry), REPLY_BAD_FIELD);
	new_key("shop");
	entry_add_text(&entry, ARGUMENT_HASH, HASH);
	entry_add_number(&entry, ARGUMENT_CLASS, 3);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_BAD_FIELD);
	new_key("shop");
	entry_add_text(&entry, ARGUMENT_HASH, HASH);
	entry_add_number(&entry, ARGUMENT_EXPIRES_MS, now_ms);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_BAD_TIME);
	CU_ASSERT_PTR_NULL(state_key(rows, "shop"));
}

/* An older voter would compute a different hash chain. */
static void
keys_require_support_from_all_voters(void)
{
	state_drop(rows);
	rows = state_new();
	CU_ASSERT_PTR_NOT_NULL_FATAL(rows);
	CU_ASSERT_EQUAL(put_key("shop"), REPLY_LEVEL_TOO_LOW);
	raise_level();
	CU_ASSERT_EQUAL(put_key("shop"), REPLY_OK);
}

static int
rotate(const char *name, char digit, int64_t overlap_ms)
{
	static char hash[65];

	memset(hash, digit, 64);
	new_entry(&entry, ENTRY_KEY_ROTATE);
	entry_add_target(&entry, name);
	entry_add_text(&entry, ARGUMENT_HASH, hash);
	entry_add_number(&entry, ARGUMENT_WAIT_MS, overlap_ms);
	return apply(&entry);
}

static void
rotation_keeps_limits_and_one_old_secret(void)
{
	begin();
	CU_ASSERT_EQUAL(rotate("shop", 'b', 0), REPLY_NO_KEY);
	new_key("shop");
	entry_add_text(&entry, ARGUMENT_HASH, HASH);
	entry_add_number(&entry, ARGUMENT_DAY_TOKENS, 500);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	CU_ASSERT_EQUAL(rotate("shop", 'b', RULES_SPAN_MS + 1),
	    REPLY_BAD_FIELD);
	CU_ASSERT_EQUAL(rotate("shop", 'b', 60000), REPLY_OK);
	CU_ASSERT_EQUAL(state_key(rows, "shop")->hash[0], 'b');
	CU_ASSERT_STRING_EQUAL(state_key(rows, "shop")->old_hash, HASH);
	CU_ASSERT_EQUAL(state_key(rows, "shop")->old_expires_ms,
	    state_meta(rows)->cluster_ms + 60000);
	CU_ASSERT_EQUAL(state_key(rows, "shop")->tokens_per_day, 500);
	CU_ASSERT_EQUAL(rotate("shop", 'c', 0), REPLY_OK);
	CU_ASSERT_STRING_EQUAL(state_key(rows, "shop")->old_hash, "");
	CU_ASSERT_EQUAL(rotate("shop", 'd', 60000), REPLY_OK);
	new_key("shop");
	entry_add_number(&entry, ARGUMENT_SUBJECT, 1);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_OK);
	CU_ASSERT_STRING_EQUAL(state_key(rows, "shop")->old_hash, "");
	CU_ASSERT_EQUAL(rotate("shop", 'e', 0), REPLY_NOT_ABLE);
}

/* Release 0.4.2 hashes twelve fields, and cannot decode the new arguments. */
static void
level_16_matches_the_previous_release(void)
{
	struct row_bytes all = { 0 }, released = { 0 };
	unsigned int number;

	state_drop(rows);
	rows = state_new();
	new_system_entry(&entry, ENTRY_FEATURE_LEVEL);
	entry_add_number(&entry, ARGUMENT_LEVEL, 16);
	entry_add_fact(&entry, FACT_VOTERS_LEVEL, "", 16);
	CU_ASSERT_EQUAL_FATAL(apply(&entry), REPLY_OK);
	CU_ASSERT_EQUAL_FATAL(put_key("shop"), REPLY_OK);
	row_bytes_row(&all, ROW_TABLE_KEY, state_key(rows, "shop"), SIZE_MAX);
	row_bytes_row(&released, ROW_TABLE_KEY, state_key(rows, "shop"), 12);
	CU_ASSERT_EQUAL(all.length, released.length);
	row_bytes_free(&all);
	row_bytes_free(&released);
	for (number = ARGUMENT_DAY_TOKENS; number <= ARGUMENT_HOSTED;
	    number++) {
		new_key("shop");
		entry_add_number(&entry, number, 1);
		CU_ASSERT_EQUAL(rules_level(&entry), 17);
		CU_ASSERT_EQUAL(apply(&entry), REPLY_LEVEL_TOO_LOW);
	}
	CU_ASSERT_EQUAL(rotate("shop", 'b', 0), REPLY_LEVEL_TOO_LOW);
	new_entry(&entry, ENTRY_KEY_REVOKE);
	entry_add_target(&entry, "shop");
	entry_add_number(&entry, ARGUMENT_DAY_TOKENS, 1);
	CU_ASSERT_EQUAL(apply(&entry), REPLY_UNKNOWN_FIELD);
}

static void
upgrade_keeps_expiry_dates(void)
{
	const int64_t day_ms = 86400000;
	const struct row_key *key;
	struct state_meta meta;
	int64_t wall_ms;

	begin();
	meta = *state_meta(rows);
	meta.feature_level = FEATURE_MISHAPS - 1;
	state_set_meta(rows, &meta);
	new_key("shop");
	entry_add_text(&entry, ARGUMENT_HASH, HASH);
	entry_add_number(&entry, ARGUMENT_EXPIRES_MS, now_ms + day_ms);
	wall_ms = entry.wall_ms + 7 * day_ms;
	CU_ASSERT_EQUAL_FATAL(apply(&entry), REPLY_OK);
	new_system_entry(&entry, ENTRY_FEATURE_LEVEL);
	entry.wall_ms = wall_ms;
	entry_add_number(&entry, ARGUMENT_LEVEL, FEATURE_NEWEST);
	entry_add_fact(&entry, FACT_VOTERS_LEVEL, "", FEATURE_NEWEST);
	CU_ASSERT_EQUAL_FATAL(apply(&entry), REPLY_OK);
	/* Downtime after the upgrade no longer moves the date. */
	key = state_key(rows, "shop");
	CU_ASSERT_EQUAL(expiry_key_wall_ms(rows, key, key->expires_ms, now_ms,
	    wall_ms + 7 * day_ms), wall_ms + day_ms);
	/* That holds from the level that introduced the rule, and not below. */
	set_level(rows, FEATURE_MISHAPS);
	CU_ASSERT_EQUAL(expiry_key_wall_ms(rows, key, key->expires_ms, now_ms,
	    wall_ms + 7 * day_ms), wall_ms + day_ms);
	set_level(rows, FEATURE_MISHAPS - 1);
	CU_ASSERT_EQUAL(expiry_key_wall_ms(rows, key, key->expires_ms, now_ms,
	    wall_ms + 7 * day_ms), wall_ms + 8 * day_ms);
}

static int
put_models(const char *list)
{
	new_key("shop");
	entry_add_text(&entry, ARGUMENT_MODELS, list);
	return apply(&entry);
}

static void
long_list_needs_level_and_is_split_between_names(void)
{
	static char list[KEY_LIST_BYTES], joined[KEY_LIST_BYTES];
	const char *rest;
	size_t used = 0;

	for (int i = 0; i < 64; i++)
		used += (size_t)sprintf(list + used, "%shf.co/bartowski/Mistral"
		    "-Small-3.2-24B-Instruct-2506-%d-GGUF:Q4_K_M",
		    i > 0 ? " " : "", i);
	begin();
	CU_ASSERT_EQUAL(put_key("shop"), REPLY_OK);
	set_level(rows, FEATURE_GROUPS - 1);
	CU_ASSERT_EQUAL(put_models(list), REPLY_LEVEL_TOO_LOW);
	set_level(rows, FEATURE_GROUPS);
	CU_ASSERT_EQUAL(put_models(list), REPLY_OK);
	CU_ASSERT_STRING_EQUAL(state_key(rows, "shop")->models, list);
	CU_ASSERT_EQUAL(key_list_count_parts(list), 5);
	for (rest = key_list_take_head(list, joined); *rest != '\0';) {
		used = strlen(joined);
		joined[used] = ' ';
		rest = key_list_take(rest, joined + used + 1, KEY_PART_BYTES);
	}
	CU_ASSERT_STRING_EQUAL(joined, list);

	/* An old router must see a restriction even if no name fits. */
	memset(list, 'm', KEY_PATTERN_MAX);
	list[KEY_PATTERN_MAX] = '\0';
	CU_ASSERT_EQUAL(put_models(list), REPLY_OK);
	CU_ASSERT_PTR_EQUAL(key_list_take_head(list, joined), list);
	CU_ASSERT_STRING_EQUAL(joined, ",");
	memcpy(list + KEY_PATTERN_MAX, "m", 2);
	CU_ASSERT_EQUAL(put_models(list), REPLY_BAD_FIELD);
}

static void
published_names_are_distinct(void)
{
	char name[KEY_NAME_BYTES + 1] = "";

	memset(name, 'k', KEY_NAME_BYTES);
	begin();
	set_level(rows, FEATURE_GROUPS);
	CU_ASSERT_EQUAL(put_key(name), REPLY_OK);
	name[KEY_NAME_BYTES - 1] = '2';
	CU_ASSERT_EQUAL(put_key(name), REPLY_BAD_FIELD);
	name[KEY_NAME_BYTES - 1] = '\0';
	CU_ASSERT_EQUAL(put_key(name), REPLY_BAD_FIELD);
	set_level(rows, FEATURE_GROUPS - 1);
	CU_ASSERT_EQUAL(put_key(name), REPLY_OK);
}

static const struct suite_test tests[] = {
	{ "published names are distinct", published_names_are_distinct },
	{ "a key has only the limits it is given", key_has_only_given_limits },
	{ "an update keeps the secret and other fields",
	    update_keeps_secret_and_other_fields },
	{ "a second secret for a key is refused",
	    a_second_secret_for_a_key_is_refused },
	{ "a subject has no secret", a_subject_has_no_secret },
	{ "invalid key entries are rejected", invalid_key_entries_rejected },
	{ "keys require support from all voters",
	    keys_require_support_from_all_voters },
	{ "a rotation keeps the limits and one old secret",
	    rotation_keeps_limits_and_one_old_secret },
	{ "an upgrade keeps expiry dates", upgrade_keeps_expiry_dates },
	{ "level 16 matches the previous release",
	    level_16_matches_the_previous_release },
	{ "a long list needs its level, and is split between names",
	    long_list_needs_level_and_is_split_between_names },
};

SUITE_MAIN("rules-keys", tests)
