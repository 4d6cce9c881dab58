/*
 * Finds the settings that an operator has written, but the server does not
 * have.  The files are read leniently, for what their author meant.  The
 * server's process decides whether a setting is in effect; the rules of the
 * file's format only supply the reason.
 */
#include "effector/examine/review.h"

#include "effector/server/unit.h"
#include "effector/settings/server_state.h"
#include "lib/json_get.h"

#define BLANKS		" \t\r"
#define NAME_CHARACTERS	"ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_" \
			"abcdefghijklmnopqrstuvwxyz"

enum flaw {
	FLAW_NONE,
	FLAW_FILE_NAME,
	FLAW_SECTION,
	FLAW_KEY,
	FLAW_QUOTES,
	FLAW_EXPORT
};

static const struct {
	const char	*reason, *remedy;
} flaws[] = {
	[FLAW_FILE_NAME] = { "the file's name does not end in .conf",
	    "rename the file" },
	[FLAW_SECTION] = { "it is not under a [Service] line",
	    "put the line [Service] above it" },
	[FLAW_KEY] = { "its line does not start with Environment=",
	    "write Environment=\"NAME=VALUE\"" },
	[FLAW_QUOTES] = { "its spaces or quotation marks are wrong",
	    "write Environment=\"NAME=VALUE\", with plain quotation marks" },
	[FLAW_EXPORT] = { "systemd skips a line that starts with export",
	    "remove that word" },
};

static void
add_assignment(struct review *review, const char *path, const char *name,
    const char *value, enum flaw flaw)
{
	const json_t *earlier = json_object_get(review->written, name);
	const char *loser = json_get_text(earlier, "path");

	/* A misnamed file may be a backup, so it overrides nothing. */
	if (!variables_concern_server(name) ||
	    (earlier != NULL && flaw == FLAW_FILE_NAME))
		return;
	(void)json_object_set_new(review->written, name, json_pack(
	    "{ss ss si ss}", "value", value, "path", path, "flaw", (int)flaw,
	    "overridden", str_has_suffix(loser, ".conf") &&
	    strcmp(json_get_text(earlier, "value"), value) != 0 ? loser : ""));
}

/* The value of an alias, a tag or a null comes from elsewhere. */
static bool
is_indirect_yaml(const char *value)
{
	return strspn(value, "*!") > 0 || str_lists_word("~ null Null NULL",
	    value, strcspn(value, BLANKS));
}

/* Add each NAME=VALUE in a line.  Only the first word of a value is kept. */
static void
scan_line(struct review *review, const char *path, const char *line,
    const char *signs, enum flaw flaw)
{
	char name[64], value[REVIEW_WORD_BYTES];
	const char *at = line, *start, *sign;
	size_t length;

	while (*(start = at + strcspn(at, NAME_CHARACTERS)) != '\0') {
		at = start + strspn(start, NAME_CHARACTERS);
		sign = at + strspn(at, BLANKS);
		if (strspn(sign, signs) == 0 || str_build(name, sizeof(name),
		    "%.*s", (int)(at - start), start) != 0 ||
		    !variables_concern_server(name))
			continue;
		if (flaw == FLAW_NONE && strcmp(signs, "=") == 0 &&
		    (sign != at || (start > line && (start[-1] & 0x80) != 0)))
			flaw = FLAW_QUOTES;
		at = sign + 1;
		if (*sign == ':' || flaw == FLAW_QUOTES)
			at += strspn(at, BLANKS);
		if (*sign == ':' && is_indirect_yaml(at))
			at += strlen(at);
		at += *at == '"' || *at == '\'';
		length = strcspn(at, BLANKS "\"'");
		str_fmt(value, sizeof(value), "%.*s", (int)length, at);
		add_assignment(review, path, name, value, flaw);
		at += length;
	}
}

static bool
has_key(const char *line, const char *keys)
{
	size_t length = strcspn(line, BLANKS "=");

	return str_lists_word(keys, line, length) &&
	    line[length + strspn(line + length, BLANKS)] == '=';
}

static void
note_stray_key(struct review *review, const char *path, const char *line)
{
	int length = (int)strspn(line, NAME_CHARACTERS);
	struct server_note *note;

	/* A pasted key in Base64 can end with "=" or "==". */
	if (line[length] != '=' || strchr("=\r", line[length + 1]) != NULL ||
	    has_key(line, "Environment") || variables_concern_server(line))
		return;
	note = note_add(review->notes, "settings", true);
	NOTE_SAY(note, "%.*s in %s has no effect, because %s", length, line,
	    path, flaws[FLAW_SECTION].reason);
	NOTE_ADVISE(note, "%s, and ", flaws[FLAW_SECTION].remedy);
	review_advise_restart(review, note);
}

