/*
 * Check how droverctl prints previews, results, refusals, faults and settings.
 */
#include "perform.h"

#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <time.h>
#include <unistd.h>

#include <zlib.h>

#include "list.h"
#include "act.h"
#include "tests/unit/suite.h"

static char *output;

static void	(*shown)(FILE *stream, const struct ctl_options *options,
		    const json_t *value);

/*
 * Print a JSON value and return the text, which is valid until the next call.
 */
static const char *
printed(const struct ctl_options *options, const char *text)
{
	json_t *value = json_loads(text, 0, NULL);
	size_t length = 0;
	FILE *stream;

	CU_ASSERT_PTR_NOT_NULL(value);
	free(output);
	stream = open_memstream(&output, &length);
	shown(stream, options, value);
	fclose(stream);
	json_decref(value);
	return output;
}

static char *nodes[] = { "n1", "n2" };
static char *pair[] = { "collect.interval", "2s" };

static struct ctl_options
options_of(enum verb_id id, char **arguments, int count)
{
	struct ctl_options options = { 0 };

	options.call.verb = &verbs[id];
	options.call.arguments = arguments;
	options.call.count = count;
	return options;
}

static void
moves(FILE *stream, const struct ctl_options *options, const json_t *value)
{
	(void)options;
	report_moves(stream, value);
}

static void
moving_models_shown_in_columns(void)
{
	struct ctl_options options = options_of(VERB_DRAIN, nodes, 2);

	shown = moves;
	CU_ASSERT_STRING_EQUAL(printed(&options,
	    "{\"preview\":{\"targets\":["
	    "{\"name\":\"n1\",\"state\":\"up\",\"drain\":\"in service\","
	    "\"in_flight\":3,\"in_flight_bound\":true},"
	    "{\"name\":\"node2\",\"state\":\"lost\",\"drain\":\"draining\","
	    "\"in_flight\":null,\"in_flight_bound\":false}],"
	    "\"models\":[{\"name\":\"llama3:8b\",\"here\":1,\"loaded\":1,"
	    "\"elsewhere\":0,\"last\":true},{\"name\":\"q\",\"here\":2,"
	    "\"loaded\":0,\"elsewhere\":4,\"last\":false}],"
	    "\"slots\":{\"before\":{\"total\":8,\"busy\":3,\"free\":5},"
	    "\"after\":{\"total\":4,\"busy\":1,\"free\":3}},"
	    "\"nodes\":{\"before\":3,\"after\":1},"
	    "\"limits\":[{\"limit\":\"last copy\",\"subject\":\"llama3:8b\","
	    "\"have\":0,\"need\":1}]}}"),
	    "TARGET  state  drain       in flight\n"
	    "n1      up     in service  at most 3\n"
	    "node2   lost   draining    unknown\n\n"
	    "MODEL      here  loaded  ready elsewhere\n"
	    "llama3:8b  1     1       none (last replica)\n"
	    "q          2     0       4\n\n"
	    "nodes in service: 3 now, 1 afterwards\n"
	    "slots: 5 of 8 free now, 3 of 4 afterwards, before counting moved "
	    "load\n"
	    "limit violated: last copy of llama3:8b: no replica would "
	    "remain\n");
	CU_ASSERT_STRING_EQUAL(printed(&options,
	    "{\"warnings\":[1,\"it cannot be undone\"]}"),
	    "warning: it cannot be undone\n");
	CU_ASSERT_PTR_NOT_NULL(strstr(printed(&options, "{\"plan\":{\"steps\":"
	    "[{\"n\":3,\"operation\":\"release\",\"undo_of\":1}]}}"),
	    "runs only on rollback"));
	/* Another plan, such as a rollout, can undo its restart. */
	CU_ASSERT_PTR_NULL(strstr(printed(&options, "{\"plan\":{\"steps\":"
	    "[{\"operation\":\"backend.restart\"}],\"reversible\":true}}"),
	    "undone"));
	/* The nodes that remain may have slots that they do not report. */
	CU_ASSERT_PTR_NOT_NULL(strstr(printed(&options, "{\"preview\":{"
	    "\"slots\":{\"before\":{\"total\":8,\"free\":5}},"
	    "\"nodes\":{\"before\":3,\"after\":1}}}"),
	    "5 of 8 free now, unknown afterwards"));
	/* Other actions have no preview table. */
	CU_ASSERT_STRING_EQUAL(printed(&options, "{\"would\":{}}"), "");
	/* A malformed preview must be handled safely. */
	CU_ASSERT_PTR_NOT_NULL(strstr(printed(&options, "{\"preview\":{"
	    "\"targets\":[1,[],{\"name\":\"\\u001b[2J\"}],"
	    "\"models\":{},\"slots\":4,\"limits\":\"all\"}}"),
	    "limits: none violated"));
	CU_ASSERT_PTR_NULL(strchr(output, '\033'));
}

