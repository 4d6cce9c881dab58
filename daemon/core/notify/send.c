#include "core/notify/notice.h"
#include "lib/util.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "config/key_file.h"
#include "core/heal/hook_env.h"
#include "lib/file.h"
#include "lib/protected.h"
#include "parent/program.h"
#include "process/command_line.h"

static void
make_variables(const struct fault_notice *notice, struct hook_env *variables)
{
	static const char *const passed[] = { "http_proxy", "https_proxy",
		"HTTPS_PROXY", "no_proxy", "NO_PROXY", "HOME", "TZ",
		PROTECTED_ENVIRONMENT };
	const struct hook_env_subject subject = { "fault", notice->fault,
		notice_word(notice->kind), notice->node, notice->target,
		notice->class, notice->text, notice->drill };
	char title[NOTICE_TITLE_BYTES];
	size_t i;

	notice_title(notice, title);
	hook_env_init(variables, &subject);
	hook_env_add(variables, "DROVER_TITLE", title);
	for (i = 0; i < ARRAY_SIZE(passed); i++)
		if (getenv(passed[i]) != NULL)
			hook_env_add(variables, passed[i], getenv(passed[i]));
}

/* Read the first line, because a password may contain spaces. */
static int
read_password(const char *path, char password[KEY_FILE_BYTES])
{
	char copy[PATH_MAX];
	ssize_t length = file_read_text(protected_path(path, copy), O_NONBLOCK,
	    password, KEY_FILE_BYTES);

	if (length < 0)
		return (int)length;
	password[strcspn(password, "\r\n")] = '\0';
	return password[0] == '\0' ? -ENODATA : 0;
}

struct spawn *
send_notice(uv_loop_t *loop, const struct config_notify_entry *entry,
    const struct fault_notice *notice, spawn_done *done, void *context,
    char problem[SPAWN_SAID_BYTES])
{
	bool login = entry->login[0] != '\0', own = entry->command[0] == '\0';
	const char *file = login ? entry->password_file : entry->key_file;
	char key[KEY_FILE_BYTES], path[PROGRAM_PATH_BYTES], *input;
	char *words[COMMAND_WORDS_MAX + 1] = { path, NULL };
	int error = login ? read_password(file, key) : key_file_read(file, key);
	struct hook_env variables;
	struct spawn *spawn = NULL;
	json_t *object;

	if (error != 0) {
		snprintf(problem, SPAWN_SAID_BYTES, "cannot read %.180s: %s",
		    file, error == -ENODATA ? "it is empty" : strerror(-error));
		return NULL;
	}
	object = own ? notice_request(notice, entry, key) :
	    notice_object(notice);
	explicit_bzero(key, sizeof(key));
	input = json_dumps(object, JSON_COMPACT);
	json_decref(object);
	program_path(NULL, "drover-webhook", path);
	make_variables(notice, &variables);
	error = input == NULL ? -ENOMEM : own ? 0 :
	    command_split(entry->command, words);
	if (error >= 0) {
		spawn = spawn_run(loop, words, variables.list, input, done,
		    context, &error);
		if (!own)
			free(words[0]);
	}
	free(input);
	if (spawn == NULL)
		snprintf(problem, SPAWN_SAID_BYTES, "cannot run %s: %s",
		    own ? "drover-webhook" : "the command", strerror(-error));
	return spawn;
}
