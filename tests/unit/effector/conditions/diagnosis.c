/* The choice of the error message, its clue, and the conclusion. */
#include "tests/unit/effector/conditions/scene.h"

#include <signal.h>

static void
log_at(int64_t at_ms, const char *text, bool of_manager)
{
	history_add_line(&exam, at_ms, text, strlen(text), of_manager);
}

/* Add the lines of a text, and then so many lines that report no error. */
static void
logs(const char *text, int harmless)
{
	char *rest = print("%s", text);

	while (rest != NULL)
		log_at(1000, strsep(&rest, "\n"), false);
	while (harmless-- > 0)
		log_at(1000, "x", false);
}

static void
exited_server(void)
{
	scene_make();
	exam.exit = (struct exit_record){ .count = 1 };
	exam.log_is_from_startup = true;
	exam.owner.kind = DROVER_REPAIR_UNIT;
	str_set(exam.owner.name, sizeof(exam.owner.name), "u");
	str_set(exam.subject, sizeof(exam.subject), "u");
}

static void
running_server(void)
{
	exited_server();
	exam.exit.count = 0;
	exam.server = getpid();
}

static void
vanished_server(void)
{
	exited_server();
	exam.exit.count = 0;
	exam.symptoms.state = DROVER_BACKEND_STATE_DOWN;
}

static const char *
chosen_message(void)
{
	message_choose(&exam);
	return exam.message;
}

static void
errors_are_recognized_in_each_format(void)
{
	static const struct { const char *line, *message; } cases[] = {
		{ "it FAILED", "it FAILED" }, { "a.failed", "" },
		{ "failed(", "" }, { "failed=1", "" }, { "failed_x", "" },
		{ "failed2", "" }, { "bad magic", "bad magic" },
		{ "an error", "an error" }, { "KeyError: a", "KeyError: a" },
		{ "assert", "" }, { "what(): a", "what(): a" },
		{ "0.01.234 E  odd", "odd" }, { "E odd", "odd" },
		{ "0.01 I failed", "failed" }, { "0.01 W failed", "" },
		{ "D failed", "" }, { "X failed", "X failed" }, { "E ", "" },
		{ "12x failed", "12x failed" }, { "[GIN] failed", "" },
		{ "warning: failed", "" }, { "time=1 failed", "time=1 failed" },
		{ "a level=INFO failed", "a level=INFO failed" },
		{ "time=1 level=ERROR msg=a b=c", "a" },
		{ "time=1 level=ERROR msg=a error=b err=c", "a: b" },
		{ "time=1 level=ERROR err=c", "c" },
		{ "time=1 level=ERROR msg=\"a\\nb\\\"c\" err=d\\",
		    "a b\"c: d\\" },
		{ "time=1 level=ERROR p=\"\\\" msg=x\" msg=a", "a" },
		{ "time=1 level=WARN msg=failed error=b", "" },
	};

	BASELINE_TEXT("", exited_server, chosen_message);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		VARY_TEXT(cases[i].message, logs(cases[i].line, 0));
}

static void
the_most_specific_error_of_a_group_is_chosen(void)
{
	BASELINE_TEXT("", exited_server, chosen_message);
	VARY_TEXT("a failed", logs("a failed\nb failed", 0));
	VARY_TEXT("b error", logs("a failed\nb error\nc failed", 0));
	VARY_TEXT("bad magic", logs("an error\nbad magic\nb error", 0));
	VARY_TEXT("panic: a", logs("bad magic\npanic: a", 0));
	VARY_TEXT("panic: b", logs("panic: a\npanic: b", 0));
	VARY_TEXT("panic: bad magic", logs("panic: bad magic\npanic: b", 0));
	VARY_TEXT("assert failed", logs("bad magic\nassert failed", 0));
	VARY_TEXT("a failed", logs("a failed", 5), logs("b failed", 0));
	VARY_TEXT("b failed", logs("a failed", 6), logs("b failed", 0));
	VARY_TEXT("a failed", logs("a failed", 5), logs("b failed", 5),
	    logs("c failed", 0));
	VARY_TEXT("", log_at(0, "a failed", true));
}

