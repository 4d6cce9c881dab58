/*
 * Fuzz the parsers of a container engine's responses.  The input is the body,
 * optionally followed by a form feed and the environment of the container's
 * first process.  The same bytes are also taken as the result that a subverted
 * parser returns to the effector.
 */
#include <stdlib.h>

#include "effector/server/container.h"
#include "effector/settings/server_state.h"
#include "lib/util.h"
#include "tests/fuzz/definition.h"
#include "tests/fuzz/support.h"

static const struct owner owner = { .kind = DROVER_REPAIR_CONTAINER,
	.name = "ollama", .socket = "engine.sock" };

/* The effector puts the ID of an accepted container into URLs. */
static void
check_accepted(struct container *container)
{
	if (!container_check(container))
		return;
	REQUIRE(IS_TERMINATED(container->name) &&
	    IS_TERMINATED(container->id) && IS_TERMINATED(container->state) &&
	    IS_TERMINATED(container->store) &&
	    IS_TERMINATED(container->problem));
	REQUIRE(fuzz_is_line(container->id) && container->id[0] != '.' &&
	    strpbrk(container->id, "/?#% ") == NULL);
	REQUIRE(fuzz_is_line(container->name) && container->pid >= 0);
	REQUIRE(container->port_count <= CONTAINER_PORTS_MAX);
	/* UBSan reports a flag that is neither true nor false. */
	REQUIRE(container->missing + container->paused +
	    container->auto_remove + container->host_network <= 4);
}

static void
check_reply(const struct container_reply *reply)
{
	struct container container = { .owner = owner };

	container_parse_reply(&container, reply);
	REQUIRE(container.store[0] == '\0' || container.store[0] == '/');
	REQUIRE(container.port_count <= CONTAINER_PORTS_MAX);
	REQUIRE(!container.host_network || container.port_count == 0);
	for (size_t i = 0; i < container.port_count; i++) {
		REQUIRE(container.ports[i] != 0);
		for (size_t j = 0; j < i; j++)
			REQUIRE(container.ports[j] != container.ports[i]);
	}
	/* A short name must not select a container by the prefix of its ID. */
	REQUIRE(container.problem[0] != '\0' ||
	    strcmp(container.name, owner.name) == 0);
	check_accepted(&container);
	container_parse_error(&container, reply);
	REQUIRE(IS_TERMINATED(container.problem) &&
	    container.problem[0] != '\0');
}

static void
check_forged(const uint8_t *data, size_t size)
{
	struct container container;

	for (size_t i = 0; i < sizeof(container); i++)
		((uint8_t *)&container)[i] = size == 0 ? 0 : data[i % size];
	check_accepted(&container);
}

int
LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct fuzz_input input = { data, size };
	char *text = fuzz_text(fuzz_part(&input, '\f'));
	char *environment = fuzz_text(input);
	json_t *object = container_load(text), *state = json_object();

	check_reply(&(struct container_reply){ .text = text, .status = 200,
	    .environment = environment, .environment_length = input.size });
	check_forged(data, size);
	server_definition_parse_container(state, object);
	definition_check(state);
	json_decref(state);
	json_decref(object);
	free(environment);
	free(text);
	return 0;
}
