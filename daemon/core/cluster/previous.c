#include "core/cluster/previous.h"

#include <string.h>

#include "core/state/shared.h"
#include "lib/str.h"
#include "lib/util.h"

_Static_assert(FEATURE_PREVIOUS < FEATURE_EMBEDDINGS,
    "no node needs this translation any more; delete the file");

static const struct {
	enum cluster_message	 type;
	const char		*prefix;
} prefixes[] = {
	{ MESSAGE_AUTHORITY, "authority " },
	{ MESSAGE_REPLACE_KEY, "replace key " },
	{ MESSAGE_REPAIR, "mended " },
	{ MESSAGE_EPOCH, "epoch " },
};

static bool
runs_previous(const struct cluster *cluster, const char *name)
{
	const struct peers_node *node = peers_find(&cluster->peers, name);

	return node != NULL && node->about.level <= FEATURE_PREVIOUS;
}

int
previous_send(int (*send)(struct links *, const char *, uint16_t, const void *,
    size_t), const struct cluster *cluster, const char *node,
    enum cluster_message type, const char *text)
{
	char prefixed[16 + sizeof(cluster->shared->repairs)];

	for (size_t i = 0; i < ARRAY_SIZE(prefixes); i++)
		if (prefixes[i].type == type && runs_previous(cluster, node)) {
			str_fmt(prefixed, sizeof(prefixed), "%s%s",
			    prefixes[i].prefix, text);
			return send(cluster->links, node, MESSAGE_ROLE,
			    prefixed, strlen(prefixed));
		}
	return send(cluster->links, node, (uint16_t)type, text, strlen(text));
}

void
previous_read_message(uint16_t *type, const void **bytes, size_t *length)
{
	size_t i, skip;

	for (i = 0; *type == MESSAGE_ROLE && i < ARRAY_SIZE(prefixes); i++) {
		skip = strlen(prefixes[i].prefix);
		if (*length < skip ||
		    memcmp(*bytes, prefixes[i].prefix, skip) != 0)
			continue;
		*type = (uint16_t)prefixes[i].type;
		*bytes = (const char *)*bytes + skip;
		*length -= skip;
	}
}
