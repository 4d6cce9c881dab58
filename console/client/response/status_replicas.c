/* Only the columns that the verdict depends on are converted to rows. */
#include "status_replicas.h"

#include <errno.h>
#include <stdlib.h>

#include "incident_list.h"
#include "rules/target.h"
#include "text.h"
#include "word.h"

#define READ_TEXT(row, object, member)					\
	text_valid((row)->member, sizeof((row)->member),		\
	    json_get_text(object, #member))
#define READ_TABLE(table, tables, name)					\
	read_table(table, json_object_get(tables, #name),		\
	    sizeof(struct drover_##name##_row), read_##name)

static void
read_node(void *element, const json_t *object)
{
	struct drover_node_row *row = element;

	READ_TEXT(row, object, name);
	row->state = WORD_READ(object, "state", NODE_STATE);
	row->drain = WORD_READ(object, "drain", NODE_DRAIN);
}

static void
read_backend(void *element, const json_t *object)
{
	struct drover_backend_row *row = element;

	READ_TEXT(row, object, name);
	READ_TEXT(row, object, node);
	READ_TEXT(row, object, spread);
	row->state = WORD_READ(object, "state", BACKEND_STATE);
	row->quarantined = WORD_READ(object, "quarantined", FLAG);
}

static void
read_model(void *element, const json_t *object)
{
	struct drover_model_row *row = element;

	READ_TEXT(row, object, name);
	READ_TEXT(row, object, backend);
	READ_TEXT(row, object, node);
	row->state = WORD_READ(object, "state", MODEL_STATE);
}

static void
read_route(void *element, const json_t *object)
{
	struct drover_route_row *row = element;

	READ_TEXT(row, object, model);
	READ_TEXT(row, object, backend);
	READ_TEXT(row, object, node);
	row->health = WORD_READ(object, "health", HEALTH);
	row->breaker = WORD_READ(object, "breaker", BREAKER);
	row->nonsense = json_get_integer(object, "nonsense");
}

static void
read_offload(void *element, const json_t *object)
{
	struct drover_offload_row *row = element;

	READ_TEXT(row, object, model);
	READ_TEXT(row, object, backend);
	READ_TEXT(row, object, node);
	row->failures = json_get_number(object, "failures");
	row->unattributed = json_get_number(object, "unattributed");
	row->canary_passed = WORD_READ(object, "canary_passed", FLAG);
}

static void
read_fault(void *element, const json_t *object)
{
	struct drover_fault_row *row = element;

	incident_list_read_row(row, object);
	row->ended = json_get_integer(object, "ended");
}

static bool
read_table(struct replica_table *table, const json_t *objects, size_t row_bytes,
    void (*read_row)(void *element, const json_t *object))
{
	size_t count = json_array_size(objects);
	char *rows = calloc(count + 1, row_bytes);

	if (rows == NULL)
		return false;
	for (size_t i = 0; i < count; i++)
		read_row(rows + i * row_bytes, json_array_get(objects, i));
	*table = (struct replica_table){ rows, count, row_bytes };
	return true;
}

int
status_replicas_judge(struct status_replicas *replicas, const json_t *tables)
{
	*replicas = (struct status_replicas){
		.evidence.format_target = target_in_segment };
	if (!READ_TABLE(&replicas->rows.nodes, tables, node) ||
	    !READ_TABLE(&replicas->rows.backends, tables, backend) ||
	    !READ_TABLE(&replicas->rows.models, tables, model) ||
	    !READ_TABLE(&replicas->evidence.routes, tables, route) ||
	    !READ_TABLE(&replicas->evidence.offloads, tables, offload) ||
	    !READ_TABLE(&replicas->evidence.faults, tables, fault) ||
	    replica_index_build(&replicas->index, &replicas->rows) != 0)
		return -ENOMEM;
	verdict_judge(&replicas->index, &replicas->evidence);
	return 0;
}

void
status_replicas_free(struct status_replicas *replicas)
{
	replica_index_free(&replicas->index);
	free((void *)replicas->rows.nodes.elements);
	free((void *)replicas->rows.backends.elements);
	free((void *)replicas->rows.models.elements);
	free((void *)replicas->evidence.routes.elements);
	free((void *)replicas->evidence.offloads.elements);
	free((void *)replicas->evidence.faults.elements);
}