static void
show_plan(FILE *stream, const struct ctl_options *options, const json_t *value)
{
	(void)options;
	list_plan(stream, value);
}

static void
plan_explains_cost_and_undo_steps(void)
{
	shown = show_plan;
	(void)printed(NULL, "{\"plans\":[{\"gain_slot_s\":1800}],\"steps\":"
	    "[{\"n\":3,\"state\":\"waiting\",\"undo_of\":1}]}");
	CU_ASSERT_PTR_NOT_NULL(strstr(output, "benefit: 1800 slot-seconds"));
	CU_ASSERT_PTR_NOT_NULL(strstr(output, "runs only on rollback"));
	(void)printed(NULL, "{\"plans\":[{\"cost_slot_s\":1,"
	    "\"why\":\"{\\\"arms\\\":[{}]}\"}]}");
	CU_ASSERT_PTR_NOT_NULL(strstr(output, "cost: 1 slot-second ("));
	CU_ASSERT_PTR_NOT_NULL(strstr(output, "low, high: "));
}

static void
preview_result_one_line(void)
{
	struct ctl_options options = options_of(VERB_DRAIN, nodes, 1);

	shown = report_would;
	CU_ASSERT_STRING_EQUAL(printed(&options,
	    "{\"would\":{\"number\":1000}}"),
	    "drain would succeed; nothing was done\n");
	CU_ASSERT_STRING_EQUAL(printed(&options,
	    "{\"would\":{\"number\":1001}}"),
	    "drain would change nothing; nothing was done\n");
	CU_ASSERT_STRING_EQUAL(printed(&options,
	    "{\"would\":{\"number\":3001,\"name\":\"LAST_COPY\","
	    "\"text\":\"it would go\",\"detail\":\"q: have 0, need 1\"}}"),
	    "drain would be refused: it would go: q: have 0, "
	    "need 1; use --force n1 to override (3001 LAST_COPY)\n");
}

static void
done(FILE *stream, const struct ctl_options *options, const json_t *value)
{
	report_done(stream, options, json_object_get(value, "body"), value);
}

static void
command_result_one_line(void)
{
	struct ctl_options one = options_of(VERB_DRAIN, nodes, 1);
	struct ctl_options two = options_of(VERB_DRAIN, nodes, 2);
	struct ctl_options set = options_of(VERB_CONFIG_SET, pair, 2);
	struct ctl_options start = options_of(VERB_START, nodes, 1);
	struct ctl_options unload = options_of(VERB_UNLOAD, pair, 2);

	shown = done;
	CU_ASSERT_STRING_EQUAL(printed(&one,
	    "{\"body\":{\"reason\":\"new fans\"},"
	    "\"reply\":{\"number\":1000},\"index\":7}"),
	    "node n1 is draining: 'new fans' (entry 7)\n");
	CU_ASSERT_STRING_EQUAL(printed(&two,
	    "{\"body\":{},\"reply\":{\"number\":1000},\"index\":7,"
	    "\"repeated\":true}"),
	    "nodes n1, n2 are draining, one zone at a time (entry 7, already "
	    "applied by an earlier request)\n");
	CU_ASSERT_STRING_EQUAL(printed(&set,
	    "{\"body\":{},\"reply\":{\"number\":1001},\"index\":8}"),
	    "collect.interval is 2s on all members, unchanged "
	    "(entry 8)\n");
	CU_ASSERT_STRING_EQUAL(printed(&start,
	    "{\"body\":{},\"reply\":{\"number\":1001}}"),
	    "n1 is up, unchanged; if it has just exited, retry when droverctl "
	    "backends shows it as down\n");
	CU_ASSERT_STRING_EQUAL(printed(&unload,
	    "{\"body\":{},\"reply\":{\"number\":1001}}"),
	    "2s is unloaded on collect.interval, unchanged\n");
}

