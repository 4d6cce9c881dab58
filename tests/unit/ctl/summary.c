/* Check the summary that "droverctl status" prints on a terminal. */
#include "summary.h"

#include <locale.h>
#include <stdlib.h>
#include <string.h>

#include "answer.h"
#include "lib/str.h"
#include "lib/util.h"
#include "tests/unit/suite.h"
#include "text/fault_incident.h"

#define WIDTH	80

static void
add_row(json_t *response, const char *table, json_t *row)
{
	json_t *tables = json_object_get(response, "tables");

	if (json_object_get(tables, table) == NULL)
		json_object_set_new(tables, table, json_array());
	json_array_append_new(json_object_get(tables, table), row);
}

/* Each node has 20 models.  The last nodes are down, as one group. */
static json_t *
make_cluster(int nodes, int down)
{
	json_t *response = json_pack("{s:{}}", "tables");
	char name[16];

	for (int n = 1; n <= nodes; n++) {
		snprintf(name, sizeof(name), "n%d", n);
		add_row(response, "node", json_pack("{s:s, s:s}", "name", name,
		    "state", n > nodes - down ? "down" : "up"));
		add_row(response, "backend", json_pack("{s:s, s:s, s:s}",
		    "name", "ollama", "node", name, "state", "up"));
		for (int m = 0; m < 20; m++)
			add_row(response, "model", json_pack(
			    "{s:o, s:s, s:s, s:s}", "name", json_sprintf("m%d",
			    n == nodes && m == 19 ? 99 : m), "node", name,
			    "backend", "ollama", "state", "stored"));
		if (n <= nodes - down)
			continue;
		add_row(response, "fault", json_pack(
		    "{s:i, s:i, s:s, s:s, s:s, s:s, s:s}", "id", n, "group", 29,
		    "shared", "zone b", "class", "node.down", "target", name,
		    "state", "planned", "severity", "major"));
		add_row(response, "plan", json_pack("{s:i, s:i, s:s}",
		    "id", 100 + n, "fault", n, "state", "proposed"));
	}
	return response;
}

static char *
summarize(const json_t *response, bool whole)
{
	char *text = NULL;
	size_t length;
	FILE *stream = open_memstream(&text, &length);

	if (whole)
		show_status(stream, response);
	else
		summary_print_status(stream, response, WIDTH);
	fclose(stream);
	return text;
}

static void
forty_nodes_fit_on_a_screen(void)
{
	const char *first = "major     G29 12 node.down (zone b)\n";
	json_t *response = make_cluster(40, 12);
	char *text;
	int lines = 0;

	setlocale(LC_CTYPE, "C.UTF-8");
	add_row(response, "fault", json_pack("{s:i, s:s, s:s, s:o}", "id", 7,
	    "state", "open", "severity", "minor", "text",
	    json_sprintf("\033[2J%0200d", 0)));
	text = summarize(response, false);
	for (const char *at = text; *at != '\0'; at = strchr(at, '\n') + 1) {
		/* The replacement character takes three bytes. */
		CU_ASSERT(strcspn(at, "\n") <= WIDTH + 2);
		lines++;
	}
	CU_ASSERT(lines < 24);
	CU_ASSERT(strncmp(text, first, strlen(first)) == 0);
	CU_ASSERT_PTR_NULL(strchr(text, '\033'));
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "[12 plans: "
	    "droverctl approve G29]\n"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "backends  28 of 40 up; 12 on "));
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "m99: 0 up (0 loaded), 1 down\n"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "status --all"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "drover-mass-failure"));
	free(text);
	json_decref(response);
}

static void
failing_replica_is_not_up(void)
{
	json_t *response = make_cluster(3, 0);
	char *text;

	add_row(response, "fault", json_pack("{s:i, s:s, s:s, s:s, s:s, s:s}",
	    "id", 7, "state", "open", "severity", "major",
	    "class", "model.failing", "target", "n2/ollama", "device", "m5"));
	text = summarize(response, false);
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "m5: 2 up (0 loaded), 1 down\n"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "m0: 3 up (0 loaded)\n"));
	free(text);
	add_row(response, "fault", json_pack("{s:i, s:s, s:s, s:s, s:s}",
	    "id", 8, "state", "open", "severity", "major",
	    "class", "backend.badoutput", "target", "n1/ollama"));
	text = summarize(response, false);
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "m5: 1 up (0 loaded), 2 down\n"));
	free(text);
	json_decref(response);
}

static void
check_shown(const json_t *response, const char *expected)
{
	char *text = summarize(response, false);

	CU_ASSERT_PTR_NOT_NULL(strstr(text, expected));
	free(text);
}

static void
add_fault(json_t *response, const char *class, const char *state,
    const char *target, const char *device)
{
	add_row(response, "fault", json_pack("{si ss ss ss ss ss}", "id", 7,
	    "class", class, "state", state, "severity", "major",
	    "target", target, "device", device));
}

