#include "tests/unit/core/door.h"

#include <stdlib.h>
#include <string.h>

#include "rules/typed.h"
#include "tests/unit/rules/generate.h"
#include "tests/unit/rules/level.h"

#define PROPOSALS_MAX	8

struct proposal {
	struct made	 made;
	size_t		 member;
	shared_done	*done;
	void		*context;
};

struct door door;
static struct proposal proposals[PROPOSALS_MAX];
static size_t proposal_count;
static struct changes changes;

void
door_open(int64_t level)
{
	proposal_count = 0;
	memset(&door, 0, sizeof(door));
	door.state = state_of_level(level);
	if (door.state == NULL)
		abort();
	door.now_ms = 1000000;
}

void
door_close(void)
{
	changes_free(&changes);
	state_drop(door.state);
}

const struct cluster_state *
shared_readable(const struct shared *shared, enum reply *why,
    const char **detail)
{
	(void)shared;
	(void)why;
	(void)detail;
	return door.state;
}

bool
shared_leads(const struct shared *shared)
{
	return shared == &door.members[door.leader];
}

int64_t
shared_time_ms(const struct shared *shared)
{
	(void)shared;
	return door.now_ms;
}

int64_t
shared_applied(const struct shared *shared)
{
	(void)shared;
	return state_meta(door.state)->applied_index;
}

void
shared_repair_logged(struct shared *shared)
{
	shared->repairs[0] = '\0';
}

void
shared_propose(struct shared *shared, struct entry *entry,
    shared_done *done, void *context)
{
	struct proposal *proposal = &proposals[proposal_count];

	if (proposal_count++ == PROPOSALS_MAX)
		abort();
	entry->version = ENTRY_VERSION;
	entry->cluster_ms = entry->wall_ms = door.now_ms;
	make_entry(entry, &proposal->made);
	proposal->member = (size_t)(shared - door.members);
	proposal->done = done;
	proposal->context = context;
}

int
shared_preview(struct shared *shared, struct entry *entry,
    struct changes *previewed)
{
	static struct made made;

	entry->version = ENTRY_VERSION;
	entry->cluster_ms = entry->wall_ms = door.now_ms;
	make_entry(entry, &made);
	return rules_apply(door.state, shared_applied(shared) + 1, 1,
	    &made.entry, previewed);
}

static struct rules_result
apply(struct made *made)
{
	struct rules_result result = { .reply = door.refusal };

	door.refusal = 0;
	if (result.reply != 0)
		return result;
	/* Decode again, because the strings point into the old copy. */
	if (entry_decode(&made->entry, made->bytes, made->length) != 0 ||
	    rules_apply(door.state, state_meta(door.state)->applied_index +
	    1, 1, &made->entry, &changes) != 0)
		abort();
	result = changes.result;
	door.applied++;
	if (rules_commit(door.state, &changes) != 0)
		abort();
	return result;
}

void
door_commit(void)
{
	struct rules_result result;
	struct proposal proposal;

	while (proposal_count > 0) {
		proposal = proposals[0];
		proposal_count--;
		memmove(proposals, proposals + 1,
		    proposal_count * sizeof(proposals[0]));
		result = apply(&proposal.made);
		if (proposal.member != door.leader)
			result = (struct rules_result){
				.reply = REPLY_UNCONFIRMED };
		proposal.done(proposal.context, &result);
	}
}

/* There is no database, so there is nothing to commit. */
void
shared_commit(struct shared *shared)
{
	(void)shared;
}
