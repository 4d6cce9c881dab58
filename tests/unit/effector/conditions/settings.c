/* The settings and the secrets in the definition of a server. */
#include "tests/unit/effector/conditions/scene.h"

#include "effector/settings/server_secrets.h"
#include "effector/settings/server_state.h"
#include "effector/unprivileged/environment_file.h"

#define PARALLEL	"OLLAMA_NUM_PARALLEL"
#define START(words)	"ExecStart={ argv[]=" words " ; ignore_errors=no }\n"

static json_t *state;

/* List the items of a set, with "#" for a value that is hidden. */
static const char *
list_set(json_t *set)
{
	char *text = print("%s", "");
	const char *key;
	json_t *item;

	json_object_foreach(set, key, item) {
		str_add(text, 1024, "%s%s=%s", text[0] != '\0' ? " " : "", key,
		    json_get_flag(item, "hidden") ? "#" :
		    json_get_text(item, "value"));
		if (json_get_string(item, "place") != NULL)
			str_add(text, 1024, "@%s,%d", json_get_text(item,
			    "place"), (int)json_get_integer(item,
			    "changed_ms"));
	}
	return text;
}

static const char *
definition(void)
{
	return list_set(json_object_get(state, STATE_DEFINITION));
}

static const char *
quotas(void)
{
	return list_set(json_object_get(state, STATE_QUOTAS));
}

static void
empty_state(void)
{
	scene_make();
	state = keep(json_object());
}

static const char *
of_command(const char *command)
{
	empty_state();
	server_definition_parse_command(state, command);
	return definition();
}

static const char *
of_unit(const char *text, const char *files)
{
	empty_state();
	server_definition_parse_unit(state, print("%s\nLoadState=loaded\n",
	    text), parse(files));
	return definition();
}

static void
a_command_is_split_like_a_shell_would(void)
{
	CHECK_TEXT("", of_command(" \t"));
	CHECK_TEXT("p:the program=/a b o:--ctx-size=1",
	    of_command("'/a b'\t-c \"1\""));
	CHECK_TEXT("/a b", json_get_text(state, "executable"));
	CHECK_TEXT("p:the program=/a b", of_command("/a\\ b"));
	CHECK_TEXT("p:the program=/ab", of_command("\"/a\\b\""));
	CHECK_TEXT("p:the program=#", of_command("'/a\\b'"));
	CHECK(true, json_object_get(state, "executable") == NULL);
	CHECK_TEXT("p:the program=#", of_command("/a\\"));
	CHECK_TEXT("p:the program=#", of_command("\"/a'b'\""));
	CHECK_TEXT("v:HOME=/h v:A=# p:the program=a",
	    of_command("/bin/env HOME=/h A=b a"));
	CHECK_TEXT("v:HOME=/h", of_command("env HOME=/h"));
	CHECK_TEXT("p:the program=venv o:=#", of_command("venv HOME=/h"));
}

static void
options_and_variables_are_named_only_if_that_is_safe(void)
{
	static const struct { const char *words, *set; } cases[] = {
		{ "--ctx-size=2 -np 3", "o:--ctx-size=2 o:--parallel=3" },
		{ "-c -np 3", "o:--ctx-size= o:--parallel=3" },
		{ "-c -1", "o:--ctx-size=-1" }, { "-c x", "o:--ctx-size=#" },
		{ "-c 1234567890123456", "o:--ctx-size=1234567890123456" },
		{ "-c 12345678901234567", "o:--ctx-size=#" },
		{ "--api-key -np", "o:--api-key=#" },
		{ "--prompt -np", "o:--prompt=#" }, { "-abcde", "o:-abcde=#" },
		{ "-abcdef", "o:=#" }, { "--Abc", "o:=#" }, { "-a1", "o:=#" },
	};
	static const char variables[] = "PWD=/\0a_b=1\0Ab=1\0C\0HOME=/h";

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		CHECK_TEXT(print("p:the program=a %s", cases[i].set),
		    of_command(print("a %s", cases[i].words)));
	CHECK_TEXT("p:the program=/p v:a_b=# v:=# v:HOME=/h o:--ctx-size=1",
	    list_set(keep(server_definition_parse_process(
	    &(struct process_words){ "/p", variables, "p\0-c\0" "1",
	    sizeof(variables), 7 }))));
}

