/* Checks what the owner and the server themselves report about the failure. */
#include "effector/examine/examine_gpu.h"

#include <signal.h>
#include <stdio.h>
#include <unistd.h>

#include "lib/clock.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"

#define DIGEST_PREFIX	"sha256-"
#define DIGEST_SHOWN	12
/* Docker sets this status at its own start, if a container has vanished. */
#define STATUS_VANISHED	255

/* The results of systemd that say more than an exit status. */
static const struct {
	const char	*result, *text, *advice;
} results[] = {
	{ "timeout", "was terminated by systemd after a timeout",
	    "check Type, TimeoutStartSec and RuntimeMaxSec in its unit" },
	{ "watchdog", "was terminated by systemd's watchdog",
	    "remove WatchdogSec from its unit" },
	{ "protocol", "did not behave as its Type requires",
	    "check Type in its unit" },
	{ "resources", "cannot be started by systemd",
	    "check the files and directories that its unit names" },
};

/*
 * systemd's statuses for a process that it cannot set up.  The journal often
 * lacks the accompanying message, because its sender has already exited.
 */
static const struct {
	int		 status;
	unsigned int	 topics;
	const char	*text, *setting;
} setup_failures[] = {
	{ 200, TOPIC(USER) | TOPIC(STORE), "enter its working directory",
	    "WorkingDirectory" },
	{ 203, TOPIC(PROGRAM), "execute its program", "ExecStart" },
	{ 205, TOPIC(FILE_LIMIT) | TOPIC(TASK_LIMIT) | TOPIC(MEMORY_LIMIT),
	    "set its resource limits", "the Limit settings" },
	{ 209, 0, "open its log file", "StandardOutput" },
	{ 215, TOPIC(CPU_LIMIT), "assign its CPUs", "CPUAffinity" },
	{ 216, TOPIC(USER), "find its group", "Group and SupplementaryGroups" },
	{ 217, TOPIC(USER), "find its user", "User" },
	{ 222, 0, "open its log file", "StandardError" },
	{ 226, TOPIC(USER) | TOPIC(STORE), "set up its sandbox",
	    "ReadWritePaths and the other path settings" },
};

static const struct {
	int		 signal;
	unsigned int	 topics;
	const char	*advice;
} signals[] = {
	{ SIGKILL, 0, "find out which user or program sent the signal" },
	{ SIGTERM, 0, "find out which user or program sent the signal" },
	{ SIGILL, TOPIC(PROGRAM), "install a build that suits this CPU" },
	{ SIGSYS, TOPIC(USER), "relax its system call filter" },
	{ SIGBUS, TOPIC(STORE) | TOPIC(PROGRAM),
	    "check whether its model file was overwritten or truncated" },
	{ SIGXCPU, TOPIC(CPU_LIMIT), "raise its limit on CPU time" },
	{ SIGXFSZ, TOPIC(FILE_LIMIT), "raise its limit on the size of files" },
};

/* The engine kills a container that ignores the request to stop. */
static bool
is_container_stopped(const struct examination *exam)
{
	return exam->container != NULL && exam->server == 0 &&
	    exam->owner_state == DROVER_OWNER_STATE_STOPPED &&
	    exam->exit.count == 1 &&
	    (exam->exit.status == 0 || exam->exit.signal == SIGKILL);
}

static void
advise_systemctl(struct clue *clue, const struct owner *owner, const char *verb)
{
	if (owner->of_user)
		APPEND(clue->advice, "run systemctl --user %s %s as user %u",
		    verb, owner->name, owner->user);
	else
		APPEND(clue->advice, "run systemctl %s %s", verb, owner->name);
}

static void
explain_stopped_unit(struct examination *exam)
{
	struct clue *clue = clue_add(exam, DIAGNOSIS_STOPPED, CLUE_LIKELY, 0);
	const char *state = json_get_text(exam->unit, "UnitFileState");

	if (strcmp(state, "disabled") == 0) {
		APPEND(clue->text, "%s is stopped, and does not start at boot "
		    "because it is not enabled", exam->subject);
		APPEND(clue->summary, "%s is stopped and not enabled",
		    exam->subject);
		advise_systemctl(clue, &exam->owner, "enable --now");
		return;
	}
	APPEND(clue->text, "%s was stopped through systemd", exam->subject);
	APPEND(clue->summary, "%s was stopped through systemd", exam->subject);
	advise_systemctl(clue, &exam->owner, "start");
}

