#include "core/servers/fingerprints.h"

#include <string.h>

#include "collect/identity.h"
#include "core/publish/row_text.h"
#include "core/servers/hosts.h"
#include "lib/str.h"

/*
 * Check whether the backend's weights must be compared: with another backend,
 * which may be down, or with the record of a name's embeddings.
 */
static enum identity_need
find_need(const struct core_services *core, const struct backend_status *status,
    const char *node)
{
	const struct backend_status *other = core->backends->statuses;
	const struct drover_fingerprint_row *peer;
	const struct drover_embedding_row *record;
	const struct drover_alias_row *alias;
	const struct drover_model_row *row;

	if (status->hosted || !status->batches)
		return IDENTITY_NOTHING;
	TABLE_IMAGE_EACH(peer, CORE_TABLE(core, FINGERPRINT))
		if (peer->weights[0] == '\0' && peer->probe[0] != '\0' &&
		    backend_status_find(status, peer->model) != NULL)
			return IDENTITY_PROBE;
	TABLE_IMAGE_EACH(record, CORE_TABLE(core, EMBEDDING))
		if (backend_status_find(status, record->model) != NULL)
			return weights_parse(record->identity).weights != 0 ?
			    IDENTITY_ANY : IDENTITY_PROBE;
	/* An alias can join two names, which must then have equal weights. */
	TABLE_IMAGE_EACH(alias, CORE_TABLE(core, ALIAS))
		if (strchr(alias->models, '=') != NULL)
			return IDENTITY_ANY;
	/* The published table lags this node's backends by one sample. */
	for (; other < core->backends->statuses + core->backends->published;
	    other++)
		if (other != status && other->model_count > 0 &&
		    backend_status_find(status, other->models[0].name) != NULL)
			return IDENTITY_ANY;
	TABLE_IMAGE_EACH(row, CORE_TABLE(core, MODEL))
		if ((strcmp(row->node, node) != 0 ||
		    strcmp(row->backend, status->name) != 0) &&
		    backend_status_find(status, row->name) != NULL)
			return IDENTITY_ANY;
	return IDENTITY_NOTHING;
}

static void
add_rows(const struct core_services *core, struct backend_watch *watch,
    const struct backend_status *status, const char *node)
{
	struct drover_fingerprint_row row;
	char key[TABLE_IMAGE_KEY_BYTES], name[MODEL_ID_BYTES];
	const char *aliases;

	if (!identity_update(watch, status, find_need(core, status, node)))
		return;
	for (size_t i = 0; i < status->model_count; i++) {
		memset(&row, 0, sizeof(row));
		COPY(row.backend, status->name);
		COPY(row.node, node);
		identity_describe(watch, &status->models[i], &row);
		str_set(name, sizeof(name), status->models[i].name);
		aliases = status->models[i].aliases;
		do {
			model_name_shorten(row.model, name);
			str_setf(key, sizeof(key), "%s/%s/%s", node,
			    status->name, row.model);
			(void)table_image_name(
			    &core->local_rows[DROVER_TABLE_FINGERPRINT], key,
			    &row);
		} while (backend_model_next_alias(&aliases, name));
	}
}

static void
sample_fingerprints(void *state)
{
	const struct core_services *core = ((struct fingerprints *)state)->core;
	struct table_image *image = &core->local_rows[DROVER_TABLE_FINGERPRINT];
	const struct backends *own = core->backends;
	const struct backends *hosts = &core->hosts->backends;

	table_image_begin(image);
	/* An untrusted server must not choose a file for the core to read. */
	for (size_t i = 0; i < own->published; i++)
		if (!backends_get_entry(own, i)->trust.is_stranger)
			add_rows(core, backends_get_entry(own, i)->watch,
			    &own->statuses[i], core->name);
	/* The backend of a host has the host's name. */
	for (size_t i = 0; i < hosts->published; i++)
		add_rows(core, backends_get_entry(hosts, i)->watch,
		    &hosts->statuses[i], hosts->statuses[i].name);
	table_image_end(image, NULL, NULL);
}

const struct core_module fingerprints_module = {
	.sample = sample_fingerprints,
};
