#include "core/direct/notes.h"

#include <inttypes.h>

#include "core/diagnose/observe.h"
#include "core/machine/self_check.h"
#include "core/publish/row_text.h"
#include "core/timings/timings.h"
#include "lib/str.h"
#include "text/text.h"

#define TOPIC_NAME	"requests"
#define STREAK_NOTES_MAX 4
#define MODELS_NAMED	3
/* A single refusal may be a client's test for a feature. */
#define REFUSALS_MIN	2
#define CUTS_MIN	3
#define LIMITED_MIN	3
#define LIMITED_AGE_MS	900000

/* The names of models and clients, and a server's error, are users' text. */
static int
add_note(const struct direct *direct, struct table_image *image,
    const char *backend, const char *text, const char *advice)
{
	const struct drover_server_note_row *other;
	struct drover_server_note_row note;
	char key[TABLE_IMAGE_KEY_BYTES];

	memset(&note, 0, sizeof(note));
	COPY(note.node, direct->core->name);
	COPY(note.backend, backend);
	COPY(note.topic, TOPIC_NAME);
	text_clean(note.text, sizeof(note.text), text);
	text_clean(note.advice, sizeof(note.advice), advice);
	note.notable = true;
	note.position = 1;
	TABLE_IMAGE_EACH(other, image)
		note.position += strcmp(other->backend, note.backend) == 0;
	str_setf(key, sizeof(key), "%s/%s/%d", note.backend, note.topic,
	    (int)note.position);
	return table_image_name(image, key, &note);
}

static const struct backend_status *
find_local_backend(const struct core_services *core,
    const struct finding_row *row)
{
	if (strcmp(row->node, core->name) != 0)
		return NULL;
	return backends_find(core->backends, row->backend);
}

static void
advise_on_name(char advice[DIAGNOSIS_ADVICE_BYTES],
    const struct backend_status *status)
{
	const size_t size = DIAGNOSIS_ADVICE_BYTES;
	size_t count = status != NULL ? status->model_count : 0;
	bool fits = count > 0 && count <= MODELS_NAMED;
	size_t length;

	str_clip(advice, size, "install the model, or request one by its full "
	    "name: ");
	length = strlen(advice);
	for (size_t i = 0; fits && i < count; i++)
		fits = str_extend(advice, size, "%s%s", i > 0 ? ", " : "",
		    status->models[i].name) == 0;
	if (!fits)
		str_clip(advice + length, size - length,
		    "see droverctl models");
}

static bool
deserves_note(const struct finding_row *row)
{
	if (row->class != FAULT_NONE)
		return false;
	if ((row->flags & FINDING_TIMEOUTS) != 0)
		return row->status == 200 && row->count >= CUTS_MIN;
	/* The log of llama-server has no statuses. */
	return row->count >= REFUSALS_MIN && (row->status / 100 == 4 ||
	    (row->status == 0 && row->error.name[0] != '\0'));
}

static int
add_streak(const struct direct *direct, struct table_image *image,
    const struct finding_row *row)
{
	const struct backend_status *status = find_local_backend(direct->core,
	    row);
	char text[2 * DIAGNOSIS_EXPLANATION_BYTES];
	char reason[DIAGNOSIS_EXPLANATION_BYTES];
	struct diagnosis found = { .cause = DIAGNOSIS_NONE };

	str_fmt(text, sizeof(text), "%" PRId64 " requests", row->count);
	if (row->client[0] != '\0')
		str_add(text, sizeof(text), " from %s", CLIP(row->client, 48));
	if (row->model[0] != '\0')
		str_add(text, sizeof(text), " for %s", CLIP(row->model, 60));
	else if (row->endpoint[0] != '\0')
		str_add(text, sizeof(text), " to %s", row->endpoint);
	if ((row->flags & FINDING_TIMEOUTS) != 0) {
		str_add(text, sizeof(text), " had the same duration, so the "
		    "client's timeout %s cancelled them", (row->flags &
		    FINDING_STOPPED) != 0 ? "or the server has" :
		    "has probably");
		COPY(found.advice, "raise the client's timeout, or limit the "
		    "length of the responses");
	} else {
		str_add(text, sizeof(text), row->status == 0 ? " have failed" :
		    " were refused");
		if (row->status != 0)
			str_add(text, sizeof(text), " (%d)", (int)row->status);
		str_add(text, sizeof(text), ": %s", observe_write_reason(reason,
		    row) ? reason : "the reason is unknown");
		observe_rejections(&(struct finding_subject){ .row = row },
		    &found);
	}
	if ((row->flags & FINDING_NO_MODEL) != 0)
		advise_on_name(found.advice, status);
	return add_note(direct, image, status != NULL ? status->name : "router",
	    text, found.advice);
}

static int
add_limit(const struct direct *direct, struct table_image *image,
    const char *backend, const struct timed_model *model)
{
	char text[DIAGNOSIS_EXPLANATION_BYTES];

	if (model->limited < LIMITED_MIN || !(model->limited_tokens > 0) ||
	    direct->core->timings->now_ms - model->used_ms > LIMITED_AGE_MS)
		return 0;
	str_fmt(text, sizeof(text), "the last %u responses of %s were cut off "
	    "at a token limit, the latest after %.0f tokens", model->limited,
	    CLIP(model->name, 60), model->limited_tokens);
	return add_note(direct, image, backend, text, "raise num_predict or "
	    "the context size on the server, since the client sets no limit");
}

int
direct_add_notes(const struct direct *direct, struct table_image *image)
{
	const struct finding_list *list = &direct->core->self_check->reported;
	const struct timed_backend *backend = direct->core->timings->backends;
	size_t count = 0;
	int error = 0;

	for (size_t i = 0; error == 0 && i < list->count; i++)
		if (deserves_note(&list->rows[i]) && count++ < STREAK_NOTES_MAX)
			error = add_streak(direct, image, &list->rows[i]);
	for (; backend != NULL; backend = backend->next)
		for (size_t i = 0; error == 0 && i < backend->count; i++)
			error = add_limit(direct, image, backend->name,
			    &backend->models[i]);
	return error;
}
