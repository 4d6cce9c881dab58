/*
 * Check how cluster-wide settings override a node's configuration file, and
 * that invalid settings are skipped.
 */
#include <errno.h>
#include <stdlib.h>

#include "config/schema.h"
#include "lib/util.h"
#include "tests/unit/suite.h"
#include "tests/unit/config/text_of.h"

#define SETTINGS_MAX	8
#define HEALING		"fault_tolerance.self_healing.healing_interval"
#define MONITORING	"fault_tolerance.self_healing.monitoring_interval"
#define SENSITIVITY	"detection.anomaly_sensitivity"
#define WINDOW		"fault_tolerance.predictive_detection.window_size"

/* Apply the settings, and check that the errors are exactly these lines. */
static int
override(struct config *config, struct config_setting *settings,
    size_t count, const char *lines)
{
	struct config_errors errors = { 0 };
	char *all = NULL;
	size_t size, i;
	FILE *stream = open_memstream(&all, &size);
	int error = config_override(config, settings, count, &errors);

	for (i = 0; i < errors.count; i++)
		fprintf(stream, "%s\n", errors.errors[i].text);
	fclose(stream);
	if (strcmp(all, lines) != 0)
		fprintf(stderr, "\nexpected:\n%s\ngot:\n%s\n", lines, all);
	CU_ASSERT_STRING_EQUAL(all, lines);
	config_errors_free(&errors);
	free(all);
	return error;
}

static void
setting_overrides_file(void)
{
	struct config *config = load("backend: {probe_timeout: 2s}\n");
	struct config_setting settings[] = {
		{ .path = "backend.probe_timeout", .value = "500ms",
		    .who = "a" },
		{ .path = SENSITIVITY, .value = "high", .who = "b" },
		{ .path = "fault_tolerance.enabled", .value = "no",
		    .who = "c" },
	};

	CU_ASSERT_PTR_NOT_NULL_FATAL(config);
	CU_ASSERT_EQUAL(override(config, settings, 3, ""), 0);
	CU_ASSERT_EQUAL(config->backend.probe_timeout_ms, 500);
	CU_ASSERT_EQUAL(config->detection.anomaly_sensitivity,
	    CONFIG_SENSITIVITY_HIGH);
	CU_ASSERT_FALSE(config->fault_tolerance.enabled);
	CU_ASSERT_EQUAL(settings[0].fit, CONFIG_FITS);
	config_free(config);
}

static void
empty_settings_list_changes_nothing(void)
{
	struct config *config = load("collect: {interval: 2s}\n");

	CU_ASSERT_EQUAL(override(config, NULL, 0, ""), 0);
	CU_ASSERT_EQUAL(config->collect.interval_ms, 2000);
	config_free(config);
}

/* Check that one setting is rejected with this reason and error line. */
static void
refused(const char *path, const char *value, enum config_fit fit,
    const char *line)
{
	struct config *config = load("collect: {interval: 2s}\n");
	struct config *before = load("collect: {interval: 2s}\n");
	struct config_setting setting = { .path = path, .value = value,
		.who = "alice" };

	CU_ASSERT_EQUAL(override(config, &setting, 1, line), -EINVAL);
	CU_ASSERT_EQUAL(setting.fit, fit);
	CU_ASSERT_EQUAL(config_difference(before, config, NULL, NULL), 0);
	config_free(config);
	config_free(before);
}

