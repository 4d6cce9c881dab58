/*
 * Test applying, rejecting, confirming and rolling back configuration changes,
 * with real files and a model that holds the cluster settings.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "core/state/reload.h"
#include "tests/unit/collect/loop_await.h"
#include "tests/unit/suite.h"

static uv_loop_t loop;
static struct reload reload;
static struct config *config;
static struct cluster_state *state;
static char directory[64], file[96];
static unsigned int changed, settled, undone, told[EVENTS];
/* The last listen address that was prepared, and an address that must fail. */
static char prepared[128];
static const char *unusable;
static int64_t revision;

static void
emit(void *context, enum event_id id, const char *object, const char *text)
{
	(void)context;
	(void)object;
	(void)text;
	told[id]++;
}

static const struct event_sink sink = { .emit = emit };

static int
on_prepare(void *context, const struct config *next,
    char detail[RELOAD_DETAIL_BYTES])
{
	(void)context;
	if (unusable != NULL && strcmp(next->api.listen, unusable) == 0) {
		snprintf(detail, RELOAD_DETAIL_BYTES, "api.listen: %s: no",
		    unusable);
		return -EADDRNOTAVAIL;
	}
	snprintf(prepared, sizeof(prepared), "%s", next->api.listen);
	return 0;
}

static void
on_changed(void *context)
{
	(void)context;
	changed++;
}

static void
on_settled(void *context)
{
	(void)context;
	settled++;
}

static void
on_undone(void *context)
{
	(void)context;
	undone++;
}

static const struct cluster_state *
state_of(void *context)
{
	(void)context;
	return state;
}

static void
write_file(const char *text)
{
	FILE *stream = fopen(file, "w");

	CU_ASSERT_PTR_NOT_NULL_FATAL(stream);
	fputs(text, stream);
	fclose(stream);
}

static bool
is_kept(void)
{
	char path[128];

	snprintf(path, sizeof(path), "%s/" RELOAD_KEPT_NAME, directory);
	return access(path, F_OK) == 0;
}

static void
set(const char *name, const char *value)
{
	struct row_setting *row = calloc(1, sizeof(*row));

	CU_ASSERT_PTR_NOT_NULL_FATAL(row);
	snprintf(row->name, sizeof(row->name), "%s", name);
	snprintf(row->value, sizeof(row->value), "%s", value);
	snprintf(row->who, sizeof(row->who), "ann");
	row->revision = ++revision;
	CU_ASSERT_EQUAL(state_put(state, ROW_TABLE_SETTING, row), 0);
}

static void
unset(const char *name)
{
	struct row_setting row = { .revision = 0 };

	snprintf(row.name, sizeof(row.name), "%s", name);
	state_delete(state, ROW_TABLE_SETTING, &row);
}

/* Load the configuration as the core does, and reset the event counters. */
static void
start(void)
{
	struct reload_options options = { .loop = &loop, .path = file,
		.directory = directory, .sink = &sink, .state = state_of,
		.prepare = on_prepare, .changed = on_changed,
		.settled = on_settled, .undone = on_undone };
	struct config_errors errors = { 0 };
	struct reload_text text;

	changed = settled = undone = 0;
	memset(told, 0, sizeof(told));
	CU_ASSERT_EQUAL_FATAL(reload_load(file, directory, &text, &config,
	    &errors), 0);
	CU_ASSERT_EQUAL_FATAL(uv_loop_init(&loop), 0);
	options.config = config;
	reload_start(&reload, &options, &text);
}

static void
stop(void)
{
	reload_stop(&reload);
	uv_run(&loop, UV_RUN_DEFAULT);
	CU_ASSERT_EQUAL(uv_loop_close(&loop), 0);
	reload_free(&reload);
	config_free(config);
}

static void
restart(void)
{
	stop();
	start();
}

static void
begin(const char *text)
{
	strcpy(directory, "/tmp/drover-reload-XXXXXX");
	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(directory));
	snprintf(file, sizeof(file), "%s/drover.conf", directory);
	write_file(text);
	state = state_new();
	start();
}

static void
end(void)
{
	char path[128];

	stop();
	state_drop(state);
	snprintf(path, sizeof(path), "%s/" RELOAD_KEPT_NAME, directory);
	unlink(path);
	unlink(file);
	CU_ASSERT_EQUAL(rmdir(directory), 0);
}

