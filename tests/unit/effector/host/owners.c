/* Test how the owner of a server is found, remembered and forgotten. */
#include "tests/unit/effector/host/host.h"

#define HALF		"0123456789abcdef0123456789abcdef"
#define OLLAMA_URL	"http://127.0.0.1:11434"

static char directory[PLACE_BYTES];

static void
set_main_process(pid_t pid)
{
	host.properties = host_format("ActiveState=active\nMainPID=%d\n", pid);
}

static pid_t
start_unit(void)
{
	pid_t server;

	host_reset();
	CU_ASSERT_EQUAL(owner_open_directory(host_scratch, directory), 0);
	owner_record_remove(directory, "one");
	server = host_spawn_as(1, "ollama serve");
	host_join_unit(server);
	set_main_process(server);
	host.occupant = (struct occupant){ .holder = server, .server = server,
		.port = 1, .user = geteuid() };
	return server;
}

/* Return the name of the owner, or the problem. */
static const char *
find_owner(void)
{
	struct owner_search search;
	bool found = owner_find(&search, host_scratch, &host_backend);

	return host_format("%s", found ? search.owner.name : search.problem);
}

static void
unit_must_run_only_server(void)
{
	enum relative { SERVER, WRAPPER, STRANGER };
	static const struct {
		enum relative	 parent;
		const char	*command;
		bool		 accepted;
	} cases[] = {
		{ SERVER, "ollama runner", true },
		{ SERVER, "llama-server", true },
		{ SERVER, "nvidia-smi", true },
		{ SERVER, "ollama serve", false },
		{ WRAPPER, "sleep 1", true },
		{ WRAPPER, "llama-server", false },
		{ STRANGER, "ollama runner", true },
		{ STRANGER, "sshd", false },
		/* This process is exiting. */
		{ STRANGER, "", true },
	};
	pid_t server = start_unit(), wrapper = host_spawn_shell();
	pid_t other = host_spawn_as(1, "other");
	const pid_t parents[] = { server, wrapper, 1 };

	EXPECT_TEXT(find_owner(), "s.service");
	host_join_unit(wrapper);
	host_join_unit(other);
	host_put_stat(wrapper, 'S', 1, 0);
	host_put_stat(server, 'S', wrapper, 0);
	set_main_process(wrapper);
	for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
		host_put_stat(other, 'S', parents[cases[i].parent], 0);
		host_put_proc(other, "cmdline", cases[i].command);
		EXPECT_TEXT(find_owner(), cases[i].accepted ? "s.service" :
		    host_format("s.service also runs other (pid %d)", other));
	}

	/* The main process must be a wrapper that has started the server. */
	host_put_proc(other, "cmdline", "cron");
	set_main_process(other);
	for (int i = 0; i < 2; i++) {
		EXPECT_TEXT(find_owner(), host_format("s.service also runs "
		    "other (pid %d)", other));
		host_put_stat(wrapper, 'S', other, 0);
	}
}

static void
doubtful_owner_is_refused(void)
{
	pid_t server = start_unit();

	host.occupant.server = 0;
	host.served_path = "/v1/models";
	host.response = "{'data':[]}";
	EXPECT_TEXT(find_owner(),
	    "s.service is not known to run a model server");
	host.response = "{'object':'list','data':[]}";
	EXPECT_TEXT(find_owner(), "s.service");
	host.occupant.forwards = true;
	EXPECT_TEXT(find_owner(), "");
	host.occupant.server = server;
	host.occupant.user++;
	EXPECT_TEXT(find_owner(), "");
	host.occupant.user--;
	set_main_process(0);
	EXPECT_TEXT(find_owner(), "s.service has no main process");
	host.properties = "";
	EXPECT_TEXT(find_owner(), "cannot query systemd for s.service");
	set_main_process(server);
	host_backend.command = "ollama serve";
	EXPECT_TEXT(find_owner(), "");
	host_backend.command = "";
	host_put_proc(server, "cgroup", "0::/system.slice/s.service\n");
	EXPECT_TEXT(find_owner(), geteuid() == 0 ? "s.service" :
	    "only root can restart s.service");
	/* A restart of droverd's own unit would stop droverd. */
	host_join_unit(server);
	host_join_unit(getpid());
	EXPECT_TEXT(find_owner(), "");
	host_backend.unit = "named.service";
	EXPECT_TEXT(find_owner(), "named.service");
}

