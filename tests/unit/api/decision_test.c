/* Check decisions on several plans, with the real rules behind the API. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../suite.h"
#include "console/client/response/decision.h"
#include "core/api/server.h"
#include "detect/fault.h"
#include "fixture.h"
#include "lib/json_get.h"
#include "rules/fault.h"
#include "rules/guard.h"
#include "rules/kind.h"
#include "rules/plan.h"
#include "rules/strategy.h"

#define FIRST_FAULT	1000
#define FIRST_PLAN	2000
#define GROUP		"{\"group\":1000,\"preview\":true}"

static struct fixture fixture;
/* The entries that can be committed before this node loses leadership. */
static int entries_left;
static int audited;
/* The entries that were marked as part of the undo of a whole rollout. */
static int whole_undos;
static json_t *response;

static void
apply_entry(struct entry *entry, struct changes *changes)
{
	_Alignas(8) static unsigned char bytes[ENTRY_BYTES_MAX];
	struct entry decoded;
	size_t length;

	/* The core would remove this mark, which is the last argument. */
	if (entry_argument(entry, ARGUMENT_SERIES_ID) != NULL) {
		entry->argument_count--;
		whole_undos++;
	}
	/* The core would add these facts. */
	if (entry->kind == ENTRY_PLAN_APPROVE)
		(void)entry_add_fact(entry, FACT_APPROVAL_MODE, "default",
		    PLAN_MODE_MANUAL);
	if (entry->kind == ENTRY_PLAN_ROLLBACK)
		(void)entry_add_fact(entry, FACT_TARGET_SLOTS, "", 2);
	entry->version = ENTRY_VERSION;
	entry->measured_index = state_meta(fixture.shared)->applied_index;
	entry->cluster_ms = entry->measured_ms = fixture.now_ms;
	CU_ASSERT_EQUAL_FATAL(entry_encode(entry, bytes, sizeof(bytes),
	    &length), 0);
	CU_ASSERT_EQUAL_FATAL(entry_decode(&decoded, bytes, length), 0);
	CU_ASSERT_EQUAL_FATAL(rules_apply(fixture.shared,
	    entry->measured_index + 1, 1, &decoded, changes), 0);
}

static void
propose(void *context, struct entry *entry, api_done *done, void *done_context)
{
	struct api_outcome outcome = { .result.reply = REPLY_NOT_LEADER };
	struct changes changes = { .count = 0 };
	const struct row_audit *row;

	(void)context;
	if (entries_left-- > 0) {
		apply_entry(entry, &changes);
		outcome.result = changes.result;
		for (size_t i = 0; i < changes.count; i++) {
			row = changes.list[i].row;
			audited += changes.list[i].table == ROW_TABLE_AUDIT &&
			    strncmp(row->object, "plan/", 5) == 0;
		}
		CU_ASSERT_EQUAL(rules_commit(fixture.shared, &changes), 0);
		changes_free(&changes);
	}
	done(done_context, &outcome);
}

/* Each plan takes two of a model's 16 slots. */
static json_t *
preview(void *context, struct entry *entry, struct rules_result *result)
{
	struct changes changes = { .count = 0 };

	(void)context;
	apply_entry(entry, &changes);
	*result = changes.result;
	changes_free(&changes);
	return json_pack("{s:{s:[{s:s, s:i, s:i}]}, s:b}", "impact", "models",
	    "name", "llama3", "before", 16, "after", 14, "guarded", true);
}

static void
add_crash(int n, enum plan_mode mode)
{
	struct row_fault *fault = calloc(1, sizeof(*fault));
	struct row_plan *plan = calloc(1, sizeof(*plan));

	CU_ASSERT_FATAL(fault != NULL && plan != NULL);
	plan->fault = fault->id = FIRST_FAULT + n;
	plan->class = fault->class = FAULT_BACKEND_CRASH;
	fault->state = FAULT_STATE_PLANNED;
	fault->first_ms = fault->since_ms = fault->open_ms = 1;
	snprintf(fault->node, sizeof(fault->node), "n%d", n);
	snprintf(fault->target, sizeof(fault->target), "n%d/ollama", n);
	memcpy(plan->target, fault->target, sizeof(plan->target));
	plan->id = FIRST_PLAN + n;
	plan->strategy = STRATEGY_BACKEND_RESTART;
	plan->state = PLAN_STATE_PROPOSED;
	plan->mode = mode;
	plan->proposed_ms = 1;
	snprintf(plan->hash, sizeof(plan->hash), "%064d", n);
	CU_ASSERT_EQUAL(state_put(fixture.shared, ROW_TABLE_FAULT, fault), 0);
	CU_ASSERT_EQUAL(state_put(fixture.shared, ROW_TABLE_PLAN, plan), 0);
}