static enum reload_end
run(int64_t confirm_ms)
{
	struct reload_report report = { 0 };
	enum reload_end came = reload_run(&reload, false, confirm_ms, "ann",
	    &report);

	reload_report_free(&report);
	return came;
}

#define SECOND	"collect:\n  interval: 1s\n"
#define MINUTE	"collect:\n  interval: 1m\n"
#define INTERVAL	(config->collect.interval_ms)

static void
live_parameters_applied(void)
{
	struct reload_report report = { 0 };

	begin(SECOND);
	CU_ASSERT_EQUAL(INTERVAL, 1000);
	write_file(MINUTE "node:\n  name: other\n");
	CU_ASSERT_EQUAL(reload_run(&reload, false, 0, "ann", &report),
	    RELOAD_DONE);
	CU_ASSERT_EQUAL(INTERVAL, 60000);
	CU_ASSERT_STRING_EQUAL(config->node.name, "");
	CU_ASSERT_EQUAL(report.count, 2);
	CU_ASSERT_EQUAL(report.for_restart, 1);
	CU_ASSERT_EQUAL(changed, 1);
	CU_ASSERT_EQUAL(settled, 1);
	CU_ASSERT_EQUAL(told[EVENT_CONFIG_RELOAD], 1);
	CU_ASSERT_FALSE(is_kept());
	reload_report_free(&report);
	end();
}

static void
invalid_key_file_is_refused(void)
{
	char text[256];

	/* The configuration is its own key file, and starts with a quote. */
	begin(SECOND);
	snprintf(text, sizeof(text), "'healing': {drill_key_file: %s}\n", file);
	write_file(text);
	CU_ASSERT_EQUAL(run(0), RELOAD_REFUSED);
	snprintf(text, sizeof(text), "healing: {drill_key_file: %s}\n", file);
	write_file(text);
	CU_ASSERT_EQUAL(run(0), RELOAD_DONE);
	end();
}

static void
a_preview_does_nothing(void)
{
	struct reload_report report = { 0 };

	begin(SECOND);
	write_file(MINUTE);
	CU_ASSERT_EQUAL(reload_run(&reload, true, 0, "ann", &report),
	    RELOAD_DONE);
	CU_ASSERT_EQUAL(report.count, 1);
	CU_ASSERT_STRING_EQUAL(report.changes[0].path, "collect.interval");
	CU_ASSERT_EQUAL(INTERVAL, 1000);
	CU_ASSERT_EQUAL(changed + settled, 0);
	CU_ASSERT_EQUAL(told[EVENT_CONFIG_RELOAD], 0);
	reload_report_free(&report);
	end();
}

static void
a_file_with_errors_changes_nothing(void)
{
	struct reload_report report = { 0 };

	begin(SECOND);
	write_file(MINUTE "log:\n  level: loud\n");
	CU_ASSERT_EQUAL(reload_run(&reload, false, 0, "ann", &report),
	    RELOAD_REFUSED);
	CU_ASSERT_EQUAL(report.errors.count, 1);
	CU_ASSERT_EQUAL(report.errors.errors[0].line, 4);
	CU_ASSERT_EQUAL(INTERVAL, 1000);
	CU_ASSERT_EQUAL(changed + settled, 0);
	CU_ASSERT_EQUAL(told[EVENT_CONFIG_REFUSED], 1);
	reload_report_free(&report);
	CU_ASSERT_EQUAL(unlink(file), 0);
	CU_ASSERT_EQUAL(run(0), RELOAD_REFUSED);
	CU_ASSERT_EQUAL(INTERVAL, 1000);
	end();
}