static void
unknown_settings_get_suggestion(void)
{
	refused("collect.intervall", "1s", CONFIG_UNKNOWN,
	    "setting collect.intervall = 1s (by alice): unknown key "
	    "\"intervall\" in collect; did you mean \"interval\"?\n");
	refused("colect.interval", "1s", CONFIG_UNKNOWN,
	    "setting colect.interval = 1s (by alice): unknown key "
	    "\"colect\"; did you mean \"collect\"?\n");
	refused("fault_tolerance.self_heling.enabled", "yes", CONFIG_UNKNOWN,
	    "setting fault_tolerance.self_heling.enabled = yes (by alice): "
	    "unknown key \"self_heling\" in fault_tolerance; did you mean "
	    "\"self_healing\"?\n");
	refused("collect", "1s", CONFIG_UNKNOWN,
	    "setting collect = 1s (by alice): collect is a section; "
	    "name one of its parameters instead\n");
	refused("collect.interval.x", "1s", CONFIG_UNKNOWN,
	    "setting collect.interval.x = 1s (by alice): unknown key "
	    "\"interval.x\" in collect; did you mean \"interval\"?\n");
	refused("fault_tolerance.predictive_detection.promote.gpu.mem", "true",
	    CONFIG_UNKNOWN, "setting fault_tolerance.predictive_detection."
	    "promote.gpu.mem = true (by alice): unknown key \"gpu.mem\" in "
	    "fault_tolerance.predictive_detection.promote; did you mean "
	    "\"gpu_mem\"?\n");
	refused("log.", "1s", CONFIG_UNKNOWN,
	    "setting log. = 1s (by alice): unknown key \"\" in log; allowed: "
	    "level, target\n");
}

static void
startup_parameters_cannot_be_set(void)
{
	static const char *const paths[] = { "node.name", "log.target",
		"backend.discover" };
	char line[256];
	size_t i;

	for (i = 0; i < sizeof(paths) / sizeof(paths[0]); i++) {
		snprintf(line, sizeof(line), "setting %s = x (by alice): this "
		    "parameter is read only at startup; set it in the "
		    "configuration file of each node\n",
		    paths[i]);
		refused(paths[i], "x", CONFIG_NOT_LIVE, line);
	}
}

/*
 * These parameters can be reloaded but not set cluster-wide.  They either
 * differ on every node or belong to the router, which reads only the file.
 */
static void
node_local_parameters_cannot_be_set(void)
{
	static const char *const paths[] = { "api.listen",
		"api.certificate", "api.key", "router.bandwidth",
		"transfers.bandwidth", "backends", "backends[0].slots",
		"backends.url", "policies[0].stage", "notify[0].delay" };
	char line[256];
	size_t i;

	for (i = 0; i < sizeof(paths) / sizeof(paths[0]); i++) {
		snprintf(line, sizeof(line), "setting %s = /x (by alice): this "
		    "parameter is specific to a node; set it in the "
		    "configuration file of each node\n",
		    paths[i]);
		refused(paths[i], "/x", CONFIG_NOT_LIVE, line);
	}
}

/* Otherwise an admin of the cluster could run programs on every node. */
static void
programs_cannot_be_set(void)
{
	static const char *const paths[] = { "healing.hooks", "healing.notify",
		"checks.directory", "rpc.command", "rpc.user",
		"collect.nvml_library", "backends.command", "backends.unit",
		"backends[0].command", "backends[0].unit", "backends[0].user",
		"backends[0].container", "notify[0].command" };
	struct config *config = load("backends: [{name: a, url: 'http://h'}]\n"
	    "notify: [{name: a, command: /bin/true}]\n");

	for (size_t i = 0; i < sizeof(paths) / sizeof(paths[0]); i++) {
		struct config_setting setting = { .path = paths[i],
			.value = "/x", .who = "alice" };
		struct config_errors errors = { 0 };

		(void)config_override(config, &setting, 1, &errors);
		CU_ASSERT_EQUAL(errors.count, 1);
		config_errors_free(&errors);
	}
	config_free(config);
}

static void
invalid_values_report_allowed_range(void)
{
	refused("checks.interval", "3y", CONFIG_UNFIT,
	    "setting checks.interval = 3y (by alice): \"3y\" has an unknown "
	    "unit; allowed: a duration from 1s to 1d\n");
	refused(SENSITIVITY, "loud\nand more", CONFIG_UNFIT,
	    "setting " SENSITIVITY " = loud?and more (by alice): "
	    "\"loud\\x0aand more\" is not a valid choice; allowed: one of "
	    "low, normal, high\n");
}