/* An empty list cancels the earlier ones. */
static void
scan_unset(struct review *review, const char *path, char *line)
{
	char *rest = strchr(line, '=') + 1, *name;

	if (rest[strspn(rest, BLANKS)] == '\0')
		(void)json_object_clear(review->unset);
	while ((name = strsep(&rest, BLANKS "\"'")) != NULL)
		if (variables_concern_server(name))
			(void)json_object_set_new(review->unset, name,
			    json_string(path));
}

/* "systemctl cat" precedes each of the unit's files with its path. */
static bool
is_file_header(const struct review *review, const char *line)
{
	const json_t *unit = review->exam->unit;

	return str_has_prefix(line, "# /") &&
	    (strcmp(json_get_text(unit, "FragmentPath"), line + 2) == 0 ||
	    str_lists_word(json_get_text(unit, "DropInPaths"), line + 2,
	    strlen(line + 2)));
}

void
written_scan_unit(struct review *review, const char *path, char *text)
{
	bool is_misnamed = path[0] != '\0' && !str_has_suffix(path, ".conf");
	const char *section = "", *previous = "";
	char *line;

	while ((line = strstr(text, "\\\n")) != NULL)
		memset(line, ' ', 2);
	for (; (line = strsep(&text, "\n")) != NULL; previous = line) {
		line += strspn(line, BLANKS);
		/* A file may repeat its own path in a comment. */
		if (previous[0] == '\0' && is_file_header(review, line) &&
		    strcmp(path, line + 2) != 0) {
			path = line + 2;
			section = "";
		}
		if (line[0] == '[')
			section = line;
		if (strchr("#;[", line[0]) != NULL)
			continue;
		if (section[0] == '\0' && !is_misnamed)
			note_stray_key(review, path, line);
		if (strcmp(line, "Environment=") == 0 && !is_misnamed)
			(void)json_object_clear(review->written);
		if (has_key(line, "UnsetEnvironment")) {
			if (!is_misnamed &&
			    str_has_prefix(section, "[Service]"))
				scan_unset(review, path, line);
			continue;
		}
		if (str_has_prefix(line, "Exec") ||
		    has_key(line, "Description"))
			continue;
		scan_line(review, path, line, "=", is_misnamed ?
		    FLAW_FILE_NAME : !str_has_prefix(section, "[Service]") ?
		    FLAW_SECTION : has_key(line, "Environment") ? FLAW_NONE :
		    FLAW_KEY);
	}
}

/* server_definition.c has parsed the lines that systemd accepts. */
void
written_scan_environment(struct review *review, const char *path, char *text)
{
	char *line;

	while ((line = strsep(&text, "\n")) != NULL)
		if (str_has_prefix(line + strspn(line, BLANKS), "export "))
			scan_line(review, path, line, "=", FLAW_EXPORT);
}

static bool
opens_block(const char *line, const char *key)
{
	return str_has_prefix(line, key) && line[strlen(key)] == ':';
}

/* Only YAML's block style is understood. */
void
written_scan_compose(struct review *review, const char *path,
    const char *service, char *text)
{
	const char *const keys[] = { "services", service, "environment" };
	size_t indents[3], depth = 0, indent;
	char *line, *comment;

	while ((line = strsep(&text, "\n")) != NULL) {
		line += indent = strspn(line, BLANKS "-");
		if (line[0] == '#' || line[0] == '\0')
			continue;
		if ((comment = strstr(line, " #")) != NULL)
			*comment = '\0';
		while (depth > 0 && indent <= indents[depth - 1])
			depth--;
		if (depth == 3)
			scan_line(review, path, line, "=:", FLAW_NONE);
		else if (opens_block(line, keys[depth]))
			indents[depth++] = indent;
	}
}

static json_t *
get_set(const struct review *review, const char *name)
{
	return json_object_get(review->exam->evidence.settings, name);
}

/* A value that is expanded, or that is too long, cannot be compared. */
static bool
is_in_effect(const char *written, const char *running, enum flaw flaw)
{
	size_t length = strlen(written);

	if (strpbrk(written, "$%\\|>&") != NULL || length == 0 ||
	    length == REVIEW_WORD_BYTES - 1)
		return running != NULL || flaw == FLAW_NONE;
	return running != NULL && strncasecmp(written, running, length) == 0 &&
	    strchr(BLANKS "\"'", running[length]) != NULL;
}

/* A repair removes a setting on purpose, so do not advise restoring it. */
static void
explain_unset(struct server_note *note, const char *path)
{
	if (strstr(path, "/" RESTORE_FILES ".") == NULL) {
		NOTE_SAY(note, ", because UnsetEnvironment in %s removes it",
		    path);
		return;
	}
	NOTE_SAY(note, ", because drover has restored the last working "
	    "settings");
	NOTE_ADVISE(note, "remove or correct it; see drover-changes(7)");
}

