/*
 * Test the API provider of the core.  Commands carry the facts that the rules
 * need, previews change nothing, and commands based on stale state are
 * rejected.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "core/core.h"
#include "core/provider/provider.h"
#include "lib/str.h"
#include "lib/version.h"
#include "process/directory.h"
#include "tests/unit/core/damage.h"
#include "tests/unit/core/rows.h"
#include "tests/unit/suite.h"

/* The caller has not seen a preview. */
#define NO_VERSION	(-1)

static struct core core;
static struct node node;
static struct api_provider provider;
static struct api_outcome outcome;
static bool answered;

static void
register_node(const char *name)
{
	struct entry entry;

	node_begin(&entry, ENTRY_NODE_REGISTER, name);
	entry.caller = (struct entry_caller){ .name = "drover/n1",
		.origin = "", .role = ROLE_SYSTEM, .via = VIA_SYSTEM };
	(void)entry_add_target(&entry, name);
	(void)entry_add_text(&entry, ARGUMENT_ADDRESS, "192.0.2.9");
	(void)entry_add_text(&entry, ARGUMENT_VERSION, DROVER_VERSION);
	(void)entry_add_number(&entry, ARGUMENT_MEMBER, MEMBER_PLAIN);
	CU_ASSERT_EQUAL_FATAL(node_do(&node, &entry), REPLY_OK);
}

/* Publish a node with one backend that has loaded the model. */
static void
show(const char *name, const char *model)
{
	struct publisher *publisher = &core.publisher;

	rows_name_node(publisher_table(publisher, DROVER_TABLE_NODE), name,
	    DROVER_NODE_STATE_UP, 0);
	rows_name_backend(publisher_table(publisher, DROVER_TABLE_BACKEND),
	    name, "b", DROVER_BACKEND_STATE_UP, 4, 0, 0);
	rows_name_model(publisher_table(publisher, DROVER_TABLE_MODEL), name,
	    "b", model, DROVER_MODEL_STATE_LOADED);
}

static void
begin(void)
{
	struct config_errors errors = { 0 };

	memset(&core, 0, sizeof(core));
	node_make(&node);
	node.shared = core.cluster.shared = &core.shared;
	node_start(&node);
	node_settle(&node, NAN);
	register_node("n2");
	register_node("n3");
	CU_ASSERT_EQUAL_FATAL(publisher_open(&core.publisher,
	    node_file(&node, "core.seg"), "n1"), 0);
	CU_ASSERT_EQUAL_FATAL(config_load(&core.config, NULL, &errors), 0);
	provider = provider_of(&core);
}

static void
end(void)
{
	config_free(core.config);
	publisher_close(&core.publisher);
	node_stop(&node);
	node_remove(&node);
}

static void
begin_drain(struct entry *entry, const char *name, const char *request,
    int64_t version)
{
	node_begin(entry, ENTRY_NODE_DRAIN, request);
	(void)entry_add_target(entry, name);
	(void)entry_add_text(entry, ARGUMENT_REASON, "new memory");
	entry->measured_index = version;
}

static void
note_outcome(void *context, const struct api_outcome *given)
{
	(void)context;
	outcome = *given;
	answered = true;
}

static bool
is_answered(struct node *it)
{
	(void)it;
	return answered;
}

static int
drain(const char *name, const char *request, int64_t version)
{
	struct entry entry;

	begin_drain(&entry, name, request, version);
	answered = false;
	provider.propose(provider.context, &entry, note_outcome, NULL);
	CU_ASSERT_TRUE_FATAL(node_await(&node, is_answered));
	return outcome.result.reply;
}

/* Preview a drain, and return the state version of the preview. */
static int64_t
preview(const char *name, int expected, json_t **body)
{
	int64_t applied = shared_applied(node.shared), version;
	struct rules_result result;
	struct entry entry;

	begin_drain(&entry, name, "preview", NO_VERSION);
	*body = provider.preview(provider.context, &entry, &result);
	CU_ASSERT_PTR_NOT_NULL_FATAL(*body);
	CU_ASSERT_EQUAL(result.reply, expected);
	/* A preview applies no entry and does not consume its request ID. */
	CU_ASSERT_EQUAL(shared_applied(node.shared), applied);
	CU_ASSERT_PTR_NULL(state_request(node.shared->current, "alice",
	    "preview"));
	version = json_integer_value(json_object_get(*body, "version"));
	return version;
}

