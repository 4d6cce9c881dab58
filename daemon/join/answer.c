#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "join/answer.h"

#define REPLY_DONE	1000
#define REPLY_EXISTS	3015
/* Reply codes from this value up are server errors; see drover-api(7). */
#define REPLY_SERVER	5000

char *
question_write(const struct join_question *question)
{
	json_t *json = json_pack("{s:s, s:s, s:s, s:s, s:s}",
	    "name", question->name, "secret", question->secret,
	    "request", question->request, "version", DROVER_VERSION,
	    "address", question->address);
	char *text = json_dumps(json, JSON_COMPACT);

	json_decref(json);
	return text;
}

/* Sanitize the text to one line, even though the peer is authenticated. */
static void
format_detail(char detail[TLS_DETAIL_BYTES], const char *text, const char *more)
{
	char *at;

	snprintf(detail, TLS_DETAIL_BYTES, "%s%s%s", text,
	    more[0] != '\0' ? ": " : "", more);
	for (at = detail; *at != '\0'; at++)
		if ((unsigned char)*at < ' ' || *at == '\x7f')
			*at = '?';
}

static int
read_reply(json_t *json, char detail[TLS_DETAIL_BYTES])
{
	const char *text = "", *more = "";
	int number;

	if (json_unpack(json, "{s:{s:i, s:s, s?s}}", "reply", "number",
	    &number, "text", &text, "detail", &more) != 0)
		return -EBADMSG;
	if (number == REPLY_DONE)
		return 0;
	format_detail(detail, text, more);
	/*
	 * If the detail is a node name, the name is in use and the caller may
	 * retry.  Other conflicts need operator action.
	 */
	if (number == REPLY_EXISTS && identity_name_is_valid(more))
		return -EEXIST;
	return number < REPLY_SERVER ? -EACCES : -EAGAIN;
}

static int
read_all(struct join_answer *answer, char detail[TLS_DETAIL_BYTES])
{
	json_t *members = json_object_get(answer->json, "members");
	int error = read_reply(answer->json, detail);

	if (error != 0)
		return error;
	if (json_unpack(answer->json, "{s:s, s:s}",
	    "certificate", &answer->stage.certificate,
	    "authority", &answer->stage.authority) != 0 ||
	    json_array_size(members) == 0)
		return -EBADMSG;
	members = json_pack("{s:O}", "members", members);
	answer->roster = json_dumps(members, JSON_COMPACT);
	json_decref(members);
	answer->stage.roster = answer->roster;
	return answer->roster == NULL ? -ENOMEM : 0;
}

int
answer_read(const char *text, struct join_answer *answer,
    char detail[TLS_DETAIL_BYTES])
{
	int error;

	memset(answer, 0, sizeof(*answer));
	snprintf(detail, TLS_DETAIL_BYTES, "invalid response");
	answer->json = json_loads(text, JSON_REJECT_DUPLICATES, NULL);
	error = answer->json == NULL ? -EBADMSG : read_all(answer, detail);
	if (error != 0)
		answer_free(answer);
	return error;
}

void
answer_free(struct join_answer *answer)
{
	json_decref(answer->json);
	free(answer->roster);
	memset(answer, 0, sizeof(*answer));
}