static void
an_error_must_be_near_the_end_of_the_run(void)
{
	BASELINE_TEXT("", exited_server, chosen_message);
	VARY_TEXT("failed", logs("failed", 19));
	VARY_TEXT("", logs("failed", 20));
	VARY_TEXT("panic: a", logs("panic: a", 30));
	VARY_TEXT("", logs("bad magic", 20));
	VARY_TEXT("bad magic", logs("bad magic", 20), exam.exit.signal = 6);
	VARY_TEXT("bad magic", logs("bad magic", 20), exam.exit.status = 2);
	VARY_TEXT("", logs("failed", 20), exam.exit.signal = SIGABRT);
	VARY_TEXT("", logs("failed", 0), exam.exit.signal = SIGKILL);
	VARY_TEXT("", logs("failed", 0), exam.exit.signal = SIGTERM);
	VARY_TEXT("", logs("failed\na POST /v1 200 b", 0));
	VARY_TEXT("", logs("failed\na POST /v1 200", 0));
	VARY_TEXT("failed", logs("failed\na POST /v1 2000", 0));
	VARY_TEXT("failed", logs("failed\na GET /v1 200", 0));
	VARY_TEXT("failed", logs("failed\na POST /api/show 200", 0));
	VARY_TEXT("", logs("failed\n\"POST /v1 HTTP/1.1\" 200 OK", 0));
	VARY_TEXT("failed", logs("failed\n\"POST /tokenize HTTP/1.1\" 200", 0));
	VARY_TEXT("failed", logs("failed\n\"POST /v1 HTTP/1.1\" 502 200 ", 0));
	/* A program that fails at once needs no particular words. */
	VARY_TEXT("b", logs("a\nb", 0), log_at(0, "c", true),
	    exam.exit.status = 1);
	VARY_TEXT("a", logs("a", 0), exam.exit.status = 1);
	VARY_TEXT("", logs("a", 0), exam.exit.status = exam.exit.signal = 1);
	VARY_TEXT("", logs("prompt: a", 0), exam.exit.status = 1);
	BASELINE_TEXT("", vanished_server, chosen_message);
	VARY_TEXT("failed", logs("failed", 0));
	VARY_TEXT("", logs("failed", 1));
	VARY_TEXT("panic: a", logs("panic: a", 9));
	VARY_TEXT("", logs("panic: a", 10));
}

static void
a_running_server_has_recent_errors(void)
{
	static const char notice[] = "time=1 level=WARN msg=a error=odd";

	BASELINE_TEXT("", running_server, chosen_message);
	VARY_TEXT("", logs("failed", 0));
	VARY_TEXT("b error", logs("a error\nb error", 30));
	VARY_TEXT("panic: a", logs("panic: a\nb error", 0));
	VARY_TEXT("bad magic", logs("bad magic\npanic: a", 0));
	VARY_TEXT("error", logs("error", 0), log_at(11000, "failed", false));
	VARY_TEXT("", logs("error", 0), log_at(11001, "failed", false));
	VARY_TEXT("", log_at(0, "error", true));
	VARY_TEXT("", logs(notice, 0));
	VARY_TEXT("", logs(notice, 0), exam.symptoms.error = "even");
	VARY_TEXT("a: odd", logs(notice, 0), exam.symptoms.error = "odd");
	VARY_TEXT("", logs("odd", 0), exam.symptoms.error = "odd");
	VARY_TEXT("error [...]", logs("error zebra", 0),
	    exam.log_is_from_startup = false);
	VARY_TEXT("error [...]", logs("a POST b\nerror zebra", 0));
	VARY_TEXT("error [...]", logs("10.0.0.1 POST b\nerror zebra", 0));
	VARY_TEXT("", exam.container = json_incref(parse(
	    "{'State': {'Error': 'refused'}}")));
}

static void
refused_unit(void)
{
	exited_server();
	exam.exit.status = 200;
	exam.log_is_from_startup = false;
	log_at(0, "u: odd", true);
}

