/* Delivers notifications to the receivers in this node's configuration. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include <drover/rows.h>

#include "config/key_file.h"
#include "core/heal/hook_env.h"
#include "core/notify/notifier.h"
#include "lib/json_get.h"
#include "lib/protected.h"
#include "lib/str.h"
#include "process/command_line.h"
#include "process/log.h"
#include "process/program.h"
#include "rules/line.h"
#include "webhook/status.h"

#define HELPER_PREFIX	"drover-webhook: "

static void
release_outlet(struct outlet *outlet)
{
	if (outlet->ordered != NULL)
		spawn_forget(outlet->ordered);
	if (outlet->spawn != NULL)
		spawn_forget(outlet->spawn);
	if (outlet->local.spawn != NULL)
		spawn_forget(outlet->local.spawn);
	notices_free(&outlet->local.notices);
	*outlet = (struct outlet){ .notify = NULL };
}

void
outlets_free(struct notifier *notify)
{
	for (size_t i = 0; i < NOTIFIER_OUTLETS; i++)
		release_outlet(&notify->outlets[i]);
}

struct outlet *
outlets_find(struct notifier *notify, const char *name)
{
	for (size_t i = 0; i < NOTIFIER_OUTLETS; i++)
		if (notify->outlets[i].notify != NULL &&
		    strcmp(notify->outlets[i].name, name) == 0)
			return &notify->outlets[i];
	return NULL;
}

void
outlets_sync(struct notifier *notify)
{
	const struct config *config = notify->config;
	struct outlet *outlet;
	size_t i;

	for (i = 0; i < NOTIFIER_OUTLETS; i++)
		notify->outlets[i].entry = NULL;
	for (i = 0; i < config->notify_count; i++) {
		outlet = outlets_find(notify, config->notify[i].name);
		if (outlet != NULL)
			outlet->entry = &config->notify[i];
	}
	for (i = 0; i < NOTIFIER_OUTLETS; i++)
		if (notify->outlets[i].entry == NULL &&
		    notify->outlets[i].notify != NULL)
			release_outlet(&notify->outlets[i]);
	outlet = notify->outlets;
	for (i = 0; i < config->notify_count; i++) {
		if (outlets_find(notify, config->notify[i].name) != NULL)
			continue;
		while (outlet->notify != NULL)
			outlet++;
		outlet->notify = notify;
		outlet->entry = &config->notify[i];
		str_set(outlet->name, sizeof(outlet->name),
		    outlet->entry->name);
		leader_loss_load(outlet);
		local_alerts_load(outlet);
	}
}

static void
make_variables(const struct fault_notice *notice, struct hook_env *variables)
{
	static const char *const passed[] = { "http_proxy", "https_proxy",
		"HTTPS_PROXY", "no_proxy", "NO_PROXY", "HOME", "TZ",
		PROTECTED_ENVIRONMENT };
	const struct hook_env_subject subject = { "fault", notice->fault,
		notice_word(notice->kind), notice->node, notice->target,
		notice->class, notice->text, notice->drill };
	char title[NOTICE_TITLE_BYTES], group[24];
	size_t i;

	notice_headline(notice, title);
	hook_env_init(variables, &subject);
	hook_env_add(variables, "DROVER_TITLE", title);
	str_setf(group, sizeof(group), "%" PRId64,
	    (int64_t)json_get_integer(notice->group, "id"));
	if (notice->group != NULL)
		hook_env_add(variables, "DROVER_GROUP", group);
	for (i = 0; i < ARRAY_SIZE(passed); i++)
		hook_env_inherit(variables, passed[i]);
}

/* Keep the details of a failure on this node, and log each new one. */
static void
record_failure(struct outlet *outlet, const char *detail, const char *summary,
    char problem[SPAWN_SAID_BYTES])
{
	char line[SPAWN_SAID_BYTES];

	str_clip(line, sizeof(line), detail);
	line_make(line);
	if (strcmp(line, outlet->detail) != 0)
		log_warnx("cannot notify %s: %s", outlet->name, line);
	memcpy(outlet->detail, line, sizeof(line));
	str_fmt(problem, SPAWN_SAID_BYTES, "%s; see the log of %s",
	    CLIP(summary, 100), CLIP(outlet->notify->options.node, 64));
}

