/* Detect model names whose weights differ between backends (model.mismatch). */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "backend/manifests.h"
#include "core/heal/availability.h"
#include "lib/str.h"
#include "replica/model_name.h"
#include "replica/weights.h"

struct named_replica {
	const struct service_backend	*backend;
	const struct drover_model_row	*row;
	struct replica_identity		 identity;
};

/* The backends are sorted by target, so every leader finds the same order. */
static int
compare_replicas(const void *left, const void *right)
{
	const struct named_replica *a = left, *b = right;

	return (a->backend > b->backend) - (a->backend < b->backend);
}

static bool
differ(const struct named_replica *a, const struct named_replica *b)
{
	return weights_compare(&a->identity, &b->identity) == WEIGHTS_DIFFERENT;
}

static bool
is_being_pulled(const struct table_image *transfers, const char *model)
{
	const struct drover_transfer_row *row;
	size_t i;

	for (i = 0; transfers != NULL && i < transfers->slots; i++) {
		row = (const void *)transfers->rows[i].row;
		if (row != NULL && model_name_same(row->model, model) &&
		    row->state == DROVER_TRANSFER_STATE_RUNNING)
			return true;
	}
	return false;
}

/*
 * Report the first replica that differs from replicas[0]. If most of the others
 * differ from replicas[0], report replicas[0] instead.
 */
static void
check_model(struct availability *availability,
    const struct named_replica *replicas, size_t count, int64_t now_ms)
{
	const struct named_replica *odd = NULL, *usual = replicas;
	size_t i, differing = 0;
	char text[320], here[WEIGHTS_ID_BYTES], there[WEIGHTS_ID_BYTES];

	for (i = 1; i < count; i++)
		if (differ(replicas, &replicas[i]) && differing++ == 0)
			odd = &replicas[i];
	/* The backup that a repair makes lacks the damaged file. */
	if (odd == NULL || str_has_prefix(odd->row->name, MANIFEST_KEPT) ||
	    is_being_pulled(availability->transfers, odd->row->name))
		return;
	if (2 * differing > count) {
		usual = odd;
		odd = replicas;
	}
	weights_format_id(here, odd->identity.weights);
	weights_format_id(there, usual->identity.weights);
	if (here[0] != '\0' && there[0] != '\0')
		str_fmt(text, sizeof(text), "%s has the weights %s here, but "
		    "%s on %s", CLIP(odd->row->name, 60), here, there,
		    CLIP(usual->backend->target, 60));
	else
		str_fmt(text, sizeof(text), "%s computes other vectors here "
		    "than on %s", CLIP(odd->row->name, 60),
		    CLIP(usual->backend->target, 60));
	availability_add(availability, FAULT_MODEL_MISMATCH, odd->row->node,
	    odd->backend->target, odd->row->name, text, now_ms);
}

/* List the replicas of one model whose weights are known, and count them. */
static size_t
list_comparable(const struct service *service, const struct replica_list *model,
    struct named_replica *replicas)
{
	const struct service_backend *backend;
	struct replica_identity identity;
	size_t count = 0;

	REPLICA_EACH_FROM(replica, model->first) {
		backend = service_backend_of(service, replica);
		identity = weights_of(replica);
		if (backend != NULL && weights_are_routed(replica) &&
		    !identity.is_stale &&
		    (identity.weights != 0 || identity.probe[0] != '\0') &&
		    backend->row->state == DROVER_BACKEND_STATE_UP)
			replicas[count++] = (struct named_replica){ backend,
				replica->row, identity };
	}
	qsort(replicas, count, sizeof(*replicas), compare_replicas);
	return count;
}

int
availability_find_mismatches(struct availability *availability,
    const struct service *service, int64_t now_ms)
{
	const struct replica_index *index = &service->replicas;
	struct named_replica *replicas = calloc(index->entry_count + 1,
	    sizeof(*replicas));
	size_t i, count;

	if (replicas == NULL)
		return -ENOMEM;
	for (i = 0; i < index->model_count; i++) {
		count = list_comparable(service, &index->models[i], replicas);
		check_model(availability, replicas, count, now_ms);
	}
	free(replicas);
	return 0;
}
