#include "core/cluster/previous.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "core/state/shared.h"
#include "lib/str.h"
#include "lib/util.h"

#define SHUTDOWN	"droverd stops"
#define REMOVED		" was removed from the cluster"
#define IN_EPOCH	REMOVED " in epoch "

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

void
previous_leave(const struct cluster *cluster, const char *node)
{
	if (runs_previous(cluster, node))
		links_drop(cluster->links, node, SHUTDOWN);
	else
		links_leave(cluster->links, node, SHUTDOWN);
}

void
previous_format_removal(char detail[LINKS_DETAIL_BYTES], const char *node,
    const struct link_reason *reason)
{
	if (reason->epoch == 0)
		str_fmt(detail, LINKS_DETAIL_BYTES, "%s" REMOVED, node);
	else
		str_fmt(detail, LINKS_DETAIL_BYTES, "%s" IN_EPOCH "%016" PRIx64
		    "%s%s", node, reason->epoch,
		    reason->recoveries[0] != '\0' ? " " : "",
		    reason->recoveries);
}

struct link_reason
previous_read_reason(const struct link_reason *reason, const char *node,
    const char *why)
{
	struct link_reason derived = *reason;
	const char *at;
	char *rest;

	/* The links report the words of a peer as "NODE: WORDS". */
	if (reason->code != LINK_REASON_OTHER || !str_has_prefix(why, node) ||
	    why[strlen(node)] != ':')
		return derived;
	if (strcmp(why + strlen(node), ": " SHUTDOWN) == 0)
		derived.code = LINK_REASON_SHUTDOWN;
	else if (strstr(why, REMOVED) != NULL)
		derived.code = LINK_REASON_REMOVED;
	if ((at = strstr(why, IN_EPOCH)) != NULL) {
		derived.epoch = strtoull(at + strlen(IN_EPOCH), &rest, 16);
		str_clip(derived.recoveries, sizeof(derived.recoveries),
		    rest + strspn(rest, " "));
	}
	return derived;
}