static void
error_omits_unknown_author(void)
{
	struct config *config = load("");
	struct config_setting setting = { .path = SENSITIVITY, .value = "x",
		.who = "" };

	CU_ASSERT_EQUAL(override(config, &setting, 1, "setting " SENSITIVITY
	    " = x: \"x\" is not a valid choice; allowed: one of low, normal, "
	    "high\n"), -EINVAL);
	config_free(config);
}

static void
constraints_span_settings_and_file(void)
{
	struct config *config = load("fault_tolerance:\n"
	    "    self_healing: {monitoring_interval: 20s}\n");
	struct config_setting settings[] = {
		{ .path = HEALING, .value = "50s", .who = "alice" },
		{ .path = "backend.probe_timeout", .value = "5s",
		    .who = "bob" },
	};

	CU_ASSERT_PTR_NOT_NULL_FATAL(config);
	CU_ASSERT_EQUAL(override(config, settings, 2, "setting " HEALING
	    " = 50s (by alice): " HEALING ": 50s is less than 3 times "
	    MONITORING ", which is 20s; allowed: at least 1m, because the "
	    "outcome must be known before the next repair\n"), -EINVAL);
	CU_ASSERT_EQUAL(settings[0].fit, CONFIG_UNFIT);
	CU_ASSERT_EQUAL(settings[1].fit, CONFIG_FITS);
	CU_ASSERT_EQUAL(config->fault_tolerance.self_healing.
	    healing_interval_ms, 0);
	CU_ASSERT_EQUAL(config->backend.probe_timeout_ms, 5000);
	config_free(config);
}

static void
compatible_settings_apply_in_any_order(void)
{
	static const char *const paths[] = { HEALING, WINDOW,
		"fault_tolerance.config_adaptation.interval" };
	static const char *const values[] = { "2m", "6m", "20m" };
	struct config_setting settings[3];
	struct config *config;
	size_t first, i;

	for (first = 0; first < 3; first++) {
		for (i = 0; i < 3; i++)
			settings[i] = (struct config_setting){
			    .path = paths[(first + i) % 3],
			    .value = values[(first + i) % 3], .who = "a" };
		config = load("");
		CU_ASSERT_EQUAL(override(config, settings, 3, ""), 0);
		CU_ASSERT_EQUAL(config->fault_tolerance.self_healing.
		    healing_interval_ms, 120000);
		config_free(config);
	}
}

#define EXCLUDED(who, path, value)					\
	"setting recovery." path " = " value " (by " who "): "		\
	"recovery.maximum_backoff: 40s is less than "			\
	"recovery.initial_backoff, which is 50s; allowed: at least "	\
	"50s, because the delay grows from the initial value to the maximum\n"

static void
later_of_two_conflicting_settings_skipped(void)
{
	struct config_setting settings[] = {
		{ .path = "recovery.initial_backoff", .value = "50s",
		    .who = "a" },
		{ .path = "recovery.maximum_backoff", .value = "40s",
		    .who = "b" },
	};
	struct config_setting reversed[] = { settings[1], settings[0] };
	struct config *config = load("");

	CU_ASSERT_EQUAL(override(config, settings, 2,
	    EXCLUDED("b", "maximum_backoff", "40s")), -EINVAL);
	CU_ASSERT_EQUAL(settings[0].fit, CONFIG_FITS);
	CU_ASSERT_EQUAL(settings[1].fit, CONFIG_UNFIT);
	CU_ASSERT_EQUAL(config->recovery.initial_backoff_ms, 50000);
	config_free(config);
	config = load("");
	CU_ASSERT_EQUAL(override(config, reversed, 2,
	    EXCLUDED("a", "initial_backoff", "50s")), -EINVAL);
	CU_ASSERT_EQUAL(reversed[0].fit, CONFIG_FITS);
	CU_ASSERT_EQUAL(config->recovery.maximum_backoff_ms, 40000);
	config_free(config);
}

