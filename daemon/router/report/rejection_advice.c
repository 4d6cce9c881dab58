/* Names the setting or limit behind a server's or the router's refusal. */
#include "router/report/rejections.h"

#include <string.h>

#include "config/backend_kind.h"

static const char *
advise_on_refusal(int64_t status)
{
	switch (status) {
	case 401:
		return "give the client a valid API key; see drover-keys(7)";
	case 403:
		return "allow the request in the key or in router.origins";
	case 404:
		return "correct the name in the client, or add the model or "
		    "an alias";
	default:
		return "correct the client's requests";
	}
}

static const char *
advise_on_context(const struct backend_traits *traits)
{
	if (traits->ollama_api)
		return "shorten the input, or raise num_ctx if the model "
		    "supports it";
	if (traits->llama_options)
		return "raise --ctx-size, lower --parallel, or shorten prompts";
	return "raise the server's context length, or shorten the prompts";
}

/*
 * Ollama has no keys, but its cloud service needs an account.  If a server
 * refuses the key in key_file, the status is 503 instead.
 */
static const char *
advise_on_key(const struct journal_entry *entry)
{
	if (backend_traits(entry->server)->ollama_api &&
	    (entry->verbatim || model_name_is_cloud(entry->row.model)))
		return "run \"ollama signin\" on the server for cloud models";
	return entry->verbatim ? "give the client the server's own API key" :
	    "set key_file for the backend in drover.conf";
}

/* Servers have no common codes for these errors, so match the message. */
const char *
rejection_advise(const struct journal_entry *entry)
{
	const struct drover_request_row *row = &entry->row;
	const char *reason = entry->has_reason ? row->why : "";

	if (row->outcome == DROVER_REQUEST_OUTCOME_REFUSED)
		return advise_on_refusal(row->status);
	if (row->status == 401)
		return advise_on_key(entry);
	if (row->status == 403 && entry->verbatim)
		return "check which keys, origins and host names the server "
		    "allows";
	/* Aliases do not apply to intercepted clients. */
	if (entry->result == RESULT_NO_MODEL)
		return "correct the name in the client, or add the model";
	if (row->status == 429)
		return "send fewer requests, or raise the server's limit";
	if (strcasestr(reason, "physical batch") != NULL)
		return "raise --ubatch-size and --batch-size, or shorten the "
		    "input";
	if (strcasestr(reason, "context size") != NULL ||
	    strcasestr(reason, "context length") != NULL)
		return advise_on_context(backend_traits(entry->server));
	if (strcasestr(reason, "not support") != NULL)
		return "use a model or server option that supports it";
	return "check the requests and the server's settings";
}