static const char *
inspect(const struct config *config, const char *name, const char *member)
{
	json_t *response = owner_inspect(config, host_scratch, name,
	    OLLAMA_URL);
	char *text = json_dumps(json_object_get(response, member),
	    JSON_ENCODE_ANY);
	const char *result = host_format("%s", text != NULL ? text : "");

	free(text);
	json_decref(response);
	return result;
}

static void
stopped_unit_is_remembered(void)
{
	pid_t server = start_unit(), other;
	const struct occupant listening = host.occupant;
	struct owner_record record;

	EXPECT_TEXT(inspect(&host_config, "one", "owner"),
	    host_format("\"s.service of user %u\"", geteuid()));
	EXPECT_TEXT(inspect(&host_config, "one", "pid"),
	    host_format("%d", server));
	host.occupant = (struct occupant){ 0 };
	host.properties = "ActiveState=inactive\nUnitFileState=enabled\n";
	EXPECT_TEXT(find_owner(), "s.service");
	EXPECT_TEXT(inspect(&host_config, "one", "retired"), "false");
	host.properties = "ActiveState=inactive\nUnitFileState=disabled\n";
	EXPECT_TEXT(inspect(&host_config, "one", "retired"), "true");
	host_backend.url = "http://127.0.0.1:2";
	EXPECT_TEXT(find_owner(), "");
	host_backend.url = HOST_URL;

	/* Another program has the port, which a failing unit still claims. */
	other = host_spawn_as(1, "other");
	host.occupant = (struct occupant){ .holder = other, .port = 1 };
	EXPECT_TEXT(find_owner(), "");
	host.properties = "ActiveState=failed\n";
	EXPECT_TEXT(find_owner(), "s.service");
	host.occupant.server = other;
	EXPECT_TEXT(find_owner(), "");

	host.occupant = (struct occupant){ 0 };
	host.properties = "LoadState=not-found\n";
	EXPECT_TEXT(inspect(&host_config, "one", "unowned"), "\"\"");
	CU_ASSERT_FALSE(owner_record_read(&record, directory, "one"));

	/* A unit that gains another purpose is forgotten. */
	host.occupant = listening;
	set_main_process(server);
	(void)inspect(&host_config, "one", "owner");
	CU_ASSERT_TRUE(owner_record_read(&record, directory, "one"));
	host_join_unit(other);
	EXPECT_TEXT(inspect(&host_config, "one", "unowned"),
	    host_format("\"s.service also runs other (pid %d)\"", other));
	CU_ASSERT_FALSE(owner_record_read(&record, directory, "one"));
}

#define UNVERIFIED	"s.service is not known to run a model server"

static void
start_unknown_program(void)
{
	pid_t holder = host_spawn_as(1, "other");

	host_put_proc(host.occupant.holder, "cgroup", "0::/\n");
	host_join_unit(holder);
	set_main_process(holder);
	host.occupant.holder = holder;
	host.occupant.server = 0;
	host.served_path = "/health";
}

static void
unknown_program_must_list_models(void)
{
	(void)start_unit();
	start_unknown_program();
	host.response = "{'models':[]}";
	EXPECT_TEXT(inspect(&host_config, "one", "unowned"),
	    "\"" UNVERIFIED "\"");
	EXPECT_TEXT(host_read("owners/one.json"), "(missing)");
	host.served_path = "/v1/models";
	EXPECT_TEXT(find_owner(), UNVERIFIED);
	host.served_path = "/api/tags";
	EXPECT_TEXT(find_owner(), "s.service");

	/* The evidence lasts as long as the process. */
	host.served_path = "/health";
	EXPECT_TEXT(find_owner(), "s.service");
	start_unknown_program();
	EXPECT_TEXT(find_owner(), UNVERIFIED);

	/* A recorded unit needs no evidence for its next process. */
	host.served_path = "/api/tags";
	(void)inspect(&host_config, "one", "owner");
	start_unknown_program();
	EXPECT_TEXT(find_owner(), "s.service");
}