static void
reload(FILE *stream, const struct ctl_options *options, const json_t *value)
{
	(void)options;
	report_reload(stream, value);
}

static void
reload_lists_changes(void)
{
	struct ctl_options options = options_of(VERB_CONFIG_RELOAD, NULL, 0);

	shown = reload;
	CU_ASSERT_STRING_EQUAL(printed(&options,
	    "{\"reply\":{\"number\":1000},\"changes\":["
	    "{\"path\":\"collect.interval\",\"old\":\"1s\","
	    "\"new\":\"2s\",\"live\":true}]}"),
	    "collect.interval: 1s -> 2s\nchanges applied\n");
	CU_ASSERT_PTR_NOT_NULL(strstr(printed(&options,
	    "{\"changes\":[{\"path\":\"node.zone\",\"live\":false}]}"),
	    "Restarting in place"));
}

static void
act_of_audit(FILE *stream, const struct ctl_options *options,
    const json_t *value)
{
	(void)options;
	list_act(stream, value);
}

static void
command_prints_reason_once(void)
{
	shown = act_of_audit;
	CU_ASSERT_STRING_EQUAL(printed(NULL,
	    "{\"id\":9,\"wall_ms\":1795719748000,\"actor\":\"ann\","
	    "\"origin\":\"uid 7\",\"verb\":\"node.drain\","
	    "\"object\":\"node/n1\",\"reply\":1000,\"old\":\"in service\","
	    "\"new\":\"draining by ann: fans\",\"note\":\"fans\"}"),
	    "9 2026-11-26T19:02:28Z  ann (uid 7) node.drain node/n1  "
	    "in service -> draining by ann: fans\n");
	CU_ASSERT_STRING_EQUAL(printed(NULL,
	    "{\"id\":9,\"wall_ms\":1795719748000,\"actor\":\"ann\","
	    "\"origin\":\"\",\"verb\":\"hold.release\","
	    "\"object\":\"hold/7\",\"reply\":4022,\"old\":\"\","
	    "\"new\":\"\",\"note\":\"done\"}"),
	    "9 2026-11-26T19:02:28Z  ann hold.release hold/7  refused: 4022"
	    " there is no such hold: done\n");
	CU_ASSERT_PTR_NOT_NULL(strstr(printed(NULL, "{\"reply\":1000,"
	    "\"new\":\"llama3:latest\",\"note\":\"test\"}"), "  'test'\n"));
}

static void
faults(FILE *stream, const struct ctl_options *options, const json_t *value)
{
	(void)options;
	list_faults(stream, value);
}

static void
lists_do_not_claim_to_be_empty_without_leader(void)
{
	shown = faults;
	CU_ASSERT_STRING_EQUAL(printed(NULL, "{\"faults\":[]}"),
	    "no faults\n");
	CU_ASSERT_STRING_EQUAL(printed(NULL,
	    "{\"faults\":[],\"age_ms\":400}"), "no faults\n");
	CU_ASSERT_STRING_EQUAL(printed(NULL,
	    "{\"faults\":[],\"age_ms\":4000}"),
	    "unknown: no contact with a leader\n");
	CU_ASSERT_STRING_EQUAL(printed(NULL,
	    "{\"faults\":[],\"age_ms\":null}"),
	    "unknown: no contact with a leader\n");
}

