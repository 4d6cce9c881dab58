#include "router/report/own_checks.h"

#include "checkup/checkup.h"
#include "lib/str.h"
#include "lib/time_scale.h"
#include "router/engine/router.h"
#include "router/engine/worker.h"

#define FILES_QUIET_MS	policy_time(60000)
/* In a new cluster, droverd needs a moment to open the port for peers. */
#define PEERS_GRACE_MS		10000
#define OVERLOAD_QUIET_MS policy_time(15000)
/* A worker is blocked if it ignores this many updates, one per second. */
#define IGNORED_MAX	20

static bool
has_blocked_worker(struct own_checks *watch, const struct router *router)
{
	size_t i;

	for (i = 0; i < router->worker_count; i++) {
		if (atomic_load(&router->workers[watch->worker].rows_wanted))
			return ++watch->ignored >= IGNORED_MAX;
		watch->ignored = 0;
		watch->worker = (watch->worker + 1) % router->worker_count;
	}
	return false;
}

/* droverd replaces this router once it has been able to open the port. */
static void
check_port(struct finding_list *list, const char *setting, const char *address,
    unsigned int sockets)
{
	if (address[0] != '\0' && sockets == 0)
		(void)finding_list_add(list, FAULT_LISTEN_FAILED, setting,
		    "the router cannot listen on %s; run \"droverctl doctor\" "
		    "for the reason", address);
}

static void
check_overload(struct own_checks *watch, const struct router *router,
    struct finding_list *list, int64_t now_ms)
{
	struct finding_row *row;
	uint64_t shed = 0;
	size_t i;

	for (i = 0; i < router->worker_count; i++)
		shed += router->workers[i].counters.shed;
	if (shed > watch->shed)
		watch->shed_ms = now_ms;
	watch->shed = shed;
	watch->overloaded = shed > 0 &&
	    now_ms - watch->shed_ms < OVERLOAD_QUIET_MS;
	if (!watch->overloaded)
		return;
	row = finding_list_add(list, FAULT_REQUESTS_FAILING, FINDING_OVERLOAD,
	    "router %s is short of CPU time and refuses some requests; "
	    "give it more CPU time, or spread the clients over more nodes",
	    CLIP(router->node, 24));
	if (row != NULL)
		row->last = watch->shed_ms;
}

void
own_checks_run(struct own_checks *watch, struct router *router,
    struct finding_list *list, int64_t now_ms)
{
	const struct config *config = atomic_load(&router->config);
	char text[CHECKUP_TEXT_BYTES];

	check_port(list, "router.listen", config->router.listen,
	    router->options.client_sockets);
	if (router->contexts.peers == NULL)
		watch->peers_due_ms = now_ms + PEERS_GRACE_MS;
	else if (now_ms >= watch->peers_due_ms)
		check_port(list, "router.peers", config->router.peers,
		    router->options.peer_sockets);
	if (atomic_exchange(&router->turned_away, 0) > 0 ||
	    checkup_files_exhausted())
		watch->files_until_ms = now_ms + FILES_QUIET_MS;
	if (now_ms < watch->files_until_ms) {
		checkup_files_text("router", text);
		(void)finding_list_add(list, FAULT_FILES_LIMIT, FINDING_ROUTER,
		    "%s", text);
	}
	check_overload(watch, router, list, now_ms);
	if (has_blocked_worker(watch, router))
		(void)finding_list_add(list, FAULT_PROCESS_DOWN, FINDING_ROUTER,
		    "a thread of the router is blocked, and its clients get "
		    "no response; check for a hung file system");
}
