/*
 * Test the identification of model servers.  The processes are real: each is a
 * shell that waits for input under the command line of the program it mimics.
 */
#include <net/if.h>
#include <netinet/in.h>
#include <netinet/tcp.h>

#include <arpa/inet.h>
#include <fcntl.h>
#include <poll.h>
#include <sched.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "collect/backend.h"
#include "collect/listeners.h"
#include "collect/locate.h"
#include "collect/work.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

#define KIND(name)	DROVER_BACKEND_KIND_##name
#define POLLS		2000
#define POLL_MS		10
#define NOBODY		65534

static char directory[SCRATCH_BYTES];
static pid_t children[8];
static size_t child_count;
static int input[2];

/* Split text at spaces. */
static struct program_line
make_line(const char *text)
{
	struct program_line line = { .length = strlen(text) + 1 };
	size_t i;

	for (i = 0; text[i] != '\0'; i++)
		line.bytes[i] = text[i] == ' ' ? '\0' : text[i];
	return line;
}

static void
run_shell(const char *start, const char *argument)
{
	char command[512];

	snprintf(command, sizeof(command), "cd %s && %s %s", directory, start,
	    argument);
	CU_ASSERT_EQUAL_FATAL(system(command), 0);
}

static void
set_up(void)
{
	scratch_make(directory, "identity");
	/* The shell treats its first argument as the name of its script. */
	run_shell("echo read line | tee serve runner wait >", "/dev/null");
	CU_ASSERT_EQUAL_FATAL(pipe2(input, O_CLOEXEC), 0);
}

static void
tear_down(void)
{
	close(input[0]);
	close(input[1]);
	while (child_count > 0)
		CU_ASSERT_TRUE(waitpid(children[--child_count], NULL, 0) > 0);
	scratch_remove(directory);
}

static void
become(const char *text)
{
	struct program_line line = make_line(text);
	const char *argument = line.bytes;
	char *arguments[24] = { NULL };
	size_t i;

	for (i = 0; argument != NULL; i++) {
		arguments[i] = (char *)argument;
		argument = program_line_next(&line, argument);
	}
	if (chdir(directory) == 0 && dup2(input[0], 0) == 0)
		execv("/bin/sh", arguments);
	_exit(1);
}

