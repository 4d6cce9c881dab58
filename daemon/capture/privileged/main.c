/*
 * drover-capture reads one server's port for the core, whose connection is its
 * standard input; see drover-capture(7).  This process keeps root.  It decides
 * which packets its confined child receives, and never reads one itself.
 */
#include <sys/inotify.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sysexits.h>
#include <unistd.h>

#include "capture/privileged/sandbox.h"
#include "capture/privileged/scope.h"
#include "capture/privileged/worker.h"
#include "capture/wire.h"
#include "lib/clock.h"
#include "lib/descriptor.h"
#include "lib/util.h"
#include "process/log.h"

#define ORDER_MS	10000
/* Closed connections cause at most one check of the port in this time. */
#define CHECK_MS	1000
/* An exiting server may close its listener before its connections. */
#define EXIT_MS		200

enum capture_event {
	EVENT_CORE, EVENT_READER, EVENT_SERVER,		/* these end capture */
	EVENT_CONSENT, EVENT_ADDRESS, EVENT_CLOSED,	/* these need a check */
	EVENTS
};

struct capture_session {
	struct capture_target	target;
	struct capture_scope	scope;
	struct socket_diag	closed;		/* reports closed sockets */
	struct pollfd		events[EVENTS];
	int			packets;	/* the packet socket */
	pid_t			reader;
	int64_t			check_ms;	/* when one is due, or 0 */
};

static const char *
get_consent_path(void)
{
#ifdef DROVER_TESTS
	const char *path = secure_getenv("DROVER_TEST_CAPTURE_CONSENT");

	if (path != NULL)
		return path;
#endif
	return CAPTURE_CONSENT;
}

static bool
has_consent(void)
{
	struct stat status;

	return lstat(get_consent_path(), &status) == 0 &&
	    S_ISREG(status.st_mode) && status.st_uid == 0;
}

static bool
read_order(struct capture_order *order)
{
	int64_t deadline_ms = clock_ms(CLOCK_MONOTONIC) + ORDER_MS, left_ms;
	struct pollfd input = { STDIN_FILENO, POLLIN, 0 };
	char line[CAPTURE_LINE_BYTES];
	size_t length = 0;
	json_t *object;
	ssize_t count;
	bool is_valid;

	do {
		left_ms = deadline_ms - clock_ms(CLOCK_MONOTONIC);
		if (left_ms <= 0 || poll(&input, 1, (int)left_ms) != 1 ||
		    (count = read(STDIN_FILENO, line + length,
		    sizeof(line) - length)) <= 0)
			return false;
		length += (size_t)count;
	} while (line[length - 1] != '\n');
	object = json_loadb(line, length, 0, NULL);
	is_valid = capture_wire_read_order(order, object);
	json_decref(object);
	return is_valid;
}

/* Subscribe before the first check, so that no change is missed. */
static int
watch_events(struct capture_session *session)
{
	int error, consent = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
	int addresses = capture_scope_watch_addresses();
	struct pollfd *events = session->events;

	/* If root has no watches left, the other checks notice a withdrawal. */
	(void)inotify_add_watch(consent, get_consent_path(), IN_ATTRIB |
	    IN_DELETE_SELF | IN_MOVE_SELF);
	if (addresses < 0)
		return addresses;
	if ((error = socket_diag_open(&session->closed)) != 0 ||
	    (error = socket_diag_follow(&session->closed, &session->target.port,
	    1)) != 0)
		return error;
	for (size_t i = 0; i < EVENTS; i++)
		events[i].events = i == EVENT_CORE ? POLLRDHUP : POLLIN;
	events[EVENT_CORE].fd = CAPTURE_CORE_FD;
	events[EVENT_SERVER].fd = session->target.pidfd;
	events[EVENT_CONSENT].fd = consent;
	events[EVENT_ADDRESS].fd = addresses;
	events[EVENT_CLOSED].fd = session->closed.fd;
	return 0;
}

/* The reader confines itself before it accepts a packet socket. */
static int
start_reader(struct capture_session *session)
{
	int ends[2];

	if (socketpair(AF_UNIX, SOCK_SEQPACKET, 0, ends) != 0 ||
	    (session->reader = fork()) == -1)
		return -errno;
	if (session->reader == 0) {
		if (dup2(ends[1], CAPTURE_PARENT_FD) == -1)
			_exit(EX_OSERR);
		capture_worker_run(session->target.port);
	}
	close(ends[1]);
	session->events[EVENT_READER].fd = ends[0];
	return 0;
}

static bool
send_socket(const struct capture_session *session, int packets)
{
	struct pollfd link = { session->events[EVENT_READER].fd, POLLOUT, 0 };

	/* A stopped reader must not block the process that limits its scope. */
	return poll(&link, 1, 0) == 1 && descriptor_send(link.fd, "", 1,
	    packets);
}

static bool
is_same_scope(const struct capture_scope *one,
    const struct capture_scope *other)
{
	return one->count == other->count &&
	    one->has_loopback_network == other->has_loopback_network &&
	    memcmp(one->addresses, other->addresses,
	    one->count * sizeof(one->addresses[0])) == 0;
}

/*
 * Returns false if capture must end.  A locked filter cannot change, so a new
 * scope needs a new socket.  The two overlap, so that no packet is missed.
 */