#define FAULT(id, state, severity, cause)				\
	"{\"id\":" #id ",\"state\":\"" state "\",\"severity\":\""	\
	severity "\",\"cause\":" #cause ",\"text\":\"x\"}"

static void
cause_listed_before_effects(void)
{
	shown = faults;
	CU_ASSERT_STRING_EQUAL(printed(NULL, "{\"faults\":["
	    FAULT(1, "cleared", "critical", 6) ","
	    FAULT(2, "open", "minor", 0) "," FAULT(3, "open", "critical", 4) ","
	    FAULT(4, "open", "critical", 6) "," FAULT(5, "open", "major", 0) ","
	    FAULT(6, "open", "major", 0) "]}"),
	    "FAULT  state    severity  class  target  device  since  from  "
	    "what\n"
	    "6      open     major     -      -       -       -      -     x\n"
	    "4      open     critical  -      -       -       -      6     x\n"
	    "3      open     critical  -      -       -       -      4     x\n"
	    "5      open     major     -      -       -       -      -     x\n"
	    "2      open     minor     -      -       -       -      -     x\n"
	    "1      cleared  critical  -      -       -       -      -     "
	    "x\n");
	CU_ASSERT_PTR_NULL(strstr(printed(NULL, "{\"faults\":["
	    FAULT(1, "open", "major", 9) "]}"), "from"));
	CU_ASSERT_PTR_NOT_NULL(strstr(printed(NULL, "{\"faults\":[7,"
	    FAULT(1, "open", "major", 2) "," FAULT(2, "open", "major", 1) "]}"),
	    "from"));
}

#define WEIGHED(id, priority)						\
	"{\"id\":" #id ",\"state\":\"open\",\"severity\":\"major\","	\
	"\"priority\":" #priority ",\"text\":\"x\"}"

static void
equal_severities_sort_by_urgency_then_newest(void)
{
	shown = faults;
	CU_ASSERT_STRING_EQUAL(printed(NULL, "{\"faults\":["
	    WEIGHED(1, null) "," WEIGHED(2, 40.5) "," WEIGHED(3, 61.0) ","
	    WEIGHED(4, 40.5) "," WEIGHED(5, 12.0) "]}"),
	    "FAULT  state  severity  class  target  device  since  what\n"
	    "3      open   major     -      -       -       -      x\n"
	    "4      open   major     -      -       -       -      x\n"
	    "2      open   major     -      -       -       -      x\n"
	    "5      open   major     -      -       -       -      x\n"
	    "1      open   major     -      -       -       -      x\n");
}

static const char *
setting(const char *name)
{
	static const char text[] =
	    "node:\n"
	    "    name: n1\n"
	    "    collect: x\n"
	    "collect:\n"
	    "    interval: 1s  # default\n"
	    "    deep:\n"
	    "        name: a\n"
	    "    gpu: auto\n"
	    "backends:\n"
	    "  - name: b\n"
	    "    url: u\n"
	    "  - name: c\n"
	    "last: 1\n";
	size_t length = 0;
	FILE *stream;
	bool found;

	free(output);
	stream = open_memstream(&output, &length);
	found = setting_print(stream, text, name);
	fclose(stream);
	CU_ASSERT_EQUAL(found, length > 0);
	return found ? output : NULL;
}

static void
single_parameter_found_in_configuration(void)
{
	static const char *const none[] = { "", ".", "name", "collect.",
	    ".name", "collect.name", "collect.interval.1s", "colle",
	    "collect.deep.gpu", "node.interval", "backends.name",
	    "backends.url", "collect.deep.", "collect..deep", "last.1",
	    "- name" };
	size_t i;

	CU_ASSERT_STRING_EQUAL(setting("collect.interval"),
	    "1s  # default\n");
	CU_ASSERT_STRING_EQUAL(setting("node.name"), "n1\n");
	CU_ASSERT_STRING_EQUAL(setting("node.collect"), "x\n");
	CU_ASSERT_STRING_EQUAL(setting("collect.deep.name"), "a\n");
	CU_ASSERT_STRING_EQUAL(setting("last"), "1\n");
	CU_ASSERT_STRING_EQUAL(setting("collect"), "interval: 1s  # default\n"
	    "deep:\n    name: a\ngpu: auto\n");
	CU_ASSERT_STRING_EQUAL(setting("backends"), "- name: b\n"
	    "  url: u\n- name: c\n");
	for (i = 0; i < sizeof(none) / sizeof(none[0]); i++)
		CU_ASSERT_PTR_NULL(setting(none[i]));
}