static void
limits_are_written_as_in_a_unit_file(void)
{
	static const struct { const char *text, *set; } cases[] = {
		{ "MemoryMax=0", "u:MemoryMax=0" },
		{ "MemoryMax=1025", "u:MemoryMax=1025" },
		{ "MemoryMax=2097152", "u:MemoryMax=2M" },
		{ "MemoryMax=1125899906842624", "u:MemoryMax=1024T" },
		{ "MemoryMaxX=1\nMemoryMax=infinity", "u:MemoryMax=infinity" },
		{ "MemoryMax=", "" }, { "TasksMax=2048", "u:TasksMax=2048" },
		{ "AllowedCPUs=0-3", "u:AllowedCPUs=0-3" },
		{ "CPUQuotaPerSecUSec=1min 4.5s", "u:CPUQuota=6450%" },
		{ "CPUQuotaPerSecUSec=20ms 500us", "u:CPUQuota=2.05%" },
		{ "CPUQuotaPerSecUSec=infinity", "u:CPUQuota=infinity" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		CHECK_TEXT("", of_unit(cases[i].text, "{}"));
		CHECK_TEXT(cases[i].set, quotas());
	}
	CHECK_TEXT("u:LimitAS=1K:2K",
	    of_unit("LimitASSoft=1024\nLimitAS=2048", "{}"));
	CHECK_TEXT("u:LimitAS=2K",
	    of_unit("LimitAS=2048\nLimitASSoft=2048", "{}"));
	CHECK_TEXT("u:User=a u:DeviceAllow=#",
	    of_unit("User=a\nGroup=\nDeviceAllow=b", "{}"));
	CHECK_TEXT("", of_unit("LoadState=masked\nUser=a", "{}"));
}

static const char *
user_set_by(const char *text)
{
	return of_unit("User=a", print("{'unit': [{'path': '/u', "
	    "'changed_ms': 5, 'directory_ms': 6, 'text': '%s'}]}", text));
}

static void
each_setting_has_the_place_that_sets_it(void)
{
	static const char *const other[] = { "#User=a", "x\\n ;User=a",
		"DynamicUser=a", "_User=a", "Users=a" };

	CHECK_TEXT("u:User=a@/u,5", user_set_by("User=a"));
	CHECK(6, json_get_integer(state, "edited_ms"));
	CHECK_TEXT("u:User=a@/u,5", user_set_by("#User=b\\n User=a"));
	for (size_t i = 0; i < ARRAY_SIZE(other); i++)
		CHECK_TEXT("u:User=a", user_set_by(other[i]));
	CHECK_TEXT("v:HOME=/b@/e,7 v:ARGS=#@/e,7 p:the program=a@/u,5 "
	    "o:--ctx-size=1@ARGS in /e,7 o:--parallel=2@/u,5",
	    of_unit("Environment=HOME=/a GONE=1 X\nUnsetEnvironment=GONE\n"
	    "TasksMax=3\nEnvironmentFiles=/e (ignore_errors=no)\n"
	    START("a $ARGS $GONE -np 2"), "{'unit': [{'path': '/u', "
	    "'changed_ms': 5, 'text': 'HOME= ExecStart= TasksMax='}], "
	    "'environment': [{'path': '/e', 'changed_ms': 7, "
	    "'text': 'HOME=/b\\nARGS=-c 1'}]}"));
	CHECK_TEXT("u:TasksMax=3@/u,5", quotas());
	CHECK(7, json_get_integer(state, "edited_ms"));
	CHECK(true, json_get_flag(state, "environment_files"));
	CHECK_TEXT("v:A=# p:the program=/a b",
	    of_unit("Environment=\"A=/a b\"\n" START("${A}"), "{}"));
	CHECK(false, json_get_flag(state, "environment_files"));
	CHECK(true, json_equal(keep(server_definition_list_files(
	    "DropInPaths=/b /c\nFragmentPath=/a\nEnvironmentFiles=/x\n"
	    "EnvironmentFiles=/d e (ignore_errors=no)")),
	    parse("{'unit': ['/a', '/b', '/c'], 'environment': ['/d e']}")));
}

static void
a_container_has_options_and_quotas(void)
{
	empty_state();
	server_definition_parse_container(state, parse("{'Path': 'a', "
	    "'Args': ['-c', '1'], 'Image': 'sha256:0123456789abcdef', "
	    "'Created': '1970-01-01T00:00:02Z', "
	    "'Config': {'Env': [1, 'HOME=/h'], 'User': 'u', 'Image': ''}, "
	    "'HostConfig': {'NanoCpus': 1500000000, 'Memory': 2048, "
	    "'PidsLimit': 1024, 'CpuQuota': 0, 'Devices': [], 'Binds': ['b'], "
	    "'PortBindings': {'a': 1}}}"));
	CHECK_TEXT("v:HOME=/h p:the program=a o:--ctx-size=1 p:the image "
	    "ID=0123456789ab c:--volume=# c:--publish=# c:--user=u",
	    definition());
	CHECK_TEXT("c:--cpus=1.5 c:--memory=2K c:--pids-limit=1024", quotas());
	CHECK(2000, json_get_integer(state, "edited_ms"));
}

static void
environment_files_follow_the_rules_of_systemd(void)
{
	static const struct { const char *text, *assignments; } cases[] = {
		{ "#A=1\n;B=2\n C \t= 3 4 \r\nD\nE=", "C=3 4|E=" },
		{ "A='1\\' \"2\\\"\\x\\\n\"3'", "A=1\\2\"\\x3'" },
		{ "A=1\\\n2\\ \nB=3 \\", "A=12 |B=3 " },
		{ "A=\"1\\", "A=1" }, { "1A=1\nA-B=2\n_1=3\n==4", "_1=3" },
		{ "A=1\nB=\xff\nC=3", "" },
	};

	scene_make();
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
		CHECK_TEXT(cases[i].assignments, join(keep(
		    environment_file_parse(print("%s", cases[i].text)))));
}

static bool
is_secret(const char *value)
{
	char *text = print("%s", value);

	secret_remove(text, 256, &exam.secrets, "#");
	return strcmp(text, "#") == 0;
}

static bool
unit_hides(const char *properties, const char *file, const char *value)
{
	struct buf files = { .text = print("A=1%c%s", '\0', file),
		.length = strlen(file) + 5 };

	scene_make();
	server_secrets_parse_unit(&exam.secrets, properties, &files);
	return is_secret(value);
}

static void
secrets_are_found_in_each_part_of_a_definition(void)
{
	CHECK(false, unit_hides("", "", "zebra123"));
	CHECK(true, unit_hides("Environment=B=1 API_KEY=zebra123", "",
	    "zebra123"));
	CHECK(true, unit_hides("A=1\nEnvironment=\"API_KEY=zeb\\\"ra 123\" B=1"
	    "\n", "", "zeb\"ra 123"));
	CHECK(true, unit_hides("", "API_KEY='zebra123'", "zebra123"));
	CHECK(true, unit_hides("", "B=1\n# API_KEY=zebra123\nC=1", "zebra123"));
	CHECK(true, unit_hides("", "export API_KEY=zebra123", "zebra123"));
	CHECK(false, unit_hides("", "# API_KEY=/zebra123", "/zebra123"));
	CHECK(false, unit_hides("", "# API_KEY zebra123", "zebra123"));
	CHECK(false, unit_hides("", "# HOME=zebra123", "zebra123"));
	CHECK(true, unit_hides(START("a") START("a --api-key zebra123"), "",
	    "zebra123"));
	CHECK(true, unit_hides(START("a ${A} --api-key ${HOME} b"),
	    "HOMES=x\nHOME=zebra123", "zebra123"));
	CHECK(true, unit_hides(START("a --api-key $HOME"),
	    "HOLE=x\nHOME=zebra123", "zebra123"));
	scene_make();
	server_secrets_parse_container(&exam.secrets, parse("{'Args': [1, "
	    "'--api-key', 'zebra123'], 'Config': {'Env': [1, "
	    "'API_KEY=okapi456']}}"));
	CHECK(true, is_secret("zebra123") && is_secret("okapi456"));
}

const struct suite_test settings_tests[] = {
	{ "a command is split like a shell would",
	    a_command_is_split_like_a_shell_would },
	{ "options and variables are named only if that is safe",
	    options_and_variables_are_named_only_if_that_is_safe },
	{ "limits are written as in a unit file",
	    limits_are_written_as_in_a_unit_file },
	{ "each setting has the place that sets it",
	    each_setting_has_the_place_that_sets_it },
	{ "a container has options and quotas",
	    a_container_has_options_and_quotas },
	{ "environment files follow the rules of systemd",
	    environment_files_follow_the_rules_of_systemd },
	{ "secrets are found in each part of a definition",
	    secrets_are_found_in_each_part_of_a_definition },
	{ NULL, NULL },
};