static void
open_cluster(int crashes, enum plan_mode mode)
{
	struct state_meta meta = { .feature_level = FEATURE_NEWEST,
		.applied_index = 5000 };

	fixture_open(&fixture, NULL);
	fixture.now_ms = 10000;
	fixture.api->provider.propose = propose;
	fixture.api->provider.preview = preview;
	state_set_meta(fixture.shared, &meta);
	for (int n = 0; n < crashes; n++)
		add_crash(n, mode);
	entries_left = 10000;
	audited = 0;
}

static void
close_cluster(void)
{
	json_decref(response);
	response = NULL;
	fixture_close(&fixture);
}

static void
on_response(void *context, const void *bytes, size_t length)
{
	struct passed_response passed;

	CU_ASSERT_EQUAL_FATAL(passed_reply_decode(bytes, length, &passed), 0);
	*(int *)context = passed.reply;
	json_decref(response);
	response = json_loadb(passed.body, passed.body_bytes, 0, NULL);
}

/* Send a request as an operator, and return the reply code. */
static int
decide(const char *who, const char *verb, const char *body)
{
	struct api_request request = { .method = REQUEST_POST, .json = true,
		.body = (char *)body, .body_bytes = strlen(body) };
	struct peer caller = { .role = ROLE_OPERATOR, .via = VIA_LOCAL };
	const char *why;
	char path[64];
	size_t length;
	void *bytes;
	int reply = 0;

	CU_ASSERT(strlen(body) <= API_BODY_BYTES_MAX);
	snprintf(caller.name, sizeof(caller.name), "%s", who);
	snprintf(path, sizeof(path), "/api/v1/plans/%s", verb);
	CU_ASSERT_EQUAL(request_set_target(&request, path, strlen(path), &why),
	    0);
	CU_ASSERT_EQUAL_FATAL(passed_request_encode(&request, &caller, "",
	    &bytes, &length), 0);
	CU_ASSERT_EQUAL(api_perform(fixture.api, "n3", bytes, length,
	    on_response, &reply), 0);
	free(bytes);
	return reply;
}

/* Build the request that follows the last preview, as the clients do. */
static char *
bind_preview(const char *request)
{
	json_t *body = json_pack("{s:s, s:s}", "request", request, "reason",
	    "power is back");
	char *text;

	CU_ASSERT_EQUAL(decision_bind(body, response), 0);
	text = json_dumps(body, JSON_COMPACT);
	json_decref(body);
	return text;
}

static int
count_plans(enum plan_state state)
{
	const struct row_plan *plan;
	int count = 0;

	STATE_EACH(plan, fixture.shared, PLAN)
		count += plan->state == state;
	return count;
}

static json_int_t
result_of(size_t i)
{
	return json_get_integer(json_object_get(json_array_get(json_object_get(
	    response, "plans"), i), "result"), "number");
}