static void
a_change_that_is_confirmed_is_kept(void)
{
	begin(SECOND);
	write_file(MINUTE);
	CU_ASSERT_EQUAL(run(60000), RELOAD_WAITS);
	CU_ASSERT_EQUAL(INTERVAL, 60000);
	CU_ASSERT_TRUE(reload.confirm_by_ns > 0);
	CU_ASSERT_TRUE(is_kept());
	CU_ASSERT_EQUAL(settled, 0);
	CU_ASSERT_EQUAL(told[EVENT_CONFIG_PENDING], 1);
	CU_ASSERT_EQUAL(reload_confirm(&reload, "ann"), RELOAD_DONE);
	CU_ASSERT_EQUAL(told[EVENT_CONFIG_CONFIRMED], 1);
	CU_ASSERT_EQUAL(settled, 1);
	CU_ASSERT_FALSE(is_kept());
	CU_ASSERT_EQUAL(reload_confirm(&reload, "ann"), RELOAD_NOT_PENDING);
	restart();
	CU_ASSERT_EQUAL(INTERVAL, 60000);
	end();
}

static void
unconfirmed_change_rolled_back(void)
{
	begin(SECOND);
	write_file(MINUTE);
	CU_ASSERT_EQUAL(run(20), RELOAD_WAITS);
	CU_ASSERT_EQUAL(INTERVAL, 60000);
	AWAIT(&loop, undone == 1);
	CU_ASSERT_EQUAL(INTERVAL, 1000);
	CU_ASSERT_EQUAL(told[EVENT_CONFIG_UNCONFIRMED], 1);
	CU_ASSERT_EQUAL(reload.confirm_by_ns, 0);
	CU_ASSERT_EQUAL(settled, 0);
	CU_ASSERT_EQUAL(reload_confirm(&reload, "ann"), RELOAD_NOT_PENDING);
	/*
	 * The unconfirmed change must not return after any number of restarts.
	 */
	restart();
	CU_ASSERT_EQUAL(INTERVAL, 1000);
	CU_ASSERT_EQUAL(told[EVENT_CONFIG_UNCONFIRMED], 1);
	restart();
	CU_ASSERT_EQUAL(INTERVAL, 1000);
	/* It takes effect only after an explicit reload. */
	CU_ASSERT_EQUAL(run(0), RELOAD_DONE);
	CU_ASSERT_EQUAL(INTERVAL, 60000);
	restart();
	CU_ASSERT_EQUAL(INTERVAL, 60000);
	CU_ASSERT_EQUAL(told[EVENT_CONFIG_UNCONFIRMED], 0);
	end();
}

static void
operator_can_roll_back_immediately(void)
{
	struct reload_report report = { 0 };

	begin(SECOND);
	CU_ASSERT_EQUAL(reload_rollback(&reload, "ann", &report),
	    RELOAD_NOT_PENDING);
	write_file(MINUTE);
	CU_ASSERT_EQUAL(run(60000), RELOAD_WAITS);
	CU_ASSERT_EQUAL(reload_rollback(&reload, "ann", &report),
	    RELOAD_DONE);
	CU_ASSERT_EQUAL(report.count, 1);
	CU_ASSERT_EQUAL(INTERVAL, 1000);
	CU_ASSERT_FALSE(uv_is_active((uv_handle_t *)&reload.deadline));
	reload_report_free(&report);
	end();
}

static void
only_one_change_can_be_pending(void)
{
	begin(SECOND);
	write_file(MINUTE);
	CU_ASSERT_EQUAL(run(60000), RELOAD_WAITS);
	write_file("collect:\n  interval: 5s\n");
	CU_ASSERT_EQUAL(run(0), RELOAD_PENDING);
	CU_ASSERT_EQUAL(run(60000), RELOAD_PENDING);
	CU_ASSERT_EQUAL(INTERVAL, 60000);
	end();
}

/* The process is killed while the change awaits confirmation. */
static void
restart_discards_unconfirmed_change(void)
{
	begin(SECOND);
	write_file(MINUTE "api:\n  listen: \"127.0.0.1:9\"\n");
	CU_ASSERT_EQUAL(run(60000), RELOAD_WAITS);
	restart();
	CU_ASSERT_EQUAL(INTERVAL, 1000);
	CU_ASSERT_STRING_EQUAL(config->api.listen, "");
	CU_ASSERT_EQUAL(told[EVENT_CONFIG_UNCONFIRMED], 1);
	/* A file that has been edited since then is accepted. */
	write_file("collect:\n  interval: 5s\n");
	restart();
	CU_ASSERT_EQUAL(INTERVAL, 5000);
	CU_ASSERT_EQUAL(told[EVENT_CONFIG_UNCONFIRMED], 0);
	CU_ASSERT_EQUAL(told[EVENT_CONFIG_RELOAD], 1);
	CU_ASSERT_FALSE(is_kept());
	restart();
	CU_ASSERT_EQUAL(told[EVENT_CONFIG_RELOAD], 0);
	end();
}