#define OWNER(name)	"'owner':{'kind':%d,'name':'" name "'}"
#define PROCESS(path)	"'process':{'p:the program':{'value':'" path "'}}"

/* Store the records of a stopped owner as version 0.13.0 does. */
static void
write_old_records(enum drover_repair kind, const char *history)
{
	json_t *object = host_json(history);
	char *text = json_dumps(object, 0);

	host_write("owners/one.json", host_format("{\"url\": \"" HOST_URL
	    "\", \"discovered\": false, \"variables\": \"\", \"kind\": %d, "
	    "\"name\": \"s.service\", \"of_user\": false, \"user\": 0, "
	    "\"socket\": \"\", \"podman\": false, \"tunable\": false, "
	    "\"memory_limit\": 0}", kind));
	host_write("working/one.json", text);
	free(text);
	json_decref(object);
}

static void
set_command(const char *command)
{
	host.properties = host_format("LoadState=loaded\nActiveState=failed\n"
	    "ExecStart={ argv[]=%s ; ignore_errors=no }\n", command);
}

static void
old_record_needs_evidence(void)
{
	const enum drover_repair unit = DROVER_REPAIR_UNIT;

	(void)start_unit();
	host.occupant = (struct occupant){ 0 };
	set_command("/bin/python3 -m http.server -d /srv/llama-server");
	write_old_records(unit, host_format("{'working':{" OWNER("t.service")
	    "},'seen':[{" OWNER("t.service") "," PROCESS("/bin/ollama") "},{"
	    OWNER("s.service") "," PROCESS("/bin/python3") "}]}", unit, unit,
	    unit));
	EXPECT_TEXT(find_owner(), UNVERIFIED);
	set_command("/usr/local/bin/ollama serve");
	EXPECT_TEXT(find_owner(), "s.service");
	set_command("/srv/wrapper");
	EXPECT_TEXT(find_owner(), "s.service");
	write_old_records(unit, host_format("{'working':{" OWNER("s.service")
	    "}}", unit));
	EXPECT_TEXT(find_owner(), "s.service");
	write_old_records(unit, host_format("{'seen':[{" OWNER("s.service") ","
	    PROCESS("/bin/llama-server") "}]}", unit));
	EXPECT_TEXT(find_owner(), "s.service");

	write_old_records(DROVER_REPAIR_CONTAINER, "{}");
	host.container = "{'State':{'Status':'exited'},'Path':'/bin/wiki'}";
	EXPECT_TEXT(find_owner(), UNVERIFIED);
	host.container = "{'State':{'Status':'exited'},'Path':'/bin/ollama'}";
	EXPECT_TEXT(find_owner(), "s.service");
	host_remove("working/one.json");
}

#define PUBLISHED(port)							\
	"'HostConfig':{'PortBindings':{'9/tcp':[{'HostPort':'" #port "'}]}}"

static void
container_is_remembered_by_name(void)
{
	pid_t server = start_unit();

	host_put_proc(server, "cgroup", "0::/docker/" HALF HALF "\n");
	host.engine_is_down = true;
	EXPECT_TEXT(find_owner(), "no response");
	host.container = host_format("{'Name':'/llm','State':{'Pid':%d,"
	    "'Status':'running'}}", server);
	EXPECT_TEXT(inspect(&host_config, "one", "owner"), "\"llm\"");
	EXPECT_TEXT(inspect(&host_config, "one", "retired"), "false");
	host.container = NULL;
	EXPECT_TEXT(find_owner(), "llm");

	host.occupant = (struct occupant){ 0 };
	EXPECT_TEXT(inspect(&host_config, "one", "problem"), "\"no response\"");
	host.container = "{'State':{'Status':'exited'}," PUBLISHED(2) "}";
	EXPECT_TEXT(find_owner(), "llm listens on another port");
	host.container = "{'State':{'Status':'exited'}," PUBLISHED(1) "}";
	EXPECT_TEXT(inspect(&host_config, "one", "retired"), "true");
	host.occupant = (struct occupant){ .holder = server, .port = 1,
		.forwards = true };
	EXPECT_TEXT(find_owner(), "");
	host.container = "{'State':{'Status':'restarting'}," PUBLISHED(1) "}";
	EXPECT_TEXT(find_owner(), "llm");

	host.occupant = (struct occupant){ 0 };
	host.container = NULL;
	host.engine_is_down = false;
	EXPECT_TEXT(inspect(&host_config, "one", "unowned"), "\"\"");
	EXPECT_TEXT(host_read("owners/one.json"), "(missing)");
}