static void
the_owner_explains_a_failed_setup(void)
{
	BASELINE_TEXT("odd", refused_unit, chosen_message);
	VARY_TEXT("", exam.exit.status = 199);
	VARY_TEXT("odd", exam.exit.status = 245);
	VARY_TEXT("", exam.exit.status = 246);
	VARY_TEXT("odd", exam.exit = (struct exit_record){ .count = 1,
	    .result = "resources" });
	VARY_TEXT("odd", exam.exit = (struct exit_record){ 0 });
	VARY_TEXT("odd", exam.server = getpid());
	VARY_TEXT("", exam.server = getpid(), exam.exit.count = 0);
	VARY_TEXT("v: failed", log_at(0, "v: failed", true),
	    log_at(0, "later", true));
	VARY_TEXT("u2: odd", log_at(0, "u2: odd", true));
	VARY_TEXT("refused", exam.container = json_incref(parse(
	    "{'State': {'Error': 'refused'}}")));
}

static const char *
first_clue(void)
{
	return exam.clue_count == 0 ? "" : print("%s|%s%s", exam.clues[0].text,
	    exam.clues[0].advice, exam.clues[0].survives_restart ? "|lasts" :
	    "");
}

static const char *
owner_clue(void)
{
	CHECK(exam.owner.kind != DROVER_REPAIR_UNKNOWN, check_owner(&exam));
	return first_clue();
}

static void
set_load_state(const char *state)
{
	json_decref(exam.unit);
	exam.unit = json_pack("{s:s}", "LoadState", state);
}

static void
stopped_unit(void)
{
	vanished_server();
	set_load_state("loaded");
	exam.owner_state = DROVER_OWNER_STATE_STOPPED;
}

static void
the_state_of_the_owner_is_a_clue(void)
{
	BASELINE_TEXT("u was stopped through systemd|"
	    "run systemctl start u", stopped_unit, owner_clue);
	VARY_TEXT("", exam.server = getpid());
	VARY_TEXT("", exam.exit.count = 1);
	VARY_TEXT("", exam.message[0] = 'x');
	VARY_TEXT("", exam.owner_state = DROVER_OWNER_STATE_FAILED);
	VARY_TEXT("", json_decref(exam.unit), exam.unit = NULL);
	VARY_TEXT("no unit, container or log of the server is known|",
	    exam.owner.kind = DROVER_REPAIR_UNKNOWN);
	VARY_TEXT("", exam.owner.kind = DROVER_REPAIR_UNKNOWN,
	    exam.has_log = true);
	VARY_TEXT("u does not exist|create it again",
	    exam.owner_is_missing = true);
	VARY_TEXT("the container engine is unavailable: x|start the container "
	    "engine", exam.owner_problem[0] = 'x');
	VARY_TEXT("systemd cannot start u, whose unit file is masked|run "
	    "systemctl unmask u|lasts", set_load_state("masked"));
	VARY_TEXT("systemd cannot start u, whose unit file is invalid|run "
	    "systemctl --user status u as user 0|lasts",
	    set_load_state("error"), exam.owner.of_user = true);
}

static const char *
failure_clue(void)
{
	CHECK(exam.has_log || exam.symptoms.error[0] != '\0',
	    check_failure(&exam));
	return first_clue();
}

static void
says(const char *message)
{
	str_set(exam.message, sizeof(exam.message), message);
	exam.known_error = known_error_match_log(message);
}

