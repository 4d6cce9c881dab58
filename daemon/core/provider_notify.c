/* API callbacks for notification receivers; see provider.h. */
#include "core/core.h"
#include "core/notify/notify.h"
#include "core/provider.h"

static json_t *
list_receivers(void *context)
{
	const struct core *core = context;

	return notify_list(core->notify, core->config);
}

static void
test_receivers(void *context, const char *name, api_listed *done,
    void *done_context)
{
	struct core *core = context;

	notify_test(core->notify, core->config, name, done, done_context);
}

void
provide_notify(const struct core *core, struct api_provider *provider)
{
	if (core->notify == NULL)
		return;
	provider->notify = list_receivers;
	provider->notify_test = test_receivers;
}
