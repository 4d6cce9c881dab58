#include "core/direct/notes.h"

#include <errno.h>
#include <stdlib.h>

#include "core/publish/row_text.h"
#include "core/sample/direct_counts.h"
#include "core/sample/router_reader.h"
#include "core/timings/timings.h"
#include "detect/requests/request_notes.h"
#include "lib/str.h"
#include "text/request_routine.h"

#define MODELS_NAMED	3

static int
add_note(const struct direct *direct, struct table_image *image,
    const char *backend, struct drover_server_note_row *note)
{
	const struct drover_server_note_row *other;
	char key[TABLE_IMAGE_KEY_BYTES];

	COPY(note->node, direct->core->name);
	COPY(note->backend, backend);
	COPY(note->topic, REQUEST_NOTES_TOPIC);
	note->notable = true;
	note->position = 1;
	TABLE_IMAGE_EACH(other, image)
		note->position += strcmp(other->backend, note->backend) == 0;
	str_setf(key, sizeof(key), "%s/%s/%d", note->backend, note->topic,
	    (int)note->position);
	return table_image_name(image, key, note);
}

static const struct backend_status *
find_local_backend(const struct core_services *core,
    const struct drover_request_row *row)
{
	if (strcmp(row->backend_node, core->name) != 0)
		return NULL;
	for (size_t i = 0; i < core->backends->published; i++)
		if (strcmp(core->backends->statuses[i].name, row->backend) == 0)
			return &core->backends->statuses[i];
	return NULL;
}

/* The router keeps only the last error of each replica. */
static const struct known_error *
find_routed_error(const struct router_reader *router,
    const struct drover_request_row *refused)
{
	const struct drover_request_row *row;
	struct progress_row route;

	if (refused->outcome != DROVER_REQUEST_OUTCOME_BACKEND_ERROR)
		return NULL;
	ROUTER_READER_EACH(row, router, REQUEST)
		if (row->outcome == DROVER_REQUEST_OUTCOME_BACKEND_ERROR &&
		    row->started > refused->started &&
		    strcmp(row->backend, refused->backend) == 0 &&
		    model_name_same(row->model, refused->model))
			return NULL;
	return router_progress_read(router, refused->backend, refused->model,
	    &route) ? known_error_find(route.last_error.name) : NULL;
}

/* Returns false if the list is too long. */
static bool
list_models(const struct backend_status *status, char *text, size_t size)
{
	for (size_t i = 0; i < status->model_count; i++)
		if (i == MODELS_NAMED || str_extend(text, size, "%s%s",
		    i > 0 ? ", " : "", status->models[i].name) != 0)
			return false;
	return true;
}

static int
add_refusal(const struct direct *direct, struct table_image *image,
    const struct refusal_series *series)
{
	const struct drover_request_row *row = series->latest;
	const struct backend_status *status = find_local_backend(direct->core,
	    row);
	struct drover_server_note_row note;
	char models[160] = "";
	struct refusal_facts facts = { .models = models };

	if (status != NULL) {
		facts.kind = status->kind;
		facts.error = request_is_direct(row) ?
		    direct->counts->errors[row - direct->counts->requests] :
		    find_routed_error(direct->core->router, row);
		if (!list_models(status, models, sizeof(models)))
			models[0] = '\0';
		for (size_t i = 0; i < status->model_count; i++)
			facts.has_model |= model_name_same(row->model,
			    status->models[i].name);
	}
	memset(&note, 0, sizeof(note));
	request_notes_explain(&note, series, &facts);
	return add_note(direct, image, status != NULL ? status->name : "router",
	    &note);
}

static int
add_refusals(const struct direct *direct, struct table_image *image)
{
	const struct router_reader *router = direct->core->router;
	const struct drover_request_row *row, **rows = calloc(DIRECT_REQUESTS +
	    router->tables[ROUTER_TABLE_REQUEST].count,
	    sizeof(const struct drover_request_row *));
	struct refusal_series series[REQUEST_NOTES_MAX];
	size_t count = 0;
	int error = 0;

	if (rows == NULL)
		return -ENOMEM;
	ROUTER_READER_EACH(row, router, REQUEST)
		rows[count++] = row;
	for (size_t i = 0; i < DIRECT_REQUESTS; i++)
		rows[count++] = &direct->counts->requests[i];
	count = request_notes_find(rows, count, direct->core->sample->wall_ns,
	    series);
	free(rows);
	for (size_t i = 0; error == 0 && i < count; i++)
		error = add_refusal(direct, image, &series[i]);
	return error;
}

int
direct_add_notes(const struct direct *direct, struct table_image *image)
{
	const struct timings *timings = direct->core->timings;
	const struct timed_backend *backend = timings->backends;
	struct drover_server_note_row note;
	int error = direct->counts == NULL ? 0 : add_refusals(direct, image);

	for (; backend != NULL; backend = backend->next)
		for (size_t i = 0; error == 0 && i < backend->count; i++) {
			const struct timed_model *model = &backend->models[i];

			memset(&note, 0, sizeof(note));
			if (timings->now_ms - model->used_ms <=
			    REQUEST_NOTES_AGE_MS && request_notes_explain_limit(
			    &note, model->name, model->limited,
			    model->limited_tokens))
				error = add_note(direct, image, backend->name,
				    &note);
		}
	return error;
}