/* --wait must accept the same name forms as core/serving/names.c. */
static void
wait_option_accepts_every_name_form(void)
{
	static const char *const names[] = { "n1", "N1", "node/n1" };
	static const char *const backends[] = { "n1/big", "N1/Big", "big",
		"backend/n1/big" };
	size_t i;

	for (i = 0; i < sizeof(names) / sizeof(names[0]); i++) {
		CU_ASSERT_TRUE(perform_names(names[i], "n1", NULL));
		CU_ASSERT_TRUE(perform_names(names[i], "n1", "big"));
		CU_ASSERT_FALSE(perform_names(names[i], "n12", "big"));
	}
	for (i = 0; i < sizeof(backends) / sizeof(backends[0]); i++) {
		CU_ASSERT_TRUE(perform_names(backends[i], "n1", "big"));
		CU_ASSERT_FALSE(perform_names(backends[i], "n1", "small"));
	}
}

static void
fault_names_a_shared_plan(void)
{
	shown = faults;
	CU_ASSERT_PTR_NOT_NULL(strstr(printed(NULL, "{\"faults\":[{\"state\":"
	    "\"open\",\"plan\":9,\"text\":\"x\"}]}"), "x; covered by plan 9"));
}

static void
refusal_names_the_new_plan(void)
{
	struct ctl_options options = options_of(VERB_APPROVE, nodes, 1);

	shown = report_would;
	CU_ASSERT_PTR_NOT_NULL(strstr(printed(&options, "{\"would\":{"
	    "\"number\":3021,\"replaced_by\":15}}"), "plan 15 replaces it"));
}

static void
fault_that_came_true_is_not_cleared(void)
{
	shown = faults;
	CU_ASSERT_PTR_NOT_NULL(strstr(printed(NULL, "{\"faults\":[{\"state\":"
	    "\"cleared\",\"came_true\":true}]}"), "came-true"));
}

static void
plans(FILE *stream, const struct ctl_options *options, const json_t *value)
{
	(void)options;
	list_plans(stream, value);
}

static void
piped_lists_end_with_their_text(void)
{
	shown = faults;
	CU_ASSERT_PTR_NOT_NULL(strstr(printed(NULL, "{\"faults\":[{\"id\":3,"
	    "\"group\":3,\"text\":\"it is down\"}]}"), " it is down\n"));
	shown = plans;
	CU_ASSERT_PTR_NOT_NULL(strstr(printed(NULL, "{\"plans\":[{\"id\":5,"
	    "\"group\":3,\"reason\":\"restart it\"}]}"), " restart it\n"));
}

static void
plans_say_why_they_wait(void)
{
	shown = plans;
	CU_ASSERT_PTR_NOT_NULL(strstr(printed(NULL, "{\"plans\":[{\"id\":5,"
	    "\"blocked_by\":\"batch\",\"blocked_have\":4,\"reason\":\"x\"}]}"),
	    "blocked by guard batch: waiting to see whether plan 4 works; x"));
}