bool
check_owner(struct examination *exam)
{
	const char *load = json_get_text(exam->unit, "LoadState");
	struct clue *clue;

	if (exam->owner.kind == DROVER_REPAIR_UNKNOWN && !exam->has_log)
		APPEND(clue_add(exam, DIAGNOSIS_UNKNOWN, CLUE_CONTEXT, 0)->text,
		    "no unit, container or log of the server is known");
	if (exam->owner.kind == DROVER_REPAIR_UNKNOWN || exam->server != 0)
		return exam->owner.kind != DROVER_REPAIR_UNKNOWN;
	if (exam->owner_is_missing) {
		clue = clue_add(exam, DIAGNOSIS_MISSING, CLUE_CERTAIN, 0);
		APPEND(clue->text, "%s does not exist", exam->subject);
		APPEND(clue->advice, "create it again");
	} else if (exam->owner_problem[0] != '\0') {
		clue = clue_add(exam, DIAGNOSIS_STOPPED, CLUE_LIKELY, 0);
		APPEND(clue->text, "the container engine is unavailable: %s",
		    exam->owner_problem);
		APPEND(clue->summary, "the container engine is unavailable");
		APPEND(clue->advice, "start the container engine");
	} else if (load[0] != '\0' && strcmp(load, "loaded") != 0) {
		clue = clue_add(exam, DIAGNOSIS_START, CLUE_CERTAIN, 0);
		clue->survives_restart = true;
		APPEND(clue->text, "systemd cannot start %s, whose unit file "
		    "is %s", exam->subject, strcmp(load, "masked") == 0 ?
		    "masked" : "invalid");
		advise_systemctl(clue, &exam->owner,
		    strcmp(load, "masked") == 0 ? "unmask" : "status");
	} else if (exam->unit != NULL && exam->exit.count == 0 &&
	    exam->owner_state == DROVER_OWNER_STATE_STOPPED &&
	    exam->message[0] == '\0') {
		explain_stopped_unit(exam);
	}
	return true;
}

/*
 * Append a message in quotes, and make it the clue's quotation.  The start of a
 * digest identifies a blob.
 */
static void
append_quote(struct clue *clue, const char *introduction, const char *text)
{
	const char *digest;
	char quote[QUOTE_BYTES] = "";
	size_t room;

	while ((digest = strstr(text, DIGEST_PREFIX)) != NULL) {
		size_t length;

		digest += strlen(DIGEST_PREFIX);
		length = strspn(digest, "0123456789abcdef");
		APPEND(quote, "%.*s%s", (int)((size_t)(digest - text) +
		    MIN(length, DIGEST_SHOWN)), text, length > DIGEST_SHOWN ?
		    "..." : "");
		text = digest + length;
	}
	APPEND(quote, "%s", text);
	quote_shorten(clue->quotation, sizeof(clue->quotation), quote);
	APPEND(clue->text, "%s\"", introduction);
	room = sizeof(clue->text) - strlen(clue->text);
	if (strlen(quote) + 1 >= room && room > 2 * sizeof(OMISSION)) {
		str_clip(quote, room - sizeof(OMISSION), quote);
		APPEND(quote, OMISSION);
	}
	APPEND(clue->text, "%s\"", quote);
}

static void
advise(struct clue *clue, const char *advice)
{
	if (clue->advice[0] == '\0')
		APPEND(clue->advice, "%s", advice);
}

/* If nothing is known about an error, its own words are the best summary. */
static void
summarize_by_quotation(struct clue *clue, const char *introduction)
{
	char start[DIAGNOSIS_SUMMARY_BYTES];

	if (clue->summary[0] != '\0')
		return;
	str_clip(start, sizeof(start) - strlen(introduction) -
	    strlen("\"...\""), clue->quotation);
	APPEND(clue->summary, "%s\"%s%s\"", introduction, start,
	    strlen(start) < strlen(clue->quotation) ? "..." : "");
}

static bool
is_specific(const struct known_error *error)
{
	return error != NULL && (error->traits & ERROR_VAGUE) == 0;
}