static void
preview_changes_nothing(void)
{
	json_t *body, *shown;

	begin();
	show("n1", "llama");
	show("n2", "llama");
	CU_ASSERT_EQUAL(preview("n1", REPLY_OK, &body),
	    shared_applied(node.shared));
	shown = json_object_get(body, "preview");
	CU_ASSERT_EQUAL(json_integer_value(json_object_get(json_object_get(
	    shown, "nodes"), "before")), 2);
	CU_ASSERT_EQUAL(json_array_size(json_object_get(shown, "limits")),
	    0);
	json_decref(body);
	CU_ASSERT_EQUAL(node_self(&node)->drain, DRAIN_NONE);
	preview("n7", REPLY_NO_NODE, &body);
	json_decref(body);
	end();
}

static void
last_replica_protected_in_previews_too(void)
{
	json_t *body;

	begin();
	show("n1", "llama");
	show("n2", "other");
	preview("n1", REPLY_LAST_COPY, &body);
	CU_ASSERT_EQUAL(json_array_size(json_object_get(json_object_get(
	    body, "preview"), "limits")), 1);
	json_decref(body);
	CU_ASSERT_EQUAL(drain("n1", "one", NO_VERSION), REPLY_LAST_COPY);
	CU_ASSERT_STRING_EQUAL(outcome.result.subject, "llama");
	CU_ASSERT_EQUAL(node_self(&node)->drain, DRAIN_NONE);
	show("n2", "llama");
	CU_ASSERT_EQUAL(drain("n1", "two", NO_VERSION), REPLY_OK);
	CU_ASSERT_EQUAL(node_self(&node)->drain, DRAIN_RUNNING);
	end();
}

static void
command_based_on_stale_state_rejected(void)
{
	json_t *body;
	int64_t version;

	begin();
	show("n1", "llama");
	show("n2", "llama");
	show("n3", "llama");
	version = preview("n1", REPLY_OK, &body);
	json_decref(body);
	CU_ASSERT_EQUAL(drain("n2", "other", NO_VERSION), REPLY_OK);
	CU_ASSERT_EQUAL(drain("n1", "stale", version), REPLY_STALE_FACTS);
	CU_ASSERT_EQUAL(outcome.result.have, version);
	CU_ASSERT_EQUAL(outcome.result.need,
	    state_meta(node.shared->current)->serving_index);
	CU_ASSERT_EQUAL(node_self(&node)->drain, DRAIN_NONE);
	/* With a fresh preview, the drain is accepted. */
	version = preview("n1", REPLY_OK, &body);
	json_decref(body);
	CU_ASSERT_EQUAL(drain("n1", "fresh", version), REPLY_OK);
	end();
}

static void
unrelated_changes_do_not_make_version_stale(void)
{
	json_t *body;
	int64_t version;

	begin();
	show("n1", "llama");
	show("n2", "llama");
	version = preview("n1", REPLY_OK, &body);
	json_decref(body);
	CU_ASSERT_EQUAL(node_note(&node, "note", "note"), REPLY_OK);
	CU_ASSERT_EQUAL(drain("n1", "one", version), REPLY_OK);
	end();
}

/* A version from the future is treated as the current version. */
static void
future_version_treated_as_current(void)
{
	begin();
	show("n1", "llama");
	show("n2", "llama");
	CU_ASSERT_EQUAL(drain("n1", "one", INT64_MAX), REPLY_OK);
	end();
}