static void
only_shown_plans_are_approved(void)
{
	struct row_fault *fault;
	struct row_plan *plan;
	char *body;

	open_cluster(4, PLAN_MODE_MANUAL);
	CU_ASSERT_EQUAL(decide("alice", "approve", GROUP), REPLY_PREVIEW);
	CU_ASSERT_EQUAL(count_plans(PLAN_STATE_PROPOSED), 4);
	body = bind_preview("r1");
	/* One plan appears, one changes, and one runs and fails. */
	add_crash(4, PLAN_MODE_MANUAL);
	plan = (struct row_plan *)state_plan(fixture.shared, FIRST_PLAN + 1);
	plan->hash[0] = 'f';
	plan = (struct row_plan *)state_plan(fixture.shared, FIRST_PLAN + 2);
	plan->state = PLAN_STATE_FAILED;
	fault = (struct row_fault *)state_fault(fixture.shared, plan->fault);
	fault->state = FAULT_STATE_OPEN;
	CU_ASSERT_EQUAL(decide("alice", "approve", body), REPLY_PARTIAL);
	CU_ASSERT_EQUAL(result_of(0), REPLY_OK);
	CU_ASSERT_EQUAL(result_of(1), REPLY_PLAN_CHANGED);
	CU_ASSERT_EQUAL(result_of(2), REPLY_PLAN_CHANGED);
	CU_ASSERT_EQUAL(count_plans(PLAN_STATE_APPROVED), 2);
	CU_ASSERT_EQUAL(count_plans(PLAN_STATE_PROPOSED), 2);
	free(body);
	CU_ASSERT_EQUAL(decide("alice", "approve", GROUP), REPLY_PREVIEW);
	CU_ASSERT_EQUAL(json_get_integer(response, "unplanned"), 1);
	/* The failed plan runs again only if the preview says so. */
	CU_ASSERT_EQUAL(decide("alice", "approve",
	    "{\"plans\":[{\"id\":2002}],\"preview\":true}"), REPLY_PREVIEW);
	body = bind_preview("r2");
	CU_ASSERT_EQUAL(decide("alice", "approve", body), REPLY_OK);
	CU_ASSERT_EQUAL(count_plans(PLAN_STATE_APPROVED), 3);
	free(body);
	close_cluster();
}

static void
two_approvals_are_still_needed(void)
{
	char *body;

	open_cluster(3, PLAN_MODE_TWO);
	CU_ASSERT_EQUAL(decide("alice", "approve", GROUP), REPLY_PREVIEW);
	CU_ASSERT_EQUAL(json_get_integer(response, "unplanned"), 0);
	CU_ASSERT_EQUAL(json_get_integer(response, "awaiting_approval"), 3);
	body = bind_preview("r1");
	CU_ASSERT_EQUAL(decide("alice", "approve", body), REPLY_OK);
	CU_ASSERT_EQUAL(json_get_integer(response, "awaiting_approval"), 3);
	CU_ASSERT_EQUAL(count_plans(PLAN_STATE_PROPOSED), 3);
	CU_ASSERT_EQUAL(decide("alice", "approve", GROUP), REPLY_PREVIEW);
	CU_ASSERT_EQUAL(result_of(0), REPLY_APPROVED_ALREADY);
	CU_ASSERT_EQUAL(decide("bob", "approve", body), REPLY_OK);
	CU_ASSERT_EQUAL(json_get_integer(response, "awaiting_approval"), 0);
	CU_ASSERT_EQUAL(count_plans(PLAN_STATE_APPROVED), 3);
	free(body);
	close_cluster();
}

static void
retry_completes_an_interrupted_decision(void)
{
	char *body;

	open_cluster(256, PLAN_MODE_MANUAL);
	CU_ASSERT_EQUAL(decide("alice", "approve", GROUP), REPLY_PREVIEW);
	body = bind_preview("a-request-id-that-is-too-long-for-a-suffix-of-"
	    "twenty-bytes");
	entries_left = 100;
	CU_ASSERT_EQUAL(decide("alice", "approve", body), REPLY_UNCONFIRMED);
	CU_ASSERT_EQUAL(json_get_integer(response, "done"), 100);
	entries_left = 256;
	CU_ASSERT_EQUAL(decide("alice", "approve", body), REPLY_OK);
	CU_ASSERT_EQUAL(count_plans(PLAN_STATE_APPROVED), 256);
	CU_ASSERT_EQUAL(audited, 256);
	free(body);
	close_cluster();
}

static void
oversized_group_is_reported(void)
{
	json_t *shown;
	char *body;

	open_cluster(API_DECISION_PLANS_MAX + 3, PLAN_MODE_MANUAL);
	CU_ASSERT_EQUAL(decide("alice", "reject", "{\"group\":1007,"
	    "\"preview\":true,\"reason\":\"not now\"}"), REPLY_PREVIEW);
	CU_ASSERT_EQUAL(json_get_integer(response, "omitted"), 3);
	shown = json_incref(response);
	body = bind_preview("r1");
	CU_ASSERT_EQUAL(decide("alice", "reject", body), REPLY_OK);
	CU_ASSERT_EQUAL(count_plans(PLAN_STATE_PROPOSED), 3);
	decision_add_skipped(response, shown);
	CU_ASSERT_EQUAL(json_get_integer(json_object_get(response, "reply"),
	    "number"), REPLY_PARTIAL);
	json_decref(shown);
	free(body);
	close_cluster();
}

