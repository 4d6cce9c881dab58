/* Test the commands that control a unit, its drop-ins, and tuned values. */
#include "effector/server/unit.h"
#include "effector/tuned.h"
#include "tests/unit/effector/host/host.h"

#define UNITS		".config/systemd/user/"
#define DROP_INS	UNITS "a@b.service.d/"
#define TUNING_HEADER	"# Written by drover; see drover-tuning(7).\n" \
	"[Service]\n"
#define RELOAD		"systemctl --user daemon-reload\n"

static struct owner owner;

static void
begin(void)
{
	host_reset();
	host_remove(".config");
	owner = (struct owner){ .kind = DROVER_REPAIR_UNIT, .name = "a@b",
		.of_user = true, .user = geteuid() };
}

static void
tuned_values_become_drop_ins(void)
{
	static const struct {
		const char	*kv, *variables;
		bool		 adds_flash;
	} cases[] = {
		{ "f16", "", false },
		{ "q8_0", "", true },
		{ "q8_0", "OLLAMA_FLASH_ATTENTION=1", true },
		{ "q8_0", "OLLAMA_FLASH_ATTENTION=0", false },
		{ "q8_0", "OLLAMA_FLASH_ATTENTION=False", false },
	};
	static const struct knob_values none;
	struct knob_values values = { .of = { [KNOB_SLOTS] = "4",
		[KNOB_THREADS] = "2" } };

	begin();
	CU_ASSERT_TRUE(unit_set_values(&owner, &none, &none, "",
	    UNIT_OPTIONAL));
	EXPECT_TEXT(host.commands, "");
	CU_ASSERT_TRUE(unit_set_values(&owner, &none, &values, "",
	    UNIT_OPTIONAL));
	EXPECT_TEXT(host.commands, host_format("write /run/user/%u/systemd/"
	    "user/a@b.service.d/zz-drover-trial.conf\n" TUNING_HEADER
	    "Environment=OLLAMA_NUM_PARALLEL=4\n" RELOAD, geteuid()));
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		str_clip(values.of[KNOB_KV], KNOB_VALUE_BYTES, cases[i].kv);
		CU_ASSERT_TRUE(unit_set_values(&owner, &values, &none,
		    cases[i].variables, UNIT_OPTIONAL));
		EXPECT_TEXT(host_read(DROP_INS "zz-drover-kept.conf"),
		    host_format(TUNING_HEADER "Environment=OLLAMA_NUM_PARALLEL"
		    "=4\nEnvironment=OLLAMA_KV_CACHE_TYPE=%s\n%s", cases[i].kv,
		    cases[i].adds_flash ?
		    "Environment=OLLAMA_FLASH_ATTENTION=1\n" : ""));
	}
	for (size_t i = 0; i < 3; i++) {
		host.failing = (const char *[]){ "kept", "trial", "reload" }[i];
		CU_ASSERT_FALSE(unit_set_values(&owner, &values, &values, "",
		    UNIT_OPTIONAL));
	}
	host.failing = NULL;
	host.commands[0] = '\0';
	CU_ASSERT_TRUE(unit_set_values(&owner, &none, &none, "",
	    UNIT_OPTIONAL));
	EXPECT_TEXT(host.commands, "remove zz-drover-kept.conf\n" RELOAD);

	begin();
	owner.of_user = false;
	CU_ASSERT_TRUE(unit_set_values(&owner, &values, &values, "",
	    UNIT_OPTIONAL));
	CU_ASSERT_TRUE(str_has_prefix(host.commands,
	    "write /etc/systemd/system/a@b.service.d/zz-drover-kept.conf\n"));
	CU_ASSERT_PTR_NOT_NULL(strstr(host.commands,
	    "write /run/systemd/system/a@b.service.d/zz-drover-trial.conf\n"));
}

static void
only_listed_settings_are_restored(void)
{
	static const struct {
		const char	*key, *value;
		bool		 allowed;
	} cases[] = {
		{ "v:GOMAXPROCS", "2", true },
		{ "v:GOMAXPROCS", NULL, true },
		{ "v:GOMAXPROCS", "2\nUser=root", false },
		{ "u:MemoryMax", "2G", true },
		{ "u:MemoryMax", NULL, false },
		{ "u:User", "root", false },
		{ "v:LD_PRELOAD", "/a", false },
		{ "v:UNLISTED", "1", false },
	};
	struct restored_setting setting;

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		begin();
		setting = (struct restored_setting){
			settings_lookup(cases[i].key), cases[i].value };
		CU_ASSERT_EQUAL(unit_restore(&owner, &setting, 1, false, true),
		    cases[i].allowed);
		CU_ASSERT_EQUAL(unit_is_restored(&owner), cases[i].allowed);
		CU_ASSERT_EQUAL(host.commands[0] != '\0', cases[i].allowed);
		EXPECT_TEXT(host_read(DROP_INS "zz-drover-restore.env"),
		    "(missing)");
	}
	strcpy(owner.name, "a\\x2db");
	CU_ASSERT_FALSE(unit_restore(&owner, NULL, 0, false, true));
}

