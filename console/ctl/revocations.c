/*
 * Repeat in a restored state the revocations that were made after its backup.
 * The evidence is the audit log of each earlier state in the directory.  That a
 * state lacks a credential proves nothing, because it may be new or older.
 */
#include <errno.h>
#include <glob.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <sqlite3.h>

#include "act.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "rules/expiry.h"
#include "rules/kind.h"
#include "store/state.h"
#include "text.h"

#define WORD_BYTES	200

static const struct {
	enum entry_kind	 kind;
	const char	*noun, *action;
} kinds[] = {
	{ ENTRY_KEY_REVOKE, "key", "revoked" },
	{ ENTRY_KEY_ROTATE, "key", "rotated" },
	{ ENTRY_KEY_PUT, "key", "restricted" },
	{ ENTRY_TOKEN_REVOKE, "token", "revoked" },
	{ ENTRY_ACCOUNT_REMOVE, "account", "removed" },
	{ ENTRY_ACCOUNT_PUT, "account", "demoted" },
	{ ENTRY_INVITATION_REVOKE, "invitation", "revoked" },
	{ ENTRY_NODE_REMOVE, "node", "removed" },
	{ ENTRY_HOST_REMOVE, "host", "removed" },
};

struct revocation_search {
	const struct cluster_state	*backup;
	struct cluster_state		*source;	/* NULL if damaged */
	json_t				*found;
};

/* The same revocation can be in several states; the latest one counts. */
static void
add_revocation(struct revocation_search *search, enum entry_kind kind,
    const char *name, json_t *revocation)
{
	char id[WORD_BYTES];

	if (str_build(id, sizeof(id), "%d %s", (int)kind, name) != 0)
		return;
	json_object_set_new(revocation, "kind", json_integer(kind));
	json_object_set_new(revocation, "name", json_string(name));
	if (json_get_integer(revocation, "wall_ms") >
	    json_get_integer(json_object_get(search->found, id), "wall_ms"))
		json_object_set(search->found, id, revocation);
}

/* Return the UNIX time at which a key expires, or INT64_MAX. */
static int64_t
get_expiry_ms(const struct cluster_state *state, const struct row_key *key)
{
	return key->expires_ms == 0 ? INT64_MAX : expiry_key_wall_ms(state, key,
	    key->expires_ms, state_meta(state)->cluster_ms,
	    state_meta(state)->wall_ms);
}

/* Add what a record of the audit log means for the backup. */
static void
add_record(struct revocation_search *search, enum entry_kind kind,
    const char *name, json_t *record, int64_t at_ms)
{
	const struct row_key *before = state_key(search->backup, name);
	const struct row_account *account = search->source == NULL ? NULL :
	    state_account(search->source, name);
	const struct row_key *key = search->source == NULL ? NULL :
	    state_key(search->source, name);

	if ((kind == ENTRY_ACCOUNT_PUT && account == NULL) ||
	    (kind == ENTRY_KEY_PUT && key == NULL))
		return;
	if (kind == ENTRY_KEY_PUT)
		json_object_update_new(record, json_pack("{s:I, s:b, s:b}",
		    "expiry_ms", (json_int_t)get_expiry_ms(search->source, key),
		    "manage", key->manage != 0, "hosted", key->hosted != 0));
	if (kind == ENTRY_ACCOUNT_PUT)
		json_object_set_new(record, "role",
		    json_integer(account->role));
	/* Without the new secret, the old one can only be revoked. */
	if (kind == ENTRY_KEY_ROTATE && (key == NULL || key->hash[0] == '\0' ||
	    state_meta(search->backup)->feature_level < FEATURE_TEAMS))
		kind = ENTRY_KEY_REVOKE;
	if (kind == ENTRY_KEY_ROTATE) {
		if (before == NULL || strcmp(before->hash, key->hash) == 0)
			return;
		json_object_update_new(record, json_pack("{s:s, s:I}", "hash",
		    key->hash, "overlap_ms", (json_int_t)(strcmp(key->old_hash,
		    before->hash) == 0 ? key->old_expires_ms - at_ms : 0)));
	}
	add_revocation(search, kind, name, record);
}

/* An invitation that has been used is audited only as a node that joined. */
static void
add_used_invitations(struct revocation_search *search)
{
	const struct row_invitation *invitation, *now;
	json_t *record;

	STATE_EACH(invitation, search->backup, INVITATION) {
		now = state_invitation(search->source, invitation->id);
		if (now == NULL || now->uses >= invitation->uses)
			continue;
		record = json_pack("{s:s, s:I}", "actor", now->who, "wall_ms",
		    (json_int_t)state_meta(search->source)->wall_ms);
		add_revocation(search, ENTRY_INVITATION_REVOKE, now->id,
		    record);
		json_decref(record);
	}
}

