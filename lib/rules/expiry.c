#include "rules/expiry.h"

bool
expiry_token_is_valid(const struct row_token *token, int64_t now_ms,
    int64_t wall_ms)
{
	return now_ms < token->expires_ms && (token->expires_wall_ms == 0 ||
	    wall_ms < token->expires_wall_ms);
}

bool
expiry_invitation_is_open(const struct row_invitation *invitation,
    int64_t now_ms, int64_t wall_ms)
{
	return invitation->uses > 0 && now_ms < invitation->expires_ms &&
	    (invitation->expires_wall_ms == 0 ||
	    wall_ms < invitation->expires_wall_ms);
}

int64_t
expiry_key_downtime_ms(const struct row_key *key, int64_t now_ms,
    int64_t wall_ms)
{
	int64_t lag_ms = (wall_ms - key->made_wall_ms) -
	    (now_ms - key->made_ms);

	return lag_ms > 0 ? lag_ms : 0;
}

int64_t
expiry_key_wall_ms(const struct cluster_state *state, const struct row_key *key,
    int64_t deadline_ms, int64_t now_ms, int64_t wall_ms)
{
	/* Below this level, a deadline may have been set after the downtime. */
	if (state_meta(state)->feature_level >= FEATURE_MISHAPS)
		deadline_ms -= expiry_key_downtime_ms(key, now_ms, wall_ms);
	return wall_ms + deadline_ms - now_ms;
}

static bool
has_just_passed(const struct cluster_state *state, int64_t deadline_ms,
    int64_t now_ms)
{
	return state_meta(state)->cluster_ms < deadline_ms &&
	    deadline_ms <= now_ms;
}

bool
expiry_is_unrecorded(const struct cluster_state *state, int64_t now_ms)
{
	const struct row_invitation *invitation;
	const struct row_token *token;
	const struct row_hold *hold;
	const struct row_key *key;

	/* state_hold_on() knows only the time of the last entry. */
	STATE_EACH(hold, state, HOLD)
		if (has_just_passed(state, hold->until_ms, now_ms))
			return true;
	STATE_EACH(invitation, state, INVITATION)
		if (has_just_passed(state, invitation->expires_ms, now_ms))
			return true;
	STATE_EACH(token, state, TOKEN)
		if (has_just_passed(state, token->expires_ms, now_ms))
			return true;
	STATE_EACH(key, state, KEY)
		if (has_just_passed(state, key->expires_ms, now_ms) ||
		    has_just_passed(state, key->old_expires_ms, now_ms))
			return true;
	return false;
}
