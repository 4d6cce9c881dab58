/* Resolves the targets of an action to canonical names. */
#include <string.h>

#include "api/act.h"
#include "api/server.h"
#include "lib/util.h"
#include "rules/kind.h"

static const struct {
	enum entry_kind	entry;
	enum api_named	named;
	/* Refuse unknown names here instead of in the state machine. */
	bool		must;
	/*
	 * Refuse unknown names only if the client asks for that, because older
	 * clients may place holds on objects that do not exist yet.
	 */
	bool		asked;
} kinds[] = {
	{ ENTRY_NODE_DRAIN, API_NAMED_NODE, false, false },
	{ ENTRY_NODE_UNDRAIN, API_NAMED_NODE, false, false },
	{ ENTRY_NODE_REMOVE, API_NAMED_NODE, false, false },
	{ ENTRY_NODE_SEAT, API_NAMED_NODE, false, false },
	{ ENTRY_HOLD_PUT, API_NAMED_ANY, true, true },
	{ ENTRY_NOTE_PUT, API_NAMED_ANY, false, false },
	{ ENTRY_BACKEND_RESTART, API_NAMED_BACKEND, true, false },
	{ ENTRY_BACKEND_START, API_NAMED_BACKEND, true, false },
	{ ENTRY_MODEL_LOAD, API_NAMED_BACKEND, true, false },
	{ ENTRY_MODEL_UNLOAD, API_NAMED_BACKEND, true, false },
	{ ENTRY_MODEL_COPY, API_NAMED_STORE, true, false },
	{ ENTRY_MODEL_PULL, API_NAMED_STORE, true, false },
	{ ENTRY_MODEL_REMOVE, API_NAMED_STORE, true, false },
	{ ENTRY_PLACEMENT_PUT, API_NAMED_MODEL, true, false },
	{ ENTRY_PLACEMENT_REMOVE, API_NAMED_MODEL, false, false },
};

static enum reply
resolve_targets(struct act *act, size_t kind, char detail[FIELDS_DETAIL_BYTES])
{
	const struct api_provider *provider = &act->exchange->api->provider;
	struct entry *entry = &act->entry;
	enum reply reply;
	size_t i;

	for (i = 0; i < entry->target_count; i++) {
		if (kinds[kind].named != API_NAMED_MODEL &&
		    strcmp(entry->targets[i], "cluster") == 0)
			continue;
		reply = provider->name(provider->context, kinds[kind].named,
		    entry->targets[i], act->names[i], detail);
		if (reply == REPLY_OK)
			entry->targets[i] = act->names[i];
		else if (kinds[kind].must && (!kinds[kind].asked ||
		    act->exchange->request.known_names))
			return reply;
	}
	return REPLY_OK;
}

enum reply
act_settle_names(struct act *act, char detail[FIELDS_DETAIL_BYTES])
{
	size_t i;

	if (act->exchange->api->provider.name == NULL)
		return REPLY_OK;
	for (i = 0; i < ARRAY_SIZE(kinds); i++)
		if (kinds[i].entry == act->entry.kind)
			return resolve_targets(act, i, detail);
	return REPLY_OK;
}