static void
hung_replica_is_not_up(void)
{
	json_t *response = make_cluster(3, 0);

	add_fault(response, "backend.stuck", "open", "n1/ollama", "");
	check_shown(response, "m0: 2 up (0 loaded), 1 down\n");
	/* The routes show that only one of the server's models hangs. */
	for (int m = 0; m <= 1; m++)
		add_row(response, "route", json_pack("{ss ss ss ss}",
		    "model", m == 0 ? "m0" : "m1", "backend", "ollama",
		    "node", "n1", "health", m == 0 ? "ok" : "hung"));
	check_shown(response, "m0: 3 up (0 loaded)\n");
	check_shown(response, "m1: 2 up (0 loaded), 1 down\n");
	json_decref(response);
}

static void
replicas_are_judged_by_the_verdict(void)
{
	json_t *response = make_cluster(3, 0);
	json_t *backends = json_object_get(json_object_get(response, "tables"),
	    "backend");

	add_fault(response, "model.damaged", "open", "n1/ollama", "m1");
	check_shown(response, "m1: 2 up (0 loaded), 1 down\n");
	add_fault(response, "model.failing", "silenced", "n1/ollama", "m2");
	check_shown(response, "m2: 2 up (0 loaded), 1 down\n");
	add_row(response, "offload", json_pack("{ss ss ss si}", "model", "m3",
	    "backend", "ollama", "node", "n1", "failures", 3));
	check_shown(response, "m3: 2 up (0 loaded), 1 down\n");
	json_object_set_new(json_array_get(backends, 1), "quarantined",
	    json_string("yes"));
	check_shown(response,
	    "m3: 1 up (0 loaded), 1 down, 1 out of service\n");
	json_decref(response);
}

static void
incident_takes_three_lines(void)
{
	json_t *response = make_cluster(1, 0);
	char *text;

	for (int id = 5; id <= 6; id++)
		add_row(response, "fault", json_pack("{s:i, s:i, s:s, s:s, "
		    "s:s, s:s, s:s, s:s, s:s}", "id", id, "incident", 5,
		    "class", id == 5 ? "backend.slow" : "cap.saturated",
		    "severity", id == 5 ? "minor" : "major", "state", "open",
		    "node", "n1", "target", "n1/a", "explanation",
		    "a CPU limit applies", "advice", "raise it"));
	add_row(response, "plan", json_pack("{s:i, s:i, s:s}", "id", 9,
	    "fault", 6, "state", "proposed"));
	text = summarize(response, false);
	CU_ASSERT(str_has_prefix(text,
	    "major     F5 a on n1 is slow; a on n1 is overloaded\n"
	    "          a CPU limit applies\n"
	    "          raise it [droverctl approve P9]\n\n"));
	free(text);
	json_decref(response);
}

static void
minor_faults_and_notable_notes_are_worded(void)
{
	json_t *response = make_cluster(1, 0);
	char *text;

	add_row(response, "fault", json_pack("{si ss ss ss ss ss}", "id", 5,
	    "class", "backend.slow", "severity", "minor", "state", "open",
	    "node", "n1", "target", "n1/a"));
	for (int i = 0; i < 2; i++)
		add_row(response, "server_note", json_pack("{ss ss}", "notable",
		    i ? "yes" : "no", "text", i ? "ignored\a" : "harmless"));
	text = summarize(response, false);
	CU_ASSERT(str_has_prefix(text, "minor     F5 a on n1 is slow"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "ignored"));
	CU_ASSERT_PTR_NULL(strstr(text, "harmless"));
	CU_ASSERT_PTR_NULL(strchr(text, '\a'));
	free(text);
	json_decref(response);
}

/* A summary ends with the changed setting, so it must never be cut. */
static void
long_parts_share_the_lines(void)
{
	struct incident_text text = { .title = "tiny on n1 fails" };
	struct incident_lines lines;

	for (int cause = 1; cause <= 24; cause++) {
		text.cause[0] = '\0';
		for (int i = 1; i <= cause; i++)
			str_add(text.cause, sizeof(text.cause), "%s",
			    i < cause ? "why " : "SETTING");
		str_clip(text.action, sizeof(text.action), "VERB");
		for (int action = 0; action < 50; action++) {
			char all[3 * WIDTH] = "";

			fault_incident_wrap(&text, 65, 15, &lines);
			for (int i = 0; i < lines.count; i++) {
				CU_ASSERT(strlen(lines.line[i]) <=
				    (i + 1 < lines.count ? 65 : 50));
				str_add(all, sizeof(all), "%s", lines.line[i]);
			}
			CU_ASSERT_PTR_NOT_NULL(strstr(all, "SETTING"));
			CU_ASSERT_PTR_NOT_NULL(strstr(all, "VERB"));
			str_add(text.action, sizeof(text.action), " how");
		}
	}
}

