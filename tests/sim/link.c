/* Simulated links between hosts. */
#include "tests/sim/link.h"

#include <string.h>

#include "tests/sim/copy.h"
#include "tests/sim/world.h"

struct parcel {
	int			 from;
	int			 to;
	uint64_t		 cuts; /* the link's cut count when sent */
	link_arrive		*arrive;
	struct raft_message	 message;
};

static bool is_cut[HOSTS][HOSTS];
static uint64_t cuts[HOSTS][HOSTS];
static int64_t arrived_ms[HOSTS][HOSTS];
static uint32_t slow_ms[HOSTS];

void
links_begin(void)
{
	memset(is_cut, 0, sizeof(is_cut));
	memset(arrived_ms, 0, sizeof(arrived_ms));
	memset(slow_ms, 0, sizeof(slow_ms));
}

void
link_cut(int one, int other, bool cut)
{
	is_cut[one][other] = is_cut[other][one] = cut;
	if (!cut)
		return;
	cuts[one][other]++;
	cuts[other][one]++;
}

void
link_slow(int from, uint32_t ms)
{
	slow_ms[from] = ms;
}

static void
free_message(struct raft_message *message)
{
	if (message->type == RAFT_INSTALL_SNAPSHOT) {
		raft_configuration_close(&message->install_snapshot.conf);
		raft_free(message->install_snapshot.data.base);
	} else if (message->type == RAFT_APPEND_ENTRIES &&
	    message->append_entries.n_entries > 0) {
		raft_free(message->append_entries.entries[0].batch);
		raft_free(message->append_entries.entries);
	}
}

static void
is_due(void *context)
{
	struct parcel *parcel = context;

	if (cuts[parcel->from][parcel->to] != parcel->cuts ||
	    !parcel->arrive(parcel->from, parcel->to, &parcel->message))
		free_message(&parcel->message);
}

/* Copy everything that the sender will free. */
static void
pack(struct raft_message *message)
{
	struct raft_append_entries *append = &message->append_entries;
	struct raft_install_snapshot *install = &message->install_snapshot;
	struct raft_configuration configuration;

	if (message->type == RAFT_APPEND_ENTRIES) {
		append->entries = copy_entries(append->entries,
		    append->n_entries);
	} else if (message->type == RAFT_INSTALL_SNAPSHOT) {
		copy_configuration(&install->conf, &configuration);
		install->conf = configuration;
		install->data.base = copy_bytes(install->data.base,
		    install->data.len);
	}
}

bool
link_send(int from, int to, const struct raft_message *message,
    link_arrive *arrive)
{
	int64_t *last_ms = &arrived_ms[from][to];
	struct parcel *parcel;

	if (is_cut[from][to])
		return false;
	parcel = copy_bytes(&(struct parcel) { .from = from, .to = to,
		.cuts = cuts[from][to], .arrive = arrive,
		.message = *message }, sizeof(*parcel));
	pack(&parcel->message);
	if (*last_ms < world_ms() + 1)
		*last_ms = world_ms() + 1;
	*last_ms += world_below(slow_ms[from] + 1);
	world_after(*last_ms - world_ms(), is_due, parcel);
	return true;
}