/* Returns true if the variable has got a note. */
static bool
review_assignment(const struct review *review, const char *name,
    const json_t *item)
{
	const char *running = json_get_string(review->running, name);
	enum flaw flaw = (enum flaw)json_get_integer(item, "flaw");
	const char *value = json_get_text(item, "value");
	const char *path = json_get_text(item, "path");
	const char *remover = json_get_string(review->unset, name);
	char key[SETTING_KEY_BYTES];
	struct server_note *note;
	const json_t *defined;

	if (is_in_effect(value, running, flaw)) {
		if (json_get_text(item, "overridden")[0] != '\0')
			NOTE_SAY(note_add(review->notes, "settings", false),
			    "%s in %s overrides another value in %s",
			    ASSIGNMENT(name, value), path,
			    json_get_text(item, "overridden"));
		return false;
	}
	settings_make_key(key, SETTING_VARIABLE, name);
	defined = json_object_get(get_set(review, STATE_DEFINITION), key);
	note = note_add(review->notes, "settings", true);
	NOTE_SAY(note, "%s in %s has no effect", ASSIGNMENT(name, value), path);
	if (remover != NULL && running == NULL) {
		explain_unset(note, remover);
		return true;
	}
	if (flaw != FLAW_NONE) {
		NOTE_SAY(note, ", because %s", flaws[flaw].reason);
		NOTE_ADVISE(note, "%s, and ", flaws[flaw].remedy);
	} else if (json_get_flag(defined, "overrides")) {
		/* A unit's own value is only a default for such a file. */
		note->is_notable = str_has_suffix(path, ".conf");
		NOTE_SAY(note, ", because %s overrides it",
		    json_get_text(defined, "place"));
		return false;
	} else if (review->exam->container != NULL) {
		NOTE_SAY(note, ", because the container was created without "
		    "it; a restart does not apply it");
	} else if (review->is_edited) {
		NOTE_SAY(note, ", because the server has not been restarted "
		    "since the edit");
	} else if (strcmp(json_get_text(review->exam->unit,
	    "NeedDaemonReload"), "yes") == 0) {
		NOTE_SAY(note, ", because systemd has not been reloaded since "
		    "the edit");
	} else {
		NOTE_ADVISE(note, "check its quotation marks and the command "
		    "in ExecStart, and ");
	}
	if (running != NULL && strchr(ASSIGNMENT(name, running), '=') != NULL)
		NOTE_SAY(note, "; the server has %s",
		    ASSIGNMENT(name, running));
	review_advise_restart(review, note);
	return true;
}

/* List the settings of one set that differ in the other. */
static void
list_differences(const struct review *review, json_t *set, const json_t *other,
    char *text, size_t size)
{
	const char *key, *name;
	json_t *item;

	json_object_foreach(set, key, item) {
		name = settings_name(key);
		if ((key[0] == SETTING_OPTION ? settings_lookup(key) != NULL &&
		    !json_get_flag(item, "hidden") :
		    key[0] == SETTING_VARIABLE &&
		    variables_concern_server(name)) &&
		    !json_get_flag(json_object_get(review->written, name),
		    "noted") && !str_lists_word(text, name, strlen(name)) &&
		    !settings_are_equal(item, json_object_get(other, key)))
			str_add(text, size, " %s", name);
	}
}

/* A wrapper can change any setting, so a difference alone proves nothing. */
static void
review_definition(const struct review *review, bool has_notes)
{
	json_t *defined = get_set(review, STATE_DEFINITION);
	json_t *running = get_set(review, STATE_PROCESS);
	bool is_unread = strcmp(json_get_text(review->exam->unit,
	    "NeedDaemonReload"), "yes") == 0;
	char names[REVIEW_WORD_BYTES] = "";
	struct server_note *note;

	if (review->is_edited && defined != NULL && running != NULL) {
		list_differences(review, defined, running, names,
		    sizeof(names));
		list_differences(review, running, defined, names,
		    sizeof(names));
	}
	if (names[0] == '\0' && (!is_unread || has_notes))
		return;
	/* Newer versions of systemd also ask for a reload for other units. */
	note = note_add(review->notes, "settings", review->is_edited);
	if (review->is_edited)
		NOTE_SAY(note, "%s was edited after the server started%s%s",
		    review->exam->subject, names[0] != '\0' ? ", and these "
		    "settings differ:" : ", so the edit has no effect yet",
		    names);
	else
		NOTE_SAY(note, "systemd has not been reloaded, so an edit of "
		    "%s may have no effect yet", review->exam->subject);
	review_advise_restart(review, note);
}

void
written_review(struct review *review)
{
	bool has_notes = false;
	const char *name;
	json_t *item;

	json_object_foreach(review->written, name, item)
		if (review_assignment(review, name, item)) {
			(void)json_object_set_new(item, "noted", json_true());
			has_notes = true;
		}
	review_definition(review, has_notes);
}
