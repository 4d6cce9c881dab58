/* Test the resolution of node and backend names that users enter. */
#include <string.h>

#include <drover/rows.h>

#include "core/serving/serving.h"
#include "tests/unit/suite.h"

static struct drover_node_row node_rows[3];
static struct drover_backend_row backend_rows[5];
static struct service_node nodes[3];
static struct service_backend backends[5];
static struct service service;

static void
add_node(const char *name)
{
	struct drover_node_row *row = &node_rows[service.node_count];

	strcpy(row->name, name);
	nodes[service.node_count++].row = row;
}

static void
add_backend(const char *node, const char *name, enum drover_backend_kind kind)
{
	struct service_backend *backend = &backends[service.backend_count];
	struct drover_backend_row *row = &backend_rows[service.backend_count++];

	strcpy(row->name, name);
	strcpy(row->node, node);
	row->kind = (uint8_t)kind;
	backend->row = row;
	target_of_backend(backend->target, node, name);
}

static void
every_printed_name_form_accepted(void)
{
	static const struct {
		const char	*given;
		enum api_named	 kind;
		enum reply	 reply;
		const char	*name;		/* or the error detail */
	} all[] = {
		{ "n1", API_NAMED_ANY, REPLY_OK, "n1" },
		{ "N1", API_NAMED_NODE, REPLY_OK, "n1" },
		{ "node/n1", API_NAMED_ANY, REPLY_OK, "n1" },
		{ "node/N1", API_NAMED_NODE, REPLY_OK, "n1" },
		{ "n1/llama", API_NAMED_ANY, REPLY_OK, "n1/llama" },
		{ "N1/Llama", API_NAMED_BACKEND, REPLY_OK, "n1/llama" },
		{ "backend/llama", API_NAMED_ANY, REPLY_OK, "n1/llama" },
		{ "llama", API_NAMED_BACKEND, REPLY_OK, "n1/llama" },
		{ "backend/n2/ollama", API_NAMED_ANY, REPLY_OK, "n2/ollama" },
		{ "ollama", API_NAMED_ANY, REPLY_SEVERAL,
		    "n1/ollama or n2/ollama" },
		{ "ollama", API_NAMED_BACKEND, REPLY_SEVERAL,
		    "n1/ollama or n2/ollama" },
		{ "n2/llama", API_NAMED_ANY, REPLY_NO_BACKEND, "n2/llama" },
		{ "n9", API_NAMED_ANY, REPLY_NO_NODE, "n9" },
		{ "n1/llama", API_NAMED_NODE, REPLY_NO_BACKEND, "n1/llama" },
		/* The name is ambiguous: two nodes differ only in case. */
		{ "GPU", API_NAMED_NODE, REPLY_NO_NODE, "GPU" },
		{ "Gpu", API_NAMED_NODE, REPLY_OK, "Gpu" },
		{ "N1", API_NAMED_STORE, REPLY_OK, "n1/ollama" },
		{ "node/n1", API_NAMED_STORE, REPLY_OK, "n1/ollama" },
		{ "n2/ollama", API_NAMED_STORE, REPLY_OK, "n2/ollama" },
		{ "n9", API_NAMED_STORE, REPLY_NO_NODE, "n9" },
		{ "n9/ollama", API_NAMED_STORE, REPLY_NO_BACKEND,
		    "n9/ollama" },
		{ "gpu", API_NAMED_STORE, REPLY_NO_BACKEND,
		    "gpu has no Ollama" },
		{ "Gpu", API_NAMED_STORE, REPLY_SEVERAL, "Gpu/a or Gpu/b" },
	};
	char name[ENTRY_NAME_MAX + 1], detail[NAMES_DETAIL_BYTES];
	enum reply reply;
	size_t i;

	service = (struct service){ .nodes = nodes, .backends = backends };
	add_node("n1");
	add_node("gpu");
	add_node("Gpu");
	add_backend("n1", "llama", DROVER_BACKEND_KIND_LLAMA_SERVER);
	add_backend("n1", "ollama", DROVER_BACKEND_KIND_OLLAMA);
	add_backend("n2", "ollama", DROVER_BACKEND_KIND_OLLAMA);
	add_backend("Gpu", "a", DROVER_BACKEND_KIND_OLLAMA);
	add_backend("Gpu", "b", DROVER_BACKEND_KIND_OLLAMA);
	for (i = 0; i < sizeof(all) / sizeof(all[0]); i++) {
		reply = names_settle(&service, all[i].given, all[i].kind,
		    name, detail);
		CU_ASSERT_EQUAL(reply, all[i].reply);
		CU_ASSERT_STRING_EQUAL(reply == REPLY_OK ? name : detail,
		    all[i].name);
	}
}

static const struct suite_test tests[] = {
	{ "every printed name form is accepted",
	    every_printed_name_form_accepted },
};

SUITE_MAIN("core-names", tests)
