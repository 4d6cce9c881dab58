#include "tests/unit/cluster/ends.h"

#include <signal.h>
#include <string.h>

#include "cluster/links_internal.h"
#include "tests/unit/collect/loop_await.h"
#include "tls/authority.h"

void
ends_cluster(char directory[SCRATCH_BYTES])
{
	char detail[TLS_DETAIL_BYTES] = "";

	/* Ignore SIGPIPE, as all droverd processes do. */
	signal(SIGPIPE, SIG_IGN);
	scratch_make(directory, "drover-authority");
	CU_ASSERT_EQUAL_FATAL(authority_make(directory, "test", detail), 0);
}

void
end_certify(struct end *end, const char *cluster, uint64_t number,
    int64_t life_s)
{
	char request[PEM_BYTES], certificate[PEM_BYTES], authority[PEM_BYTES];
	char detail[TLS_DETAIL_BYTES] = "";
	struct identity identity = { .cluster = "test", .number = number };

	strcpy(identity.node, end->name);
	CU_ASSERT_EQUAL_FATAL(authority_request(end->directory, request,
	    detail), 0);
	CU_ASSERT_EQUAL_FATAL(authority_sign(cluster, request, &identity,
	    life_s, certificate, detail), 0);
	CU_ASSERT_EQUAL_FATAL(authority_certificate(cluster, authority,
	    detail), 0);
	CU_ASSERT_EQUAL_FATAL(authority_install(end->directory, certificate,
	    authority, detail), 0);
}

static bool
on_admit(void *context, const struct identity *identity,
    char detail[LINKS_DETAIL_BYTES], struct link_reason *reason)
{
	const struct end *end = context;

	if (end->refuses == NULL || strcmp(end->refuses, identity->node) != 0)
		return true;
	*reason = end->refusal;
	snprintf(detail, LINKS_DETAIL_BYTES, "%s was removed",
	    identity->node);
	return false;
}

static void
on_up(void *context, const char *node, uint64_t server, const char *hello)
{
	struct end *end = context;

	(void)node;
	end->ups++;
	end->server = server;
	snprintf(end->hello, sizeof(end->hello), "%s", hello);
}

static void
on_down(void *context, const char *node, const char *why,
    const struct link_reason *reason)
{
	struct end *end = context;

	end->reason = *reason;
	(void)node;
	end->downs++;
	snprintf(end->why, sizeof(end->why), "%s", why);
}

static void
on_heard(void *context, const char *node)
{
	struct end *end = context;

	(void)node;
	end->heard++;
}

static void
on_came(void *context, const char *node, uint16_t type, const void *bytes,
    size_t length)
{
	struct end *end = context;

	end->came++;
	if (end->take != NULL)
		end->take(end, node, type, bytes, length);
}

static void
on_joining(void *context, uint64_t joiner, const char *address,
    const char *json)
{
	struct end *end = context;

	(void)address;
	end->joiner = joiner;
	snprintf(end->hello, sizeof(end->hello), "%s", json);
}

static void
on_refused(void *context, const char *address, const char *why)
{
	struct end *end = context;

	CU_ASSERT_PTR_NOT_NULL(strstr(address, "127.0.0.1:"));
	end->refused++;
	snprintf(end->why, sizeof(end->why), "%s", why);
}

static void
on_failed(void *context, const char *node, const char *why,
    const struct link_reason *reason)
{
	struct end *end = context;

	(void)node;
	(void)why;
	end->reason = *reason;
}

void
end_start(struct end *end, uv_loop_t *loop)
{
	char hello[64], detail[LINKS_DETAIL_BYTES] = "";
	struct links_options options = {
		.loop = loop,
		.directory = end->directory,
		.server = strlen(end->name),
		.hello = hello,
		.heartbeat_ms = end->heartbeat_ms != 0 ? end->heartbeat_ms :
		    END_HEARTBEAT_MS,
		.greeting_ms = end->greeting_ms,
		.events = { .context = end, .admit = on_admit, .up = on_up,
			.down = on_down, .heard = on_heard, .received = on_came,
			.joining = on_joining, .refused = on_refused,
			.failed = on_failed },
	};

	snprintf(hello, sizeof(hello), "{\"node\":\"%s\"}", end->name);
	CU_ASSERT_EQUAL_FATAL(links_start(&end->links, &options, detail), 0);
}

void
end_open(struct end *end, uv_loop_t *loop, const char *cluster,
    const char *name)
{
	end->name = name;
	scratch_make(end->directory, "drover-node");
	end_certify(end, cluster, 7, END_LIFE_S);
	end_start(end, loop);
}

/* Listen on the previous port, or on any free port the first time. */
void
end_listen(struct end *end)
{
	char detail[LINKS_DETAIL_BYTES] = "";
	struct sockaddr_storage address;
	int length = sizeof(address);

	CU_ASSERT_EQUAL_FATAL(links_listen(end->links, end->address[0] != '\0' ?
	    end->address : "127.0.0.1:0", detail), 0);
	CU_ASSERT_EQUAL(uv_tcp_getsockname(end->links->listener,
	    (struct sockaddr *)&address, &length), 0);
	address_write((const struct sockaddr *)&address, end->address);
}

void
end_want(struct end *end, const struct end *other)
{
	const char *address = other->address;

	CU_ASSERT_EQUAL(links_want(end->links, other->name, &address, 1), 0);
}

void
end_stop(struct end *end)
{
	if (end->links != NULL)
		links_stop(end->links);
	end->links = NULL;
}

void
end_close(struct end *end)
{
	end_stop(end);
	scratch_remove(end->directory);
}

static unsigned int
count_links(const struct links *links)
{
	const struct link *link;
	unsigned int count = 0;

	TAILQ_FOREACH(link, &links->all, of_all)
		count++;
	return count;
}

bool
ends_agree(const struct end *left, const struct end *right)
{
	const struct link_peer *there = peer_find(left->links, right->name);
	const struct link_peer *here = peer_find(right->links, left->name);

	return there != NULL && here != NULL && there->link != NULL &&
	    here->link != NULL && there->link->id == here->link->id &&
	    there->link->dialed != here->link->dialed &&
	    count_links(left->links) == 1 && count_links(right->links) == 1;
}

void
ends_over(uv_loop_t *loop)
{
	uv_run(loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL_FATAL(uv_loop_close(loop), 0);
}

void
two_open(struct two *two)
{
	memset(two, 0, sizeof(*two));
	uv_loop_init(&two->loop);
	ends_cluster(two->cluster);
	end_open(&two->a, &two->loop, two->cluster, "a");
	end_open(&two->b, &two->loop, two->cluster, "b");
	end_listen(&two->a);
}

void
two_link(struct two *two)
{
	end_want(&two->b, &two->a);
	AWAIT(&two->loop, two->a.ups > 0 && two->b.ups > 0);
}

void
two_close(struct two *two)
{
	end_close(&two->a);
	end_close(&two->b);
	scratch_remove(two->cluster);
	ends_over(&two->loop);
}
