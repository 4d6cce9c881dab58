/*
 * Finds the settings that an operator has written, but the server does not
 * have.  Each file is read by its program's rules, but a line that the program
 * would reject is searched for what its author meant.  The server's process
 * decides whether a setting is in effect.
 */
#include "effector/examine/review.h"

#include <yaml.h>

#include "backend/store_path.h"
#include "effector/server/unit.h"
#include "effector/settings/server_state.h"
#include "effector/unprivileged/environment_file.h"
#include "lib/json_get.h"
#include "lib/words.h"

/* YAML's aliases can form a cycle. */
#define MERGE_DEPTH_MAX	4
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

/* Add each NAME=VALUE in a line.  Only the first word of a value is kept. */
static void
scan_line(struct review *review, const char *path, const char *line,
    enum flaw flaw)
{
	char name[64], value[REVIEW_WORD_BYTES];
	const char *at = line, *start, *sign;
	size_t length;

	while (*(start = at + strcspn(at, NAME_CHARACTERS)) != '\0') {
		at = start + strspn(start, NAME_CHARACTERS);
		sign = at + strspn(at, BLANKS);
		if (*sign != '=' || str_build(name, sizeof(name),
		    "%.*s", (int)(at - start), start) != 0 ||
		    !variables_concern_server(name))
			continue;
		if (flaw == FLAW_NONE &&
		    (sign != at || (start > line && (start[-1] & 0x80) != 0)))
			flaw = FLAW_QUOTES;
		at = sign + 1;
		if (flaw == FLAW_QUOTES)
			at += strspn(at, BLANKS);
		at += *at == '"' || *at == '\'';
		length = strcspn(at, BLANKS "\"'");
		str_fmt(value, sizeof(value), "%.*s", (int)length, at);
		add_assignment(review, path, name, value, flaw);
		at += length;
	}
}

static void
note_stray_key(struct review *review, const char *path, char *line)
{
	int length = (int)strspn(line, NAME_CHARACTERS);
	struct server_note *note;

	/* A pasted key in Base64 can end with "=" or "==". */
	if (line[length] != '=' || strchr("=", line[length + 1]) != NULL ||
	    unit_get_value(line, "Environment") != NULL ||
	    variables_concern_server(line))
		return;
	note = note_add(review->notes, "settings", true);
	NOTE_SAY(note, "%.*s in %s has no effect, because %s", length, line,
	    path, flaws[FLAW_SECTION].reason);
	NOTE_ADVISE(note, "%s, and ", flaws[FLAW_SECTION].remedy);
	review_advise_restart(review, note);
}

/* An empty list cancels the earlier ones. */
static void
scan_unset(struct review *review, const char *path, char *list)
{
	const char *name;

	if (list[0] == '\0')
		(void)json_object_clear(review->unset);
	while ((name = words_unquote(&list)) != NULL)
		if (variables_concern_server(name))
			(void)json_object_set_new(review->unset, name,
			    json_string(path));
}

void
written_scan_unit(struct review *review, const char *path, char *text)
{
	enum flaw flaw = str_has_suffix(path, ".conf") || strcmp(path,
	    json_get_text(review->exam->unit, "FragmentPath")) == 0 ?
	    FLAW_SECTION : FLAW_FILE_NAME;
	bool has_section = false;
	char *line, *value;

	while ((line = unit_next_line(&text)) != NULL) {
		has_section |= line[0] == '[';
		if (line[0] == '[' && flaw != FLAW_FILE_NAME)
			flaw = strcmp(line, "[Service]") == 0 ? FLAW_NONE :
			    FLAW_SECTION;
		if (!has_section && flaw != FLAW_FILE_NAME)
			note_stray_key(review, path, line);
		if ((value = unit_get_value(line, "Environment")) != NULL) {
			if (value[0] == '\0' && flaw == FLAW_NONE)
				(void)json_object_clear(review->written);
			scan_line(review, path, value, flaw);
		} else if ((value = unit_get_value(line,
		    "UnsetEnvironment")) != NULL) {
			if (flaw == FLAW_NONE)
				scan_unset(review, path, value);
		} else if (!str_has_prefix(line, "Exec") &&
		    unit_get_value(line, "Description") == NULL) {
			scan_line(review, path, line,
			    flaw == FLAW_NONE ? FLAW_KEY : flaw);
		}
	}
}

void
written_skip_file(struct review *review)
{
	const char *name;
	json_t *item;
	void *next;

	json_object_foreach_safe(review->written, next, name, item)
		if (json_get_integer(item, "flaw") == FLAW_NONE)
			(void)json_object_del(review->written, name);
}

