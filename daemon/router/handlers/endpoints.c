#include "router/handlers/endpoints.h"

const struct endpoint router_endpoints[] = {
#define ENDPOINT(METHOD, path, DIALECT, access, handler, help)		\
	{ #METHOD, path, DIALECT_##DIALECT, ACCESS_##access, handler, help },
#include "router/engine/endpoints.def"
#undef ENDPOINT
	{ .path = NULL }
};
