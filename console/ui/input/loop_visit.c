/*
 * Show a peer cluster by starting a second console, which connects to it with
 * the user's token for that cluster and has the terminal until it exits.
 * droverctl is run in the same way to export an incident.
 */

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

#include "draw/term.h"
#include "input/input.h"
#include "input/loop_parts.h"
#include "lib/clock.h"
#include "lib/spawn.h"
#include "lib/str.h"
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

/* Show the last line of the output, or of the errors of a console. */
static void
run_program(struct loop *loop, const char *file, char *const *arguments)
{
	const struct spawn_options options = { .file = file, .argv = arguments,
		.unblock_signals = true, .default_sigpipe = true };
	char said[4096], *line;
	ssize_t length = 0;
	int pipes[2];
	pid_t pid;

	if (pipe2(pipes, O_CLOEXEC | O_NONBLOCK) != 0) {
		ui_say(loop->ui, true, "%s", strerror(errno));
		return;
	}
	term_suspend(loop->term);
	pid = spawn_program(&options, SPAWN_INHERIT, strcmp(file, SELF) == 0 ?
	    SPAWN_INHERIT : pipes[1], pipes[1]);
	if (pid > 0) {
		wait_for_child(pid);
		length = read(pipes[0], said, sizeof(said) - 1);
	}
	term_resume(loop->term);
	close(pipes[0]);
	close(pipes[1]);
	if (pid < 0)
		ui_say(loop->ui, true, "%s: %s", file, strerror(-pid));
	else if (length > 0) {
		said[length - (said[length - 1] == '\n')] = '\0';
		line = strrchr(said, '\n') ? strrchr(said, '\n') + 1 : said;
		ui_say(loop->ui, strncmp(line, "saved ", 6) != 0, "%s", line);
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
	int error;

	/* A file from someone else must not choose where a token is sent. */
	if (peer == NULL || loop->term == NULL || loop->source->image)
		return;
	if (peer->api[0] == '\0') {
		ui_say(loop->ui, true,
		    "%s: no API address; set peers[].api in drover.conf(5)",
		    cluster);
		return;
	}
	error = settings_token_path(token, sizeof(token), cluster);
	if (error != 0) {
		ui_say(loop->ui, true, "%s: cannot look for a token: %s",
		    cluster,
		    error == -ENOENT ? "HOME is not set" : strerror(-error));
		return;
	}
	if (access(token, R_OK) != 0) {
		ui_say(loop->ui, true, "%s: no token; store it in %s",
		    cluster, CLIP(token, 160));
		return;
	}
	memcpy(connect, peer->api, sizeof(connect));
	memcpy(name, peer->name, sizeof(name));
	memcpy(ca, peer->ca, sizeof(ca));
	if (ca[0] != '\0') {
		arguments[7] = "--ca";
		arguments[8] = ca;
	}
	run_program(loop, SELF, arguments);
}

void
loop_export(struct loop *loop, char *what)
{
	char self[PATH_MAX], file[PATH_MAX + 10], run[PATH_MAX];
	char subject[UI_LINE_BYTES];
	char *arguments[] = { "droverctl", "-d", run, "incident", "export",
		"--", subject, NULL };

	if (loop->term == NULL || loop->source->image ||
	    loop->source->async_client != NULL ||
	    realpath(SELF, self) == NULL) {
		ui_say(loop->ui, true, "an incident can be exported only on a "
		    "node of the cluster");
		return;
	}
	str_set(subject, sizeof(subject), what);
	past_convert_period(subject, sizeof(subject), clock_ns(CLOCK_REALTIME));
	str_setf(file, sizeof(file), "%s/droverctl", dirname(self));
	str_set(run, sizeof(run), loop->source->path);
	(void)dirname(run);
	run_program(loop, file, arguments);
}