/* server_definition.c has parsed the lines that systemd accepts. */
void
written_scan_environment(struct review *review, const char *path, char *text)
{
	json_t *skipped = environment_file_list_skipped(text), *line;
	size_t i;

	json_array_foreach(skipped, i, line)
		if (str_has_prefix(json_string_value(line), "export "))
			scan_line(review, path, json_string_value(line),
			    FLAW_EXPORT);
	json_decref(skipped);
}

/* Return the text of a scalar, or NULL if its value comes from elsewhere. */
static const char *
get_scalar(const yaml_node_t *node)
{
	const char *text;

	if (node == NULL || node->type != YAML_SCALAR_NODE ||
	    strcmp((const char *)node->tag, "!reset") == 0)
		return NULL;
	text = (const char *)node->data.scalar.value;
	return node->data.scalar.style == YAML_PLAIN_SCALAR_STYLE &&
	    str_lists_word("~ null Null NULL", text, strlen(text)) ? NULL :
	    text;
}

/*
 * Map the keys of a mapping to the indexes of their nodes.  Its own keys take
 * precedence over those that "<<" merges, and earlier merges over later ones.
 */
static void
list_members(yaml_document_t *document, int index, json_t *members, int depth)
{
	const yaml_node_t *node = yaml_document_get_node(document, index);
	const char *key;

	if (node == NULL || depth > MERGE_DEPTH_MAX)
		return;
	if (node->type == YAML_SEQUENCE_NODE && depth > 0)
		for (const int *item = node->data.sequence.items.start;
		    item < node->data.sequence.items.top; item++)
			list_members(document, *item, members, depth + 1);
	if (node->type != YAML_MAPPING_NODE)
		return;
	index = 0;
	for (const yaml_node_pair_t *pair = node->data.mapping.pairs.start;
	    pair < node->data.mapping.pairs.top; pair++) {
		key = get_scalar(yaml_document_get_node(document, pair->key));
		if (key != NULL && strcmp(key, "<<") == 0)
			index = pair->value;
		else if (key != NULL && json_object_get(members, key) == NULL)
			(void)json_object_set_new(members, key,
			    json_integer(pair->value));
	}
	list_members(document, index, members, depth + 1);
}

/* A variable without a value is taken from the shell that runs Compose. */
static void
add_composed(struct review *review, const char *path, const char *name,
    const char *value)
{
	size_t length = store_path_trim(&value);
	char text[REVIEW_WORD_BYTES];

	str_fmt(text, sizeof(text), "%.*s", (int)length,
	    value != NULL ? value : "");
	add_assignment(review, path, name, text, FLAW_NONE);
}

static void
scan_composed_environment(struct review *review, const char *path,
    yaml_document_t *document, int index)
{
	const yaml_node_t *node = yaml_document_get_node(document, index);
	json_t *members = json_object(), *member;
	const char *text, *sign;
	char name[64];

	/* The tags !reset and !override discard the earlier files' values. */
	if (node->tag[0] == '!')
		(void)json_object_clear(review->written);
	list_members(document, index, members, 0);
	json_object_foreach(members, text, member)
		add_composed(review, path, text,
		    get_scalar(yaml_document_get_node(document,
		    (int)json_integer_value(member))));
	json_decref(members);
	if (node->type != YAML_SEQUENCE_NODE)
		return;
	for (const int *item = node->data.sequence.items.start;
	    item < node->data.sequence.items.top; item++) {
		text = get_scalar(yaml_document_get_node(document, *item));
		sign = text != NULL ? strchrnul(text, '=') : NULL;
		if (sign != NULL && str_build(name, sizeof(name), "%.*s",
		    (int)(sign - text), text) == 0)
			add_composed(review, path, name,
			    sign + (*sign == '='));
	}
}

void
written_scan_compose(struct review *review, const char *path,
    const char *service, const char *text)
{
	const char *const keys[] = { "services", service, "environment" };
	yaml_document_t document;
	yaml_parser_t parser;
	json_t *members;
	int index = 1;	/* of the root */

	if (!yaml_parser_initialize(&parser))
		return;
	yaml_parser_set_input_string(&parser, (const unsigned char *)text,
	    strlen(text));
	if (!yaml_parser_load(&parser, &document)) {
		written_skip_file(review);
		yaml_parser_delete(&parser);
		return;
	}
	for (size_t i = 0; i < ARRAY_SIZE(keys); i++) {
		members = json_object();
		list_members(&document, index, members, 0);
		index = (int)json_get_integer(members, keys[i]);
		json_decref(members);
	}
	if (index != 0)
		scan_composed_environment(review, path, &document, index);
	yaml_document_delete(&document);
	yaml_parser_delete(&parser);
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