#define CHECK_UNIT	"drover-restore-a_b.service"
#define BASE		"%E/systemd/user/a@b.service.d/zz-drover-restore"

static void
restore_writes_drop_in_last(void)
{
	static const char *const steps[] = { "restore.env", "restore.sh",
		("write " CHECK_UNIT), "write zz-drover-restore.conf", "reload",
		"start" };
	const struct restored_setting list[] = {
		{ settings_lookup("v:GOMAXPROCS"), "2" },
		{ settings_lookup("u:CPUQuota"), "infinity" },
		{ settings_lookup("u:TasksMax"), "infinity" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
		begin();
		host.failing = steps[i];
		CU_ASSERT_FALSE(unit_restore(&owner, list, 3, true, true));
		CU_ASSERT_EQUAL(unit_is_restored(&owner), i >= 4);
	}
	begin();
	CU_ASSERT_TRUE(unit_restore(&owner, list, 3, true, true));
	EXPECT_TEXT(host.commands, "write zz-drover-restore.env\n"
	    "write zz-drover-restore.sh\nwrite " CHECK_UNIT "\n"
	    "write zz-drover-restore.conf\n" RELOAD
	    "systemctl --user start --quiet -- " CHECK_UNIT "\n");
	EXPECT_TEXT(strstr(host_read(DROP_INS "zz-drover-restore.conf"),
	    "[Unit]"), "[Unit]\nWants=" CHECK_UNIT "\nAfter=" CHECK_UNIT "\n"
	    "[Service]\nEnvironment=GOMAXPROCS=2\nCPUQuota=\n"
	    "TasksMax=infinity\nEnvironmentFile=-" BASE ".env\n");
	EXPECT_TEXT(host_read(DROP_INS "zz-drover-restore.env"),
	    "GOMAXPROCS=2\n");
	CU_ASSERT_PTR_NOT_NULL(strstr(host_read(DROP_INS
	    "zz-drover-restore.sh"), "scope=--user\nunit=a@b\ncheck=" CHECK_UNIT
	    "\nnames='GOMAXPROCS|CPUQuota|TasksMax'\nbase="));
	EXPECT_TEXT(strstr(host_read(UNITS CHECK_UNIT), "ExecStart"),
	    "ExecStart=/bin/sh " BASE ".sh\n");

	host_write(DROP_INS "zz-drover-restore.sum", "1");
	host.commands[0] = '\0';
	CU_ASSERT_TRUE(unit_restore(&owner, NULL, 0, true, true));
	EXPECT_TEXT(host.commands, "remove zz-drover-restore.conf\n"
	    "remove zz-drover-restore.sum\nremove zz-drover-restore.env\n"
	    "remove zz-drover-restore.sh\nremove " CHECK_UNIT "\n" RELOAD);
}

static void
variable_must_come_from_unit(void)
{
	static const struct {
		const char	*start, *stop, *unit, *process;
		bool		 controls;
	} cases[] = {
		{ "no", "no", "", "INVOCATION_ID=1 AB=2", true },
		{ "no", "no", "B=1 A=2", "A=2 INVOCATION_ID=1", true },
		{ "no", "no", "A=20", "A=2 INVOCATION_ID=1", false },
		{ "no", "no", "", "INVOCATION_ID=1 A=2", false },
		{ "no", "no", "", "INVOCATION_ID=2", false },
		{ "no", "no", "", "B=1", false },
		{ "yes", "no", "", "INVOCATION_ID=1", false },
		{ "no", "yes", "", "INVOCATION_ID=1", false },
	};

	begin();
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		host.properties = host_format("Environment=%s\nInvocationID=1\n"
		    "RefuseManualStart=%s\nRefuseManualStop=%s\n",
		    cases[i].unit, cases[i].start, cases[i].stop);
		host_put_proc(7, "environ", cases[i].process);
		CU_ASSERT_EQUAL(unit_controls_variable(&owner, 7, "A"),
		    cases[i].controls);
	}
}