static void
file_of_maximum_size_saved(void)
{
	char *text = malloc(CONFIG_FILE_BYTES_MAX + 1);

	CU_ASSERT_PTR_NOT_NULL_FATAL(text);
	memset(text, '#', CONFIG_FILE_BYTES_MAX);
	text[CONFIG_FILE_BYTES_MAX] = '\0';
	memcpy(text, SECOND, sizeof(SECOND) - 1);
	begin(text);
	free(text);
	write_file(MINUTE);
	CU_ASSERT_EQUAL(run(60000), RELOAD_WAITS);
	restart();
	CU_ASSERT_EQUAL(INTERVAL, 1000);
	CU_ASSERT_EQUAL(reload.taken.length, CONFIG_FILE_BYTES_MAX);
	end();
}

static void
state_directory_change_cannot_be_provisional(void)
{
	struct reload_report report = { 0 };

	begin(SECOND);
	write_file(MINUTE "node:\n  state_directory: /nonexistent\n");
	CU_ASSERT_EQUAL(reload_run(&reload, false, 60000, "ann", &report),
	    RELOAD_REFUSED);
	CU_ASSERT_EQUAL_FATAL(report.errors.count, 1);
	CU_ASSERT_PTR_NOT_NULL(strstr(report.errors.errors[0].text,
	    "node.state_directory"));
	CU_ASSERT_EQUAL(INTERVAL, 1000);
	CU_ASSERT_FALSE(is_kept());
	CU_ASSERT_EQUAL(told[EVENT_CONFIG_REFUSED], 1);
	reload_report_free(&report);
	CU_ASSERT_EQUAL(run(0), RELOAD_DONE);
	end();
}

/* Otherwise a restart would roll back a confirmed change. */
static void
change_stays_pending_if_confirming_fails(void)
{
	char path[128];

	begin(SECOND);
	write_file(MINUTE);
	CU_ASSERT_EQUAL(run(60000), RELOAD_WAITS);
	snprintf(path, sizeof(path), "%s/" RELOAD_KEPT_NAME, directory);
	CU_ASSERT_EQUAL_FATAL(unlink(path), 0);
	CU_ASSERT_EQUAL_FATAL(mkdir(path, 0700), 0);
	CU_ASSERT_EQUAL(reload_confirm(&reload, "ann"), RELOAD_FAILED);
	CU_ASSERT_TRUE(reload.confirm_by_ns > 0);
	CU_ASSERT_EQUAL(told[EVENT_CONFIG_CONFIRMED], 0);
	CU_ASSERT_EQUAL(rmdir(path), 0);
	CU_ASSERT_EQUAL(reload_confirm(&reload, "ann"), RELOAD_DONE);
	end();
}

static void
damaged_saved_configuration_reported(void)
{
	char path[128];
	FILE *stream;

	begin(SECOND);
	write_file(MINUTE);
	CU_ASSERT_EQUAL(run(60000), RELOAD_WAITS);
	snprintf(path, sizeof(path), "%s/" RELOAD_KEPT_NAME, directory);
	stream = fopen(path, "w");
	CU_ASSERT_PTR_NOT_NULL_FATAL(stream);
	fputs("# in force", stream);
	fclose(stream);
	restart();
	CU_ASSERT_EQUAL(INTERVAL, 60000);
	CU_ASSERT_EQUAL(told[EVENT_CONFIG_UNCONFIRMED], 1);
	CU_ASSERT_FALSE(is_kept());
	end();
}

/* A change is rejected if the previous configuration cannot be saved. */
static void
change_rejected_if_rollback_impossible(void)
{
	begin(SECOND);
	write_file(MINUTE);
	reload.options.directory = "/nonexistent";
	CU_ASSERT_EQUAL(run(60000), RELOAD_FAILED);
	CU_ASSERT_EQUAL(INTERVAL, 1000);
	CU_ASSERT_EQUAL(reload.confirm_by_ns, 0);
	reload.options.directory = directory;
	CU_ASSERT_EQUAL(run(60000), RELOAD_WAITS);
	end();
}