static void
dependents_of_skipped_setting_skipped(void)
{
	struct config *config = load("fault_tolerance:\n"
	    "    self_healing: {healing_interval: 90s,\n"
	    "        monitoring_interval: 30s}\n"
	    "    predictive_detection: {window_size: 5m}\n");
	struct config_setting settings[] = {
		{ .path = HEALING, .value = "50s", .who = "b" },
		{ .path = MONITORING, .value = "18s", .who = "a" },
	};

	CU_ASSERT_PTR_NOT_NULL_FATAL(config);
	CU_ASSERT_EQUAL(override(config, settings, 2, "setting " MONITORING
	    " = 18s (by a): " HEALING ": 50s is less than 3 times "
	    MONITORING ", which is 18s; allowed: at least 54s, because the "
	    "outcome must be known before the next repair\n"
	    "setting " HEALING " = 50s (by b): " HEALING ": 50s is less "
	    "than 3 times " MONITORING ", which is 30s; allowed: at least "
	    "1m30s, because the outcome must be known before the next "
	    "repair\n"), -EINVAL);
	CU_ASSERT_EQUAL(config->fault_tolerance.self_healing.
	    healing_interval_ms, 90000);
	config_free(config);
}

static void
last_setting_of_path_wins(void)
{
	struct config *config = load("fault_tolerance:\n"
	    "    self_healing: {healing_interval: 1m}\n");
	struct config_setting settings[] = {
		{ .path = MONITORING, .value = "18s", .who = "a" },
		{ .path = MONITORING, .value = "25s", .who = "b" },
	};

	CU_ASSERT_EQUAL(override(config, settings, 2, "setting " MONITORING
	    " = 25s (by b): " HEALING ": 1m is less than 3 times "
	    MONITORING ", which is 25s; allowed: at least 1m15s, because "
	    "the outcome must be known before the next repair\n"), -EINVAL);
	CU_ASSERT_EQUAL(config->fault_tolerance.self_healing.
	    monitoring_interval_ms, 18000);
	config_free(config);
}

static void
normal_form_shows_each_setting_author(void)
{
	struct config *config = load("log: {level: debug}\n"), *again;
	struct config_setting settings[] = {
		{ .path = "checks.interval", .value = "1s", .who = "alice" },
		{ .path = SENSITIVITY, .value = "low", .who = "a\nb\x80" },
		{ .path = "backend.probe_interval", .value = "5s",
		    .who = "" },
	};
	char *text;

	CU_ASSERT_EQUAL(override(config, settings, 3, ""), 0);
	text = normal_form(config);
	CU_ASSERT_PTR_NOT_NULL(strstr(text,
	    "    interval: 1s  # cluster setting by alice\n"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text,
	    "    anomaly_sensitivity: low  # cluster setting by a?b?\n"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text,
	    "    probe_interval: 5s  # cluster setting\n"));
	again = load(text);
	CU_ASSERT_PTR_NOT_NULL_FATAL(again);
	CU_ASSERT_EQUAL(config_difference(config, again, NULL, NULL), 0);
	config_free(again);
	config_free(config);
	free(text);
}

static void
author_marks_follow_live_parameters(void)
{
	struct config *config = load("node: {name: a}\n");
	struct config *other = load("node: {name: b}\n");
	struct config_setting setting = { .path = "backend.probe_timeout",
		.value = "5s", .who = "alice" };
	char *text;

	CU_ASSERT_EQUAL(override(other, &setting, 1, ""), 0);
	config_swap_live(config, other);
	text = normal_form(config);
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "by alice"));
	CU_ASSERT_PTR_NOT_NULL(strstr(text, "name: a\n"));
	free(text);
	config_swap_live(config, other);
	text = normal_form(config);
	CU_ASSERT_PTR_NULL(strstr(text, "by alice"));
	free(text);
	config_free(config);
	config_free(other);
}