static void
unit_is_described_and_restarted(void)
{
	static const struct {
		const char	*properties, *text;
	} cases[] = {
		{ "ActiveState=active\n", "" },
		{ "ActiveState=activating\nExecMainStatus=1\n",
		    "a@b is being started by systemd" },
		{ "ActiveState=inactive\nExecMainStatus=15\n",
		    "a@b was stopped on purpose, "
		    "or was not started at boot" },
		{ "ActiveState=failed\n", "a@b has failed" },
		{ "ActiveState=failed\nExecMainCode=1\nExecMainStatus=2\n",
		    "a@b has failed (exit status 2)" },
		{ "ActiveState=failed\nExecMainCode=2\nExecMainStatus=9\n"
		    "NRestarts=1\nExecMainExitTimestampMonotonic=1\n"
		    "InactiveExitTimestampMonotonic=2\n",
		    "a@b has reached systemd's start limit "
		    "(killed by signal 9)" },
	};
	char text[OWNER_PROBLEM_BYTES];
	struct unit_status status;

	begin();
	owner.of_user = false;
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		host.properties = cases[i].properties;
		CU_ASSERT_TRUE(unit_read(&status, &owner));
		unit_describe(&status, &owner, text);
		EXPECT_TEXT(text, cases[i].text);
	}
	/* A frozen server will never finish starting. */
	host.properties = host_format("ActiveState=activating\nMainPID=%d\n",
	    host_spawn_shell());
	CU_ASSERT(unit_read(&status, &owner) &&
	    status.state == DROVER_OWNER_STATE_RUNNING);

	CU_ASSERT_EQUAL(unit_restart(&owner), STEP_CODE_DONE);
	EXPECT_TEXT(host.commands, "systemctl --system reset-failed -- a@b\n"
	    "systemctl --system restart -- a@b\n");
	host.failing = "restart";
	CU_ASSERT_EQUAL(unit_restart(&owner), STEP_CODE_UNKNOWN);
	EXPECT_TEXT(host.report, "systemctl restart a@b exited with status 1");
}

static void
kept_values_belong_to_command(void)
{
	static const struct knob_setting two = { KNOB_SLOTS, "2" },
	    four = { KNOB_SLOTS, "4" }, threads = { KNOB_THREADS, "4" };
	struct tuned tuned = { .runs.of[KNOB_SLOTS] = "8" };
	struct knob_values values = { 0 };

	host_reset();
	host_backend.command = "llama-server --api-key swordfish";
	host_backend.kind = CONFIG_BACKEND_LLAMA_SERVER;
	host_backend.tune = "slots";
	tuned_keep(&tuned, &four);
	tuned_keep(&tuned, &two);
	tuned_keep(&tuned, &threads);
	tuned_keep(&tuned, &four);
	CU_ASSERT_EQUAL(tuned_write(&tuned, host_scratch, &host_backend), 0);
	CU_ASSERT_PTR_NULL(strstr(host_read("one"), "swordfish"));
	EXPECT_TEXT(strstr(host_read("one"), "kept"),
	    "kept slots=2\nkept threads=4\nkept slots=4\nruns slots=8\n");
	tuned_read(&tuned, host_scratch, &host_backend);
	tuned_values(&tuned, &host_backend, &values);
	EXPECT_TEXT(values.of[KNOB_SLOTS], "4");
	EXPECT_TEXT(values.of[KNOB_THREADS], "");
	tuned_forget(&tuned, &four);
	tuned_values(&tuned, &host_backend, &values);
	EXPECT_TEXT(values.of[KNOB_SLOTS], "2");
	CU_ASSERT_EQUAL(tuned.count, 2);

	host_backend.command = "llama-server";
	tuned_read(&tuned, host_scratch, &host_backend);
	CU_ASSERT_EQUAL(tuned.count, 0);
	EXPECT_TEXT(tuned.runs.of[KNOB_SLOTS], "8");
	host_remove("one");
	tuned_read(&tuned, host_scratch, &host_backend);
	EXPECT_TEXT(tuned.runs.of[KNOB_SLOTS], "");
}

const struct suite_test units_tests[] = {
	{ "tuned values become drop-ins", tuned_values_become_drop_ins },
	{ "only listed settings are restored",
	    only_listed_settings_are_restored },
	{ "a restore writes the drop-in last", restore_writes_drop_in_last },
	{ "a variable must come from the unit", variable_must_come_from_unit },
	{ "a unit is described and restarted",
	    unit_is_described_and_restarted },
	{ "kept values belong to their command",
	    kept_values_belong_to_command },
	{ NULL, NULL }
};