#define HERE	"api:\n  listen: \"127.0.0.1:1\"\n"
#define THERE	"api:\n  listen: \"127.0.0.1:2\"\n"

static void
unusable_configuration_changes_nothing(void)
{
	struct reload_report report = { 0 };

	begin(SECOND HERE);
	write_file(MINUTE THERE);
	unusable = "127.0.0.1:2";
	CU_ASSERT_EQUAL(reload_run(&reload, false, 0, "ann", &report),
	    RELOAD_REFUSED);
	CU_ASSERT_EQUAL_FATAL(report.errors.count, 1);
	CU_ASSERT_PTR_NOT_NULL(strstr(report.errors.errors[0].text,
	    "drover.conf: api.listen: 127.0.0.1:2: no"));
	CU_ASSERT_EQUAL(run(60000), RELOAD_REFUSED);
	CU_ASSERT_EQUAL(told[EVENT_CONFIG_REFUSED], 2);
	CU_ASSERT_EQUAL(INTERVAL, 1000);
	CU_ASSERT_STRING_EQUAL(config->api.listen, "127.0.0.1:1");
	CU_ASSERT_EQUAL(changed + settled, 0);
	CU_ASSERT_EQUAL(reload.confirm_by_ns, 0);
	CU_ASSERT_FALSE(is_kept());
	reload_report_free(&report);
	unusable = NULL;
	CU_ASSERT_EQUAL(run(0), RELOAD_DONE);
	CU_ASSERT_STRING_EQUAL(prepared, "127.0.0.1:2");
	end();
}

static void
refused_reload_keeps_earlier_rollback(void)
{
	begin(SECOND HERE);
	write_file(MINUTE THERE);
	CU_ASSERT_EQUAL(run(20), RELOAD_WAITS);
	AWAIT(&loop, undone == 1);
	unusable = "127.0.0.1:2";
	CU_ASSERT_EQUAL(run(60000), RELOAD_REFUSED);
	unusable = NULL;
	restart();
	CU_ASSERT_STRING_EQUAL(config->api.listen, "127.0.0.1:1");
	end();
}

/* Otherwise one unavailable address would block the whole rollback. */
static void
rollback_proceeds_despite_partial_failure(void)
{
	begin(SECOND HERE);
	write_file(MINUTE THERE);
	CU_ASSERT_EQUAL(run(20), RELOAD_WAITS);
	CU_ASSERT_STRING_EQUAL(prepared, "127.0.0.1:2");
	unusable = "127.0.0.1:1";
	AWAIT(&loop, undone == 1);
	CU_ASSERT_EQUAL(INTERVAL, 1000);
	CU_ASSERT_STRING_EQUAL(config->api.listen, "127.0.0.1:1");
	CU_ASSERT_EQUAL(told[EVENT_CONFIG_REFUSED], 1);
	CU_ASSERT_EQUAL(told[EVENT_CONFIG_UNCONFIRMED], 1);
	unusable = NULL;
	end();
}

/* The change is undone if its acceptance cannot be recorded on disk. */
static void
change_undone_if_it_cannot_be_recorded(void)
{
	char path[128];

	begin(SECOND HERE);
	snprintf(path, sizeof(path), "%s/" RELOAD_KEPT_NAME, directory);
	CU_ASSERT_EQUAL_FATAL(mkdir(path, 0700), 0);
	write_file(MINUTE THERE);
	CU_ASSERT_EQUAL(run(0), RELOAD_FAILED);
	CU_ASSERT_STRING_EQUAL(prepared, "127.0.0.1:1");
	CU_ASSERT_EQUAL(INTERVAL, 1000);
	CU_ASSERT_EQUAL(rmdir(path), 0);
	end();
}

