#include <stdio.h>
#include <string.h>

#include "guard_text.h"
#include "lib/str.h"
#include "reply_detail.h"

enum {
#define REPLY(number, NAME, http, text)	REPLY_##NAME = (number),
#include <drover/tables/replies.def>
#undef REPLY
};

const char *
reply_text(long long reply)
{
#define REPLY(number, NAME, http, text)	reply == (number) ? (text) :
	return
#include <drover/tables/replies.def>
	    "";
#undef REPLY
}

static void
describe_field(const char *field, long long have, long long need, char *text,
    size_t size)
{
	if (have > need && (str_has_suffix(field, ", bytes") ||
	    strcmp(field, "text") == 0))
		str_fmt(text, size, "%.*s is %lld bytes long (limit %lld)",
		    (int)strcspn(field, ","), field, have, need);
	else if (strcmp(field, "copies") == 0 && have < need)
		str_fmt(text, size, "copies: the maximum of %lld is below the "
		    "minimum of %lld", have, need);
}

void
reply_detail(long long reply, const char *subject, long long have,
    long long need, char *text, size_t size)
{
	char reason[GUARD_TEXT_BYTES];

	/* By default, show only the subject and omit the two numbers. */
	str_clip(text, size, subject);
	if (reply == REPLY_NO_REASON)
		str_clip(text, size, have == 0 ? "none was given" :
		    "the one given is too short");
	else if (reply == REPLY_GUARDED)
		str_fmt(text, size, "%s: %s", subject,
		    guard_text(subject, have, need, reason));
	if (have == 0 && need == 0)
		return;
	switch (reply) {
	case REPLY_OK:
		if (strcmp(subject, "approvals") == 0)
			str_fmt(text, size, "%lld of %lld approvals; the plan "
			    "needs a second approval", have, need);
		else if (strcmp(subject, "waiting") == 0)
			str_clip(text, size, "the rollback waits for its turn");
		break;
	case REPLY_BAD_FIELD:
		describe_field(subject, have, need, text, size);
		break;
	case REPLY_LIMIT:
		str_fmt(text, size, "%s: %lld exist, and the limit is %lld",
		    subject, have, need);
		break;
	case REPLY_LEVEL_TOO_LOW:
		str_fmt(text, size, "%s needs level %lld, but the cluster has "
		    "level %lld; upgrade all members", subject, need, have);
		break;
	case REPLY_LEVEL_DOWN:
		str_fmt(text, size, "the cluster has level %lld", need);
		break;
	case REPLY_LEVEL_UNSUPPORTED:
		str_fmt(text, size, "it supports only level %lld", have);
		break;
	case REPLY_IN_FLIGHT:
		str_fmt(text, size, "%lld on %s", have, subject);
		break;
	case REPLY_PLANNED:
		str_fmt(text, size, "plan %lld", have);
		break;
	case REPLY_VOTER_NEEDED:
		str_fmt(text, size, "a quorum needs %lld voters, and %lld "
		    "would remain", need, have);
		break;
	case REPLY_STALE_FACTS:
		str_clip(text, size, "try again");
		break;
	case REPLY_NO_FAULT:
	case REPLY_NO_HOLD:
	case REPLY_NO_NOTE:
	case REPLY_NO_PLAN:
	case REPLY_NO_PREDICTION:
		str_fmt(text, size, "%lld", have);
		break;
	default:
		break;
	}
}

const char *
reply_limit_effect(const char *limit)
{
	return strcmp(limit, "last copy") == 0 ? "no replica would remain" :
	    strcmp(limit, "last node in service") == 0 ?
	    "no node would serve requests" : "too few would remain";
}