static void
read_record(struct revocation_search *search, sqlite3_stmt *row)
{
	const char *verb = (const char *)sqlite3_column_text(row, 0);
	const char *object = (const char *)sqlite3_column_text(row, 1);
	const char *name = object == NULL ? NULL : strchr(object, '/');
	json_t *record;

	for (size_t i = 0; verb != NULL && name != NULL &&
	    i < ARRAY_SIZE(kinds); i++) {
		if (strcmp(verb, kind_find(kinds[i].kind)->name) != 0)
			continue;
		record = json_pack("{s:s, s:I}", "actor",
		    sqlite3_column_text(row, 2), "wall_ms",
		    (json_int_t)sqlite3_column_int64(row, 3));
		add_record(search, kinds[i].kind, name + 1, record,
		    sqlite3_column_int64(row, 4));
		json_decref(record);
	}
}

/*
 * Read the records that follow the backup's last one.  In a state with another
 * history, only the clock shows which are later.  Returns false on damage.
 */
static bool
read_audit(struct revocation_search *search, sqlite3 *db)
{
	const struct state_meta *meta = state_meta(search->backup);
	sqlite3_stmt *rows = NULL;
	char last[DIGEST_TEXT];
	const char *hash;
	int status;

	digest_text(meta->audit_hash, sizeof(meta->audit_hash), last);
	status = sqlite3_prepare_v2(db, "SELECT verb, object, actor, wall_ms, "
	    "at_ms, hash, reply FROM audit ORDER BY id DESC, n DESC", -1, &rows,
	    NULL);
	/* The first pass stops at the backup's record, if that exists. */
	for (int pass = 0, related = 0; rows != NULL && pass < 2; pass++) {
		while ((status = sqlite3_step(rows)) == SQLITE_ROW) {
			hash = (const char *)sqlite3_column_text(rows, 5);
			if (hash != NULL && strcmp(hash, last) == 0)
				break;
			if (pass == 1 &&
			    sqlite3_column_int(rows, 6) == REPLY_OK &&
			    (related || sqlite3_column_int64(rows, 3) >=
			    meta->wall_ms))
				read_record(search, rows);
		}
		related = status == SQLITE_ROW;
		(void)sqlite3_reset(rows);
	}
	(void)sqlite3_finalize(rows);
	return status == SQLITE_ROW || status == SQLITE_DONE;
}

static bool
read_source(struct revocation_search *search, const char *path)
{
	bool whole = false;
	sqlite3 *db = NULL;
	int64_t format;

	if (state_peek(path, &search->source, &format) == 0)
		add_used_invitations(search);
	if (sqlite3_open_v2(path, &db, SQLITE_OPEN_READONLY, NULL) == SQLITE_OK)
		whole = read_audit(search, db) && search->source != NULL;
	(void)sqlite3_close(db);
	state_drop(search->source);
	return whole;
}

json_t *
revocations_find(const struct cluster_state *backup, const char *path,
    json_t *unreadable)
{
	struct revocation_search search = { backup, NULL, json_object() };
	char pattern[2 * PATH_MAX + 16] = "";
	glob_t files;

	if (access(path, F_OK) == 0 && !read_source(&search, path))
		json_array_append_new(unreadable, json_string(path));
	/* droverd sets a damaged state aside, and so does every restore. */
	for (const char *at = path; *at != '\0'; at++)
		str_add(pattern, sizeof(pattern), "%s%c",
		    strchr("*?[\\", *at) != NULL ? "\\" : "", *at);
	str_add(pattern, sizeof(pattern), ".*.*[0-9]");
	(void)glob(pattern, 0, NULL, &files);
	for (size_t i = 0; i < files.gl_pathc; i++)
		if (!read_source(&search, files.gl_pathv[i]))
			json_array_append_new(unreadable,
			    json_string(files.gl_pathv[i]));
	globfree(&files);
	return search.found;
}

/* Add the arguments that repeat the restrictions made after the backup. */
static void
restrict_key(struct entry *entry, const struct cluster_state *model,
    const struct row_key *key, const json_t *revocation)
{
	int64_t expiry_ms = json_get_integer(revocation, "expiry_ms");
	int64_t now_ms = state_meta(model)->cluster_ms;
	/* The rules convert expiry times with this wall time; see expiry.h. */
	int64_t wall_ms = MAX(entry->wall_ms,
	    key->made_wall_ms + now_ms - key->made_ms);

	if (expiry_ms < get_expiry_ms(model, key))
		(void)entry_add_number(entry, ARGUMENT_EXPIRES_MS,
		    now_ms + MAX(expiry_ms - wall_ms, 1));
	if (key->manage != 0 && !json_get_flag(revocation, "manage"))
		(void)entry_add_number(entry, ARGUMENT_MANAGE, 0);
	if (key->hosted != 0 && !json_get_flag(revocation, "hosted"))
		(void)entry_add_number(entry, ARGUMENT_HOSTED, 0);
}

