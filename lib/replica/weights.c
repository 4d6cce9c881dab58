#include "replica/weights.h"

#include <inttypes.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/backend_kind.h"
#include "lib/hash.h"
#include "lib/str.h"
#include "lib/words.h"
#include "replica/alias_list.h"
#include "replica/index.h"

#define PROBE_VECTOR	'v'
#define PROBE_TEXT	't'
#define PROBE_HEAD	(WEIGHTS_PROBE_BYTES - 1 - WEIGHTS_PROBE_VALUES)
/* A value is stored modulo this number, as one character. */
#define PROBE_LEVELS	64
#define HOLDER_BYTES	128
#define ID_MASK		0xfffffff

/*
 * Hardware and options affect rounding, so equal weights differ a little.
 * Flash attention alone moves a text's logprobs by more than one unit.
 */
static bool
are_probes_near(const char *one, const char *other)
{
	int distance, squares = 0;

	if (strncmp(one, other, PROBE_HEAD) != 0)
		return false;
	for (size_t i = PROBE_HEAD; i < WEIGHTS_PROBE_BYTES - 1; i++) {
		distance = (one[i] - other[i]) & (PROBE_LEVELS - 1);
		distance = MIN(distance, PROBE_LEVELS - distance);
		squares += distance * distance;
	}
	return squares <= WEIGHTS_PROBE_VALUES * (one[0] == PROBE_TEXT ? 4 : 1);
}

enum weights_relation
weights_compare(const struct replica_identity *one,
    const struct replica_identity *other)
{
	if (one->digest != 0 && one->digest == other->digest)
		return WEIGHTS_SAME;
	if (one->weights != 0 && other->weights != 0)
		return one->weights == other->weights ? WEIGHTS_SAME :
		    WEIGHTS_DIFFERENT;
	if (one->probe[0] != '\0' && one->probe[0] == other->probe[0]) {
		if (are_probes_near(one->probe, other->probe))
			return WEIGHTS_SAME;
		/* Rounding can decide between two equally likely tokens. */
		return one->probe[0] == PROBE_VECTOR ? WEIGHTS_DIFFERENT :
		    WEIGHTS_UNKNOWN;
	}
	return one->origin != 0 && one->origin == other->origin ?
	    WEIGHTS_SAME : WEIGHTS_UNKNOWN;
}

bool
weights_match(const char *digest, const char *content, const char *other_digest,
    const char *other_content)
{
	return strcmp(digest, other_digest) == 0 ||
	    (content[0] != '\0' && strcmp(content, other_content) == 0);
}

bool
weights_are_pending(const struct replica_identity *replica,
    enum weights_relation relation)
{
	return replica->is_stale ||
	    (replica->is_partial && relation == WEIGHTS_UNKNOWN);
}

/* The shared state stores these hashes, so the function must never change. */
uint32_t
weights_hash(const char *text)
{
	return text[0] == '\0' ? 0 :
	    (uint32_t)hash_mix(hash_string(HASH_START, text)) | 1;
}

void
weights_format_id(char id[WEIGHTS_ID_BYTES], uint64_t number)
{
	id[0] = '\0';
	if ((number & ID_MASK) != 0)
		str_setf(id, WEIGHTS_ID_BYTES, "%07" PRIx64, number & ID_MASK);
}

uint32_t
weights_parse_id(const char *id)
{
	char *end;
	unsigned long number = strtoul(id, &end, 16);

	return (uint32_t)(*end == '\0' ? number : weights_hash(id)) & ID_MASK;
}

struct replica_identity
weights_of(const struct replica_entry *replica)
{
	const struct drover_fingerprint_row *more = replica->fingerprint;
	const struct drover_model_row *model = replica->row;
	struct replica_identity identity = {
		.digest = weights_hash(model->digest),
		.weights = weights_parse_id(more != NULL ? more->weights :
		    model->weights) };
	char origin[HOLDER_BYTES + 64];

	/* Every node reaches the same hosted API. */
	str_fmt(origin, sizeof(origin), "%s/%s/%s/%s",
	    alias_hosted_part(model->name) != NULL ? "" : model->node,
	    model->backend, model->digest, more != NULL ? more->stamp : "");
	identity.origin = weights_hash(origin);
	if (identity.digest != 0 && model->size > 0 && model->size < 0x1p63)
		identity.size = (uint32_t)hash_mix((uint64_t)model->size);
	if (more == NULL) {
		identity.is_partial = identity.digest != 0 &&
		    identity.weights == 0 && !model->cloud;
		return identity;
	}
	identity.is_partial = more->partial;
	identity.is_stale = more->stale;
	identity.instance = weights_parse_id(more->instance);
	if (strnlen(more->probe, sizeof(more->probe)) ==
	    WEIGHTS_PROBE_BYTES - 1)
		memcpy(identity.probe, more->probe, WEIGHTS_PROBE_BYTES);
	return identity;
}

