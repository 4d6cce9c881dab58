#include "router/handlers/endpoints.h"

const struct endpoint router_endpoints[] = {
#define ENDPOINT(METHOD, path, DIALECT, access, handler, help)		\
	{ #METHOD, path, DIALECT_##DIALECT, ACCESS_##access, handler,	\
	    help, KIND_OTHER, NULL },
#define INFERENCE(path, DIALECT, KIND, canonical, help)			\
	{ "POST", path, DIALECT_##DIALECT, ACCESS_KEY, NULL, help,	\
	    KIND_##KIND, canonical },
#include "router/engine/endpoints.def"
#undef INFERENCE
#undef ENDPOINT
	{ .path = NULL }
};
