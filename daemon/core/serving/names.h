/*
 * Resolves the names that users type for nodes, backends and models.  Every
 * form that drover prints is accepted: "n1", "N1", "node/n1", "n1/ollama",
 * "backend/ollama" as in events, and "ollama" if only one node has that
 * backend.
 */
#ifndef DROVER_CORE_NAMES_H
#define DROVER_CORE_NAMES_H

#include "api/api.h"
#include "core/serving/service.h"
#include "rules/entry.h"
#include "rules/reply.h"

#define NAMES_DETAIL_BYTES	192

/*
 * Resolve a node or backend name, and store its canonical form in "name".  On
 * failure, the input is copied there unchanged, and the reply is REPLY_SEVERAL,
 * REPLY_NO_NODE or REPLY_NO_BACKEND.  "detail" then receives the candidates,
 * the unknown name, or a note that the node has no Ollama.
 */
enum reply names_settle(const struct service *service, const char *given,
	    enum api_named kind, char name[ENTRY_NAME_MAX + 1],
	    char detail[NAMES_DETAIL_BYTES]);
/*
 * Resolve the name of a model that a backend has or that has a placement.
 * Returns REPLY_NO_MODEL for any other name.
 */
enum reply names_settle_model(const struct serving *serving, const char *given,
	    char name[ENTRY_NAME_MAX + 1], char detail[NAMES_DETAIL_BYTES]);

#endif