void
weights_format(char text[WEIGHTS_TEXT_BYTES],
    const struct replica_identity *identity)
{
	weights_format_id(text, identity->weights);
	str_add(text, WEIGHTS_TEXT_BYTES, ".%08" PRIx32 ".%08" PRIx32 ".%s",
	    identity->digest, identity->origin, identity->probe);
}

struct replica_identity
weights_parse(const char *text)
{
	char *rest;
	struct replica_identity identity = {
		.weights = (uint32_t)strtoul(text, &rest, 16) };

	(void)sscanf(rest, ".%8" SCNx32 ".%8" SCNx32 ".%24s", &identity.digest,
	    &identity.origin, identity.probe);
	return identity;
}

void
weights_encode_probe(char probe[WEIGHTS_PROBE_BYTES], bool is_vector,
    uint32_t exact, const double values[WEIGHTS_PROBE_VALUES])
{
	str_setf(probe, WEIGHTS_PROBE_BYTES, "%c%07" PRIx32,
	    is_vector ? PROBE_VECTOR : PROBE_TEXT, exact & ID_MASK);
	for (size_t i = 0; i < WEIGHTS_PROBE_VALUES; i++)
		probe[PROBE_HEAD + i] = (char)('0' +
		    (lround(values[i]) & (PROBE_LEVELS - 1)));
	probe[WEIGHTS_PROBE_BYTES - 1] = '\0';
}

bool
weights_path_embeds(const char *path)
{
	static const char *const ends[] = { "/embed", "/embedding",
		"/embeddings", "/encode", "/pooling" };
	const char *end = strrchr(path, '/');

	return end != NULL && WORDS_HAVE(ends, end);
}

int
weights_order_backends(const char *node, const char *backend,
    const char *other_node, const char *other_backend)
{
	int order = strcmp(node, other_node);

	return order != 0 ? order : strcmp(backend, other_backend);
}

bool
weights_are_routed(const struct replica_entry *replica)
{
	return replica->backend != NULL && !replica->backend->row->untrusted;
}

/* A backend that had the recorded weights. */
struct weights_holder {
	char				 name[HOLDER_BYTES];
	const struct drover_node_row	*node;		/* NULL if removed */
	const struct replica_backend	*backend;	/* NULL if not listed */
	const struct replica_entry	*replica;	/* likewise */
};

static bool
next_holder(struct weights_holder *holder, const char **list,
    const struct replica_index *index, const char *model)
{
	char node[HOLDER_BYTES / 2], backend[HOLDER_BYTES / 2];
	int length = 0;

	if (sscanf(*list, " %63[^/]/%63s%n", node, backend, &length) != 2)
		return false;
	*list += length;
	str_setf(holder->name, sizeof(holder->name), "%s/%s", node, backend);
	holder->node = replica_index_node(index, node);
	holder->backend = replica_index_backend(index, node, backend);
	if (holder->backend != NULL && holder->backend->row->untrusted)
		holder->backend = NULL;
	holder->replica = holder->backend == NULL ? NULL :
	    replica_find(holder->backend, model);
	return true;
}

/* Return true if a holder cannot be checked, and may still have the weights. */
static bool
is_in_doubt(const struct weights_holder *holder,
    const struct replica_identity *weights, bool trusts_lists)
{
	struct replica_identity present;

	if (holder->backend == NULL)
		return holder->node != NULL;
	if (holder->backend->row->state != DROVER_BACKEND_STATE_UP)
		return true;
	/* Servers other than Ollama can omit a model that is not loaded. */
	if (holder->replica == NULL)
		return !trusts_lists ||
		    !backend_traits(holder->backend->row->kind)->ollama_api ||
		    isnan(holder->backend->row->models_stored);
	present = weights_of(holder->replica);
	return weights_are_pending(&present, weights_compare(&present,
	    weights));
}

static bool
is_up(const struct replica_entry *replica)
{
	return replica->backend->row->state == DROVER_BACKEND_STATE_UP;
}

