#include "router/transfer/pull.h"

#include <math.h>
#include <string.h>

#include "backend/backend_json.h"
#include "lib/json_get.h"
#include "lib/secret.h"
#include "lib/str.h"
#include "replica/name.h"

static struct progress_layer *
find_layer(struct progress *progress, uint64_t digest)
{
	size_t i;

	for (i = 0; i < progress->layer_count; i++)
		if (progress->layers[i].digest == digest)
			return &progress->layers[i];
	if (i == PROGRESS_LAYERS_MAX)
		return NULL;
	progress->layers[i] = (struct progress_layer){ .digest = digest };
	progress->layer_count++;
	return &progress->layers[i];
}

/* Ollama omits "completed" while it is 0. */
static void
update_layer(struct progress *progress, const json_t *line)
{
	const char *digest = json_get_string(line, "digest");
	double size = backend_json_amount(line, "total");
	double done = backend_json_amount(line, "completed");
	struct progress_layer *layer;

	if (digest == NULL || isnan(size))
		return;
	layer = find_layer(progress, name_hash(digest, strlen(digest)));
	if (layer == NULL)
		return;
	layer->size = size;
	layer->done = isnan(done) ? 0 : fmin(done, size);
}

/* A line that is not progress is ignored here, but is still returned. */
static bool
parse_line(struct progress *progress)
{
	json_t *line = backend_json_parse(progress->line, progress->line_bytes);
	const char *error = json_get_string(line, "error");

	progress->complete = true;
	if (error != NULL) {
		str_clip(progress->error, sizeof(progress->error), error);
		secret_mask(progress->line, progress->line_bytes,
		    progress->key);
		/* A failed download names its signed URL, or the proxy. */
		secret_remove_key(progress->error, sizeof(progress->error),
		    progress->key);
		backend_text_clean(progress->message, sizeof(progress->message),
		    progress->error, strlen(progress->error));
		progress->failed = true;
	} else if (json_is_string(json_object_get(line, "status"))) {
		backend_json_text(line, "status", progress->message,
		    sizeof(progress->message));
		progress->success = strcmp(progress->message, "success") == 0;
		update_layer(progress, line);
	}
	json_decref(line);
	return true;
}

static void
append_bytes(struct progress *progress, const char *bytes, size_t length)
{
	if (progress->complete) {
		progress->complete = false;
		progress->line_bytes = 0;
	}
	/* Leave room for the newline that the last line may lack. */
	if (length >= sizeof(progress->line) - progress->line_bytes)
		progress->too_long = true;
	if (progress->too_long)
		return;
	memcpy(progress->line + progress->line_bytes, bytes, length);
	progress->line_bytes += length;
}

bool
progress_line(struct progress *progress, const char **bytes, size_t *length)
{
	const char *newline;
	size_t part;

	while (*length > 0) {
		newline = memchr(*bytes, '\n', *length);
		part = newline == NULL ? *length :
		    (size_t)(newline - *bytes) + 1;
		append_bytes(progress, *bytes, part);
		*bytes += part;
		*length -= part;
		if (newline == NULL)
			break;
		if (!progress->too_long)
			return parse_line(progress);
		progress->too_long = false;
		progress->complete = true;
	}
	return false;
}

bool
progress_finish(struct progress *progress)
{
	if (progress->complete || progress->too_long ||
	    progress->line_bytes == 0)
		return false;
	progress->line[progress->line_bytes++] = '\n';
	return parse_line(progress);
}

bool
progress_bytes(const struct progress *progress, double *size, double *done)
{
	size_t i;

	*size = 0;
	*done = 0;
	for (i = 0; i < progress->layer_count; i++) {
		*size += progress->layers[i].size;
		*done += progress->layers[i].done;
	}
	return progress->layer_count > 0;
}
