/*
 * The doctor's search for variables that were exported in a shell, where a
 * running server does not see them.  droverd reads no home directory, so this
 * is done here.
 */
#include <fcntl.h>
#include <glob.h>
#include <limits.h>
#include <pwd.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "doctor.h"
#include "lib/file.h"
#include "lib/util.h"
#include "lib/words.h"

#define FILE_BYTES	65536

struct shell_search {
	const char		*unset;	/* the names that the server lacks */
	char			 found[1024];
	struct note_list	*notes;
};

static void
check_assignment(struct shell_search *search, const char *text,
    const char *place)
{
	size_t length = strcspn(text, "=");
	struct server_note *note;

	/* Any other OLLAMA_HOST is meant for the client. */
	if (text[length] != '=' ||
	    !str_lists_word(search->unset, text, length) ||
	    str_lists_word(search->found, text, length) ||
	    (str_has_prefix(text, "OLLAMA_HOST=") &&
	    strstr(text, "0.0.0.0") == NULL))
		return;
	str_add(search->found, sizeof(search->found), " %.*s", (int)length,
	    text);
	note = note_add(search->notes, "settings", true);
	NOTE_SAY(note, "%.*s is set in %s, but the server does not have it",
	    (int)length, text, place);
	NOTE_ADVISE(note, "set it where the server starts, and restart that: "
	    "Environment= in a unit, or -e for a container");
}

/* Ignore assignments that precede a command, because they apply only to it. */
static void
check_line(struct shell_search *search, char *line, const char *path)
{
	const char *words[16], *word;
	bool is_exported = false;
	size_t count = 0;

	while (count < ARRAY_SIZE(words) &&
	    (word = words_unquote(&line)) != NULL && word[0] != '#') {
		if (word[words_length(word)] == '=')
			words[count++] = word;
		else if (strcmp(word, "export") == 0)
			is_exported = true;
		else if (is_exported)
			break;
		else
			return;
		if (str_has_suffix(word, ";"))
			break;
	}
	for (size_t i = 0; i < count; i++)
		check_assignment(search, words[i], path);
}

static void
check_file(struct shell_search *search, const char *path)
{
	static char text[FILE_BYTES];
	char *rest = text, *line;
	struct stat status;

	if (stat(path, &status) != 0 || !S_ISREG(status.st_mode))
		return;
	(void)file_read_text(path, O_NONBLOCK | O_NOCTTY, text, sizeof(text));
	while ((line = strsep(&rest, "\n")) != NULL)
		check_line(search, line, path);
}

void
doctor_check_shell(const json_t *server, struct note_list *notes)
{
	static const char *const names[] = { ".bashrc", ".bash_profile",
		".profile", ".zshrc", ".zshenv" };
	struct shell_search search = { json_get_text(server, "unset"), "",
		notes };
	const char *caller = getenv("SUDO_USER");
	const struct passwd *user = caller != NULL ? getpwnam(caller) :
	    getpwuid(getuid());
	glob_t found = { 0 };
	char path[PATH_MAX];

	if (search.unset[0] == '\0')
		return;
	for (size_t i = 0; user != NULL && i < ARRAY_SIZE(names); i++)
		if (str_build(path, sizeof(path), "%s/%s", user->pw_dir,
		    names[i]) == 0)
			check_file(&search, path);
	if (glob("/etc/{environment,profile,bash.bashrc,profile.d/*.sh,"
	    "default/ollama}", GLOB_BRACE, NULL, &found) == 0)
		for (size_t i = 0; i < found.gl_pathc; i++)
			check_file(&search, found.gl_pathv[i]);
	globfree(&found);
	for (char **word = environ; *word != NULL; word++)
		check_assignment(&search, *word, "this shell");
}
