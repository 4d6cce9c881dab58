/* Puts the backend's own name for the model into a request. */
#include <stdlib.h>
#include <string.h>

#include "lib/json_writer.h"
#include "lib/str.h"
#include "router/engine/request.h"
#include "router/proxy/forward.h"
#include "router/upstream/upstream.h"
#include "schedule/alias_list.h"

/*
 * Store the model name to send.  Ollama accepts every spelling of a name and
 * repeats it in the response, so it gets the client's spelling.
 */
static void
choose_name(char name[MODEL_ID_BYTES], const char *requested, const char *id,
    bool ollama)
{
	size_t length;

	if (ollama && !model_name_is_shortened(requested))
		id = requested;
	else if (model_name_is_shortened(id)) {
		/* The ID is too long for the tables; remove the default tag. */
		length = model_name_core(&requested);
		str_copy(name, length + 1, requested);
		return;
	}
	str_copy(name, MODEL_ID_BYTES, id);
}

/*
 * Edit a copy of the body, because a request can have only one patch, and it
 * may be needed for Ollama's num_ctx or for the stream_options of a stream.
 */
static void
replace_in_copy(struct forward *forward, struct upstream_options *options,
    struct json_part old, const char *text)
{
	const char *rest = old.at + old.length;
	struct json_writer body = { 0 };

	json_writer_add(&body, options->body, (size_t)(old.at - options->body));
	json_writer_text(&body, text);
	json_writer_add(&body, rest,
	    (size_t)(options->body + options->body_bytes - rest));
	if (body.failed) {
		json_writer_free(&body);
		return;
	}
	free(forward->attempt_body);
	options->body = forward->attempt_body = body.bytes;
	options->body_bytes = body.length;
}

void
forward_set_model(struct forward *forward, const struct upstream *upstream,
    struct upstream_options *options)
{
	const struct request *request = forward->request;
	bool ollama = (upstream->kind & SCHEDULE_OLLAMA) != 0;
	struct json_part old = request->fields.form_model;
	bool form = old.at != NULL;
	struct json_writer text = { 0 };
	struct json_index spare;
	char name[MODEL_ID_BYTES], given[MODEL_ID_BYTES];

	/* A peer has already replaced the name. */
	if (forward->ticket->id[0] == '\0' || request->caller.peer)
		return;
	choose_name(name, request->model, forward->ticket->id, ollama);
	if (alias_hosted_part(name) != NULL && strchr(name, '/') != NULL)
		str_copy(name, sizeof(name), strchr(name, '/') + 1);
	if (forward->body == NULL && strcmp(name, request->fields.model) == 0)
		return;
	/* A translation names request->model, and is too long to scan again. */
	if (request->translation != NULL && strcmp(name, request->model) == 0)
		return;
	if (form)
		str_copy(given, old.length + 1, old.at);
	else
		old = json_index_get(json_index_reuse(&request->fields.index,
		    (struct json_part){ options->body, options->body_bytes },
		    &spare), "model");
	/*
	 * Leave an unrelated name alone; a single server may accept any name.
	 */
	if (old.at == NULL ||
	    (!form && json_part_text(old, given, sizeof(given)) <= 0) ||
	    strcmp(given, name) == 0 || (!request->model_replaced &&
	    !model_name_same(given, request->model)))
		return;
	(form ? json_writer_text : json_writer_string)(&text, name);
	json_writer_add(&text, "", 1);
	if (!text.failed && !ollama &&
	    !(request->dialect == DIALECT_OPENAI && request->fields.streams)) {
		options->patch = (struct json_patch){ old, text.bytes };
		forward->patch_text = text.bytes;
		return;
	}
	if (!text.failed)
		replace_in_copy(forward, options, old, text.bytes);
	json_writer_free(&text);
}