/* Begin a clue with what the error message leads to. */
static struct clue *
explain_message(struct examination *exam, enum diagnosis_cause fallback)
{
	const struct known_error *error = exam->known_error;
	struct clue *clue = clue_add(exam, fallback, CLUE_LIKELY, TOPICS_ANY);

	if (error != NULL)
		APPEND(clue->known_error, "%s", error->name);
	if (gpu_explain_message(exam, clue))
		return clue;
	if (files_explain_message(exam, clue) ||
	    network_explain_message(exam, clue)) {
		clue->weight = CLUE_CERTAIN;
		if (clue->summary[0] == '\0')
			APPEND(clue->summary, "%s", clue->text);
		APPEND(clue->text, "; ");
	} else if (error != NULL) {
		if (is_specific(error))
			clue->weight = CLUE_STRONG;
		clue->topics = error->topics;
		if (error->cause != DIAGNOSIS_ERROR)
			clue->cause = error->cause;
		APPEND(clue->summary, "%s", error->summary);
		/* clue_conclude() knows if there is a log, or a better step. */
		if (error->action != ERROR_ACTION_READ_LOG)
			advice_write(clue->advice, exam, error->action,
			    exam->message);
	}
	return clue;
}

static void
describe_signal(struct clue *clue, int number, bool repeats)
{
	APPEND(clue->text, "%s killed by signal %d (%s)", repeats ?
	    "keeps being" : "was", number, strsignal(number));
	for (size_t i = 0; i < ARRAY_SIZE(signals); i++)
		if (signals[i].signal == number &&
		    clue->weight == CLUE_LIKELY) {
			clue->topics = signals[i].topics;
			advise(clue, signals[i].advice);
		}
}

static void
describe_setup_failure(const struct examination *exam, struct clue *clue)
{
	for (size_t i = 0; i < ARRAY_SIZE(setup_failures); i++) {
		if (setup_failures[i].status != exam->exit.status)
			continue;
		APPEND(clue->text, ", because systemd cannot %s",
		    setup_failures[i].text);
		if (clue->weight == CLUE_CERTAIN)
			return;
		clue->topics = setup_failures[i].topics;
		str_fmt(clue->summary, sizeof(clue->summary), "systemd cannot "
		    "%s", setup_failures[i].text);
		str_fmt(clue->advice, sizeof(clue->advice), "check %s in its "
		    "unit", setup_failures[i].setting);
	}
}

static void
describe_exit(const struct examination *exam, struct clue *clue)
{
	const struct exit_record *exit = &exam->exit;
	bool repeats = exit->count > 1;

	APPEND(clue->text, "%s ", exam->subject);
	for (size_t i = 0; i < ARRAY_SIZE(results); i++)
		if (strcmp(results[i].result, exit->result) == 0) {
			APPEND(clue->text, "%s", results[i].text);
			if (clue->summary[0] == '\0')
				APPEND(clue->summary, "it %s", results[i].text);
			advise(clue, results[i].advice);
			return;
		}
	if (exit->signal != 0) {
		describe_signal(clue, exit->signal, repeats);
		return;
	}
	APPEND(clue->text, "%s", repeats ? "keeps exiting" : exit->count > 0 ?
	    "exited" : "is not running");
	if (exit->count > 0 && exit->status >= 0)
		APPEND(clue->text, " with status %d", exit->status);
	if (exam->unit != NULL)
		describe_setup_failure(exam, clue);
}

static void
add_exit(struct examination *exam)
{
	bool repeats = exam->exit.count > 1;
	struct clue *clue = explain_message(exam, exam->log_is_from_startup &&
	    (repeats || exam->exit.status > 0) ? DIAGNOSIS_START :
	    DIAGNOSIS_EXIT);

	describe_exit(exam, clue);
	if (exam->message[0] != '\0') {
		append_quote(clue, exam->exit.count > 0 ? ": " :
		    "; its last error was ", exam->message);
		summarize_by_quotation(clue, "it logged ");
		clue->quotes_log = true;
	}
	limits_describe(exam, clue);
	/* Its owner is already restarting it, to no avail. */
	clue->survives_restart |= repeats && exam->log_is_from_startup &&
	    exam->owner_state == DROVER_OWNER_STATE_STARTING;
}

