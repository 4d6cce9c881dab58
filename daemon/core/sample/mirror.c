#include "core/sample/mirror.h"

#include <string.h>

#include "backend/backend_models.h"
#include "collect/backend.h"
#include "config/backend_kind.h"
#include "process/log.h"
#include "replica/model_name.h"

static bool
has_same_models(const struct backend_status *one,
    const struct backend_status *other)
{
	if (one->model_count != other->model_count)
		return false;
	for (size_t i = 0; i < one->model_count; i++)
		if (!model_name_identical(one->models[i].name,
		    other->models[i].name) ||
		    strcmp(one->models[i].digest, other->models[i].digest) != 0)
			return false;
	return true;
}

bool
mirror_hides(bool *mirrors, const struct backend_status *found,
    const struct backend_status *ollama)
{
	/* The two lists differ briefly after a pull, so the verdict lasts. */
	if (found->refuses)
		*mirrors = false;
	if (*mirrors)
		return true;
	if (found->state != DROVER_BACKEND_STATE_UP ||
	    !backend_traits(found->kind)->ollama_api)
		return false;
	if (found->first_round || ollama->first_round ||
	    ollama->state == DROVER_BACKEND_STATE_UNKNOWN)
		return true;
	*mirrors = ollama->state == DROVER_BACKEND_STATE_UP &&
	    strcmp(found->version, ollama->version) == 0 &&
	    has_same_models(found, ollama);
	if (*mirrors)
		log_info("ignoring %s, which seems to be a reverse proxy for "
		    "%s; if it is not, list both in backends", found->url,
		    ollama->url);
	return *mirrors;
}