static void
settings_override_file(void)
{
	begin(SECOND);
	set("checks.interval", "7s");
	reload_settings(&reload);
	CU_ASSERT_EQUAL(config->checks.interval_ms, 7000);
	CU_ASSERT_EQUAL(changed, 1);
	reload_settings(&reload);
	CU_ASSERT_EQUAL(changed, 1);
	/* The setting also survives a reload and a rollback of the file. */
	write_file(MINUTE "log:\n  level: debug\n");
	CU_ASSERT_EQUAL(run(20), RELOAD_WAITS);
	CU_ASSERT_EQUAL(config->checks.interval_ms, 7000);
	AWAIT(&loop, undone == 1);
	CU_ASSERT_EQUAL(config->checks.interval_ms, 7000);
	unset("checks.interval");
	reload_settings(&reload);
	CU_ASSERT_EQUAL(config->checks.interval_ms, 60000);
	end();
}

static void
invalid_setting_skipped_and_reported(void)
{
	begin(SECOND);
	set("checks.interval", "soon");
	set("cluster.voters", "5");
	reload_settings(&reload);
	CU_ASSERT_EQUAL(config->checks.interval_ms, 60000);
	CU_ASSERT_EQUAL(config->cluster.voters, 5);
	CU_ASSERT_EQUAL(told[EVENT_CONFIG_REFUSED], 1);
	end();
}

static void
setting_validated_before_storing(void)
{
	char detail[256];

	begin(SECOND);
	CU_ASSERT_EQUAL(reload_judge(&reload, "checks.interval", "5s",
	    detail, sizeof(detail)), CONFIG_FITS);
	CU_ASSERT_STRING_EQUAL(detail, "");
	CU_ASSERT_EQUAL(reload_judge(&reload, "checks.interval", "soon",
	    detail, sizeof(detail)), CONFIG_UNFIT);
	CU_ASSERT_PTR_NOT_NULL(strstr(detail, "allowed"));
	CU_ASSERT_EQUAL(reload_judge(&reload, "checks.intervall", "5s",
	    detail, sizeof(detail)), CONFIG_UNKNOWN);
	CU_ASSERT_PTR_NOT_NULL(strstr(detail, "interval"));
	CU_ASSERT_EQUAL(reload_judge(&reload, "node.name", "n9", detail,
	    sizeof(detail)), CONFIG_NOT_LIVE);
	/* A new value replaces the existing setting. */
	set("checks.interval", "5s");
	CU_ASSERT_EQUAL(reload_judge(&reload, "checks.interval", "6s",
	    detail, sizeof(detail)), CONFIG_FITS);
	end();
}

static const struct suite_test tests[] = {
	{ "live parameters are applied", live_parameters_applied },
	{ "a preview does nothing", a_preview_does_nothing },
	{ "a file with errors changes nothing",
	    a_file_with_errors_changes_nothing },
	{ "a change that is confirmed is kept",
	    a_change_that_is_confirmed_is_kept },
	{ "an unconfirmed change is rolled back",
	    unconfirmed_change_rolled_back },
	{ "an operator can roll back immediately",
	    operator_can_roll_back_immediately },
	{ "only one change can be pending", only_one_change_can_be_pending },
	{ "a restart discards an unconfirmed change",
	    restart_discards_unconfirmed_change },
	{ "a damaged saved configuration is reported",
	    damaged_saved_configuration_reported },
	{ "a file of the maximum size is saved", file_of_maximum_size_saved },
	{ "a state directory change cannot be provisional",
	    state_directory_change_cannot_be_provisional },
	{ "a change stays pending if confirming fails",
	    change_stays_pending_if_confirming_fails },
	{ "a change is rejected if rollback is impossible",
	    change_rejected_if_rollback_impossible },
	{ "an unusable configuration changes nothing",
	    unusable_configuration_changes_nothing },
	{ "a refused reload keeps an earlier rollback",
	    refused_reload_keeps_earlier_rollback },
	{ "a rollback proceeds despite partial failure",
	    rollback_proceeds_despite_partial_failure },
	{ "a change is undone if it cannot be recorded",
	    change_undone_if_it_cannot_be_recorded },
	{ "an invalid key file is refused", invalid_key_file_is_refused },
	{ "settings override the file", settings_override_file },
	{ "an invalid setting is skipped and reported",
	    invalid_setting_skipped_and_reported },
	{ "a setting is validated before it is stored",
	    setting_validated_before_storing },
};

SUITE_MAIN("core-reload", tests)