static void
an_exit_is_described(void)
{
	BASELINE_TEXT("u exited with status 0|", exited_server, failure_clue);
	CHECK(DIAGNOSIS_EXIT, exam.clues[0].cause);
	VARY_TEXT("u exited|", exam.exit.status = -1, exam.has_log = true);
	VARY_TEXT("u exited with status 203|", exam.exit.status = 203);
	CHECK(DIAGNOSIS_START, exam.clues[0].cause);
	VARY_TEXT("u exited with status 203, because systemd cannot execute "
	    "its program|check ExecStart in its unit", exam.exit.status = 203,
	    set_load_state("loaded"), exam.log_is_from_startup = false);
	CHECK(DIAGNOSIS_EXIT, exam.clues[0].cause);
	VARY_TEXT("u keeps exiting with status 0|", exam.exit.count = 2);
	VARY_TEXT("u keeps exiting with status 0||lasts", exam.exit.count = 2,
	    exam.owner_state = DROVER_OWNER_STATE_STARTING);
	VARY_TEXT("u exited with status 0|",
	    exam.owner_state = DROVER_OWNER_STATE_STARTING);
	VARY_TEXT("u was terminated by systemd's watchdog|remove WatchdogSec "
	    "from its unit", exam.exit = (struct exit_record){ .count = 1,
	    .result = "watchdog" });
	VARY_TEXT("u was killed by signal 4 (Illegal instruction)|install a "
	    "build that suits this CPU", exam.exit.signal = SIGILL);
	VARY_TEXT("u keeps being killed by signal 6 (Aborted)|",
	    exam.exit.signal = SIGABRT, exam.exit.count = 2);
	VARY_TEXT("u exited with status 0: \"sha256-0123456789ab sha256-"
	    "0123456789ab... x\"|",
	    says("sha256-0123456789ab sha256-0123456789abc x"));
	BASELINE_TEXT("", vanished_server, failure_clue);
	VARY_TEXT("u is not running; its last error was \"odd\"|", says("odd"));
}

static void
stopped_container(void)
{
	exited_server();
	exam.owner.kind = DROVER_REPAIR_CONTAINER;
	exam.container = json_object();
	exam.owner_state = DROVER_OWNER_STATE_STOPPED;
}

static void
a_container_may_have_been_stopped(void)
{
	static const char plain[] = "u exited with status 0|";

	BASELINE_TEXT("u exited with status 0, which suggests a requested stop|"
	    "start the container", stopped_container, failure_clue);
	VARY_TEXT(plain, json_decref(exam.container), exam.container = NULL);
	VARY_TEXT(plain, exam.server = getpid());
	VARY_TEXT(plain, exam.owner_state = DROVER_OWNER_STATE_FAILED);
	VARY_TEXT("u keeps exiting with status 0|", exam.exit.count = 2);
	VARY_TEXT("u exited with status 0: \"odd\"|", says("odd"));
}

static void
a_response_comes_before_the_log(void)
{
	BASELINE_TEXT("", running_server, failure_clue);
	VARY_TEXT("the log says \"odd\"|", says("odd"));
	CHECK(CLUE_CONTEXT, exam.clues[0].weight);
	VARY_TEXT("requests fail with \"odd\"|", exam.symptoms.error = "odd");
	CHECK(true, exam.message_is_response);
	VARY_TEXT("requests fail with \"odd: b\"|", says("a: odd: b"),
	    exam.symptoms.error = "odd");
	VARY_TEXT("requests fail with \"odd\", and the log says \"even\"|",
	    says("even"), exam.symptoms.error = "odd");
	VARY_TEXT("requests fail with \"bad magic\"|download the model again, "
	    "or use a version that supports it", says("even"),
	    exam.symptoms.error = "bad magic");
	CHECK(DIAGNOSIS_ERROR, exam.clues[0].cause);
	CHECK(CLUE_STRONG, exam.clues[0].weight);
}

static struct diagnosis diagnosis;

static struct server_change *
add_change(const char *name, enum change_topic topic)
{
	struct server_change *change = &exam.changes[exam.change_count++];

	change->topic = topic;
	APPEND(change->name, "%s", name);
	APPEND(change->text, "%s", name);
	return change;
}

static struct clue *
add_clue(const char *text, enum clue_weight weight)
{
	struct clue *clue = clue_add(&exam, DIAGNOSIS_MEMORY, weight,
	    TOPIC(SIZE) | TOPIC(OTHER));

	APPEND(clue->text, "%s", text);
	return clue;
}

static const char *
conclusion(void)
{
	clue_conclude(&exam, &diagnosis);
	return print("%s|%s|%s", diagnosis.explanation, diagnosis.advice,
	    diagnosis.evidence);
}