static void
collect_line(void *context, const char *label, bool warns, const char *text)
{
	(void)warns;
	fprintf(context, "%s|%s\n", label, text);
}

static void
preview_states_combined_impact(void)
{
	char *text = NULL;
	size_t length;
	FILE *stream = open_memstream(&text, &length);

	open_cluster(3, PLAN_MODE_MANUAL);
	CU_ASSERT_EQUAL(decide("alice", "approve", "{\"preview\":true,"
	    "\"plans\":[{\"id\":2000},{\"id\":2001},{\"id\":2002},"
	    "{\"id\":2001},{\"id\":7}]}"), REPLY_PREVIEW);
	decision_describe_preview(VERB_APPROVE, response,
	    &(struct decision_output){ collect_line, stream });
	fclose(stream);
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "impact|llama3: 16 -> 14 slots "
	    "during one plan, or 10 if all plans ran at once\n"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text,
	    "refused|P7: there is no such plan (4030)"));
	free(text);
	close_cluster();
}

static void
invalid_requests_change_nothing(void)
{
	static const struct {
		const char	*verb, *body;
		int		 reply;
	} cases[] = {
		{ "approve", "{}", REPLY_NO_TARGET },
		{ "approve", "{\"plans\":[]}", REPLY_NO_TARGET },
		{ "approve", "{\"group\":1000}", REPLY_BAD_FIELD },
		{ "approve", "{\"group\":7,\"preview\":true}", REPLY_NO_GROUP },
		{ "approve", "{\"plans\":[2000]}", REPLY_BAD_FIELD },
		{ "approve", "{\"plans\":[{\"id\":2000}]}",
		    REPLY_MISSING_FIELD },
		{ "approve", "{\"all\":true}", REPLY_UNKNOWN_FIELD },
		{ "reject", "{\"plans\":[{\"id\":2000}]}", REPLY_NO_REASON },
		{ "reject", "{\"plans\":[{\"id\":2000,\"hash\":\"other\"}],"
		    "\"reason\":\"why\"}", REPLY_PLAN_CHANGED },
		{ "rollback", "{\"group\":1000,\"preview\":true,"
		    "\"reason\":\"why\"}", REPLY_NOT_ABLE },
	};

	open_cluster(2, PLAN_MODE_MANUAL);
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++)
		CU_ASSERT_EQUAL(decide("alice", cases[i].verb, cases[i].body),
		    cases[i].reply);
	CU_ASSERT_EQUAL(count_plans(PLAN_STATE_PROPOSED), 2);
	close_cluster();
}

static struct row_plan *
get_plan(int n)
{
	return (struct row_plan *)state_plan(fixture.shared, FIRST_PLAN + n);
}

static void
group_resumes_a_stopped_batch(void)
{
	char *body;

	open_cluster(4, PLAN_MODE_TWO);
	for (int n = 0; n < 4; n++) {
		get_plan(n)->state = n == 0 ? PLAN_STATE_FAILED :
		    PLAN_STATE_APPROVED;
		get_plan(n)->blocked_by = n < 2 ? GUARD_NONE : GUARD_BATCH_STOP;
	}
	CU_ASSERT_EQUAL(decide("carol", "approve", GROUP), REPLY_PREVIEW);
	body = bind_preview("r1");
	CU_ASSERT_EQUAL(decide("carol", "approve", body), REPLY_OK);
	CU_ASSERT_EQUAL(json_get_integer(response, "awaiting_approval"), 0);
	for (int n = 0; n < 4; n++)
		CU_ASSERT_EQUAL(state_approval(fixture.shared, FIRST_PLAN + n,
		    "carol") != NULL, n >= 2);
	CU_ASSERT_EQUAL(audited, 2);
	free(body);
	close_cluster();
}