static bool
precedes(const struct replica_entry *one, const struct replica_entry *other)
{
	return is_up(one) != is_up(other) ? is_up(one) :
	    weights_order_backends(one->row->node, one->row->backend,
	    other->row->node, other->row->backend) < 0;
}

void
weights_add_evidence(struct replica_identity *kept,
    const struct replica_identity *same)
{
	if (same->is_stale)
		return;
	if (kept->weights == 0)
		kept->weights = same->weights;
	if (kept->probe[0] == '\0')
		memcpy(kept->probe, same->probe, sizeof(kept->probe));
}

struct weights_choice
weights_choose(const struct replica_index *index,
    const struct replica_entry *first, const char *record, const char *holders,
    bool trusts_lists)
{
	struct weights_choice choice = { .identity = weights_parse(record) };
	const struct replica_entry *best = NULL;
	struct replica_identity heir = { 0 };
	struct replica_identity identity;
	struct weights_holder holder;
	bool stays = false;

	REPLICA_EACH_FROM(replica, first) {
		if (!weights_are_routed(replica))
			continue;
		choice.is_contested |= best != NULL;
		if (best == NULL || precedes(replica, best))
			best = replica;
		identity = weights_of(replica);
		if (weights_compare(&identity, &choice.identity) !=
		    WEIGHTS_SAME)
			continue;
		stays = true;
		weights_add_evidence(&choice.identity, &identity);
		if (identity.origin == choice.identity.origin ||
		    (heir.origin == 0 && !identity.is_stale))
			heir = identity;
	}
	/* A single replica is not hashed, so record its origin and digest. */
	if (heir.origin != 0) {
		choice.identity.origin = heir.origin;
		choice.identity.digest = heir.digest;
	}
	while (next_holder(&holder, &holders, index, first->row->name))
		if (is_in_doubt(&holder, &choice.identity, trusts_lists)) {
			stays = true;
			choice.is_contested |= holder.replica == NULL;
		}
	if (!stays && best != NULL) {
		choice.successor = best;
		choice.identity = weights_of(best);
	}
	return choice;
}

static void
add_holder(char holders[WEIGHTS_HOLDERS_BYTES], const char *name)
{
	/* Any one of many holders is enough to keep the weights. */
	if (!str_lists_word(holders, name, strlen(name)) &&
	    strlen(holders) + strlen(name) + 1 < WEIGHTS_HOLDERS_BYTES)
		str_add(holders, WEIGHTS_HOLDERS_BYTES, "%s%s",
		    holders[0] != '\0' ? " " : "", name);
}

static bool
has_one_backend(const struct replica_index *index)
{
	size_t count = 0;

	for (size_t i = 0; i < index->backend_count && count < 2; i++)
		count += !index->backends[i].row->untrusted;
	return count < 2;
}

void
weights_list_holders(char holders[WEIGHTS_HOLDERS_BYTES],
    const struct replica_index *index, const struct replica_entry *first,
    const struct replica_identity *weights, const char *earlier)
{
	struct replica_identity identity;
	struct weights_holder holder;
	char present[WEIGHTS_HOLDERS_BYTES] = "", name[HOLDER_BYTES];
	bool is_served = false, is_alone = has_one_backend(index);

	REPLICA_EACH_FROM(replica, first) {
		identity = weights_of(replica);
		if (!weights_are_routed(replica) ||
		    weights_compare(&identity, weights) != WEIGHTS_SAME)
			continue;
		is_served |= is_up(replica);
		str_setf(name, sizeof(name), "%s/%s", replica->row->node,
		    replica->row->backend);
		/* Replacing an only backend must cause no refusal. */
		if (!is_alone)
			add_holder(present, name);
	}
	/* Keep the order, so that an unchanged list is not stored again. */
	holders[0] = '\0';
	while (next_holder(&holder, &earlier, index, first->row->name)) {
		/* Forget a removed backend while another has the weights. */
		if (is_served && holder.backend == NULL &&
		    holder.node != NULL &&
		    holder.node->state == DROVER_NODE_STATE_UP)
			continue;
		if (str_lists_word(present, holder.name, strlen(holder.name)) ||
		    (is_in_doubt(&holder, weights, false) &&
		    (!is_alone || holder.backend == NULL) &&
		    (!is_served || is_in_doubt(&holder, weights, true))))
			add_holder(holders, holder.name);
	}
	for (earlier = present; next_holder(&holder, &earlier, index,
	    first->row->name);)
		add_holder(holders, holder.name);
}
