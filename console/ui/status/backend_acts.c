#include "config/backend_kind.h"
#include "status/backend_acts.h"

#include <stddef.h>

bool
backend_is_up(const struct drover_backend_row *backend)
{
	return backend != NULL && backend->state == DROVER_BACKEND_STATE_UP;
}

bool
backend_restarts(const struct drover_backend_row *backend)
{
	return backend != NULL && backend->repair != DROVER_REPAIR_NONE &&
	    backend->repair != DROVER_REPAIR_UNLISTED;
}

const char *
backend_repair(const struct drover_backend_row *backend)
{
	switch (backend->repair) {
	case DROVER_REPAIR_COMMAND:
		return "its process is stopped and its command is run";
	case DROVER_REPAIR_UNIT:
		return "systemd restarts its unit";
	case DROVER_REPAIR_HOOK:
		return "the node's backend.restart hook is run";
	default:
		return "the method configured on its node";
	}
}

bool
backend_loads(const struct drover_backend_row *backend)
{
	return backend_is_up(backend) &&
	    backend_traits(backend->kind)->manages_models &&
	    backend->repair != DROVER_REPAIR_UNLISTED;
}

bool
copy_is_loaded(const struct drover_model_row *copy)
{
	return copy->state == DROVER_MODEL_STATE_LOADED;
}