static void
group_retries_the_failed_pilot(void)
{
	const struct row_plan *retry;
	const json_t *plans;
	char *body;

	open_cluster(3, PLAN_MODE_MANUAL);
	for (int n = 1; n < 3; n++) {
		get_plan(n)->state = PLAN_STATE_APPROVED;
		get_plan(n)->blocked_by = GUARD_BATCH_STOP;
	}
	get_plan(0)->state = PLAN_STATE_FAILED;
	get_plan(0)->verdict = PLAN_VERDICT_NO_EFFECT;
	get_plan(0)->series_id = FIRST_PLAN;
	((struct row_fault *)state_fault(fixture.shared, FIRST_FAULT))->state =
	    FAULT_STATE_ESCALATED;
	CU_ASSERT_EQUAL(decide("carol", "approve", GROUP), REPLY_PREVIEW);
	plans = json_object_get(response, "plans");
	CU_ASSERT_EQUAL(json_array_size(plans), 3);
	CU_ASSERT_TRUE(json_get_flag(json_array_get(plans, 2), "retry"));
	body = bind_preview("r1");
	CU_ASSERT_EQUAL(decide("carol", "approve", body), REPLY_OK);
	retry = state_plan_of(fixture.shared, FIRST_FAULT);
	CU_ASSERT(retry != NULL && retry->state == PLAN_STATE_APPROVED);
	plans = json_object_get(response, "plans");
	CU_ASSERT(retry != NULL && retry->id ==
	    json_get_integer(json_array_get(plans, 2), "retried_as"));
	CU_ASSERT_PTR_NULL(json_object_get(json_array_get(plans, 0),
	    "retried_as"));
	free(body);
	close_cluster();
}

/* Make the plan a successful restoration of settings, with its undo step. */
static void
complete_restore(struct row_plan *plan)
{
	struct row_fault *fault = (struct row_fault *)state_fault(
	    fixture.shared, plan->fault);
	struct row_step *step;

	fault->state = FAULT_STATE_RESOLVED;
	plan->strategy = STRATEGY_SETTINGS_RESTORE;
	plan->state = PLAN_STATE_SUCCEEDED;
	plan->series_id = FIRST_PLAN;
	plan->start_ms = plan->end_ms = fault->end_ms = 2;
	for (int n = 0; n < 2; n++) {
		step = calloc(1, sizeof(*step));
		CU_ASSERT_PTR_NOT_NULL_FATAL(step);
		*step = (struct row_step){ .plan = plan->id, .n = n,
			.begin_ms = n == 0, .undo_of = n, .operation = n == 0 ?
			OPERATION_SETTINGS_RESTORE : OPERATION_SETTINGS_UNDO,
			.state = n == 0 ? STEP_STATE_DONE :
			    STEP_STATE_WAITING };
		memcpy(step->node, fault->node, sizeof(step->node));
		memcpy(step->target, fault->target, sizeof(step->target));
		CU_ASSERT_EQUAL(state_put(fixture.shared, ROW_TABLE_STEP, step),
		    0);
	}
}

static void
group_is_rolled_back(void)
{
	char *text = NULL, *body;
	size_t length;
	FILE *stream = open_memstream(&text, &length);

	open_cluster(3, PLAN_MODE_MANUAL);
	for (int n = 0; n < 3; n++)
		complete_restore(get_plan(n));
	CU_ASSERT_EQUAL(decide("alice", "rollback", "{\"group\":1000,"
	    "\"preview\":true,\"reason\":\"why\"}"), REPLY_PREVIEW);
	decision_describe_preview(VERB_ROLLBACK, response,
	    &(struct decision_output){ collect_line, stream });
	fclose(stream);
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "impact|3 plans are undone one"));
	body = bind_preview("r1");
	CU_ASSERT_EQUAL(decide("alice", "rollback", body), REPLY_OK);
	CU_ASSERT_EQUAL(count_plans(PLAN_STATE_ROLLING_BACK), 1);
	for (int n = 0; n < 3; n++)
		CU_ASSERT_EQUAL(state_step(fixture.shared, FIRST_PLAN + n,
		    1)->state, n == 0 ? STEP_STATE_READY : STEP_STATE_WAITING);
	/* Each plan has a record of the request, and one of its effect. */
	CU_ASSERT_EQUAL(audited, 6);
	CU_ASSERT_EQUAL(decide("alice", "reject", "{\"group\":1000,"
	    "\"preview\":true,\"reason\":\"why\"}"), REPLY_PREVIEW);
	CU_ASSERT_EQUAL(json_get_integer(response, "done"), 2);
	free(text);
	free(body);
	close_cluster();
}

