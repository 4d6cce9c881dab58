#include "core/plan/terms.h"

#include <string.h>

#include "config/knob.h"
#include "lib/hash.h"
#include "lib/str.h"
#include "lib/util.h"

static const struct {
	enum measurement_key	 key;
	const char		*change;
} terms[] = {
	{ MEASUREMENT_METHOD, "the backend is now restarted in another way" },
	{ MEASUREMENT_OWNER,
	    "the backend now belongs to another unit or container" },
	{ MEASUREMENT_OFFER, "the settings to restore have changed" },
	{ MEASUREMENT_FILES, "the files to remove have changed" },
};

static int64_t
digest_of(const char *text)
{
	return (int64_t)(hash_string(HASH_START, text) % MEASUREMENT_MAX);
}

bool
terms_affect(const struct row_step *step)
{
	return step->undo_of == 0 &&
	    (step->operation == OPERATION_BACKEND_RESTART ||
	    step->operation == OPERATION_DISK_CLEAN ||
	    step->operation == OPERATION_SETTINGS_RESTORE ||
	    (step->operation == OPERATION_TUNE_TRY &&
	    !knob_sets_router(step->operand)));
}

/*
 * The text of a command is no term, because an administrator often corrects it
 * just before approving the restart.
 */
static void
add_method(struct measurements *set, const struct planner_backend *backend)
{
	char owner[sizeof(backend->owner)];

	if (backend->repair != DROVER_REPAIR_HOOK &&
	    backend->repair != DROVER_REPAIR_COMMAND &&
	    backend->repair != DROVER_REPAIR_UNIT &&
	    backend->repair != DROVER_REPAIR_CONTAINER)
		return;
	measurements_set(set, MEASUREMENT_METHOD, backend->repair);
	str_set(owner, sizeof(owner), backend->owner);
	/* The configuration may omit the suffix of a unit. */
	if (backend->repair == DROVER_REPAIR_UNIT &&
	    str_has_suffix(owner, ".service"))
		*strrchr(owner, '.') = '\0';
	if (owner[0] != '\0')
		measurements_set(set, MEASUREMENT_OWNER, digest_of(owner));
}

void
terms_add(struct measurements *set, const struct planner_input *input,
    const struct row_step *step)
{
	const struct diagnosis *diagnosis = &input->diagnosis;

	if (!terms_affect(step))
		return;
	if (step->operation != OPERATION_DISK_CLEAN)
		add_method(set, &input->backend);
	else if (input->cleanup != 0)
		measurements_set(set, MEASUREMENT_FILES, input->cleanup);
	if (step->operation == OPERATION_SETTINGS_RESTORE &&
	    diagnosis->blames_settings)
		measurements_set(set, MEASUREMENT_OFFER, diagnosis->offer);
}

const char *
terms_compare(const struct measurements *former,
    const struct measurements *present)
{
	enum measurement_key key;

	for (size_t i = 0; i < ARRAY_SIZE(terms); i++) {
		key = terms[i].key;
		if (former->has[key] && present->has[key] &&
		    former->value[key] != present->value[key])
			return terms[i].change;
	}
	return NULL;
}
