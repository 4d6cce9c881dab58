/* Generate test entries from a seed. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rules/drains.h"
#include "rules/strategy.h"
#include "tests/unit/rules/generate.h"

/* splitmix64: S. Vigna, after Steele, Lea and Flood (2014). */
uint64_t
random_next(struct random *random)
{
	uint64_t z = random->state += UINT64_C(0x9e3779b97f4a7c15);

	z = (z ^ (z >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
	z = (z ^ (z >> 27)) * UINT64_C(0x94d049bb133111eb);
	return z ^ (z >> 31);
}

uint64_t
random_below(struct random *random, uint64_t bound)
{
	return random_next(random) % bound;
}

void
begin_entry(struct entry *entry, enum entry_kind kind, const char *request)
{
	memset(entry, 0, sizeof(*entry));
	entry->version = ENTRY_VERSION;
	entry->kind = (uint16_t)kind;
	entry->request = request;
	entry->cluster_ms = 1000;
	entry->wall_ms = 1700000000000;
	entry->caller.name = "alice";
	entry->caller.origin = "uid 1000";
	entry->caller.role = ROLE_ADMIN;
	entry->caller.via = VIA_LOCAL;
}

void
as_system(struct entry *entry)
{
	entry->caller.name = "drover/n1";
	entry->caller.origin = "";
	entry->caller.role = ROLE_SYSTEM;
	entry->caller.via = VIA_SYSTEM;
}

void
make_entry(const struct entry *entry, struct made *made)
{
	int error = entry_encode(entry, made->bytes, sizeof(made->bytes),
	    &made->length);

	if (error == 0)
		error = entry_decode(&made->entry, made->bytes, made->length);
	if (error != 0) {
		fprintf(stderr, "an entry of kind %d does not encode: %s\n",
		    entry->kind, strerror(-error));
		abort();
	}
}

/* Storage for the strings of one generated entry. */
struct texts {
	char	request[32];
	char	names[4][32];
	char	text[64];
	char	hash[DIGEST_TEXT];
};

static const char *
name_of(struct log_maker *log, struct texts *texts, size_t i,
    const char *prefix, uint64_t of)
{
	snprintf(texts->names[i], sizeof(texts->names[i]), "%s%u", prefix,
	    (unsigned int)random_below(&log->random, of));
	return texts->names[i];
}

static bool
one_in(struct log_maker *log, uint64_t n)
{
	return random_below(&log->random, n) == 0;
}

static void
add_reason(struct log_maker *log, struct texts *texts, struct entry *entry)
{
	if (one_in(log, 20))
		return;
	snprintf(texts->text, sizeof(texts->text), "r\xc3\xa4son %u",
	    (unsigned int)random_below(&log->random, 100));
	entry_add_text(entry, ARGUMENT_REASON, texts->text);
}

static void
add_measured(struct log_maker *log, struct entry *entry)
{
	if (one_in(log, 15))
		return;
	entry->measured_index = one_in(log, 10) ? log->index / 2 :
	    log->index - 1;
	entry->measured_ms = log->cluster_ms -
	    (int64_t)random_below(&log->random, one_in(log, 10) ? 60000 : 900);
	if (entry->measured_ms < 0)
		entry->measured_ms = 0;
}

static void
make_node(struct log_maker *log, struct texts *texts, struct entry *entry)
{
	as_system(entry);
	entry_add_target(entry, name_of(log, texts, 0, "n", 8));
	if (entry->kind == ENTRY_NODE_STATE) {
		entry_add_number(entry, ARGUMENT_STATE,
		    (int64_t)random_below(&log->random, 4));
		return;
	}
	entry_add_text(entry, ARGUMENT_ADDRESS,
	    name_of(log, texts, 1, "10.0.0.", 3));
	entry_add_text(entry, ARGUMENT_VERSION, "0.1.0");
	entry_add_number(entry, ARGUMENT_MEMBER,
	    (int64_t)random_below(&log->random, 3));
}

static void
make_drain(struct log_maker *log, struct texts *texts, struct entry *entry)
{
	uint64_t targets = one_in(log, 4) ? random_below(&log->random, 4) : 1;
	size_t i;

	entry->caller.name = one_in(log, 2) ? "alice" : "bob";
	for (i = 0; i < targets; i++)
		entry_add_target(entry, name_of(log, texts, i, "n", 8));
	if (entry->kind == ENTRY_NODE_UNDRAIN)
		return;
	add_reason(log, texts, entry);
	add_measured(log, entry);
	entry_add_fact(entry, FACT_COPIES_ELSEWHERE, "llama3:8b",
	    (int64_t)random_below(&log->random, 5));
	if (one_in(log, 3))
		entry_add_number(entry, ARGUMENT_DEADLINE_MS,
		    log->cluster_ms +
		    (int64_t)random_below(&log->random, 5000));
	if (one_in(log, 6) && targets > 0)
		entry_add_text(entry, ARGUMENT_TYPED, texts->names[0]);
	if (one_in(log, 4))
		entry_add_number(entry, ARGUMENT_REPLACE, 1);
}

static void
make_drain_end(struct log_maker *log, struct texts *texts,
    struct entry *entry)
{
	const char *node = name_of(log, texts, 0, "n", 8);

	as_system(entry);
	entry_add_target(entry, node);
	entry_add_number(entry, ARGUMENT_END, one_in(log, 2) ? DRAIN_DONE :
	    DRAIN_LATE);
	/* Guess the drain's ID among the most recent entries. */
	entry_add_number(entry, ARGUMENT_ID, log->index -
	    (int64_t)random_below(&log->random,
	    (uint64_t)(log->index < 12 ? log->index + 1 : 12)));
	entry_add_fact(entry, FACT_IN_FLIGHT, node,
	    (int64_t)random_below(&log->random, 2));
	entry_add_fact(entry, FACT_SEEN_ZERO, node,
	    (int64_t)random_below(&log->random, 4));
}

/* Name the nodes whose turn it is, or a random node if there are none. */
static void
make_drain_next(struct log_maker *log, struct texts *texts,
    struct entry *entry)
{
	const char *names[ENTRY_TARGETS_MAX];
	size_t count = log->state == NULL ? 0 : drains_next(log->state,
	    drains_first(log->state, NULL),
	    names, ENTRY_TARGETS_MAX), i;

	as_system(entry);
	for (i = 0; i < count; i++)
		entry_add_target(entry, names[i]);
	if (count == 0)
		entry_add_target(entry, name_of(log, texts, 0, "n", 8));
	add_measured(log, entry);
	entry_add_fact(entry, FACT_COPIES_ELSEWHERE, "llama3:8b",
	    (int64_t)random_below(&log->random, 5));
}

static int64_t
some_index(struct log_maker *log)
{
	return 1 + (int64_t)random_below(&log->random,
	    (uint64_t)log->index + 1);
}

static void
make_hold(struct log_maker *log, struct texts *texts, struct entry *entry)
{
	if (entry->kind == ENTRY_HOLD_RELEASE ||
	    entry->kind == ENTRY_NOTE_REMOVE) {
		entry_add_number(entry, ARGUMENT_ID, some_index(log));
		return;
	}
	entry_add_target(entry, name_of(log, texts, 0, "node/n", 8));
	if (entry->kind == ENTRY_NOTE_PUT) {
		entry_add_text(entry, ARGUMENT_TEXT, "smells of smoke");
		return;
	}
	add_reason(log, texts, entry);
	entry_add_number(entry, ARGUMENT_HOLD_KIND,
	    (int64_t)random_below(&log->random, 4));
	entry_add_number(entry, ARGUMENT_UNTIL_MS, log->cluster_ms +
	    (int64_t)random_below(&log->random, 20000));
}

static void
make_setting(struct log_maker *log, struct texts *texts, struct entry *entry)
{
	entry_add_target(entry, name_of(log, texts, 0, "collect.p", 20));
	if (entry->kind == ENTRY_CONFIG_SET)
		entry_add_text(entry, ARGUMENT_VALUE,
		    name_of(log, texts, 1, "", 50));
}

static void
make_account(struct log_maker *log, struct texts *texts, struct entry *entry)
{
	if (one_in(log, 8))
		entry->caller.role = ROLE_OPERATOR;
	entry_add_target(entry, name_of(log, texts, 0, "u", 10));
	if (entry->kind == ENTRY_ACCOUNT_PUT)
		entry_add_number(entry, ARGUMENT_ROLE,
		    (int64_t)random_below(&log->random, 4));
}

static void
make_token(struct log_maker *log, struct texts *texts, struct entry *entry)
{
	size_t i;

	entry_add_target(entry, name_of(log, texts, 0, "t", 60));
	if (entry->kind == ENTRY_TOKEN_REVOKE)
		return;
	for (i = 0; i < DIGEST_TEXT - 1; i++)
		texts->hash[i] =
		    "0123456789abcdef"[random_below(&log->random, 16)];
	texts->hash[DIGEST_TEXT - 1] = '\0';
	entry_add_text(entry, ARGUMENT_HASH, texts->hash);
	entry_add_text(entry, ARGUMENT_ACCOUNT,
	    name_of(log, texts, 1, "u", 10));
	entry_add_number(entry, ARGUMENT_EXPIRES_MS, log->cluster_ms +
	    (int64_t)random_below(&log->random, 60000));
	entry_add_number(entry, ARGUMENT_EXPIRES_WALL_MS, 1800000000000);
}

static void
make_fault(struct log_maker *log, struct texts *texts, struct entry *entry)
{
	if (entry->kind == ENTRY_FAULT_WRONG)
		entry_add_text(entry, ARGUMENT_REASON, "a backup ran");
	else if (kind_find(entry->kind)->role == ROLE_SYSTEM)
		as_system(entry);
	if (entry->kind != ENTRY_FAULT_SEEN) {
		entry_add_number(entry, ARGUMENT_ID, some_index(log));
		return;
	}
	entry_add_target(entry, name_of(log, texts, 0, "n",
	    log->plans ? 2 : 6));
	entry_add_number(entry, ARGUMENT_CLASS, log->plans ? 1 :
	    (int64_t)random_below(&log->random, 12));
	entry_add_text(entry, ARGUMENT_NODE, texts->names[0]);
	entry_add_number(entry, ARGUMENT_SEVERITY,
	    (int64_t)random_below(&log->random, 5));
	entry_add_number(entry, ARGUMENT_CONFIDENCE_PPM,
	    (int64_t)random_below(&log->random, 1000001));
	entry_add_text(entry, ARGUMENT_TEXT, "4 % left");
}

static void
make_prediction(struct log_maker *log, struct texts *texts,
    struct entry *entry)
{
	as_system(entry);
	if (entry->kind == ENTRY_PREDICTION_DUE) {
		entry_add_number(entry, ARGUMENT_ID, some_index(log));
		entry_add_number(entry, ARGUMENT_LOOKED,
		    (int64_t)random_below(&log->random, 2));
		return;
	}
	entry_add_target(entry, name_of(log, texts, 0, "n", 3));
	entry_add_number(entry, ARGUMENT_CLASS,
	    17 + (int64_t)random_below(&log->random, 4));
	if (entry->kind == ENTRY_PREDICTION_REACHED) {
		entry_add_number(entry, ARGUMENT_AGE_MS,
		    (int64_t)random_below(&log->random, 2000));
		return;
	}
	entry_add_text(entry, ARGUMENT_NODE, texts->names[0]);
	entry_add_number(entry, ARGUMENT_PROBABILITY_PPM,
	    400000 + (int64_t)random_below(&log->random, 600001));
	entry_add_number(entry, ARGUMENT_HORIZON_MS,
	    (int64_t)random_below(&log->random, 20000));
	entry_add_text(entry, ARGUMENT_TEXT, "full in an hour");
}

static void
make_proposal(struct log_maker *log, struct entry *entry)
{
	const struct row_fault *fault = NULL;
	size_t count = log->state == NULL ? 0 :
	    state_count(log->state, ROW_TABLE_FAULT);

	as_system(entry);
	if (count > 0)
		fault = state_at(log->state, ROW_TABLE_FAULT,
		    (size_t)random_below(&log->random, count));
	entry_add_number(entry, ARGUMENT_FAULT, fault == NULL ?
	    some_index(log) : fault->id);
	entry_add_number(entry, ARGUMENT_REVISION, fault == NULL ? 1 :
	    fault->revision);
	entry_add_number(entry, ARGUMENT_STRATEGY,
	    1 + (int64_t)random_below(&log->random, 7));
	entry_add_text(entry, ARGUMENT_STEPS, one_in(log, 8) ?
	    "0 5 watch n1 n1 - 1000 1 1 0" : one_in(log, 4) ?
	    "0 5 watch n1 n1 - 1000 1 0 0" : one_in(log, 3) ?
	    "0 5 model.unload n1 n1/a m 1000 2 0 0;"
	    "1 5 backend.restart n1 n1/a - 1000 2 1 0;"
	    "2 7 model.load n1 n1/a m 1000 1 0 1" : one_in(log, 2) ?
	    "0 4 quarantine n1 n1/a - 1000 2 0 0;"
	    "1 5 backend.restart n1 n1/a - 1000 2 1 0;"
	    "2 7 release n1 n1/a - 1000 2 3 0;"
	    "3 7 release n1 n1/a - 1000 2 0 1" :
	    "0 4 drain n2 n2 - 1000 2 0 0;1 5 node.reboot n2 n2 - 9000 1 1 0;"
	    "2 7 undrain n2 n2 - 1000 2 3 0;3 7 undrain n2 n2 - 1000 2 0 1");
	entry_add_number(entry, ARGUMENT_MODE,
	    (int64_t)random_below(&log->random, 4));
	entry_add_number(entry, ARGUMENT_RISK,
	    (int64_t)random_below(&log->random, 101));
	entry_add_number(entry, ARGUMENT_WAIT_MS, 1000);
	entry_add_text(entry, ARGUMENT_REASON, "it is down: start it");
}

static void
add_attempt(const struct log_maker *log, struct entry *entry,
    const struct row_plan *plan, int64_t n)
{
	const struct row_step *step = plan == NULL ? NULL :
	    state_step(log->state, plan->id, n);

	entry_add_number(entry, ARGUMENT_ATTEMPT, step == NULL ? 1 :
	    step->attempt);
	entry_add_number(entry, ARGUMENT_TOKEN, step == NULL ? 1 :
	    step->token);
}

static void
add_facts(struct log_maker *log, struct entry *entry)
{
	entry_add_fact(entry, FACT_EVIDENCE_AGE, "",
	    (int64_t)random_below(&log->random, 40000));
	entry_add_fact(entry, FACT_VOTERS_AFTER, "n1", 2);
	entry_add_fact(entry, FACT_MAJORITY, "", 2);
	entry_add_fact(entry, FACT_LEADS, "n1",
	    (int64_t)random_below(&log->random, 2));
	entry_add_fact(entry, FACT_SLOTS_NEEDED, "llama3",
	    (int64_t)random_below(&log->random, 3));
	entry_add_fact(entry, FACT_READY_AFTER, "llama3", 2);
	entry_add_fact(entry, FACT_TARGET_SLOTS, "llama3", 1);
}

static void
make_step_act(struct log_maker *log, struct entry *entry,
    const struct row_plan *plan)
{
	static const int64_t codes[] = { 0, 0, 0, 10, 20, 30, 99 };
	int64_t n = (int64_t)random_below(&log->random, 5);

	entry_add_number(entry, ARGUMENT_STEP, n);
	add_facts(log, entry);
	if (entry->kind == ENTRY_STEP_BEGIN ||
	    entry->kind == ENTRY_STEP_RESULT)
		add_attempt(log, entry, plan, n);
	if (entry->kind != ENTRY_STEP_RESULT)
		return;
	entry_add_number(entry, ARGUMENT_CODE,
	    codes[random_below(&log->random, 7)]);
	entry_add_number(entry, ARGUMENT_PROBED, one_in(log, 3));
	entry_add_text(entry, ARGUMENT_TEXT, "it says so");
}

static void
make_plan_act(struct log_maker *log, struct entry *entry,
    const struct row_plan *plan)
{
	static const char *const people[] = { "alice", "bob", "carol" };

	switch ((enum entry_kind)entry->kind) {
	case ENTRY_PLAN_APPROVE:
		entry->caller.name = people[random_below(&log->random, 3)];
		entry_add_text(entry, ARGUMENT_PLAN_HASH, plan == NULL ||
		    one_in(log, 9) ? "00" : plan->hash);
		break;
	case ENTRY_PLAN_REJECT:
	case ENTRY_PLAN_ROLLBACK:
	case ENTRY_PLAN_RELEASE:
		entry_add_text(entry, ARGUMENT_REASON, "not now");
		break;
	case ENTRY_PLAN_SUPERSEDE:
		as_system(entry);
		entry_add_text(entry, ARGUMENT_REASON, "another came");
		break;
	case ENTRY_PLAN_VERDICT:
		as_system(entry);
		entry_add_number(entry, ARGUMENT_VERDICT,
		    (int64_t)random_below(&log->random, 5));
		break;
	case ENTRY_PLAN_START:
		as_system(entry);
		add_facts(log, entry);
		break;
	case ENTRY_PLAN_DUE:
		as_system(entry);
		break;
	default:
		as_system(entry);
		make_step_act(log, entry, plan);
	}
}

static void
make_level(struct log_maker *log, struct texts *texts, struct entry *entry)
{
	(void)texts;
	as_system(entry);
	entry_add_number(entry, ARGUMENT_LEVEL, log->index == 1 ?
	    FEATURE_NEWEST : (int64_t)random_below(&log->random, 4));
	entry_add_fact(entry, FACT_VOTERS_LEVEL, "", FEATURE_NEWEST);
}

static void
add_hash(struct texts *texts, struct entry *entry, uint64_t digit)
{
	memset(texts->hash, "0123456789abcdef"[digit], DIGEST_TEXT - 1);
	texts->hash[DIGEST_TEXT - 1] = '\0';
	entry_add_text(entry, ARGUMENT_HASH, texts->hash);
}

static void
make_invitation(struct log_maker *log, struct texts *texts,
    struct entry *entry)
{
	uint64_t id = random_below(&log->random, 4);

	snprintf(texts->names[0], sizeof(texts->names[0]), "i%u",
	    (unsigned int)id);
	if (entry->kind == ENTRY_NODE_JOIN)
		entry_add_text(entry, ARGUMENT_INVITATION, texts->names[0]);
	else
		entry_add_target(entry, texts->names[0]);
	if (entry->kind == ENTRY_INVITATION_REVOKE)
		return;
	/* Derive the secret from the ID, but occasionally use a wrong one. */
	add_hash(texts, entry, one_in(log, 9) ? 15 : id);
	if (entry->kind == ENTRY_NODE_JOIN)
		return;
	entry_add_number(entry, ARGUMENT_SEAT, one_in(log, 3));
	entry_add_number(entry, ARGUMENT_USES,
	    (int64_t)random_below(&log->random, 4));
	entry_add_number(entry, ARGUMENT_EXPIRES_MS, log->cluster_ms +
	    (int64_t)random_below(&log->random, 20000));
	entry_add_number(entry, ARGUMENT_EXPIRES_WALL_MS, 1800000000000);
}

static void
make_join(struct log_maker *log, struct texts *texts, struct entry *entry)
{
	as_system(entry);
	entry_add_target(entry, name_of(log, texts, 1, "n", 8));
	entry_add_text(entry, ARGUMENT_ADDRESS, "10.0.0.1");
	entry_add_text(entry, ARGUMENT_VERSION, "0.1.0");
	entry_add_number(entry, ARGUMENT_SERVER, log->index);
	entry_add_text(entry, ARGUMENT_ZONE,
	    name_of(log, texts, 2, "rack", 3));
	make_invitation(log, texts, entry);
}

#include "tests/unit/rules/generate_embedding.inc"

static void
make_placement(struct log_maker *log, struct texts *texts, struct entry *entry)
{
	entry_add_target(entry, name_of(log, texts, 0, "m", 4));
	if (entry->kind == ENTRY_ALIAS_PUT)
		entry_add_text(entry, ARGUMENT_TEXT, "a=b c");
	if (entry->kind == ENTRY_HOST_ADD)
		entry_add_text(entry, ARGUMENT_ADDRESS, "http://mac:11434");
	if (entry->kind != ENTRY_PLACEMENT_PUT)
		return;
	entry_add_number(entry, ARGUMENT_LEAST,
	    (int64_t)random_below(&log->random, 3));
	entry_add_number(entry, ARGUMENT_MOST,
	    (int64_t)random_below(&log->random, 6));
	if (one_in(log, 2))
		entry_add_text(entry, ARGUMENT_TEXT,
		    name_of(log, texts, 1, "gpu", 2));
}

static void
make_key(struct log_maker *log, struct texts *texts, struct entry *entry)
{
	entry_add_target(entry, name_of(log, texts, 0, "k", 6));
	if (entry->kind == ENTRY_KEY_ROTATE)
		add_hash(texts, entry, random_below(&log->random, 16));
	if (entry->kind != ENTRY_KEY_PUT)
		return;
	if (one_in(log, 2))
		add_hash(texts, entry, random_below(&log->random, 16));
	else
		entry_add_number(entry, ARGUMENT_SUBJECT, one_in(log, 2));
	entry_add_number(entry, ARGUMENT_CLASS,
	    (int64_t)random_below(&log->random, 4));
	entry_add_number(entry, ARGUMENT_REQUESTS,
	    (int64_t)random_below(&log->random, 100));
	if (one_in(log, 3))
		entry_add_text(entry, ARGUMENT_MODELS, "llama* qwen*");
	if (one_in(log, 3))
		entry_add_number(entry, ARGUMENT_MANAGE, one_in(log, 2));
	if (one_in(log, 3))
		entry_add_number(entry, ARGUMENT_EXPIRES_MS, log->cluster_ms +
		    (int64_t)random_below(&log->random, 20000));
}

/* Force a removal only occasionally, so that some nodes remain. */
static void
make_member(struct log_maker *log, struct texts *texts, struct entry *entry)
{
	uint64_t targets = one_in(log, 4) ? random_below(&log->random, 4) : 1;
	size_t i;

	for (i = 0; i < targets; i++)
		entry_add_target(entry, name_of(log, texts, i, "n", 8));
	if (entry->kind == ENTRY_NODE_SEAT)
		entry_add_number(entry, ARGUMENT_SEAT,
		    (int64_t)random_below(&log->random, 3));
	else if (one_in(log, 3) && targets > 0)
		entry_add_text(entry, ARGUMENT_TYPED, texts->names[0]);
}

static void
make_pin(struct log_maker *log, struct texts *texts, struct entry *entry)
{
	const char *name = name_of(log, texts, 0, "n", 8);
	const struct row_node *node = log->state == NULL ? NULL :
	    state_node(log->state, name);

	entry_add_target(entry, name);
	entry_add_number(entry, ARGUMENT_ID, node == NULL || one_in(log, 8) ?
	    some_index(log) : node->number);
	add_hash(texts, entry, random_below(&log->random, 3));
}

static void
make_cluster(struct log_maker *log, struct texts *texts, struct entry *entry)
{
	if (entry->kind == ENTRY_CLUSTER_REKEY)
		return;
	entry_add_target(entry, "farm");
	entry_add_fact(entry, FACT_LEADS, name_of(log, texts, 0, "n", 8), 1);
}

/* Propose a plan for an existing fault, or act on a plan that may exist. */
static void
make_plan(struct log_maker *log, struct texts *texts, struct entry *entry)
{
	const struct row_plan *plan = NULL;
	size_t count;

	(void)texts;
	if (entry->kind == ENTRY_PLAN_PROPOSE) {
		make_proposal(log, entry);
		return;
	}
	if (log->state != NULL && !one_in(log, 8)) {
		count = state_count(log->state, ROW_TABLE_PLAN);
		plan = count == 0 ? NULL : state_at(log->state,
		    ROW_TABLE_PLAN, log->plans && !one_in(log, 4) ?
		    count - 1 : (size_t)random_below(&log->random, count));
	}
	entry_add_number(entry, ARGUMENT_ID, plan == NULL ?
	    some_index(log) : plan->id);
	make_plan_act(log, entry, plan);
}

/* Build an operator's plan request, including the steps from the leader. */
static void
make_asked(struct log_maker *log, struct texts *texts, struct entry *entry)
{
	bool restarts = entry->kind == ENTRY_BACKEND_RESTART ||
	    entry->kind == ENTRY_BACKEND_START;
	const char *node = name_of(log, texts, 0, "n", 6);

	entry_add_target(entry, node);
	entry_add_text(entry, ARGUMENT_NODE, node);
	entry_add_text(entry, ARGUMENT_REASON, "new weights");
	entry_add_number(entry, ARGUMENT_STRATEGY, restarts ?
	    STRATEGY_BACKEND_RESTART : STRATEGY_MODEL_LOAD);
	entry_add_text(entry, ARGUMENT_STEPS,
	    "0 5 backend.restart n1 n1 - 60000 2 0 0");
	if (one_in(log, 3))
		entry_add_text(entry, ARGUMENT_TYPED, node);
	add_facts(log, entry);
}

/* Build an audit-only entry that a node reports about itself. */
static void
make_word(struct log_maker *log, struct texts *texts, struct entry *entry)
{
	bool mended = entry->kind == ENTRY_STATE_MENDED;

	if (mended || entry->kind == ENTRY_AUTHORITY_GIVEN)
		as_system(entry);
	entry_add_target(entry, name_of(log, texts, 0, "n", 6));
	entry_add_text(entry, mended ? ARGUMENT_REASON : ARGUMENT_TEXT,
	    mended ? "the log was set aside" : "2 changes");
}

static void
make_escalation(struct log_maker *log, struct texts *texts,
    struct entry *entry)
{
	(void)texts;
	as_system(entry);
	entry_add_number(entry, ARGUMENT_ID, some_index(log));
	entry_add_text(entry, ARGUMENT_TEXT, "nothing is left");
}

/* Like the table in rules/apply.c, this must list every kind of entry. */
static void (*const makers[])(struct log_maker *log, struct texts *texts,
    struct entry *entry) = {
	[ENTRY_NODE_REGISTER] = make_node,
	[ENTRY_NODE_STATE] = make_node,
	[ENTRY_NODE_DRAIN] = make_drain,
	[ENTRY_NODE_UNDRAIN] = make_drain,
	[ENTRY_DRAIN_END] = make_drain_end,
	[ENTRY_DRAIN_NEXT] = make_drain_next,
	[ENTRY_HOLD_PUT] = make_hold,
	[ENTRY_HOLD_RELEASE] = make_hold,
	[ENTRY_NOTE_PUT] = make_hold,
	[ENTRY_NOTE_REMOVE] = make_hold,
	[ENTRY_CONFIG_SET] = make_setting,
	[ENTRY_CONFIG_UNSET] = make_setting,
	[ENTRY_ACCOUNT_PUT] = make_account,
	[ENTRY_ACCOUNT_REMOVE] = make_account,
	[ENTRY_TOKEN_PUT] = make_token,
	[ENTRY_TOKEN_REVOKE] = make_token,
	[ENTRY_FEATURE_LEVEL] = make_level,
	[ENTRY_FAULT_SEEN] = make_fault,
	[ENTRY_FAULT_CLEAR] = make_fault,
	[ENTRY_FAULT_CLOSE] = make_fault,
	[ENTRY_FAULT_ACKNOWLEDGE] = make_fault,
	[ENTRY_FAULT_WRONG] = make_fault,
	[ENTRY_FAULT_INTENDED] = make_fault,
	[ENTRY_FAULT_RIGHT] = make_fault,
	[ENTRY_FAULT_ESCALATE] = make_escalation,
	[ENTRY_FAULT_REOPEN] = make_escalation,
	[ENTRY_NOTICE_SENT] = make_escalation,
	[ENTRY_PREDICTION_MADE] = make_prediction,
	[ENTRY_PREDICTION_REACHED] = make_prediction,
	[ENTRY_PREDICTION_DUE] = make_prediction,
	[ENTRY_PLAN_PROPOSE] = make_plan,
	[ENTRY_PLAN_APPROVE] = make_plan,
	[ENTRY_PLAN_REJECT] = make_plan,
	[ENTRY_PLAN_ROLLBACK] = make_plan,
	[ENTRY_PLAN_RELEASE] = make_plan,
	[ENTRY_PLAN_START] = make_plan,
	[ENTRY_PLAN_VERDICT] = make_plan,
	[ENTRY_PLAN_DUE] = make_plan,
	[ENTRY_PLAN_SUPERSEDE] = make_plan,
	[ENTRY_STEP_DISPATCH] = make_plan,
	[ENTRY_STEP_BEGIN] = make_plan,
	[ENTRY_STEP_RESULT] = make_plan,
	[ENTRY_STEP_DUE] = make_plan,
	[ENTRY_BACKEND_RESTART] = make_asked,
	[ENTRY_BACKEND_START] = make_asked,
	[ENTRY_MODEL_LOAD] = make_asked,
	[ENTRY_MODEL_UNLOAD] = make_asked,
	[ENTRY_MODEL_COPY] = make_asked,
	[ENTRY_CLUSTER_INIT] = make_cluster,
	[ENTRY_CLUSTER_REKEY] = make_cluster,
	[ENTRY_INVITATION_PUT] = make_invitation,
	[ENTRY_INVITATION_REVOKE] = make_invitation,
	[ENTRY_NODE_JOIN] = make_join,
	[ENTRY_NODE_REMOVE] = make_member, [ENTRY_NODE_SEAT] = make_member,
	[ENTRY_CLUSTER_TRANSFER] = make_member,
	[ENTRY_NODE_PIN] = make_pin, [ENTRY_EMBEDDING_PUT] = make_embedding,
	[ENTRY_KEY_PUT] = make_key, [ENTRY_KEY_REVOKE] = make_key,
	[ENTRY_PLACEMENT_PUT] = make_placement,
	[ENTRY_PLACEMENT_REMOVE] = make_placement,
	[ENTRY_ALIAS_PUT] = make_placement, [ENTRY_HOST_ADD] = make_placement,
	[ENTRY_ALIAS_REMOVE] = make_placement,
	[ENTRY_HOST_REMOVE] = make_placement,
	[ENTRY_KEY_ROTATE] = make_key, [ENTRY_MODEL_ACCEPT] = make_embedding,
	[ENTRY_STATE_MENDED] = make_word, [ENTRY_CONFIG_RELOAD] = make_word,
	[ENTRY_BACKUP_TAKEN] = make_word, [ENTRY_AUTHORITY_GIVEN] = make_word,
};

/* Favor entries that advance a plan over those that end it. */
static enum entry_kind
some_plan_kind(struct log_maker *log)
{
	static const enum entry_kind often[] = {
		ENTRY_FAULT_SEEN, ENTRY_FAULT_SEEN, ENTRY_PLAN_PROPOSE,
		ENTRY_PLAN_APPROVE, ENTRY_PLAN_START, ENTRY_PLAN_START,
		ENTRY_STEP_DISPATCH, ENTRY_STEP_DISPATCH,
		ENTRY_STEP_DISPATCH, ENTRY_STEP_BEGIN, ENTRY_STEP_BEGIN,
		ENTRY_STEP_BEGIN, ENTRY_STEP_RESULT, ENTRY_STEP_RESULT,
		ENTRY_STEP_RESULT, ENTRY_PLAN_VERDICT, ENTRY_STEP_DUE
	};
	static const enum entry_kind seldom[] = {
		ENTRY_PLAN_REJECT, ENTRY_PLAN_ROLLBACK, ENTRY_PLAN_RELEASE,
		ENTRY_PLAN_DUE, ENTRY_PLAN_SUPERSEDE
	};

	return one_in(log, 60) ? seldom[random_below(&log->random, 5)] :
	    often[random_below(&log->random, 17)];
}

static enum entry_kind
some_member_kind(struct log_maker *log)
{
	static const enum entry_kind often[] = {
		ENTRY_NODE_REGISTER, ENTRY_NODE_STATE, ENTRY_NODE_STATE,
		ENTRY_NODE_DRAIN, ENTRY_DRAIN_END, ENTRY_DRAIN_NEXT,
		ENTRY_HOLD_PUT,
		ENTRY_FAULT_SEEN, ENTRY_FAULT_SEEN, ENTRY_PREDICTION_MADE,
		ENTRY_PREDICTION_MADE, ENTRY_PLAN_PROPOSE,
		ENTRY_PLAN_APPROVE, ENTRY_PLAN_START, ENTRY_STEP_DISPATCH,
		ENTRY_STEP_BEGIN, ENTRY_CLUSTER_INIT, ENTRY_INVITATION_PUT,
		ENTRY_NODE_JOIN, ENTRY_NODE_JOIN, ENTRY_NODE_REMOVE,
		ENTRY_NODE_SEAT, ENTRY_NODE_PIN, ENTRY_PLACEMENT_PUT,
		ENTRY_PLACEMENT_REMOVE, ENTRY_FAULT_WRONG, ENTRY_FAULT_RIGHT,
		ENTRY_ALIAS_PUT, ENTRY_ALIAS_REMOVE, ENTRY_KEY_PUT,
		ENTRY_KEY_ROTATE, ENTRY_HOST_ADD, ENTRY_HOST_REMOVE
	};

	return often[random_below(&log->random,
	    sizeof(often) / sizeof(often[0]))];
}

static enum entry_kind
some_kind(struct log_maker *log)
{
	const struct kind *kind = NULL;

	/*
	 * A leader raises the level first.  Skip that sometimes, as in an old
	 * log.
	 */
	if (log->index == 1 && !one_in(log, 8))
		return ENTRY_FEATURE_LEVEL;
	if (log->plans)
		return some_plan_kind(log);
	if (log->members)
		return some_member_kind(log);
	while (kind == NULL)
		kind = kind_find(1 + (unsigned int)random_below(&log->random,
		    54));
	return kind->number;
}

void
log_next(struct log_maker *log, struct made *made)
{
	struct entry entry;
	struct texts texts;
	bool again = log->requests > 0 && one_in(log, 12);
	int64_t request = again ? log->requests -
	    (int64_t)random_below(&log->random, log->requests < 9 ?
	    (uint64_t)log->requests : 9) : ++log->requests;

	/* Occasionally repeat the previous entry. */
	if (log->index++ > 0 && one_in(log, 10))
		return;
	log->cluster_ms += (int64_t)random_below(&log->random, 400);
	if (log->plans && one_in(log, 80))
		log->cluster_ms += 20000 << random_below(&log->random, 7);
	snprintf(texts.request, sizeof(texts.request), "r-%lld",
	    (long long)request);
	begin_entry(&entry, some_kind(log), texts.request);
	entry.cluster_ms = log->cluster_ms;
	/* The wall clock may jump arbitrarily. */
	entry.wall_ms = (int64_t)random_below(&log->random, 1U << 30);
	makers[entry.kind](log, &texts, &entry);
	make_entry(&entry, made);
}
