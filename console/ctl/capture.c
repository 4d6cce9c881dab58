/*
 * "droverctl capture", which gives or withdraws root's consent to
 * drover-capture(7), and doctor's check of it.  The command acts with the
 * caller's own rights, and uses the API only to leave a note.
 */
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "act.h"
#include "capture/wire.h"
#include "collect/process_table.h"
#include "doctor.h"
#include "intercept/tool.h"
#include "lib/file.h"
#include "lib/str.h"

#define SYSTEMCTL_S	30
#define SOCKET_UNIT	"drover-capture.socket"

static int
fail(int status, const char *problem, const char *reason)
{
	fprintf(stderr, "droverctl: capture: %s: %s\n", problem, reason);
	return status;
}

static bool
is_on(void)
{
	struct stat status;

	return lstat(CAPTURE_CONSENT, &status) == 0 &&
	    S_ISREG(status.st_mode) && status.st_uid == 0;
}

static bool
has_systemd(void)
{
	return access("/run/systemd/system", F_OK) == 0;
}

/* Apply a verb to the socket, and to the other units unless they are NULL. */
static int
run_systemctl(const char *verb, const char *others, const char *problem)
{
	struct tool_result result = tool_run((const char *[]){ "systemctl",
	    "--quiet", verb, SOCKET_UNIT, others, NULL }, SYSTEMCTL_S);

	free(result.output);
	return result.succeeded ? 0 : fail(CTL_EXIT_FAILED, problem,
	    result.error);
}

/* droverd.service wants the socket, so no unit needs to be enabled. */
static int
turn_on(void)
{
	static const char text[] = "Capture is on while this file exists; see "
	    "drover-capture(7).\n";
	const struct file_piece piece = { text, sizeof(text) - 1 };
	bool was_on = is_on();
	int status, error = 0;

	if (!has_systemd())
		return fail(CTL_EXIT_REFUSED, "cannot turn capture on",
		    "systemd is not running");
	if (mkdir("/etc/drover", 0755) == 0)
		(void)chmod("/etc/drover", 0755);
	if (!was_on)
		error = file_replace(CAPTURE_CONSENT, 0644, &piece, 1,
		    FILE_SHARED);
	if (error != 0)
		return fail(CTL_EXIT_FAILED, "cannot create " CAPTURE_CONSENT,
		    strerror(-error));
	status = run_systemctl("start", NULL, "cannot start " SOCKET_UNIT);
	if (status != 0 && !was_on)
		(void)unlink(CAPTURE_CONSENT);
	return status;
}

static int
turn_off(void)
{
	if (unlink(CAPTURE_CONSENT) != 0 && errno != ENOENT)
		return fail(CTL_EXIT_FAILED, "cannot remove " CAPTURE_CONSENT,
		    strerror(errno));
	(void)file_sync_name(CAPTURE_CONSENT);
	if (!has_systemd())
		return 0;
	/* The readers exit by themselves, but this waits until they have. */
	return run_systemctl("stop", "drover-capture@*.service",
	    "cannot stop " SOCKET_UNIT);
}

/* The change is valid even if droverd is down, as during an installation. */
static void
leave_note(const struct ctl_options *options, const char *action)
{
	struct session session = { .quiet = true };
	json_t *cluster;

	if (client_open(&session.client, &options->place,
	    options->timeout_ms) == CLIENT_OK) {
		cluster = session_read(&session, verbs[VERB_CLUSTER].pattern);
		act_note_change(&session, options, json_get_text(cluster,
		    "node"), action);
		json_decref(cluster);
	}
	session_close(&session);
}

static int
change(const struct ctl_options *options, const char *state)
{
	bool on = strcmp(state, "on") == 0, was_on = is_on();
	int status;

	if (!on && strcmp(state, "off") != 0)
		return fail(CTL_EXIT_USAGE, "invalid state",
		    "expected on or off, or nothing to print the state");
	if (geteuid() != 0)
		return fail(CTL_EXIT_PERMISSION, "only root can do this",
		    "run the command with sudo");
	status = on ? turn_on() : turn_off();
	if (is_on() != was_on)
		leave_note(options, on ? "turned capture on" :
		    "turned capture off");
	return status;
}

int
act_capture(const struct ctl_options *options)
{
	int status;

	if (options->place.connect != NULL)
		return fail(CTL_EXIT_PERMISSION, "this works only locally",
		    "run the command on the server's own machine");
	if (options->call.count > 0 &&
	    (status = change(options, options->call.arguments[0])) != 0)
		return status;
	if (options->json)
		act_print_json(json_pack("{s:b}", "capture", is_on()));
	else if (is_on())
		printf("Capture is on: drover reads the traffic of this "
		    "machine's model servers, and\ndoes not store the "
		    "messages.  To end it, run: sudo droverctl capture "
		    "off\n");
	else
		printf("Capture is off; see drover-capture(7).\n");
	return act_flush();
}

static bool
is_capture_program(int pid)
{
	char name[HOLDER_NAME_BYTES];

	holder_name(pid, name);
	return strcmp(name, "drover-capture") == 0;
}

/* Count the readers by what the kernel reports about them. */
static void
count_readers(size_t *confined, size_t *unconfined)
{
	struct process_table table = { 0 };
	const struct process_stat *parent;
	char text[4096];

	process_table_fill(&table);
	for (size_t i = 0; i < table.count; i++) {
		parent = process_table_find(&table, table.list[i].parent);
		if (parent == NULL || parent->uid != 0 ||
		    !is_capture_program(table.list[i].pid) ||
		    !is_capture_program(parent->pid) ||
		    process_read_file(table.list[i].pid, "status", text,
		    sizeof(text)) == 0)
			continue;
		if (strstr(text, "\nUid:\t0\t") == NULL &&
		    strstr(text, "\nCapPrm:\t0000000000000000") != NULL &&
		    strstr(text, "\nSeccomp:\t2") != NULL)
			(*confined)++;
		else
			(*unconfined)++;
	}
	process_table_clear(&table);
}

void
doctor_check_capture(struct doctor *doctor)
{
	size_t confined = 0, unconfined = 0;
	char text[128];

	if (doctor->options->place.connect != NULL || !is_on())
		return;
	count_readers(&confined, &unconfined);
	if (doctor->running && access(CAPTURE_SOCKET, F_OK) != 0) {
		doctor_report(doctor, WARNING("capture"), "",
		    "run sudo droverctl capture on",
		    "capture is on, but " SOCKET_UNIT " is not listening");
	} else if (unconfined > 0) {
		doctor_report(doctor, WARNING("capture"), "",
		    "if this lasts, run sudo droverctl capture off",
		    "capture is on, but a reader is not confined");
	} else if (confined == 0) {
		doctor_note(doctor, "capture", "capture is on, but no reader "
		    "was found", "");
	} else {
		str_fmt(text, sizeof(text), "capture is on, with %zu confined "
		    "reader%s", confined, confined == 1 ? "" : "s");
		doctor_note(doctor, "capture", text, "");
	}
}