static bool
check_scope(struct capture_session *session)
{
	struct capture_scope scope;
	enum capture_port port = capture_scope_read(&scope, &session->target);
	int packets;
	bool is_sent;

	if (port == CAPTURE_PORT_CLOSED)
		(void)poll(&session->events[EVENT_SERVER], 1, EXIT_MS);
	if (port != CAPTURE_PORT_SERVED || !has_consent())
		return false;
	if (is_same_scope(&scope, &session->scope))
		return true;
	if ((packets = capture_filter_open(&scope)) < 0)
		return false;
	is_sent = send_socket(session, packets);
	capture_filter_close(session->packets);
	session->packets = packets;
	session->scope = scope;
	return is_sent;
}

/*
 * A socket without a peer was a listener.  The kernel reports no new listener,
 * and may drop these events, so any other socket also leads to a check.
 */
static void
note_closed(void *context, const struct socket_seen *seen)
{
	struct capture_session *session = context;

	if (seen->remote.port == 0)
		session->check_ms = clock_ms(CLOCK_MONOTONIC);
	else if (session->check_ms == 0)
		session->check_ms = clock_ms(CLOCK_MONOTONIC) + CHECK_MS;
}

/* Wait for an event or a check.  Returns false if capture must end. */
static bool
supervise(struct capture_session *session)
{
	int64_t left_ms = session->check_ms - clock_ms(CLOCK_MONOTONIC);
	char ignored[4096];

	if (poll(session->events, EVENTS, session->check_ms == 0 ? -1 :
	    (int)MAX(left_ms, 0)) == -1)
		return errno == EINTR;
	for (size_t i = 0; i < EVENTS; i++) {
		if (session->events[i].revents == 0)
			continue;
		if (i < EVENT_CONSENT)
			return false;
		if (i == EVENT_CLOSED) {
			socket_diag_read_closed(&session->closed, note_closed,
			    session);
			continue;
		}
		while (read(session->events[i].fd, ignored,
		    sizeof(ignored)) > 0)
			continue;
		session->check_ms = clock_ms(CLOCK_MONOTONIC);
	}
	if (session->check_ms == 0 ||
	    session->check_ms > clock_ms(CLOCK_MONOTONIC))
		return true;
	session->check_ms = 0;
	return check_scope(session);
}

/* Let the reader report the packets that it has, and return the exit status. */
static int
stop_reader(struct capture_session *session)
{
	struct pollfd *link = &session->events[EVENT_READER];
	int status = 0;

	capture_filter_close(session->packets);
	(void)shutdown(link->fd, SHUT_WR);
	(void)poll(link, 1, 2 * CAPTURE_FINISH_MS);
	/* This does not change the status of a reader that is exiting. */
	(void)kill(session->reader, SIGKILL);
	if (waitpid(session->reader, &status, 0) == -1 || status == 0)
		return EX_OK;
	if (WIFSIGNALED(status))
		log_warnx("the reader of port %u was terminated by signal %d",
		    session->target.port, WTERMSIG(status));
	else
		log_warnx("the reader of port %u exited with status %d",
		    session->target.port, WEXITSTATUS(status));
	return EX_SOFTWARE;
}

/* Returns NULL, or a static clause that says why the port will not be read. */
static const char *
find_scope(struct capture_session *session)
{
	struct capture_order order;
	enum capture_port port;
	const char *refusal;

	if (!read_order(&order))
		return "drover-capture received an invalid order";
	if (!has_consent())
		return "capture is off";
	if ((refusal = capture_target_enter(&session->target,
	    order.url)) != NULL)
		return refusal;
	if (watch_events(session) != 0)
		return "the kernel does not report changes to its port";
	port = capture_scope_read(&session->scope, &session->target);
	if (port == CAPTURE_PORT_TAKEN)
		return "another program listens on its port";
	if (port != CAPTURE_PORT_SERVED)
		return "its addresses cannot be listed, or are too many";
	return has_consent() ? NULL : "capture is off";
}

int
main(int argc, char **argv)
{
	static struct capture_session session;
	const char *refusal;
	struct stat input;
	int error;

	(void)argv;
	log_init("capture", LOG_LEVEL_INFO);
	if (argc != 1 || fstat(STDIN_FILENO, &input) != 0 ||
	    !S_ISSOCK(input.st_mode) ||
	    dup2(STDIN_FILENO, CAPTURE_CORE_FD) == -1)
		fatal(EX_USAGE, "only drover-capture.socket starts this "
		    "program; see drover-capture(7)");
	(void)signal(SIGPIPE, SIG_IGN);
	if ((refusal = find_scope(&session)) != NULL) {
		capture_worker_refuse("%s", refusal);
		return EX_OK;
	}
	session.packets = capture_filter_open(&session.scope);
	error = session.packets < 0 ? session.packets : start_reader(&session);
	if (error != 0 || (error = capture_sandbox_parent()) != 0) {
		capture_worker_refuse("its reader cannot be started: %s",
		    strerror(-error));
		return EX_OSERR;
	}
	log_info("reading port %u of process %d", session.target.port,
	    session.target.pid);
	if (send_socket(&session, session.packets))
		while (supervise(&session))
			continue;
	return stop_reader(&session);
}
