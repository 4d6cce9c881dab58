#include "lib/util.h"
#include "state/outlook_state.h"

#include <stdio.h>

#include "detect/season.h"
#include "list_rows.h"

/* The underlying series gain only one row per hour. */
#define AGAIN_TICKS	300
#define RETRY_TICKS	10

void
outlook_release(struct outlook_state *outlook)
{
	json_decref(outlook->answer);
	outlook->answer = NULL;
}

void
outlook_step(struct outlook_state *outlook, int longer)
{
	static const int64_t days[] = { 1, 3, 7, 14, 28,
		SEASON_AHEAD_MAX / SEASON_DAY };
	int count = ARRAY_SIZE(days), i;

	for (i = longer > 0 ? 0 : count - 1; i >= 0 && i < count; i += longer)
		if ((days[i] * 86400 - outlook->in_s) * longer > 0) {
			outlook->in_s = days[i] * 86400;
			return;
		}
}

bool
outlook_ask(struct outlook_state *outlook, char target[OUTLOOK_TARGET_BYTES])
{
	if (outlook->waiting || (outlook->asked_s == outlook->in_s &&
	    outlook->ticks > 0))
		return false;
	outlook->asked_s = outlook->in_s;
	outlook->waiting = true;
	snprintf(target, OUTLOOK_TARGET_BYTES,
	    "/api/v1/capacity?in=%lld&curves=yes", (long long)outlook->in_s);
	return true;
}

void
outlook_answered(struct outlook_state *outlook, const char *problem,
    const char *body, size_t length)
{
	json_t *answer = problem != NULL ? NULL : json_loadb(body, length, 0,
	    NULL);
	const json_t *reply = json_object_get(answer, "reply");
	char text[LIST_WORD_BYTES], detail[LIST_WORD_BYTES];

	outlook_release(outlook);
	outlook->waiting = false;
	outlook->problem[0] = '\0';
	if (json_is_array(json_object_get(answer, "resources"))) {
		outlook->answer = answer;
		outlook->ticks = AGAIN_TICKS;
		return;
	}
	outlook->ticks = RETRY_TICKS;
	list_word(reply, "detail", detail);
	if (problem == NULL)
		problem = reply == NULL ? "the response contains no forecast" :
		    list_word(reply, "text", text);
	snprintf(outlook->problem, sizeof(outlook->problem), "%.160s%s%.90s",
	    problem, detail[0] != '\0' ? ": " : "", detail);
	json_decref(answer);
}