static void
add_stop(struct examination *exam)
{
	struct clue *clue = clue_add(exam, DIAGNOSIS_STOPPED, CLUE_LIKELY, 0);
	int number = exam->exit.signal;

	APPEND(clue->text, "%s ", exam->subject);
	if (number != 0)
		APPEND(clue->text, "was %s by signal %d (%s)",
		    number == SIGKILL ? "killed" : "stopped", number,
		    strsignal(number));
	else
		APPEND(clue->text, "%s", exam->exit.count > 0 ?
		    "exited with status 0" : "has shut down cleanly");
	APPEND(clue->text, ", which suggests a requested stop");
	APPEND(clue->summary, "%s was %s", exam->subject, number == SIGKILL ?
	    "stopped or killed from outside" : "stopped, and did not crash");
	if (exam->server != 0 ||
	    exam->owner_state == DROVER_OWNER_STATE_STARTING)
		APPEND(clue->advice, "find out which user or program stopped "
		    "it");
	else if (exam->container != NULL)
		APPEND(clue->advice, "start the container");
	else if (exam->unit != NULL)
		advise_systemctl(clue, &exam->owner, "start");
	else
		APPEND(clue->advice, "start the server");
}

/* A system container boots later than its kernel, when its systemd starts. */
static int64_t
get_boot_ms(const struct examination *exam)
{
	const struct process_stat *init = process_table_find(&exam->table, 1);
	int64_t boot_ms = clock_ms(CLOCK_REALTIME) - clock_ms(CLOCK_BOOTTIME);
	char name[16];

	if (init != NULL && process_read_file(1, "comm", name,
	    sizeof(name)) > 0 && strcmp(name, "systemd\n") == 0)
		boot_ms += process_start_ms(init->start_ticks);
	return boot_ms;
}

/*
 * With any other policy, Docker starts it unless somebody stopped it.  Podman
 * has no daemon, and leaves that to a unit.
 */
static bool
has_missed_boot(const struct examination *exam)
{
	const char *policy = json_get_string(json_object_get(json_object_get(
	    exam->container, "HostConfig"), "RestartPolicy"), "Name");
	int64_t ran_ms = exam->exit.status != STATUS_VANISHED ?
	    exam->exit.at_ms : exam->evidence.container.started_ns / NS_PER_MS;

	return policy != NULL && exam->server == 0 &&
	    (exam->owner.podman || policy[0] == '\0' ||
	    strcmp(policy, "no") == 0) &&
	    (is_container_stopped(exam) || history_shows_clean_stop(exam) ||
	    exam->exit.status == STATUS_VANISHED) &&
	    ran_ms > 0 && ran_ms < get_boot_ms(exam);
}

static void
add_missed_boot(struct examination *exam)
{
	struct clue *clue = clue_add(exam, DIAGNOSIS_START, CLUE_STRONG, 0);

	APPEND(clue->text, "%s has not started since the machine booted",
	    exam->subject);
	APPEND(clue->summary, "%s did not start at boot", exam->subject);
	if (exam->owner.podman) {
		APPEND(clue->advice, "start it; at boot, Podman needs the "
		    "restart policy \"always\" and podman-restart.service");
		return;
	}
	APPEND(clue->text, ", and has no restart policy");
	APPEND(clue->summary, ": no restart policy");
	APPEND(clue->advice, "start it, and set its restart policy to "
	    "unless-stopped");
}

static void
add_oom_kill(struct examination *exam)
{
	struct clue *clue = clue_add(exam, DIAGNOSIS_MEMORY, CLUE_CERTAIN,
	    TOPIC(MEMORY_LIMIT) | TOPIC(SIZE) | TOPIC(STORE));

	APPEND(clue->text, "%s ran out of memory, and the kernel killed %s",
	    exam->subject,
	    exam->exit.count > 0 ? "it" : "one of its processes");
	limits_describe(exam, clue);
	APPEND(clue->summary, "the kernel killed it for lack of memory");
	advice_write(clue->advice, exam, ERROR_ACTION_SAVE_MEMORY, NULL);
}

/* Only the router has seen the whole message, so prefer its match. */
static const struct known_error *
match_response(const struct examination *exam)
{
	const struct known_error *error = known_error_find(
	    exam->symptoms.known_error);

	return error != NULL ? error : known_error_match_response(
	    exam->symptoms.error, exam->symptoms.status);
}