struct spawn *
outlets_run(struct outlet *outlet, const struct fault_notice *notice,
    spawn_done *done, char problem[SPAWN_SAID_BYTES])
{
	const struct config_notify_entry *entry = outlet->entry;
	bool login = entry->login[0] != '\0', own = entry->command[0] == '\0';
	const char *file = login ? entry->password_file : entry->key_file;
	char key[KEY_FILE_BYTES], path[PROGRAM_PATH_BYTES], *input;
	char *words[COMMAND_WORDS_MAX + 1] = { path, NULL };
	int error = login ? key_file_read_password(file, key) :
	    key_file_read(file, key);
	struct hook_env variables;
	struct spawn *spawn = NULL;
	json_t *object;

	if (error != 0) {
		str_fmt(problem, SPAWN_SAID_BYTES, "cannot read %s: %s",
		    CLIP(file, 180), key_file_strerror(error));
		record_failure(outlet, problem, "cannot read the credentials",
		    problem);
		return NULL;
	}
	object = own ? notice_request(notice, entry, key) :
	    notice_object(notice);
	explicit_bzero(key, sizeof(key));
	if (own && notice->pause_ms > 0)
		json_object_set_new(object, "pause_ms",
		    json_integer(notice->pause_ms));
	outlet->runs_helper = own;
	input = json_dumps(object, JSON_COMPACT);
	json_decref(object);
	program_path(NULL, "drover-webhook", path);
	make_variables(notice, &variables);
	error = input == NULL ? -ENOMEM : own ? 0 :
	    command_split(entry->command, words);
	if (error >= 0) {
		spawn = spawn_run(outlet->notify->options.loop, words,
		    variables.list, input, done, outlet, &error);
		if (!own)
			free(words[0]);
	}
	free(input);
	if (spawn == NULL) {
		str_fmt(problem, SPAWN_SAID_BYTES, "cannot run %s: %s",
		    own ? "drover-webhook" : "the command", strerror(-error));
		str_clip(outlet->detail, sizeof(outlet->detail), problem);
	}
	return spawn;
}

const char *
outlets_get_problem(struct outlet *outlet, int status, const char *said,
    char problem[SPAWN_SAID_BYTES])
{
	char summary[64];

	if (status == 0) {
		outlet->detail[0] = problem[0] = '\0';
		return problem;
	}
	if (outlet->runs_helper && webhook_http_status(status) != 0)
		str_fmt(summary, sizeof(summary), "receiver returned HTTP "
		    "status %d", webhook_http_status(status));
	else if (outlet->runs_helper)
		str_clip(summary, sizeof(summary), "the delivery failed");
	else
		str_fmt(summary, sizeof(summary), "exited with status %d",
		    status);
	if (str_has_prefix(said, HELPER_PREFIX))
		said += strlen(HELPER_PREFIX);
	record_failure(outlet, said[0] != '\0' ? said : summary, summary,
	    problem);
	return problem;
}

static void
send_result(struct notifier *notify, const char *leader, int64_t order,
    char problem[SPAWN_SAID_BYTES])
{
	line_make(problem);
	notifier_send(notify, leader, json_pack("{s:s, s:I, s:s}",
	    "type", "result", "order", (json_int_t)order, "problem", problem));
}

static void
on_order_done(void *context, int status, const char *said)
{
	struct outlet *outlet = context;
	struct notifier *notify = outlet->notify;
	char problem[SPAWN_SAID_BYTES];

	outlet->ordered = NULL;
	(void)outlets_get_problem(outlet, status, said, problem);
	send_result(notify, outlet->leader, outlet->order, problem);
	notify_poll(notify, notify->config, NULL);
}

void
outlets_handle_order(struct notifier *notify, const char *leader,
    const json_t *order)
{
	struct outlet *outlet = outlets_find(notify,
	    json_get_text(order, "receiver"));
	char problem[SPAWN_SAID_BYTES] = "the receiver was removed";
	int64_t number = json_get_integer(order, "order");
	struct drover_fault_row row;
	struct fault_notice notice;

	if (!notice_decode(&notice, &row, json_object_get(order, "notice"))) {
		str_clip(problem, sizeof(problem), "invalid notification");
	} else if (outlet != NULL) {
		/* The leader that gave an earlier order has given up on it. */
		if (outlet->ordered != NULL)
			spawn_forget(outlet->ordered);
		outlet->order = number;
		str_clip(outlet->leader, sizeof(outlet->leader), leader);
		notice.sent_ms = notifier_wall_ms();
		outlet->ordered = outlets_run(outlet, &notice, on_order_done,
		    problem);
		if (outlet->ordered != NULL)
			return;
	}
	send_result(notify, leader, number, problem);
}
