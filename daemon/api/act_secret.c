/* Actions that create a secret, which is returned once and stored as a hash. */
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include <sys/random.h>

#include "api/act.h"
#include "api/server.h"
#include "lib/clock.h"

#define SECRET_BYTES	32

/*
 * Derive the ID from the caller and the request ID, so that a repeated request
 * names the same secret.  The secret itself is always random.
 */
static int
make_id(struct act *act)
{
	unsigned char result[DIGEST_BYTES];
	struct row_bytes bytes = { 0 };
	int error;

	row_bytes_text(&bytes, act->entry.caller.name);
	row_bytes_text(&bytes, act->entry.request);
	error = bytes.failed ? -ENOMEM :
	    digest(bytes.bytes, bytes.length, result);
	row_bytes_free(&bytes);
	if (error == 0)
		digest_text(result, ACT_ID_BYTES, act->id);
	return error;
}

/* Generate a secret of the form "PREFIXid-secret", and its hash. */
static int
make_secret(struct act *act, const char *prefix)
{
	unsigned char secret[SECRET_BYTES], result[DIGEST_BYTES];
	char text[2 * SECRET_BYTES + 1];
	int error = make_id(act);

	if (error != 0)
		return error;
	if (getrandom(secret, sizeof(secret), 0) != (ssize_t)sizeof(secret))
		return -EIO;
	digest_text(secret, sizeof(secret), text);
	snprintf(act->secret, sizeof(act->secret), "%s%s-%s", prefix,
	    act->id, text);
	error = digest(act->secret, strlen(act->secret), result);
	digest_text(result, DIGEST_BYTES, act->hash);
	explicit_bzero(secret, sizeof(secret));
	explicit_bzero(text, sizeof(text));
	return error;
}

/* Add the secret's ID, hash and wall-clock expiry time to the entry. */
static void
add_secret(struct act *act)
{
	int64_t expires_ms = entry_number(&act->entry, ARGUMENT_EXPIRES_MS,
	    act->now_ms);

	(void)entry_add_target(&act->entry, act->id);
	(void)entry_add_text(&act->entry, ARGUMENT_HASH, act->hash);
	(void)entry_add_number(&act->entry, ARGUMENT_EXPIRES_WALL_MS,
	    clock_ms(CLOCK_REALTIME) + expires_ms - act->now_ms);
}

enum reply
act_make_token(struct act *act, char detail[FIELDS_DETAIL_BYTES])
{
	(void)detail;
	if (make_secret(act, "drover-") != 0)
		return REPLY_INTERNAL;
	(void)entry_add_text(&act->entry, ARGUMENT_ACCOUNT,
	    act->exchange->match.name);
	add_secret(act);
	return REPLY_OK;
}

/* Create a join token, which holds a new secret and the cluster's addresses. */
enum reply
act_make_invitation(struct act *act, char detail[FIELDS_DETAIL_BYTES])
{
	if (make_secret(act, "") != 0)
		return REPLY_INTERNAL;
	add_secret(act);
	return cluster_word(act->exchange, act->secret, detail);
}

/*
 * Generate a secret only for a new key.  This check runs on the leader, and if
 * two requests race, the state machine refuses the second.
 */
enum reply
act_make_key(struct act *act, char detail[FIELDS_DETAIL_BYTES])
{
	const struct cluster_state *model = exchange_model(act->exchange);

	if (model_key(model, act->exchange->match.name) != NULL ||
	    entry_number(&act->entry, ARGUMENT_SUBJECT, 0) != 0)
		return REPLY_OK;
	return act_rotate_key(act, detail);
}

enum reply
act_rotate_key(struct act *act, char detail[FIELDS_DETAIL_BYTES])
{
	(void)detail;
	if (make_secret(act, "drover-key-") != 0)
		return REPLY_INTERNAL;
	(void)entry_add_text(&act->entry, ARGUMENT_HASH, act->hash);
	return REPLY_OK;
}
