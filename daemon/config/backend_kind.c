#include "config/backend_kind.h"
#include "lib/util.h"

#include <stddef.h>
#include <string.h>

static const struct backend_traits traits[] = {
	{ .kind = DROVER_BACKEND_KIND_OLLAMA,
	    .setting = CONFIG_BACKEND_OLLAMA, .program = "ollama",
	    .ollama_api = true, .manages_models = true, .has_engines = true },
	{ .kind = DROVER_BACKEND_KIND_LLAMA_SERVER,
	    .setting = CONFIG_BACKEND_LLAMA_SERVER,
	    .program = "llama-server", .owner = "llamacpp",
	    .names_files = true, .starts_models = true },
	{ .kind = DROVER_BACKEND_KIND_VLLM, .setting = CONFIG_BACKEND_VLLM,
	    .program = "vllm", .owner = "vllm" },
	{ .kind = DROVER_BACKEND_KIND_SGLANG,
	    .setting = CONFIG_BACKEND_SGLANG,
	    .program = "sglang", .owner = "sglang" },
	{ .kind = DROVER_BACKEND_KIND_OPENAI,
	    .setting = CONFIG_BACKEND_OPENAI, .program = "openai" },
};
#define COUNT	ARRAY_SIZE(traits)

/* Servers of the kind "openai" that can be recognized by their models. */
static const struct known_owner {
	const char	*owner;
	bool		 proxy;
} openai_owners[] = {
	{ "llama-swap", true },
	{ "koboldcpp", false },
};

static const struct known_owner *
find_openai_owner(const char *owner)
{
	size_t i;

	for (i = 0; i < ARRAY_SIZE(openai_owners); i++)
		if (strcmp(openai_owners[i].owner, owner) == 0)
			return &openai_owners[i];
	return NULL;
}

const struct backend_traits *
backend_traits(enum drover_backend_kind kind)
{
	static const struct backend_traits unknown;
	size_t i;

	for (i = 0; i < COUNT; i++)
		if (traits[i].kind == kind)
			return &traits[i];
	return &unknown;
}

enum drover_backend_kind
backend_kind_of_owner(const char *owner)
{
	size_t i;

	for (i = 0; i < COUNT; i++)
		if (traits[i].owner != NULL &&
		    strcmp(traits[i].owner, owner) == 0)
			return traits[i].kind;
	return find_openai_owner(owner) != NULL ? DROVER_BACKEND_KIND_OPENAI :
	    DROVER_BACKEND_KIND_UNKNOWN;
}

bool
backend_owner_is_proxy(const char *owner)
{
	const struct known_owner *known = find_openai_owner(owner);

	return known != NULL && known->proxy;
}

enum drover_backend_kind
backend_kind(enum config_backends_kind setting)
{
	size_t i;

	for (i = 0; i < COUNT; i++)
		if (traits[i].setting == setting)
			return traits[i].kind;
	return DROVER_BACKEND_KIND_UNKNOWN;
}