static void
healthy_single_node_keeps_its_tables(void)
{
	json_t *response = make_cluster(1, 0);
	char *summary = summarize(response, false);
	char *whole = summarize(response, true);

	CU_ASSERT_STRING_EQUAL(summary, whole);
	free(summary);
	free(whole);
	json_decref(response);
}

static void
missing_leader_is_reported_first(void)
{
	json_t *response = make_cluster(40, 1);
	char *text;

	add_row(response, "member", json_pack("{s:s, s:s}", "name", "n40",
	    "role", "leader"));
	text = summarize(response, false);
	CU_ASSERT(strncmp(text, "no leader ", 10) == 0);
	free(text);
	json_decref(response);
}

static void
unfinished_drains_are_not_called_drained(void)
{
	static const char *const drains[] = { "drained", "draining", "late",
	    "waiting", "waiting" };
	json_t *response = make_cluster(6, 0);
	json_t *nodes = json_object_get(json_object_get(response, "tables"),
	    "node");
	char *text;

	for (size_t i = 0; i < 5; i++) {
		json_object_set_new(json_array_get(nodes, i), "drain",
		    json_string(drains[i]));
		json_object_set_new(json_array_get(nodes, i), "state",
		    json_string(i < 3 ? "drain" : "up"));
	}
	text = summarize(response, false);
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "nodes     3 of 6 up\n"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text, " 1 drained: n1\n"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text, " 2 draining: n2, n3\n"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text, " 2 to be drained: n4, n5\n"));
	free(text);
	json_decref(response);
}

static void
long_path_keeps_its_end(void)
{
	static const struct {
		int		 width;
		const char	*more, *expected;
	} cases[] = {
		{ 30, "", "remove X from ..." },
		{ 31, "", "remove X from .../override.conf" },
		{ 48, "", "remove X from .../ollama.service.d/override.conf" },
		{ 34, " and restart", "remove X from ..." },
		{ 35, " and restart", "remove X from .../override.conf ..." },
	};
	struct incident_text text = {
		.title = "tiny on gpu-server-1 fails every request",
		.cause = "the model's process has exited since X changed" };
	struct incident_lines lines;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		str_fmt(text.action, sizeof(text.action), "remove X from "
		    "/etc/systemd/system/ollama.service.d/override.conf%s",
		    cases[i].more);
		fault_incident_wrap(&text, 48, 48 - cases[i].width, &lines);
		CU_ASSERT_EQUAL_FATAL(lines.count, 3);
		CU_ASSERT_STRING_EQUAL(lines.line[2], cases[i].expected);
		CU_ASSERT(lines.is_cut);
	}
}

static void
problems_are_printed_without_tables(void)
{
	for (int down = 0; down <= 2; down += 2) {
		json_t *response = make_cluster(5, down);
		char *text = NULL;
		size_t length;
		FILE *stream = open_memstream(&text, &length);

		summary_print_problems(stream, response, WIDTH);
		fclose(stream);
		CU_ASSERT(down == 0 ? length == 0 :
		    strstr(text, "2 node.down") != NULL);
		CU_ASSERT_PTR_NULL(strstr(text, "n1"));
		free(text);
		json_decref(response);
	}
}

static void
divided_group_is_marked(void)
{
	json_t *response = make_cluster(9, 5), *fault;
	json_t *tables = json_object_get(response, "tables");
	char *text;
	size_t i;

	json_array_foreach(json_object_get(tables, "fault"), i, fault)
		json_object_set_new(fault, "incident",
		    json_integer(i < 2 ? 5 : 7));
	text = summarize(response, false);
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "part of G29: 2 node.down"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "part of G29: 3 node.down"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text,
	    "[all parts: droverctl approve G29]"));
	free(text);
	json_decref(response);
}

static const struct suite_test tests[] = {
	{ "minor faults and notable notes are worded",
	    minor_faults_and_notable_notes_are_worded },
	{ "a divided group is marked", divided_group_is_marked },
	{ "problems are printed without tables",
	    problems_are_printed_without_tables },
	{ "a long path keeps its end", long_path_keeps_its_end },
	{ "unfinished drains are not called drained",
	    unfinished_drains_are_not_called_drained },
	{ "a failing replica is not up", failing_replica_is_not_up },
	{ "a hung replica is not up", hung_replica_is_not_up },
	{ "replicas are judged by the verdict",
	    replicas_are_judged_by_the_verdict },
	{ "an incident takes three lines", incident_takes_three_lines },
	{ "long parts share the lines", long_parts_share_the_lines },
	{ "forty nodes fit on a screen", forty_nodes_fit_on_a_screen },
	{ "a healthy single node keeps its tables",
	    healthy_single_node_keeps_its_tables },
	{ "a missing leader is reported first",
	    missing_leader_is_reported_first },
};

SUITE_MAIN("ctl-summary", tests)