/* The response is certain to concern the request, so it comes first. */
static void
add_response(struct examination *exam)
{
	const struct known_error *error = match_response(exam);
	const char *recipient = exam->symptoms.recipient;
	char response[QUOTE_BYTES], head[25];
	struct clue *clue;
	bool has_response = exam->symptoms.error[0] != '\0', is_in_log;

	if (has_response)
		quote_make(response, exam->symptoms.error, QUOTE_PLAIN, exam);
	else
		str_clip(response, sizeof(response), exam->message);
	str_clip(head, sizeof(head), response);
	is_in_log = strstr(exam->message, head) != NULL;
	if (exam->message[0] == '\0' || (is_specific(error) && !is_in_log)) {
		str_clip(exam->message, sizeof(exam->message), response);
		exam->known_error = error;
		exam->message_is_response = true;
		is_in_log = true;
	} else if (known_error_outranks(error, exam->known_error)) {
		exam->known_error = error;
		/* The log repeats the response that a direct client got. */
		exam->message_is_response |= !has_response &&
		    error->sources == ERROR_IN_RESPONSE;
	}
	clue = explain_message(exam, DIAGNOSIS_ERROR);
	/*
	 * One client's mistake, or a logged error of another model, must not
	 * withhold the restart of a broken server.
	 */
	if (exam->known_error != NULL && exam->symptoms.status / 100 != 4 &&
	    exam->symptoms.state == DROVER_BACKEND_STATE_UP &&
	    (is_in_log || strcasestr(response, "load") != NULL))
		clue->survives_restart |= exam->known_error->restart ==
		    ERROR_RESTART_USELESS;
	append_quote(clue, recipient != NULL && recipient[0] != '\0' ?
	    recipient : "requests fail with ", is_in_log ?
	    strstr(exam->message, head) : response);
	summarize_by_quotation(clue, "the server says ");
	if (!is_in_log)
		append_quote(clue, ", and the log says ", exam->message);
	clue->quotes_log = !is_in_log || !has_response;
	limits_describe(exam, clue);
}

/* The core follows the log, so it can name an error that is not found here. */
static void
add_named_error(struct examination *exam)
{
	struct clue *clue;

	exam->known_error = match_response(exam);
	clue = explain_message(exam, DIAGNOSIS_ERROR);
	clue->survives_restart |= exam->symptoms.state ==
	    DROVER_BACKEND_STATE_UP &&
	    (exam->known_error->traits & ERROR_OF_REQUEST) == 0 &&
	    exam->known_error->restart == ERROR_RESTART_USELESS;
	APPEND(clue->text, "requests fail with a logged error: %s",
	    exam->known_error->summary);
	limits_describe(exam, clue);
}

/* Without a failed request, only resources and the GPU explain a stall. */
static void
add_logged_error(struct examination *exam)
{
	enum diagnosis_cause cause = exam->known_error == NULL ?
	    DIAGNOSIS_NONE : exam->known_error->cause;
	struct clue *clue;

	if (cause == DIAGNOSIS_FILES || cause == DIAGNOSIS_TASKS ||
	    cause == DIAGNOSIS_MEMORY || cause == DIAGNOSIS_SPACE ||
	    advice_concerns_gpu(exam, exam->known_error)) {
		clue = explain_message(exam, DIAGNOSIS_ERROR);
		clue->weight = CLUE_LIKELY;
		clue->survives_restart &=
		    !known_error_is_of_gpu(exam->known_error);
	} else
		clue = clue_add(exam, DIAGNOSIS_ERROR, CLUE_CONTEXT, 0);
	append_quote(clue, "the log says ", exam->message);
	clue->quotes_log = true;
	limits_describe(exam, clue);
}

bool
check_failure(struct examination *exam)
{
	bool has_error = exam->symptoms.error[0] != '\0';

	if (limits_show_oom_kill(exam))
		add_oom_kill(exam);
	else if (exam->message[0] == '\0' && has_missed_boot(exam))
		add_missed_boot(exam);
	else if (exam->message[0] == '\0' &&
	    (history_shows_clean_stop(exam) || is_container_stopped(exam)))
		add_stop(exam);
	else if (exam->exit.count > 0 ||
	    (examine_is_gone(exam) && exam->message[0] != '\0'))
		add_exit(exam);
	else if (has_error ||
	    (exam->symptoms.has_logged_failures && exam->message[0] != '\0'))
		add_response(exam);
	else if (exam->symptoms.has_logged_failures &&
	    match_response(exam) != NULL)
		add_named_error(exam);
	else if (exam->message[0] != '\0')
		add_logged_error(exam);
	return exam->has_log || has_error;
}
