#include "fixture_replicas.h"

#include <stdio.h>

#include "asked.h"
#include "fixture.h"
#include "lib/util.h"

#define TEXT(field, ...)	snprintf(field, sizeof(field), __VA_ARGS__)

void
add_replica(const char *name, int node)
{
	struct drover_model_row replica = {.backend = "ollama",
		.state = DROVER_MODEL_STATE_LOADED};
	struct drover_route_row route = {.backend = "ollama", .limit = 4,
		.health = DROVER_HEALTH_OK};

	TEXT(replica.name, "%s", name);
	TEXT(replica.node, "n%d", node);
	TEXT(route.model, "%s", name);
	TEXT(route.node, "n%d", node);
	model_add(&stage.data, DROVER_TABLE_MODEL, &replica);
	model_add(&stage.data, DROVER_TABLE_ROUTE, &route);
}

void
add_node(int number, int voters)
{
	struct drover_node_row node;
	struct drover_backend_row backend;
	struct drover_device_row gpu;
	struct drover_member_row member;

	fixture_node(&node, 0, FIXTURE_NOW_NS - 5 * NS_PER_S);
	fixture_backend(&backend, 0);
	fixture_device(&gpu, 0);
	fixture_member(&member);
	TEXT(node.name, "n%d", number);
	TEXT(node.launchers, "other=x -v;ollama=ollama.service");
	TEXT(backend.node, "n%d", number);
	TEXT(gpu.node, "n%d", number);
	TEXT(member.name, "n%d", number);
	TEXT(member.leader, "n1");
	node.here = number == 1;
	backend.repair = DROVER_REPAIR_UNIT;
	gpu.busy = number * 37 % 100;
	member.voters = voters;
	member.role = number == 1 ? DROVER_MEMBER_ROLE_LEADER :
	    DROVER_MEMBER_ROLE_FOLLOWS;
	model_add(&stage.data, DROVER_TABLE_NODE, &node);
	model_add(&stage.data, DROVER_TABLE_BACKEND, &backend);
	model_add(&stage.data, DROVER_TABLE_DEVICE, &gpu);
	if (number <= voters)
		model_add(&stage.data, DROVER_TABLE_MEMBER, &member);
	add_replica("llama3:70b", number);
}

void
add_queue(const char *name, double requests, double tokens)
{
	struct drover_queue_row queue = {.node = "n1", .requests = 1000,
		.request_rate = requests, .token_rate = tokens,
		.ttft_samples = 20, .ttft_min = 100, .ttft_p50 = 240,
		.ttft_p75 = 400, .ttft_p95 = 900, .ttft_max = 1000};

	TEXT(queue.model, "%s", name);
	model_add(&stage.data, DROVER_TABLE_QUEUE, &queue);
}