/* The restored node starts alone, so the rules need not protect a quorum. */
static int
release_voter(struct cluster_state *model, const struct row_node *before)
{
	struct row_node *node = malloc(sizeof(*node));

	if (node == NULL)
		return -ENOMEM;
	*node = *before;
	node->member = MEMBER_PLAIN;
	node->seat = SEAT_AUTO;
	return state_put(model, ROW_TABLE_NODE, node);
}

/* Compute the changes of a revocation, as its original author made it. */
static int
compute_changes(struct cluster_state *model, const json_t *revocation,
    struct changes *changes)
{
	const struct state_meta *meta = state_meta(model);
	const char *name = json_get_text(revocation, "name");
	const struct row_account *account = state_account(model, name);
	const struct row_node *node = state_node(model, name);
	const struct row_key *key = state_key(model, name);
	int64_t role = json_get_integer(revocation, "role");
	unsigned char bytes[ENTRY_BYTES_MAX];
	char request[ENTRY_NAME_MAX];
	struct entry entry = { .version = ENTRY_VERSION, .request = request,
		.kind = (uint16_t)json_get_integer(revocation, "kind"),
		.wall_ms = json_get_integer(revocation, "wall_ms"),
		.caller = { json_get_text(revocation, "actor"), "restore",
		ROLE_ADMIN, VIA_LOCAL } };
	size_t length;

	str_setf(request, sizeof(request), "restore-%lld",
	    (long long)meta->applied_index);
	(void)entry_add_target(&entry, name);
	if (entry.kind == ENTRY_KEY_ROTATE) {
		(void)entry_add_text(&entry, ARGUMENT_HASH,
		    json_get_text(revocation, "hash"));
		(void)entry_add_number(&entry, ARGUMENT_WAIT_MS,
		    MAX(json_get_integer(revocation, "overlap_ms"), 0));
	} else if (entry.kind == ENTRY_KEY_PUT && key != NULL) {
		restrict_key(&entry, model, key, revocation);
	} else if (entry.kind == ENTRY_NODE_REMOVE && node != NULL) {
		if (release_voter(model, node) != 0)
			return -ENOMEM;
		(void)entry_add_text(&entry, ARGUMENT_TYPED, name);
	} else if (entry.kind == ENTRY_ACCOUNT_PUT) {
		if (account == NULL || account->role <= role)
			return -EALREADY;
		(void)entry_add_number(&entry, ARGUMENT_ROLE, role);
	}
	if (entry_encode(&entry, bytes, sizeof(bytes), &length) != 0 ||
	    entry_decode(&entry, bytes, length) != 0)
		return -EALREADY;
	return rules_apply(model, meta->applied_index + 1, meta->applied_term,
	    &entry, changes);
}

static json_t *
describe_revocation(const json_t *revocation)
{
	size_t i = 0;

	while (kinds[i].kind != json_get_integer(revocation, "kind"))
		i++;
	return json_pack("{s:s, s:s, s:s}", "kind", kinds[i].noun, "name",
	    json_get_text(revocation, "name"), "action", kinds[i].action);
}

int
revocations_apply(json_t *revocations, struct cluster_state *model,
    struct state *state, json_t *kept)
{
	struct changes changes = { 0 };
	json_t *revocation;
	const char *id;
	int error = 0;

	json_object_foreach(revocations, id, revocation) {
		error = compute_changes(model, revocation, &changes);
		/* The backup may not have the credential at all. */
		if (error == -EALREADY ||
		    (error == 0 && changes.result.reply != REPLY_OK)) {
			error = 0;
			continue;
		}
		if (error == 0 && state != NULL)
			error = state_store(state, &changes);
		if (error == 0)
			error = rules_commit(model, &changes);
		if (error != 0)
			break;
		if (kept != NULL)
			json_array_append_new(kept,
			    describe_revocation(revocation));
	}
	changes_free(&changes);
	return error;
}

void
revocations_print(FILE *stream, const json_t *kept, const json_t *unreadable)
{
	char clean[PATH_MAX];
	const json_t *row;
	size_t i;

	if (json_array_size(kept) > 0)
		fputs("These changes since the backup are kept:\n", stream);
	json_array_foreach(kept, i, row) {
		text_clean(clean, sizeof(clean), json_get_text(row, "name"));
		fprintf(stream, "    %s %s was %s\n",
		    json_get_text(row, "kind"), clean,
		    json_get_text(row, "action"));
	}
	json_array_foreach(unreadable, i, row) {
		text_clean(clean, sizeof(clean), json_string_value(row));
		fprintf(stream, "%s cannot be read completely,\n"
		    "so revocations that only it recorded may be undone.\n",
		    clean);
	}
}