static int
listen_on(uint16_t *port)
{
	struct sockaddr_in address = { .sin_family = AF_INET,
		.sin_port = htons(*port),
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t size = sizeof(address);
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

	if (bind(fd, (struct sockaddr *)&address, size) != 0 ||
	    listen(fd, 4) != 0 ||
	    getsockname(fd, (struct sockaddr *)&address, &size) != 0)
		abort();
	*port = ntohs(address.sin_port);
	return fd;
}

/* Enter a new network namespace with that address, and listen on a port. */
static int
enter_container(const char *address, uint16_t port)
{
	struct sockaddr_in own = { .sin_family = AF_INET };
	struct ifreq request = { .ifr_name = "lo", .ifr_flags = IFF_UP };
	int fd;

	if (unshare(CLONE_NEWUSER | CLONE_NEWNET) != 0)
		_exit(1);
	fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
	if (ioctl(fd, SIOCSIFFLAGS, &request) != 0 ||
	    inet_pton(AF_INET, address, &own.sin_addr) != 1)
		_exit(1);
	snprintf(request.ifr_name, sizeof(request.ifr_name), "lo:1");
	memcpy(&request.ifr_addr, &own, sizeof(own));
	if (ioctl(fd, SIOCSIFADDR, &request) != 0)
		_exit(1);
	return listen_on(&port);
}

struct mimic {
	const char	*line;
	const char	*child_lines[2];
	const char	*address;	/* of its container, or NULL */
	uint16_t	 port;		/* in the container */
	/* If set, the process listens on the host, and this is filled in. */
	struct work_question *question;
};

/* Returns once the process and its children have called exec. */
static pid_t
start(struct mimic mimic)
{
	struct stat status;
	int done[2], fd = -1;
	pid_t pid;
	size_t i;
	char byte;

	if (mimic.question != NULL) {
		fd = listen_on(&mimic.question->port);
		CU_ASSERT_EQUAL_FATAL(fstat(fd, &status), 0);
		mimic.question->inode = status.st_ino;
		mimic.question->uid = getuid();
	}
	CU_ASSERT_EQUAL_FATAL(pipe2(done, O_CLOEXEC), 0);
	pid = fork();
	if (pid == 0) {
		if (mimic.address != NULL)
			fd = enter_container(mimic.address, mimic.port);
		for (i = 0; i < 2 && mimic.child_lines[i] != NULL; i++)
			if (fork() == 0)
				become(mimic.child_lines[i]);
		(void)fcntl(fd, F_SETFD, 0);
		become(mimic.line);
	}
	close(done[1]);
	CU_ASSERT_EQUAL(read(done[0], &byte, 1), 0);
	close(done[0]);
	if (fd >= 0)
		close(fd);
	return children[child_count++] = pid;
}

/* The kernel closes descriptors before it installs the new command line. */
static bool
are_all_waiting(const struct process_table *table)
{
	size_t i;

	for (i = 0; i < table->count; i++)
		if (process_table_descends(table, &table->list[i], getpid()) &&
		    table->list[i].state != 'S')
			return false;
	return true;
}

static struct work_report
sample(struct work *work, struct work_question question)
{
	struct work_round round = { 0 };
	struct work_report report;
	int i;

	for (i = 0; i < POLLS; i++) {
		process_table_fill(&round.table);
		if (are_all_waiting(&round.table))
			break;
		work_round_end(&round);
		(void)poll(NULL, 0, POLL_MS);
	}
	question.round = &round;
	question.in_doubt = true;
	question.now_ns = work->at_ns + WORK_LIST_NS;
	work_sample(work, &question, &report);
	work_round_end(&round);
	return report;
}

static void
command_lines_are_classified(void)
{
	static const struct {
		const char			*line;
		enum program_role		 role;
		enum drover_backend_kind	 kind;
	} cases[] = {
		{ "/bin/ollama serve", PROGRAM_SERVER, KIND(OLLAMA) },
		{ "ollama runner --port 1", PROGRAM_RUNNER, KIND(OLLAMA) },
		{ "./llama-server -m a", PROGRAM_SERVER, KIND(LLAMA_SERVER) },
		{ "llama serve -m a", PROGRAM_SERVER, KIND(LLAMA_SERVER) },
		{ "llama server", PROGRAM_SERVER, KIND(LLAMA_SERVER) },
		{ "llama cli", PROGRAM_UNKNOWN, KIND(UNKNOWN) },
		{ "/v/python3.12 /v/vllm serve a", PROGRAM_SERVER, KIND(VLLM) },
		{ "python -u -X dev -m vllm.entrypoints.openai.api_server",
		    PROGRAM_SERVER, KIND(VLLM) },
		{ "python3 -msglang.launch_server", PROGRAM_SERVER,
		    KIND(SGLANG) },
		{ "python /v/mlx_lm.server", PROGRAM_SERVER, KIND(OPENAI) },
		{ "python -c from\tmultiprocessing.resource_tracker\timport",
		    PROGRAM_HELPER, KIND(UNKNOWN) },
		{ "python3 koboldcpp.py m", PROGRAM_SERVER, KIND(KOBOLDCPP) },
		{ "ollama run tiny", PROGRAM_UNKNOWN, KIND(UNKNOWN) },
		{ "ollama-proxy serve", PROGRAM_UNKNOWN, KIND(UNKNOWN) },
		{ "llama-swap --config a", PROGRAM_UNKNOWN, KIND(UNKNOWN) },
		{ "pasta -- ollama serve", PROGRAM_UNKNOWN, KIND(UNKNOWN) },
		{ "python proxy.py -m vllm serve", PROGRAM_UNKNOWN,
		    KIND(UNKNOWN) },
		{ "python -m sglang_router.launch_router", PROGRAM_UNKNOWN,
		    KIND(UNKNOWN) },
		{ "python -X", PROGRAM_UNKNOWN, KIND(UNKNOWN) },
	};
	struct program_info program;
	struct program_line line;
	size_t i;

	for (i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		line = make_line(cases[i].line);
		program = program_classify(&line, "");
		CU_ASSERT_EQUAL(program.role, cases[i].role);
		CU_ASSERT_EQUAL(program.kind, cases[i].kind);
	}
	line = make_line("link --port 1 --port=81");
	CU_ASSERT_EQUAL(program_classify(&line, "/llama-server").port, 81);
	CU_ASSERT_FALSE(program_classify(&line, "/llama-server").distributed);
	line = make_line("llama-server --rpc 192.0.2.1:50052");
	CU_ASSERT_TRUE(program_classify(&line, "").distributed);
	line = make_line("vllm serve m --distributed-executor-backend=ray");
	CU_ASSERT_TRUE(program_classify(&line, "").distributed);
}

static struct forwarder
parse_forwarder(const char *text, uint16_t port)
{
	struct program_line line = make_line(text);
	struct forwarder forwarder;

	CU_ASSERT_TRUE(forwarder_parse(&forwarder, &line, port));
	return forwarder;
}

static void
port_mappings_are_parsed(void)
{
	const char *pasta = "/usr/bin/pasta --config-net -t 22,80-82:90-92 "
	    "-t 127.0.0.1/8000-8000:11434-11434 -T none --netns /run/netns/a";
	const char *proxy = "docker-proxy -proto tcp -host-port 80 "
	    "-container-ip 172.17.0.2 -container-port 8000";

	CU_ASSERT_EQUAL(parse_forwarder(pasta, 22).port, 22);
	CU_ASSERT_EQUAL(parse_forwarder(pasta, 81).port, 91);
	CU_ASSERT_EQUAL(parse_forwarder(pasta, 8000).port, 11434);
	CU_ASSERT_EQUAL(parse_forwarder(pasta, 83).port, 0);
	CU_ASSERT_EQUAL(parse_forwarder(pasta, 22).netns[0], '/');
	CU_ASSERT_EQUAL(parse_forwarder("pasta -t auto", 80).port, 0);
	CU_ASSERT_EQUAL(parse_forwarder(proxy, 80).port, 8000);
	CU_ASSERT_EQUAL(parse_forwarder(proxy, 81).port, 0);
	CU_ASSERT_EQUAL(parse_forwarder("slirp4netns -c 77 tap0", 80).pid, 77);
}

static void
an_unknown_holder_is_not_identified(void)
{
	struct work_question question = { .kind = KIND(LLAMA_SERVER) };
	struct work work = { 0 };
	struct work_report report;

	set_up();
	start((struct mimic){ .line = "llama-swap wait", .question = &question,
	    .child_lines = { "llama-server wait" } });
	report = sample(&work, question);
	CU_ASSERT_TRUE(report.seen);
	CU_ASSERT_FALSE(report.identified);
	CU_ASSERT_TRUE(report.may_use_gpu);
	tear_down();
}

static void
helpers_are_not_engines(void)
{
	struct work_question question = { .kind = KIND(VLLM) };
	struct work work = { 0 };
	struct work_report report;

	set_up();
	run_shell("cp wait", "multiprocessing.resource_tracker");
	start((struct mimic){ .line = "vllm serve", .question = &question,
	    .child_lines = { "VLLM::EngineCore wait",
	    "python3 multiprocessing.resource_tracker" } });
	report = sample(&work, question);
	CU_ASSERT_TRUE(report.identified);
	CU_ASSERT_FALSE(report.may_use_gpu);
	CU_ASSERT_EQUAL(report.engine_count, 2);
	tear_down();
}

/* Check the result for a user who cannot see the holder of the socket. */
static bool
is_located_by_other_user(const struct work_question *question, pid_t expected)
{
	struct process_table table = { 0 };
	pid_t pid = fork();
	int status;

	if (pid == 0) {
		if (geteuid() == 0 && setuid(NOBODY) != 0)
			_exit(1);
		process_table_fill(&table);
		_exit(locate_server(&table, &(struct locate_query){
		    .inode = question->inode, .uid = question->uid,
		    .port = question->port, .kind = question->kind }) !=
		    expected);
	}
	return waitpid(pid, &status, 0) == pid && status == 0;
}

static pid_t
start_ollama_container(const char *address, uint16_t port)
{
	return start((struct mimic){ .line = "ollama serve", .address = address,
	    .port = port, .child_lines = { "ollama runner" } });
}

static void
a_container_is_found_unless_ambiguous(void)
{
	struct work_question question = { .kind = KIND(OLLAMA),
		.has_runners = true };
	struct work work = { 0 }, again = { 0 };
	struct work_report report;
	char line[160];
	pid_t server;

	if (system("unshare -rn true 2>/dev/null") != 0) {
		suite_skip("cannot create a network namespace");
		return;
	}
	set_up();
	close(listen_on(&question.port));
	start_ollama_container("198.51.100.2", question.port);
	server = start_ollama_container("198.51.100.3", question.port);
	snprintf(line, sizeof(line), "docker-proxy wait -host-port %d "
	    "-container-ip 198.51.100.3 -container-port %d", question.port,
	    question.port);
	start((struct mimic){ .line = line, .question = &question });
	report = sample(&work, question);
	CU_ASSERT_TRUE(report.identified);
	CU_ASSERT_EQUAL(work.server, server);
	CU_ASSERT_EQUAL(report.engine_count, 1);
	CU_ASSERT_TRUE(is_located_by_other_user(&question, server));

	start_ollama_container("198.51.100.3", question.port);
	CU_ASSERT_FALSE(sample(&again, question).identified);
	CU_ASSERT_TRUE(is_located_by_other_user(&question, 0));
	tear_down();
}

static void
another_user_finds_the_server_by_its_port(void)
{
	struct work_question question = { .kind = KIND(VLLM) };
	struct work work = { 0 };
	char line[64];
	pid_t server;

	set_up();
	close(listen_on(&question.port));
	start((struct mimic){ .line = "vllm serve --port 1" });
	snprintf(line, sizeof(line), "vllm serve --port %d", question.port);
	server = start((struct mimic){ .line = line, .question = &question });
	CU_ASSERT_TRUE(sample(&work, question).identified);
	CU_ASSERT_TRUE(is_located_by_other_user(&question, server));
	tear_down();
}

/* The test plays both ends of a connection to the runner's port. */
struct runner_test {
	struct work_question	question;
	struct work		work;
	int			listener, server_end, runner_end;
};

static void
start_runner(struct runner_test *test, const char *program)
{
	uint16_t port = 0;
	char line[256];

	set_up();
	*test = (struct runner_test){ .listener = listen_on(&port),
	    .question = { .kind = KIND(OLLAMA), .has_runners = true } };
	snprintf(line, sizeof(line), "%s --model %s/blobs/sha256-abc --port %d",
	    program, directory, port);
	start((struct mimic){ .line = "ollama serve", .child_lines = { line },
	    .question = &test->question });
}

static void
connect_runner(struct runner_test *test)
{
	struct sockaddr_in address;
	socklen_t size = sizeof(address);

	test->server_end = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	CU_ASSERT_EQUAL(getsockname(test->listener,
	    (struct sockaddr *)&address, &size), 0);
	CU_ASSERT_EQUAL_FATAL(connect(test->server_end,
	    (struct sockaddr *)&address, size), 0);
	test->runner_end = accept(test->listener, NULL, NULL);
	CU_ASSERT_EQUAL(setsockopt(test->runner_end, IPPROTO_TCP, TCP_NODELAY,
	    &(int){ 1 }, sizeof(int)), 0);
}

static void
stop_runner(struct runner_test *test)
{
	close(test->server_end);
	close(test->runner_end);
	close(test->listener);
	tear_down();
}

static void
transfer(int from, int to)
{
	char bytes[130] = "";

	CU_ASSERT_EQUAL(write(from, bytes, sizeof(bytes)), sizeof(bytes));
	CU_ASSERT_EQUAL(read(to, bytes, sizeof(bytes)), sizeof(bytes));
}

static struct hang_engine
sample_runner(struct runner_test *test)
{
	struct work_report report = sample(&test->work, test->question);

	CU_ASSERT_TRUE(report.identified);
	CU_ASSERT_EQUAL_FATAL(report.engine_count, 1);
	return report.engines[0];
}

static void
tokens_are_output_and_health_checks_are_not(void)
{
	struct runner_test test;
	struct hang_engine engine;
	int i;

	start_runner(&test, "ollama runner");
	engine = sample_runner(&test);
	CU_ASSERT_TRUE(engine.requests_known && engine.requests == 0);
	connect_runner(&test);
	for (i = 0; i < 3; i++) {
		transfer(test.server_end, test.runner_end);
		transfer(test.runner_end, test.server_end);
	}
	engine = sample_runner(&test);
	CU_ASSERT_TRUE(engine.traffic_known && engine.output_bytes == 0);
	CU_ASSERT_EQUAL(engine.requests, 0);

	/* A request follows a health check at once. */
	transfer(test.server_end, test.runner_end);
	transfer(test.runner_end, test.server_end);
	transfer(test.server_end, test.runner_end);
	for (i = 0; i < 2; i++) {
		engine = sample_runner(&test);
		CU_ASSERT_TRUE(engine.requests_known && engine.requests == 1);
		CU_ASSERT_TRUE(engine.output_bytes == 0);
	}
	transfer(test.runner_end, test.server_end);
	transfer(test.runner_end, test.server_end);
	engine = sample_runner(&test);
	CU_ASSERT_TRUE(engine.output_bytes > 0);
	CU_ASSERT_FALSE(engine.requests_known);
	stop_runner(&test);
}

static void
llama_server_is_a_runner_of_ollama(void)
{
	struct backend_model models[] = { { .name = "a:latest" },
		{ .name = "user/b:8b" }, { .name = "hf.co/user/c:q4" } };
	struct runner_test test;
	struct hang_engine engine;

	start_runner(&test, "/lib/ollama/llama-server wait");
	run_shell("mkdir -p manifests/hf.co/user/c",
	    "manifests/registry.ollama.ai/library/a "
	    "manifests/registry.ollama.ai/user/b");
	run_shell("cd manifests/registry.ollama.ai && echo sha256:def "
	    ">library/a/latest && echo sha256:abc >", "user/b/8b");
	test.question.models = models;
	test.question.model_count = 3;
	connect_runner(&test);
	engine = sample_runner(&test);
	CU_ASSERT_EQUAL(program_of_process(engine.pid).role, PROGRAM_RUNNER);
	CU_ASSERT_TRUE(engine.requests_known && engine.requests == 1);
	CU_ASSERT_STRING_EQUAL(engine.model, "user/b:8b");

	/* Models with the same weights share the runner. */
	run_shell("echo sha256:abc >", "manifests/hf.co/user/c/q4");
	CU_ASSERT_EQUAL(sample_runner(&test).model[0], '\0');
	stop_runner(&test);
}

static bool
is_resident_and_waiting(pid_t pid)
{
	struct process_stat process;

	return program_of_process(pid).role != PROGRAM_UNKNOWN &&
	    process_read(pid, &process) && process.state == 'S' &&
	    process.pages > 0;
}

static bool
is_discovered(const char *line)
{
	struct listening_server servers[LISTENERS_SERVERS_MAX];
	struct work_question question = { 0 };
	pid_t pid = start((struct mimic){ .line = line,
	    .question = &question });

	for (int i = 0; i < POLLS && !is_resident_and_waiting(pid); i++)
		(void)poll(NULL, 0, POLL_MS);
	CU_ASSERT_TRUE(is_resident_and_waiting(pid));
	for (size_t i = listeners_find_servers(servers); i-- > 0;)
		if (servers[i].port == question.port)
			return true;
	return false;
}

static void
an_orphaned_runner_is_not_a_server(void)
{
#define ON_BLOB	"llama-server wait --model /m/blobs/sha256-12345678"
	set_up();
	/* The kernel may report no resident pages for a very small process. */
	run_shell("echo 'x=a; while [ ${#x} -lt 4000000 ]; do x=$x$x; done; "
	    "read line' >", "wait");
	CU_ASSERT_FALSE(is_discovered("/lib/ollama/" ON_BLOB " --no-webui"));
	CU_ASSERT_TRUE(is_discovered("/lib/ollama/" ON_BLOB));
	CU_ASSERT_TRUE(is_discovered("/bin/" ON_BLOB " --no-webui"));
	tear_down();
}

static const struct suite_test tests[] = {
	{ "command lines are classified", command_lines_are_classified },
	{ "port mappings are parsed", port_mappings_are_parsed },
	{ "an unknown holder is not identified",
	    an_unknown_holder_is_not_identified },
	{ "helpers are not engines", helpers_are_not_engines },
	{ "a container is found unless ambiguous",
	    a_container_is_found_unless_ambiguous },
	{ "another user finds the server by its port",
	    another_user_finds_the_server_by_its_port },
	{ "tokens are output and health checks are not",
	    tokens_are_output_and_health_checks_are_not },
	{ "llama-server is a runner of Ollama",
	    llama_server_is_a_runner_of_ollama },
	{ "an orphaned runner is not a server",
	    an_orphaned_runner_is_not_a_server },
};

SUITE_MAIN("identity", tests)