static void
repeated_request_returns_first_response(void)
{
	int64_t index;

	begin();
	show("n1", "llama");
	show("n2", "llama");
	CU_ASSERT_EQUAL(drain("n1", "once", NO_VERSION), REPLY_OK);
	index = outcome.result.index;
	CU_ASSERT_FALSE(outcome.result.repeated);
	CU_ASSERT_EQUAL(drain("n1", "once", NO_VERSION), REPLY_OK);
	CU_ASSERT_TRUE(outcome.result.repeated);
	CU_ASSERT_EQUAL(outcome.result.index, index);
	end();
}

static void
the_state_shows_what_was_applied(void)
{
	static const char *const members[] = { "applied_index",
		"applied_term", "cluster_ms", "feature_level",
		"serving_index", "log_base", "nodes", "holds", "notes",
		"settings", "accounts", "tokens", "requests" };
	const struct state_meta *meta;
	char chain[DIGEST_TEXT];
	json_t *body, *state;
	size_t i;

	begin();
	meta = state_meta(node.shared->current);
	body = provider.cluster(provider.context);
	CU_ASSERT_PTR_NOT_NULL_FATAL(body);
	state = json_object_get(body, "state");
	digest_text(meta->chain, DIGEST_BYTES, chain);
	CU_ASSERT_STRING_EQUAL(json_string_value(json_object_get(state,
	    "chain")), chain);
	CU_ASSERT_EQUAL(json_integer_value(json_object_get(state,
	    "applied_index")), meta->applied_index);
	for (i = 0; i < sizeof(members) / sizeof(members[0]); i++)
		CU_ASSERT_TRUE(json_is_integer(json_object_get(state,
		    members[i])));
	CU_ASSERT_EQUAL(json_integer_value(json_object_get(state, "nodes")),
	    3);
	json_decref(body);
	end();
}

static void
without_shared_state_everything_is_refused(void)
{
	enum reply why = REPLY_OK;
	const char *detail = "";
	struct rules_result result;
	struct entry entry;
	json_t *body;

	begin();
	node_stop(&node);
	damage_scribble_state(&node);
	damage_scribble_log(&node);
	node_start(&node);
	CU_ASSERT_PTR_NULL(provider.shared(provider.context, &why, &detail));
	CU_ASSERT_EQUAL(why, REPLY_STATE_DAMAGED);
	CU_ASSERT_EQUAL(drain("n1", "one", NO_VERSION), REPLY_STATE_DAMAGED);
	begin_drain(&entry, "n1", "preview", NO_VERSION);
	body = provider.preview(provider.context, &entry, &result);
	CU_ASSERT_EQUAL(result.reply, REPLY_STATE_DAMAGED);
	json_decref(body);
	body = provider.cluster(provider.context);
	CU_ASSERT_TRUE(json_is_null(json_object_get(body, "state")));
	json_decref(body);
	end();
}

static void
authority_path_is_never_cut(void)
{
	char directory[DIRECTORY_PATH_BYTES];

	begin();
	core.options.state_directory = "/state";
	provider = provider_of(&core);
	CU_ASSERT_STRING_EQUAL(provider.authority, "/state/cluster");
	str_setf(directory, sizeof(directory), "/%0*d",
	    DIRECTORY_PATH_BYTES - 2, 0);
	core.options.state_directory = directory;
	provider = provider_of(&core);
	CU_ASSERT_STRING_EQUAL(provider.authority, "");
	end();
}

static const struct suite_test tests[] = {
	{ "a preview changes nothing", preview_changes_nothing },
	{ "the last replica is protected in previews too",
	    last_replica_protected_in_previews_too },
	{ "a command based on stale state is rejected",
	    command_based_on_stale_state_rejected },
	{ "unrelated changes do not make a version stale",
	    unrelated_changes_do_not_make_version_stale },
	{ "a future version is treated as current",
	    future_version_treated_as_current },
	{ "a repeated request returns its first response",
	    repeated_request_returns_first_response },
	{ "the state shows what was applied",
	    the_state_shows_what_was_applied },
	{ "without shared state everything is refused",
	    without_shared_state_everything_is_refused },
	{ "the path of the authority is never cut",
	    authority_path_is_never_cut },
};

SUITE_MAIN("provider", tests)
