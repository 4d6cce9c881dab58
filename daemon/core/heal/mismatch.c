/* Detect model names whose weights differ between backends (model.mismatch). */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "core/heal/availability.h"
#include "schedule/model_name.h"
#include "schedule/name.h"

struct named_replica {
	uint64_t			 name;	/* name_hash_model() */
	const struct service_backend	*backend;
	const struct drover_model_row	*row;
};

/* The backends are sorted by target, so every leader finds the same order. */
static int
compare_replicas(const void *left, const void *right)
{
	const struct named_replica *a = left, *b = right;

	if (a->name != b->name)
		return a->name < b->name ? -1 : 1;
	return (a->backend > b->backend) - (a->backend < b->backend);
}

static bool
differ(const struct named_replica *a, const struct named_replica *b)
{
	return strcmp(a->row->digest, b->row->digest) != 0 &&
	    strcmp(a->row->weights, b->row->weights) != 0;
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
	char text[320];

	for (i = 1; i < count; i++)
		if (differ(replicas, &replicas[i]) && differing++ == 0)
			odd = &replicas[i];
	if (odd == NULL ||
	    is_being_pulled(availability->transfers, odd->row->name))
		return;
	if (2 * differing > count) {
		usual = odd;
		odd = replicas;
	}
	snprintf(text, sizeof(text), "%.60s has the weights %s here, but %s on "
	    "%.60s", odd->row->name, odd->row->weights, usual->row->weights,
	    usual->backend->target);
	availability_add(availability, FAULT_MODEL_MISMATCH, odd->row->node,
	    odd->backend->target, odd->row->name, text, now_ms);
}

int
availability_find_mismatches(struct availability *availability,
    const struct service *service, const struct table_image *models,
    int64_t now_ms)
{
	struct named_replica *replicas = calloc(models->slots + 1,
	    sizeof(*replicas));
	const struct service_backend *backend;
	const struct drover_model_row *row;
	char target[TARGET_BYTES];
	size_t i, first = 0, count = 0;

	if (replicas == NULL)
		return -ENOMEM;
	TABLE_IMAGE_EACH(row, models) {
		if (row->weights[0] == '\0')
			continue;
		target_of_backend(target, row->node, row->backend);
		backend = service_backend(service, target);
		if (backend != NULL &&
		    backend->row->state == DROVER_BACKEND_STATE_UP)
			replicas[count++] = (struct named_replica){
			    name_hash_model(row->name), backend, row };
	}
	qsort(replicas, count, sizeof(*replicas), compare_replicas);
	for (i = 1; i <= count; i++)
		if (i == count || replicas[i].name != replicas[first].name) {
			check_model(availability, &replicas[first], i - first,
			    now_ms);
			first = i;
		}
	free(replicas);
	return 0;
}
