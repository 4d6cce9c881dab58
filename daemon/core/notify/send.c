#include "core/notify/send.h"
#include "lib/str.h"
#include "lib/util.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/key_file.h"
#include "core/heal/hook_env.h"
#include "parent/program.h"
#include "process/command_line.h"

#define SENDMAIL	"/usr/sbin/sendmail"

static void
make_variables(const struct fault_notice *notice, struct hook_env *variables)
{
	static const char *const passed[] = { "http_proxy", "https_proxy",
		"HTTPS_PROXY", "no_proxy", "NO_PROXY", "HOME", "TZ" };
	const struct hook_env_subject subject = { "fault", notice->fault,
		notice_word(notice->kind), notice->node, notice->target,
		notice->class, notice->text };
	char title[NOTICE_TITLE_BYTES];
	size_t i;

	notice_title(notice, title);
	hook_env_init(variables, &subject);
	hook_env_add(variables, "DROVER_TITLE", title);
	for (i = 0; i < ARRAY_SIZE(passed); i++)
		if (getenv(passed[i]) != NULL)
			hook_env_add(variables, passed[i], getenv(passed[i]));
}

static char *
make_input(const struct config_notify_entry *entry,
    const struct fault_notice *notice, const char *key)
{
	json_t *object;
	char *text;

	if (entry->mail[0] != '\0')
		return notice_mail(notice, entry->mail);
	object = entry->webhook[0] != '\0' ? notice_request(notice, entry,
	    key) : notice_object(notice);
	text = object == NULL ? NULL : json_dumps(object, JSON_COMPACT);
	json_decref(object);
	return text;
}

/* Start the program.  On failure, returns NULL and sets *error. */
static struct spawn *
start_program(uv_loop_t *loop, const struct config_notify_entry *entry,
    const struct fault_notice *notice, const char *input, spawn_done *done,
    void *context, int *error)
{
	static char sendmail[] = SENDMAIL, to[] = "-t", plain[] = "-i";
	char *words[COMMAND_WORDS_MAX + 1] = { sendmail, to, plain, NULL };
	char path[PROGRAM_PATH_BYTES];
	struct hook_env variables;
	struct spawn *spawn;

	if (entry->webhook[0] != '\0') {
		program_path(NULL, "drover-webhook", path);
		words[0] = path;
		words[1] = NULL;
	} else if (entry->command[0] != '\0') {
		*error = command_split(entry->command, words);
		if (*error < 0)
			return NULL;
	}
	make_variables(notice, &variables);
	spawn = spawn_run(loop, words, variables.list, input, done, context,
	    error);
	if (entry->command[0] != '\0')
		free(words[0]);
	return spawn;
}

struct spawn *
send_notice(uv_loop_t *loop, const struct config_notify_entry *entry,
    const struct fault_notice *notice, spawn_done *done, void *context,
    char problem[SPAWN_SAID_BYTES])
{
	struct spawn *spawn = NULL;
	char key[KEY_FILE_BYTES], *input;
	int error = key_file_read(entry->key_file, key);

	if (error != 0) {
		snprintf(problem, SPAWN_SAID_BYTES, "cannot read %.180s: %s",
		    entry->key_file, strerror(-error));
		return NULL;
	}
	input = make_input(entry, notice, key);
	explicit_bzero(key, sizeof(key));
	if (input == NULL)
		error = -ENOMEM;
	else
		spawn = start_program(loop, entry, notice, input, done, context,
		    &error);
	free(input);
	if (spawn == NULL)
		snprintf(problem, SPAWN_SAID_BYTES, "cannot run %s: %s",
		    entry->webhook[0] != '\0' ? "drover-webhook" :
		    entry->mail[0] != '\0' ? SENDMAIL : "the command",
		    strerror(-error));
	return spawn;
}

void
send_problem(int status, const char *said, char problem[SPAWN_SAID_BYTES])
{
	static const char own[] = "drover-webhook: ";

	/* Strip the helper program's name from its error message. */
	if (strncmp(said, own, sizeof(own) - 1) == 0)
		said += sizeof(own) - 1;
	if (said[0] != '\0')
		str_copy(problem, SPAWN_SAID_BYTES, said);
	else
		snprintf(problem, SPAWN_SAID_BYTES, "exited with status %d",
		    status);
}
