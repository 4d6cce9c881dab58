/* API callback for the logs of this node; see provider.h. */
#include <string.h>

#include "core/core.h"
#include "core/provider.h"

/* The effector needs the URL to identify a backend that is not configured. */
static const char *
find_backend_url(const struct core *core, const char *backend)
{
	size_t i;

	for (i = 0; i < core->backends.shown; i++)
		if (strcmp(core->backends.statuses[i].name, backend) == 0)
			return core->backends.statuses[i].url;
	return "";
}

void
provide_log(void *context, const struct api_log *asked, api_joined *done,
    void *done_context)
{
	struct core *core = context;
	json_t *request = json_pack("{s:s, s:s, s:i, s:s}",
	    "backend", asked->backend, "url", find_backend_url(core,
	    asked->backend), "limit", (int)asked->limit, "after", asked->after);

	log_reader_ask(&core->logs, request, done, done_context);
	json_decref(request);
}
