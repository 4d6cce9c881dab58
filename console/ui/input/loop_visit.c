/*
 * Show a peer cluster by starting a second console, which connects to it with
 * the user's token for that cluster and has the terminal until it exits.
 */

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <signal.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "draw/term.h"
#include "input/input.h"
#include "input/loop_parts.h"
#include "lib/spawn.h"
#include "view/nodes.h"

#define SELF	"/proc/self/exe"

/* If the child is stopped, stop too, so that the shell regains control. */
static void
wait_for_child(pid_t pid)
{
	pid_t ended;
	int status;

	do {
		ended = waitpid(pid, &status, WUNTRACED);
		if (ended == pid && WIFSTOPPED(status))
			raise(SIGSTOP);
	} while ((ended == pid && WIFSTOPPED(status)) ||
	    (ended == -1 && errno == EINTR));
}

static void
run_console(struct loop *loop, char *const *arguments)
{
	const struct spawn_options options = { .file = SELF, .argv = arguments,
		.unblock_signals = true, .default_sigpipe = true };
	char said[UI_LINE_BYTES];
	ssize_t length = 0;
	int pipes[2];
	pid_t pid;

	if (pipe2(pipes, O_CLOEXEC | O_NONBLOCK) != 0) {
		ui_say(loop->ui, true, "%s", strerror(errno));
		return;
	}
	term_suspend(loop->term);
	pid = spawn_program(&options, SPAWN_INHERIT, SPAWN_INHERIT, pipes[1]);
	if (pid > 0) {
		wait_for_child(pid);
		length = read(pipes[0], said, sizeof(said) - 1);
	}
	term_resume(loop->term);
	close(pipes[0]);
	close(pipes[1]);
	if (pid < 0)
		ui_say(loop->ui, true, "%s: %s", SELF, strerror(-pid));
	else if (length > 0) {
		said[length] = '\0';
		said[strcspn(said, "\n")] = '\0';
		ui_say(loop->ui, true, "%s", said);
	}
}

void
loop_visit(struct loop *loop, const char *cluster)
{
	const struct drover_peer_row *peer = peer_row_find(shown(loop),
	    cluster);
	char connect[sizeof(peer->api)], ca[sizeof(peer->ca)];
	char name[sizeof(peer->name)], token[PATH_MAX];
	char *arguments[10] = { "drover", "-c", connect, "--visit", name,
		"--token-file", token };

	if (peer == NULL || loop->term == NULL)
		return;
	if (peer->api[0] == '\0') {
		ui_say(loop->ui, true,
		    "%s: no API address; set peers[].api in drover.conf(5)",
		    cluster);
		return;
	}
	if (settings_token_path(token, sizeof(token), cluster) != 0 ||
	    access(token, R_OK) != 0) {
		ui_say(loop->ui, true, "%s: no token; store it in %.160s",
		    cluster, token);
		return;
	}
	memcpy(connect, peer->api, sizeof(connect));
	memcpy(name, peer->name, sizeof(name));
	memcpy(ca, peer->ca, sizeof(ca));
	if (ca[0] != '\0') {
		arguments[7] = "--ca";
		arguments[8] = ca;
	}
	run_console(loop, arguments);
}
