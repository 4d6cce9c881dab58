/* Validates and lists hosts without droverd; see drover-hosts(7). */
#include <stdio.h>
#include <string.h>

#include "core/api/act.h"
#include "core/api/resources.h"
#include "core/api/server.h"
#include "http/http_url.h"
#include "lib/json_writer.h"
#include "lib/str.h"

/* "NAME/NAME-server" must fit in the target of a log entry. */
#define HOST_NAME_MOST	28

enum reply
act_check_host(struct api_action *action, char detail[FIELDS_DETAIL_BYTES])
{
	const char *name = action->entry.targets[0];
	const char *typed = entry_text(&action->entry, ARGUMENT_ADDRESS);

	str_fmt(detail, FIELDS_DETAIL_BYTES, "invalid host name \"%s\": "
	    "expected at most %d letters, digits and . _ -, before the address",
	    CLIP(name, 32), HOST_NAME_MOST);
	if (strlen(name) > HOST_NAME_MOST || strpbrk(name, ":@/") != NULL ||
	    name[0] == '.' || strcmp(name, "cluster") == 0)
		return REPLY_BAD_FIELD;
	str_fmt(detail, FIELDS_DETAIL_BYTES, "invalid address \"%s\": "
	    "expected [http://]HOST[:PORT], at most 63 bytes; no https or user",
	    CLIP(typed, 48));
	if (http_url_of_typed(typed, action->value, sizeof(action->value)) != 0)
		return REPLY_BAD_FIELD;
	entry_replace_text(&action->entry, ARGUMENT_ADDRESS, action->value);
	return REPLY_OK;
}

void
resource_hosts(struct api_exchange *exchange)
{
	struct json_writer rows = { 0 };
	int error;

	if (!resource_have_view(exchange))
		return;
	json_writer_text(&rows, ",\"hosts\":[");
	error = view_rows_where(&exchange->api->view, "node", "agentless",
	    "yes", NULL, &rows);
	json_writer_text(&rows, "]");
	resource_rows(exchange, json_object(), &rows, error);
}