static void
rollout_is_rolled_back(void)
{
	char *body;

	open_cluster(3, PLAN_MODE_MANUAL);
	for (int n = 0; n < 3; n++) {
		complete_restore(get_plan(n));
		get_plan(n)->strategy = STRATEGY_ROLLOUT;
	}
	get_plan(2)->series_id = 0;
	CU_ASSERT_EQUAL(decide("alice", "rollback", "{\"rollout\":2000,"
	    "\"reason\":\"why\"}"), REPLY_BAD_FIELD);
	CU_ASSERT_EQUAL(decide("alice", "reject", "{\"rollout\":2000,"
	    "\"preview\":true,\"reason\":\"why\"}"), REPLY_BAD_FIELD);
	CU_ASSERT_EQUAL(decide("alice", "rollback", "{\"rollout\":7,"
	    "\"preview\":true,\"reason\":\"why\"}"), REPLY_NOT_ABLE);
	CU_ASSERT_EQUAL(decide("alice", "rollback", "{\"rollout\":2000,"
	    "\"preview\":true,\"reason\":\"why\"}"), REPLY_PREVIEW);
	body = bind_preview("r1");
	whole_undos = 0;
	CU_ASSERT_EQUAL(decide("alice", "rollback", "{\"plans\":[{\"id\":"
	    "2001}],\"preview\":true,\"reason\":\"why\"}"), REPLY_PREVIEW);
	CU_ASSERT_EQUAL(whole_undos, 0);
	CU_ASSERT_EQUAL(decide("alice", "rollback", body), REPLY_OK);
	CU_ASSERT_EQUAL(json_get_integer(response, "done"), 2);
	CU_ASSERT_EQUAL(whole_undos, 2);
	free(body);
	close_cluster();
}

static void
preview_lists_the_settings_of_each_plan(void)
{
	char *text = NULL;
	size_t length;
	FILE *stream = open_memstream(&text, &length);
	struct row_plan *plan;

	open_cluster(2, PLAN_MODE_MANUAL);
	for (int n = 0; n < 2; n++) {
		plan = get_plan(n);
		plan->strategy = STRATEGY_SETTINGS_RESTORE;
		snprintf(plan->reason, sizeof(plan->reason), "TasksMax=%d", n);
	}
	CU_ASSERT_EQUAL(decide("alice", "approve", GROUP), REPLY_PREVIEW);
	decision_describe_preview(VERB_APPROVE, response,
	    &(struct decision_output){ collect_line, stream });
	fclose(stream);
	CU_ASSERT_PTR_NOT_NULL(strstr(text,
	    "|P2000: TasksMax=0\n|P2001: TasksMax=1\n"));
	free(text);
	close_cluster();
}

static void
refused_rollback_carries_state(void)
{
	char verb[32];

	open_cluster(1, PLAN_MODE_MANUAL);
	snprintf(verb, sizeof(verb), "%d/rollback", FIRST_PLAN);
	CU_ASSERT_EQUAL(decide("alice", verb, "{\"reason\":\"why\"}"),
	    REPLY_PLAN_STATE);
	CU_ASSERT_STRING_EQUAL(json_get_text(response, "plan_state"),
	    "proposed");
	get_plan(0)->state = PLAN_STATE_SUCCEEDED;
	CU_ASSERT_EQUAL(decide("alice", verb, "{\"reason\":\"why\"}"),
	    REPLY_PLAN_STATE);
	CU_ASSERT_PTR_NULL(json_object_get(response, "plan_state"));
	close_cluster();
}

static const struct suite_test tests[] = {
	{ "a rollout is rolled back", rollout_is_rolled_back },
	{ "only the plans that were shown are approved",
	    only_shown_plans_are_approved },
	{ "two approvals are still needed", two_approvals_are_still_needed },
	{ "a retry completes an interrupted decision",
	    retry_completes_an_interrupted_decision },
	{ "an oversized group is reported", oversized_group_is_reported },
	{ "the preview states the combined impact",
	    preview_states_combined_impact },
	{ "preview lists the settings of each plan",
	    preview_lists_the_settings_of_each_plan },
	{ "invalid requests change nothing", invalid_requests_change_nothing },
	{ "a group resumes a stopped batch", group_resumes_a_stopped_batch },
	{ "a group retries the failed pilot", group_retries_the_failed_pilot },
	{ "a group is rolled back in turn", group_is_rolled_back },
	{ "a refused rollback carries the state",
	    refused_rollback_carries_state },
};

SUITE_MAIN("api-decision", tests)
