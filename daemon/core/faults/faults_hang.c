/* Query the hang detector's verdict on a local backend. */
#include <stdio.h>

#include "core/faults/faults_parts.h"

static const struct faults_object *
find_backend(const struct faults *faults, const char *backend)
{
	const struct faults_object *looked;
	char object[TARGET_BYTES];

	target_of_backend(object, faults->node, backend);
	looked = faults_find_object(faults, object, "");
	return looked != NULL && looked->detect != NULL ? looked : NULL;
}

static const struct judge *
find_judge(const struct faults *faults, const char *backend)
{
	const struct faults_object *looked = find_backend(faults, backend);

	return looked != NULL ? detect_backend_judge(looked->detect) : NULL;
}

bool
faults_want_canary(const struct faults *faults, const char *backend)
{
	const struct faults_object *looked = find_backend(faults, backend);

	return looked != NULL && looked->wants_canary;
}

bool
faults_need_canary(const struct faults *faults, const char *backend,
    uint64_t *model)
{
	const struct judge *judge = find_judge(faults, backend);

	if (judge == NULL || !judge->verdict.wants_probe)
		return false;
	*model = judge->verdict.probe_model;
	return true;
}

bool
faults_model_is_hung(const struct faults *faults, const char *backend,
    const char *model)
{
	const struct judge *judge = find_judge(faults, backend);

	return judge != NULL && hang_affects(&judge->hang, model);
}

bool
faults_prove_hang(const struct faults *faults, const char *backend,
    const char *model, char *reason, size_t size)
{
	const struct faults_object *looked = find_backend(faults, backend);
	const struct judge *judge = find_judge(faults, backend);

	if (looked != NULL && looked->down)
		return true;
	if (judge == NULL)
		snprintf(reason, size, "%s has not been checked yet", backend);
	else if (judge->verdict.kind == HANG_NONE)
		snprintf(reason, size, "%s is running and is not hung",
		    backend);
	else if (model[0] != '\0' && !hang_affects(&judge->hang, model))
		snprintf(reason, size, "model %s is not hung", model);
	else if (!judge->verdict.proven)
		snprintf(reason, size, "no failed canary confirms that %s is "
		    "hung", backend);
	else
		return true;
	return false;
}