/* Every cluster-wide parameter must accept its own default value. */
static void
every_shared_parameter_can_be_set(void)
{
	struct config *config, *defaults = load("");
	struct config_setting setting = { .who = "a" };
	char path[128];
	size_t i, set = 0;

	for (i = 0; i < CONFIG_PARAMETERS; i++) {
		if (!config_parameters[i].shared)
			continue;
		snprintf(path, sizeof(path), "%s.%s",
		    config_parameters[i].section, config_parameters[i].name);
		setting.path = path;
		setting.value = config_parameters[i].value;
		config = load("");
		CU_ASSERT_EQUAL(override(config, &setting, 1, ""), 0);
		CU_ASSERT_EQUAL(config_difference(defaults, config, NULL, NULL),
		    0);
		config_free(config);
		set++;
	}
	CU_ASSERT(set >= 40);
	config_free(defaults);
}

/* Older nodes do not know the unit, so the value is replicated in hours. */
static void
setting_accepts_weeks(void)
{
	struct config *config = load("scrub: {interval: 1d}\n");
	struct config_setting setting = { .path = "scrub.interval",
		.value = "1w", .who = "a" };
	char text[32] = "";

	CU_ASSERT_EQUAL(override(config, &setting, 1, ""), 0);
	CU_ASSERT_EQUAL(config->scrub.interval_ms, WEEK_MS);
	CU_ASSERT_TRUE(config_normal(setting.path, "1w", text, sizeof(text)));
	CU_ASSERT_STRING_EQUAL(text, "168h");
	config_free(config);
}

static void
parameters_of_other_processes_cannot_be_set(void)
{
	static const char *const paths[] = { "router.queue_time", "log.level",
		"collect.interval", "circuit_breaker.failure_threshold" };
	char line[256];

	for (size_t i = 0; i < ARRAY_SIZE(paths); i++) {
		snprintf(line, sizeof(line), "setting %s = 2 (by alice): this "
		    "parameter is specific to a node; set it in the "
		    "configuration file of each node\n", paths[i]);
		refused(paths[i], "2", CONFIG_NOT_LIVE, line);
	}
}

static const struct suite_test tests[] = {
	{ "the parameters of other processes cannot be set",
	    parameters_of_other_processes_cannot_be_set },
	{ "a setting overrides the file", setting_overrides_file },
	{ "a setting accepts weeks", setting_accepts_weeks },
	{ "an empty settings list changes nothing",
	    empty_settings_list_changes_nothing },
	{ "unknown settings get a suggestion",
	    unknown_settings_get_suggestion },
	{ "startup parameters cannot be set",
	    startup_parameters_cannot_be_set },
	{ "node-local parameters cannot be set",
	    node_local_parameters_cannot_be_set },
	{ "invalid values report the allowed range",
	    invalid_values_report_allowed_range },
	{ "an error omits an unknown author", error_omits_unknown_author },
	{ "constraints span settings and the file",
	    constraints_span_settings_and_file },
	{ "compatible settings apply in any order",
	    compatible_settings_apply_in_any_order },
	{ "the later of two conflicting settings is skipped",
	    later_of_two_conflicting_settings_skipped },
	{ "dependents of a skipped setting are skipped",
	    dependents_of_skipped_setting_skipped },
	{ "programs cannot be set", programs_cannot_be_set },
	{ "the last setting of a path wins", last_setting_of_path_wins },
	{ "the normal form shows each setting's author",
	    normal_form_shows_each_setting_author },
	{ "author marks follow live parameters",
	    author_marks_follow_live_parameters },
	{ "every shared parameter can be set",
	    every_shared_parameter_can_be_set },
};

SUITE_MAIN("config override", tests)
