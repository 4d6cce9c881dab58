/* Revokes open invitations when the certificate authority is replaced. */
#include <stdio.h>
#include <stdlib.h>

#include "api/act.h"
#include "api/server.h"
#include "lib/str.h"
#include "rules/kind.h"

#define REASON	"the certificate authority was replaced"

typedef char	invitation_id[sizeof(((struct row_invitation *)0)->id)];

/* List the invitations that are neither used up nor expired. */
static size_t
find_open(const struct act *act, const struct cluster_state *model,
    invitation_id *found)
{
	const struct api_provider *provider = &act->exchange->api->provider;
	int64_t now_ms = provider->time_ms(provider->context);
	const struct row_invitation *row;
	size_t i, count = 0;

	for (i = 0; i < model_count(model, ROW_TABLE_INVITATION); i++) {
		row = model_at(model, ROW_TABLE_INVITATION, i);
		if (row->uses > 0 && row->expires_ms > now_ms)
			str_copy(found[count++], sizeof(*found), row->id);
	}
	return count;
}

static void
propose_end(const struct act *act, const char *id, api_done *done,
    void *context)
{
	const struct api_provider *provider = &act->exchange->api->provider;
	struct entry entry = { .kind = ENTRY_INVITATION_REVOKE,
		.measured_index = -1, .caller = act->entry.caller };
	char request[ENTRY_NAME_MAX + 1];

	snprintf(request, sizeof(request), "%.40s.%.20s", act->entry.request,
	    id);
	entry.request = request;
	(void)entry_add_target(&entry, id);
	(void)entry_add_text(&entry, ARGUMENT_REASON, REASON);
	provider->propose(provider->context, &entry, done, context);
}

static void
pass_over(void *context, const struct api_outcome *outcome)
{
	(void)context;
	(void)outcome;
}

bool
act_revoke_invitations(const struct act *act, api_done *done, void *context)
{
	const struct api_provider *provider = &act->exchange->api->provider;
	const struct cluster_state *model;
	invitation_id *ids;
	enum reply why;
	const char *detail;
	size_t i, count = 0;

	model = provider->model(provider->context, &why, &detail);
	ids = model == NULL ? NULL : calloc(model_count(model,
	    ROW_TABLE_INVITATION) + 1, sizeof(*ids));
	if (ids != NULL)
		count = find_open(act, model, ids);
	/* Entries commit in order, so only the last needs a callback. */
	for (i = 0; i < count; i++)
		propose_end(act, ids[i], i + 1 == count ? done :
		    pass_over, context);
	free(ids);
	return count > 0;
}