static void
discovered_server_is_recorded_for_tuning(void)
{
	static const struct config none;
	pid_t server = start_unit();
	struct owner_record record;

	CU_ASSERT_EQUAL(unsetenv("OLLAMA_HOST"), 0);
	CU_ASSERT_PTR_NULL(owner_resolve_backend(&none, host_scratch,
	    "a", HOST_URL));
	CU_ASSERT_PTR_NULL(owner_resolve_backend(&none, host_scratch,
	    "a",
	    "http://127.0.0.1:0"));
	CU_ASSERT_PTR_NULL(owner_resolve_backend(&none, host_scratch,
	    "../a", OLLAMA_URL));
	CU_ASSERT_PTR_NULL(owner_resolve_backend(&host_config, host_scratch,
	    "a",
	    OLLAMA_URL));
	CU_ASSERT_PTR_NOT_NULL(owner_resolve_backend(&none, host_scratch,
	    "a",
	    "http://127.0.0.1:8080"));

	host_put_proc(server, "environ", "HF_TOKEN=a OLLAMA_NUM_PARALLEL=4 "
	    "INVOCATION_ID=1 OLLAMA_FLASH_ATTENTION=0");
	host_put("/sys/fs/cgroup/user.slice/memory.max", "4096\n");
	host.properties = host_format("%sRefuseManualStart=no\n"
	    "RefuseManualStop=no\nInvocationID=1\n"
	    "Environment=OLLAMA_NUM_PARALLEL=4\n", host.properties);
	(void)inspect(&none, "old", "owner");
	(void)inspect(&none, "new", "owner");
	CU_ASSERT_FALSE(owner_record_read(&record, directory, "old"));
	CU_ASSERT_FALSE(owner_record_find(&record, directory,
	    owner_record_has_url, HOST_URL));
	CU_ASSERT_TRUE(owner_record_find(&record, directory,
	    owner_record_has_url, OLLAMA_URL));
	EXPECT_TEXT(record.backend, "new");
	EXPECT_TEXT(record.variables,
	    "OLLAMA_NUM_PARALLEL=4 OLLAMA_FLASH_ATTENTION=0");
	CU_ASSERT(record.tunable && record.memory_limit_bytes == 4096);
	owner_record_remove(directory, "new");

	/* Ollama ignores quotes that are part of a value. */
	host_put_proc(server, "environ", "OLLAMA_NUM_PARALLEL='4' "
	    "OLLAMA_FLASH_ATTENTION=\"1\"");
	owner_read_variables(server, record.variables);
	EXPECT_TEXT(record.variables,
	    "OLLAMA_NUM_PARALLEL=4 OLLAMA_FLASH_ATTENTION=1");
}

const struct suite_test owners_tests[] = {
	{ "a unit must run only the server", unit_must_run_only_server },
	{ "a doubtful owner is refused", doubtful_owner_is_refused },
	{ "a stopped unit is remembered", stopped_unit_is_remembered },
	{ "an unknown program must list its models",
	    unknown_program_must_list_models },
	{ "an old record needs evidence", old_record_needs_evidence },
	{ "a container is remembered by its name",
	    container_is_remembered_by_name },
	{ "a discovered server is recorded for tuning",
	    discovered_server_is_recorded_for_tuning },
	{ NULL, NULL }
};