static void
bundle_omits_diagnoses(void)
{
	json_t *documents = json_pack("{s:[{s:s, s:s, s:s, s:s, s:s, s:s, "
	    "s:s, s:s}], s:{s:s}}", "faults", "class", "backend.crash",
	    "explanation", "sesame", "evidence", "sesame", "advice", "sesame",
	    "summary", "sesame", "quotation", "sesame", "change", "sesame",
	    "diagnosis", "error", "doctor", "summary", "no leader");
	char directory[] = "/tmp/drover-bundle.XXXXXX", path[64], tar[4096];
	gzFile file;
	int length;

	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(directory));
	snprintf(path, sizeof(path), "%s/bundle", directory);
	CU_ASSERT_EQUAL(act_bundle(path, documents, NULL), 0);
	file = gzopen(path, "r");
	length = gzread(file, tar, sizeof(tar));
	gzclose(file);
	unlink(path);
	rmdir(directory);
	json_decref(documents);
	CU_ASSERT_FATAL(length > 0);
	CU_ASSERT_PTR_NOT_NULL(memmem(tar, (size_t)length, "crash", 5));
	CU_ASSERT_PTR_NOT_NULL(memmem(tar, (size_t)length, "no leader", 9));
	CU_ASSERT_PTR_NULL(memmem(tar, (size_t)length, "sesame", 6));
}

static void
failed_bundle_leaves_no_file(void)
{
	char directory[] = "/tmp/drover-bundle.XXXXXX", path[64];
	json_t *documents = json_pack("{s:{}}", "nodes");
	struct rlimit limit;
	int status;

	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(directory));
	CU_ASSERT_FATAL(getrlimit(RLIMIT_FSIZE, &limit) == 0);
	snprintf(path, sizeof(path), "%s/bundle", directory);
	signal(SIGXFSZ, SIG_IGN);
	setrlimit(RLIMIT_FSIZE, &(struct rlimit){ 16, limit.rlim_max });
	status = act_bundle(path, documents, NULL);
	setrlimit(RLIMIT_FSIZE, &limit);
	CU_ASSERT_EQUAL(status, CTL_EXIT_OUTPUT);
	CU_ASSERT(unlink(path) != 0);
	CU_ASSERT_EQUAL(rmdir(directory), 0);
	json_decref(documents);
}

static void
reload_deadline_is_in_utc(void)
{
	setenv("TZ", "EET-2", 1);
	tzset();
	shown = reload;
	CU_ASSERT_PTR_NOT_NULL(strstr(printed(NULL, "{\"reply\":{\"number\":"
	    "1002},\"confirm_by\":1790000000000000000}"),
	    "rolled back at 2026-09-21T14:13:20Z unless"));
}

static void
refusal_names_token_file_from_environment(void)
{
	struct ctl_options options = options_of(VERB_NODES, NULL, 0);
	json_t *reply = json_pack("{s:i}", "number", NUMBER_EXPIRED);
	char line[REFUSAL_BYTES];

	options.place.connect = "n2";
	setenv("DROVER_TOKEN_FILE", "/etc/n2-token", 1);
	CU_ASSERT_PTR_NOT_NULL(strstr(refusal_line(&options, reply, NULL, line),
	    "read from /etc/n2-token"));
	unsetenv("DROVER_TOKEN_FILE");
	json_decref(reply);
}

static void
show_done(FILE *stream, const struct ctl_options *options, const json_t *value)
{
	report_done(stream, options, NULL, value);
}

static void
refused_rollback_gives_reason(void)
{
	/* The field plan_state, the detail, and the expected text. */
	static const char *const cases[][3] = {
		{ "failed", "x", "the plan: its state is \"failed\"" },
		{ "proposed", "x", "cancel it with droverctl reject" },
		{ NULL, "nothing to undo", "the plan: nothing to undo" },
	};
	struct ctl_options options = options_of(VERB_ROLLBACK, NULL, 0);
	char line[REFUSAL_BYTES];

	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		json_t *reply = json_pack("{s:i, s:s}", "number",
		    NUMBER_PLAN_STATE, "detail", cases[i][1]);
		json_t *body = json_pack("{s:s*}", "plan_state", cases[i][0]);

		CU_ASSERT_PTR_NOT_NULL(strstr(refusal_line(&options, reply,
		    body, line), cases[i][2]));
		json_decref(reply);
		json_decref(body);
	}
}