static void
clues_are_ranked(void)
{
	BASELINE_TEXT("||", scene_make, conclusion);
	VARY_TEXT("|read the server's log with droverctl logs|",
	    exam.has_log = true);
	VARY_TEXT("||checked: x", exam.checked[0] = 'x');
	VARY_TEXT("||a; checked: x", exam.checked[0] = 'x',
	    add_clue("a", CLUE_CONTEXT));
	VARY_TEXT("b|y|a; c", exam.checked[0] = 'x', exam.has_log = true,
	    add_clue("a", CLUE_LIKELY), add_clue("b", CLUE_STRONG)->advice[0] =
	    'y', add_clue("c", CLUE_STRONG));
	VARY_TEXT("a b||", add_clue("a b", CLUE_STRONG)->summary[0] = 'b',
	    add_clue("b", CLUE_LIKELY));
	CHECK(false, diagnosis.restart_is_useless);
	VARY_TEXT("there is no direct evidence, but the fault began after A|"
	    "undo the change of A, if that is the reason|",
	    add_change("A", CHANGE_SIZE));
	CHECK(DIAGNOSIS_CHANGE, diagnosis.cause);
	VARY_TEXT("||probably unrelated: A",
	    add_change("A", CHANGE_SIZE)->is_own = true);
	VARY_TEXT("||", add_change("A", CHANGE_HARMLESS)->is_listed = true);
	for (int i = 0; i <= CLUES_MAX; i++)
		add_clue("a", CLUE_LIKELY);
	CHECK(CLUES_MAX, exam.clue_count);
}

static void
changed_server(void)
{
	scene_make();
	add_clue("c", CLUE_STRONG);
	add_change("A_B", CHANGE_SIZE);
}

static void
changes_are_suspected_by_topic_and_name(void)
{
	static const char *const vague[] = { "XA_B", "A_B2", "-A_B", "A_B_" };
	static const char usual[] = "c; this began after A_B|undo the change "
	    "of A_B, if that is the reason|";
	static const char named[] = "c; this began after A_B|undo the change "
	    "of A_B|";

	BASELINE_TEXT(usual, changed_server, conclusion);
	CHECK(true, diagnosis.restart_is_useless);
	CHECK(false, diagnosis.blames_settings);
	VARY_TEXT(usual, exam.clues[0].cause = DIAGNOSIS_EXIT);
	CHECK(false, diagnosis.restart_is_useless);
	for (size_t i = 0; i < ARRAY_SIZE(vague); i++)
		VARY_TEXT(usual, says(vague[i]));
	VARY_TEXT(named, says("A_B"));
	VARY_TEXT(named, says("XA_B (A_B)"));
	VARY_TEXT("c; this began after A_B|x, or y|",
	    exam.clues[0].advice[0] = 'x', exam.changes[0].remedy[0] = 'y');
	VARY_TEXT("c; this began after A_B; C|undo the change of A_B and of "
	    "C, if that is the reason|", add_change("C", CHANGE_SIZE),
	    exam.changes[0].remedy[0] = 'y', says("C"));
	VARY_TEXT("c; this began after -c|undo the change of -c|probably "
	    "unrelated: A_B", add_change("-c", CHANGE_GPU), says("bad -c"));
	VARY_TEXT(print("%sprobably unrelated: GOGC", usual),
	    add_change("GOGC", CHANGE_OTHER));
	VARY_TEXT("c||probably unrelated: A_B",
	    exam.changes[0].topic = CHANGE_OTHER);
	VARY_TEXT("c; this began after Type|undo the change of Type, if that "
	    "is the reason|", exam.change_count = 0, exam.changes[0] =
	    (struct server_change){ 0 }, add_change("Type", CHANGE_OTHER));
	VARY_TEXT(print("%sprobably unrelated: C", usual),
	    add_change("C", CHANGE_GPU)->restorable = true);
	VARY_TEXT("c; this began after A_B; probably unrelated: C|undo the "
	    "change of A_B, if that is the reason|",
	    exam.changes[0].restorable = true,
	    add_change("C", CHANGE_GPU)->restorable = true);
	CHECK(true, diagnosis.blames_settings);
}

