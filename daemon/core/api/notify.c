/* Lists notification receivers and sends test notifications. */
#include "core/api/resources.h"
#include "core/api/server.h"

/* A receiver's destination and error output must stay on its node. */
static void
resolve_local_members(const struct api_exchange *exchange, json_t *list)
{
	bool local = exchange->performed == NULL &&
	    exchange->peer.via == VIA_LOCAL;
	json_t *receiver;
	size_t i;

	json_array_foreach(list, i, receiver) {
		json_t *members = json_incref(json_object_get(receiver,
		    "local"));

		(void)json_object_del(receiver, "local");
		if (local)
			(void)json_object_update(receiver, members);
		json_decref(members);
	}
}

static void
answer(struct api_exchange *exchange, json_t *list)
{
	resolve_local_members(exchange, list);
	if (list == NULL)
		exchange_refuse(exchange, REPLY_NO_RECEIVER,
		    exchange->match.name[0] != '\0' ? exchange->match.name :
		    "no node has a notify list in its drover.conf");
	else
		exchange_reply(exchange, REPLY_OK, json_pack("{s:o}",
		    "notify", list));
}

void
resource_notify(struct api_exchange *exchange)
{
	const struct api_provider *provider = &exchange->api->provider;

	if (provider->notify == NULL)
		exchange_refuse(exchange, REPLY_STARTING, "");
	else
		answer(exchange, provider->notify(provider->context));
}

static void
tested(void *context, json_t *list)
{
	struct api_exchange *exchange = context;
	struct api *api = exchange->api;

	answer(exchange, list);
	api_handle_closed(api);
}

void
resource_notify_test(struct api_exchange *exchange)
{
	struct api *api = exchange->api;

	if (api->provider.notify_test == NULL) {
		exchange_refuse(exchange, REPLY_STARTING, "");
		return;
	}
	/* Keep the API alive until the callback runs. */
	api->handles++;
	api->provider.notify_test(api->provider.context, exchange->match.name,
	    tested, exchange);
}