static void
retry_names_the_new_plan(void)
{
	struct ctl_options options = options_of(VERB_APPROVE, nodes, 1);

	shown = show_done;
	CU_ASSERT_PTR_NOT_NULL(strstr(printed(&options, "{\"retried_as\":15}"),
	    "recorded; it is retried as plan 15"));
}

static void
plan_starts_with_its_summary(void)
{
	char *details;

	shown = show_plan;
	(void)printed(NULL, "{\"plans\":[{\"id\":7,\"state\":\"proposed\","
	    "\"strategy\":\"settings.restore\",\"target\":\"n1/a\","
	    "\"reason\":\"A=1 (now 9)\"}],\"steps\":[{\"target\":\"n1/a\","
	    "\"operation\":\"settings.restore\",\"argument\":\"offer=75\"},"
	    "{\"operation\":\"settings.undo\",\"target\":\"n1/a\","
	    "\"undo_of\":1}]}");
	details = strstr(output, "\nDetails:\n");
	CU_ASSERT_PTR_NOT_NULL_FATAL(details);
	*details = '\0';
	CU_ASSERT_STRING_EQUAL(output,
	    "plan 7: settings.restore of n1/a, proposed\n"
	    "action: restart n1/a with its last working settings\n"
	    "values: A=1 (now 9)\n"
	    "impact: requests running on n1/a will be interrupted\n"
	    "undo:   \"droverctl rollback 7 -r REASON\" will:\n"
	    "        - restart n1/a with the settings of its unit\n");
}

static void
refused_cancellation_gives_reason(void)
{
	struct ctl_options options = options_of(VERB_CANCEL, NULL, 0);
	json_t *reply = json_pack("{s:i, s:s, s:s}", "number",
	    NUMBER_NO_REQUEST, "text", "there is no such request", "detail",
	    "x is direct");
	char line[REFUSAL_BYTES];

	CU_ASSERT_STRING_EQUAL(refusal_line(&options, reply, NULL, line),
	    "cannot cancel the request: x is direct (4034)");
	json_decref(reply);
}

static const struct suite_test tests[] = {
	{ "a refused cancellation gives its reason",
	    refused_cancellation_gives_reason },
	{ "plan starts with its summary",
	    plan_starts_with_its_summary },
	{ "a refused rollback gives its reason",
	    refused_rollback_gives_reason },
	{ "fault that came true is not cleared",
	    fault_that_came_true_is_not_cleared },
	{ "refusal names the new plan",
	    refusal_names_the_new_plan },
	{ "fault names a shared plan",
	    fault_names_a_shared_plan },
	{ "a cause is listed before its effects", cause_listed_before_effects },
	{ "equal severities sort by urgency, then newest",
	    equal_severities_sort_by_urgency_then_newest },
	{ "the wait option accepts every name form",
	    wait_option_accepts_every_name_form },
	{ "moving models are shown in columns",
	    moving_models_shown_in_columns },
	{ "a plan explains its cost and undo steps",
	    plan_explains_cost_and_undo_steps },
	{ "a preview result is one line", preview_result_one_line },
	{ "a command result is one line", command_result_one_line },
	{ "a reload lists its changes", reload_lists_changes },
	{ "a command prints its reason once", command_prints_reason_once },
	{ "lists do not claim to be empty without a leader",
	    lists_do_not_claim_to_be_empty_without_leader },
	{ "a single parameter is found in the configuration",
	    single_parameter_found_in_configuration },
	{ "piped lists end with their text", piped_lists_end_with_their_text },
	{ "plans say why they wait", plans_say_why_they_wait },
	{ "a bundle omits diagnoses", bundle_omits_diagnoses },
	{ "a failed bundle leaves no file", failed_bundle_leaves_no_file },
	{ "the deadline of a reload is in UTC", reload_deadline_is_in_utc },
	{ "a refusal names the token file from the environment",
	    refusal_names_token_file_from_environment },
	{ "a retry names the new plan", retry_names_the_new_plan },
};

int
main(int argc, char **argv)
{
	int status = suite_run("ctl-report", tests,
	    sizeof(tests) / sizeof(tests[0]), argc, argv);

	free(output);
	return status;
}
