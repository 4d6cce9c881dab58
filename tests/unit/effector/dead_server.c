/* Test which servers count as dead, with real processes and sockets. */
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

#include "collect/socket_diag.h"
#include "effector/builtin.h"
#include "effector/server/dead_server.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

static char state[SCRATCH_BYTES];
static int port_fd;
static unsigned int port;
static bool is_remote;

bool	__wrap_socket_diag_is_here(struct socket_diag *diag,
	    const struct sockaddr_storage *address);

bool
__wrap_socket_diag_is_here(struct socket_diag *diag,
    const struct sockaddr_storage *address)
{
	(void)diag;
	(void)address;
	return !is_remote;
}

/* Reserve a port on which nothing listens. */
static void
set_up(void)
{
	struct sockaddr_in address = { .sin_family = AF_INET,
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	socklen_t length = sizeof(address);

	is_remote = false;
	scratch_make(state, "dead");
	port_fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	CU_ASSERT_EQUAL_FATAL(bind(port_fd, (void *)&address, length), 0);
	CU_ASSERT_EQUAL_FATAL(getsockname(port_fd, (void *)&address, &length),
	    0);
	port = ntohs(address.sin_port);
}

static void
tear_down(void)
{
	close(port_fd);
	scratch_remove(state);
}

static bool
is_dead(const char *settings)
{
	struct config_errors errors = { 0 };
	struct config *config;
	char text[256];
	bool dead;

	snprintf(text, sizeof(text),
	    "backends: [{name: a, url: 'http://127.0.0.1:%u'%s}]\n", port,
	    settings);
	CU_ASSERT_EQUAL_FATAL(config_load_text(&config, "test", text,
	    strlen(text), &errors), 0);
	dead = dead_server_confirm(&config->backends[0], state);
	config_free(config);
	return dead;
}

static void
a_starting_or_stopped_server_is_not_dead(void)
{
	char directory[PLACE_BYTES];
	pid_t server;

	set_up();
	server = fork();
	CU_ASSERT_TRUE_FATAL(server >= 0);
	if (server == 0)
		for (;;)
			pause();
	CU_ASSERT_EQUAL(place_open(state, "effector", directory), 0);
	CU_ASSERT_EQUAL(supervised_record(directory, "a", server), 0);
	CU_ASSERT_FALSE(is_dead(", command: /bin/serve"));
	(void)kill(server, SIGSTOP);
	CU_ASSERT_FALSE(is_dead(", command: /bin/serve"));
	(void)kill(server, SIGKILL);
	(void)waitpid(server, NULL, 0);
	CU_ASSERT_TRUE(is_dead(", command: /bin/serve"));
	tear_down();
}

static void
a_port_in_use_is_not_dead(void)
{
	set_up();
	CU_ASSERT_TRUE(is_dead(""));
	CU_ASSERT_EQUAL(listen(port_fd, 1), 0);
	CU_ASSERT_FALSE(is_dead(""));
	CU_ASSERT_FALSE(is_dead(", command: /bin/serve"));
	tear_down();
}

static void
a_remote_server_is_never_known_to_be_dead(void)
{
	set_up();
	is_remote = true;
	CU_ASSERT_FALSE(is_dead(""));
	CU_ASSERT_FALSE(is_dead(", command: /bin/serve"));
	tear_down();
}

static const struct suite_test tests[] = {
	{ "a starting or stopped server is not dead",
	    a_starting_or_stopped_server_is_not_dead },
	{ "a port in use is not dead", a_port_in_use_is_not_dead },
	{ "a remote server is never known to be dead",
	    a_remote_server_is_never_known_to_be_dead },
};

SUITE_MAIN("effector-dead-server", tests)
