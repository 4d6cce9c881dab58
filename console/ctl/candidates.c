#include "candidates.h"

#include <ctype.h>
#include <string.h>

#include "act.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "shm/writer.h"
#include "text.h"

#define NAME_BYTES	512
/* The shell is blocked while droverd is queried. */
#define TIMEOUT_MS	1000

/* Sources that droverd lists.  The last three columns name JSON members. */
static const struct listing {
	const char	*source;
	enum verb_id	 verb;
	const char	*letter;	/* prefix of a numeric ID */
	const char	*rows, *name, *help;
} listings[] = {
	{ "accounts", VERB_ACCOUNTS, "", "accounts", "name", "role" },
	{ "aliases", VERB_ALIASES, "", "aliases", "name", "" },
	{ "backends", VERB_BACKENDS, "", "backends", "name", "state" },
	{ "faults", VERB_FAULTS, "F", "faults", "id", "text" },
	{ "holds", VERB_HOLDS, "", "holds", "id", "reason" },
	{ "hosts", VERB_HOSTS, "", "hosts", "name", "address" },
	{ "invitations", VERB_CLUSTER_TOKENS, "", "invitations", "id", "who" },
	{ "keys", VERB_KEYS, "", "keys", "name", "" },
	{ "models", VERB_MODELS, "", "models", "name", "" },
	{ "nodes", VERB_NODES, "", "nodes", "name", "state" },
	{ "notes", VERB_NOTES, "", "notes", "id", "text" },
	{ "placements", VERB_PLACEMENTS, "", "placements", "model", "" },
	{ "plans", VERB_PLANS, "P", "plans", "id", "strategy" },
	{ "receivers", VERB_NOTIFY, "", "notify", "name", "" },
	{ "requests", VERB_REQUESTS, "", "requests", "id", "state" },
	{ "settings", VERB_SETTINGS, "", "settings", "name", "value" },
	{ "thresholds", VERB_FAULT_BARS, "F", "bars", "id", "text" },
};

/* Sources that are known at build time. */
#define SOURCES_LIVE	"parameters live-parameters"
#define SOURCES_HERE	"parameters"
#define SOURCES_RESTART	"parameters"
static const struct {
	const char	*sources, *name;
} constants[] = {
#define PARAMETER(section, name, type, value, minimum, maximum, change,	\
    help)								\
	{ SOURCES_##change, #section "." #name },
#include <drover/tables/config.def>
#define METRIC(name, ...)	{ "metrics", #name },
#include <drover/tables/metrics_node.def>
#undef METRIC
};

void
candidates_add(struct candidates *candidates, const char *name,
    const char *help)
{
	char clean[NAME_BYTES];

	/* Names are untrusted, and must not control the terminal. */
	text_clean(clean, sizeof(clean), name);
	if (name[0] == '\0' || name[0] == ':' || strcmp(clean, name) != 0 ||
	    !str_has_prefix(name, candidates->part) ||
	    json_object_get(candidates->seen, name) != NULL)
		return;
	json_object_set_new(candidates->seen, name, json_null());
	text_clean(clean, sizeof(clean), help);
	fprintf(candidates->stream, "%.*s%s%s%.*s\n",
	    (int)(candidates->part - candidates->word), candidates->word, name,
	    clean[0] != '\0' ? "\t" : "", (int)strcspn(clean, ";"), clean);
}

static void
add_row(struct candidates *candidates, const struct listing *listing,
    const json_t *row)
{
	const char *text = json_get_string(row, listing->name);
	char name[NAME_BYTES];
	int error;

	if (text == NULL)
		error = str_build(name, sizeof(name), "%s%" JSON_INTEGER_FORMAT,
		    isdigit((unsigned char)candidates->part[0]) ? "" :
		    listing->letter, json_get_integer(row, listing->name));
	else if (listing->verb == VERB_BACKENDS)
		error = str_build(name, sizeof(name), "%s/%s",
		    json_get_text(row, "node"), text);
	else
		error = str_copy(name, sizeof(name), text);
	if (error == 0)
		candidates_add(candidates, name,
		    json_get_text(row, listing->help));
}

static void
add_listing(struct candidates *candidates, const struct listing *listing)
{
	struct session session = { .quiet = true };
	json_t *document = NULL, *row;
	size_t i;

	if (client_open(&session.client, &candidates->place, TIMEOUT_MS) ==
	    CLIENT_OK)
		document = session_read(&session, verbs[listing->verb].pattern);
	json_array_foreach(json_object_get(document, listing->rows), i, row)
		add_row(candidates, listing, row);
	json_decref(document);
	session_close(&session);
}

static void
add_schema(struct candidates *candidates, bool columns)
{
	char name[NAME_BYTES];

	for (uint32_t i = 0; i < segment_core_schema.table_count; i++) {
		const struct segment_table *table =
		    &segment_core_schema.tables[i];

		if (!columns)
			candidates_add(candidates, table->name, "");
		for (uint32_t j = 0; columns && j < table->column_count; j++) {
			str_setf(name, sizeof(name), "%s.%s", table->name,
			    table->columns[j].name);
			candidates_add(candidates, name, "");
		}
	}
}

/* Add the roles that an account can have. */
static void
add_roles(struct candidates *candidates)
{
#define ROLE(NAME, number, name, help)					\
	if (!str_lists_word("NONE SYSTEM", #NAME, strlen(#NAME)))	\
		candidates_add(candidates, name, help);
#include <drover/tables/roles.def>
#undef ROLE
}

static void
add_source(struct candidates *candidates, const char *source)
{
	if (strcmp(source, "file") == 0 || strcmp(source, "directory") == 0)
		fprintf(candidates->stream, ":%s\n", source);
	if (strcmp(source, "tables") == 0 || strcmp(source, "columns") == 0)
		add_schema(candidates, strcmp(source, "columns") == 0);
	if (strcmp(source, "roles") == 0)
		add_roles(candidates);
	for (size_t i = 0; i < ARRAY_SIZE(listings); i++)
		if (strcmp(listings[i].source, source) == 0)
			add_listing(candidates, &listings[i]);
	for (size_t i = 0; i < ARRAY_SIZE(constants); i++)
		if (str_lists_word(constants[i].sources, source,
		    strlen(source)))
			candidates_add(candidates, constants[i].name, "");
}

void
candidates_collect(struct candidates *candidates, const char *sources)
{
	const char *literals = strchrnul(sources, '=');
	char word[NAME_BYTES];

	while (*(sources += strspn(sources, " =")) != '\0') {
		int length = (int)strcspn(sources, " ");

		str_fmt(word, sizeof(word), "%.*s", length, sources);
		if (sources > literals)
			candidates_add(candidates, word, "");
		else
			add_source(candidates, word);
		sources += length;
	}
}