static void
raised_setting(void)
{
	scene_make();
	APPEND(add_clue("text", CLUE_STRONG)->summary, "it cannot load");
	APPEND(add_change("OLLAMA_NUM_PARALLEL", CHANGE_SIZE)->brief,
	    "OLLAMA_NUM_PARALLEL changed from 1 to 300");
}

static void
two_settings_and_an_error(void)
{
	raised_setting();
	add_change("OLLAMA_KV_CACHE_TYPE", CHANGE_SIZE);
	APPEND(exam.clues[0].quotation, "llama runner process has terminated: "
	    "llama_init_from_model: V cache requires flash_attn");
}

#define SINCE_BOTH "since OLLAMA_NUM_PARALLEL and OLLAMA_KV_CACHE_TYPE changed"

static const char *
summary(void)
{
	clue_conclude(&exam, &diagnosis);
	return diagnosis.summary;
}

static void
the_first_line_names_the_changed_setting(void)
{
	BASELINE_TEXT("it cannot load since OLLAMA_NUM_PARALLEL changed from 1 "
	    "to 300", raised_setting, summary);
	VARY_TEXT("it cannot load", exam.change_count = 0);
	VARY_TEXT("text", exam.change_count = 0,
	    exam.clues[0].summary[0] = '\0');
	VARY_TEXT("this began after OLLAMA_NUM_PARALLEL changed from 1 to 300",
	    exam.clue_count = 0);
	VARY_TEXT("it cannot load a model since OLLAMA_NUM_PARALLEL changed",
	    APPEND(exam.clues[0].summary, " a model"));
	VARY_TEXT("since OLLAMA_NUM_PARALLEL changed, it cannot load any of "
	    "its large models",
	    APPEND(exam.clues[0].summary, " any of its large models"));
	VARY_TEXT("it cannot load since OLLAMA_NUM_PARALLEL and -c changed",
	    add_change("-c", CHANGE_SIZE));
	VARY_TEXT("it cannot load since OLLAMA_NUM_PARALLEL and 2 more changed",
	    add_change("-c", CHANGE_SIZE), add_change("-b", CHANGE_SIZE));
	BASELINE_TEXT(SINCE_BOTH ": \"V cache requires flash_attn\"",
	    two_settings_and_an_error, summary);
	VARY_TEXT(SINCE_BOTH ": \"V cache requires flash_attn to be e...\"",
	    APPEND(exam.clues[0].quotation, " to be enabled: status 2"));
	VARY_TEXT(SINCE_BOTH ", it cannot load", exam.clues[0].advice[0] = 'x');
	BASELINE_TEXT("c; this began after A_B|undo the change of A_B, if that "
	    "is the reason|", changed_server, conclusion);
	VARY_TEXT("c; this began after A_B|undo the change of A_B, or x|",
	    exam.clues[0].advice[0] = 'x', exam.changes[0].restorable = true);
}

const struct suite_test diagnosis_tests[] = {
	{ "the first line names the changed setting",
	    the_first_line_names_the_changed_setting },
	{ "errors are recognized in each format",
	    errors_are_recognized_in_each_format },
	{ "the most specific error of a group is chosen",
	    the_most_specific_error_of_a_group_is_chosen },
	{ "an error must be near the end of the run",
	    an_error_must_be_near_the_end_of_the_run },
	{ "a running server has recent errors",
	    a_running_server_has_recent_errors },
	{ "the owner explains a failed setup",
	    the_owner_explains_a_failed_setup },
	{ "the state of the owner is a clue",
	    the_state_of_the_owner_is_a_clue },
	{ "an exit is described", an_exit_is_described },
	{ "a container may have been stopped",
	    a_container_may_have_been_stopped },
	{ "a response comes before the log", a_response_comes_before_the_log },
	{ "clues are ranked", clues_are_ranked },
	{ "changes are suspected by topic and name",
	    changes_are_suspected_by_topic_and_name },
	{ NULL, NULL },
};
