/* Resolve the names that are given to read-only verbs. */
#include <string.h>
#include <strings.h>

#include "act.h"
#include "lib/json_get.h"
#include "lib/str.h"
#include "lib/util.h"
#include "list.h"
#include "perform.h"
#include "replica/model_name.h"
#include "text.h"

#define CHOICES_MAX	4

int
named_check_node(struct session *session, const char *name, bool *absent)
{
	struct client_response response = { 0 };
	int status = session_ask(session, &(struct client_request){
	    .method = "GET", .target = verbs[VERB_NODES].pattern }, &response);
	json_t *document = status != 0 ? NULL :
	    json_loadb(response.body, response.length, 0, NULL);
	const json_t *nodes = json_object_get(document, "nodes"), *node;
	size_t i;

	*absent = json_is_array(nodes);
	json_array_foreach(nodes, i, node)
		if (strcmp(json_get_text(node, "name"), name) == 0)
			*absent = false;
	json_decref(document);
	response_release(&response);
	return status;
}

static int
report_choices(const json_t *backends)
{
	const json_t *row;
	size_t i;

	fputs("droverctl: name one of the backends: ", stderr);
	json_array_foreach(backends, i, row) {
		if (i == CHOICES_MAX)
			break;
		fprintf(stderr, "%s%s/%s", i > 0 ? ", " : "",
		    LIST_WORD(row, "node"), LIST_WORD(row, "name"));
	}
	fputs(json_array_size(backends) > CHOICES_MAX ?
	    ", ...; droverctl backends lists them\n" : "\n", stderr);
	return CTL_EXIT_USAGE;
}

/* Keep the backends with this name, or else those of this kind. */
static void
keep_matching(json_t *backends, const char *word)
{
	const char *column = "kind";
	const json_t *row;
	size_t i;

	json_array_foreach(backends, i, row)
		if (strcasecmp(json_get_text(row, "name"), word) == 0)
			column = "name";
	for (i = json_array_size(backends); i-- > 0;) {
		row = json_array_get(backends, i);
		if (strcasecmp(json_get_text(row, column), word) != 0)
			(void)json_array_remove(backends, i);
	}
}

int
named_find_backend(struct session *session, const struct ctl_options *options,
    const char *name, char target[NAMED_TARGET_BYTES])
{
	json_t *document, *rows;
	int status = act_ask(session, options, &(struct client_request){
	    .method = "GET", .target = verbs[VERB_BACKENDS].pattern },
	    &document);

	target[0] = '\0';
	rows = json_object_get(document, "backends");
	if (name != NULL)
		keep_matching(rows, name);
	if (json_array_size(rows) > 1)
		status = report_choices(rows);
	else if (json_array_size(rows) == 1 &&
	    str_build(target, NAMED_TARGET_BYTES, "%s/%s",
	    json_get_text(json_array_get(rows, 0), "node"),
	    json_get_text(json_array_get(rows, 0), "name")) != 0)
		target[0] = '\0';
	json_decref(document);
	return status;
}

/* "places" has an object for each node, whose keys are its backends. */
static bool
has_place(const json_t *places, const char *node, const char *backend)
{
	const json_t *backends = json_object_get(places, node);

	return backends != NULL &&
	    (backend == NULL || json_object_get(backends, backend) != NULL);
}

static void
add_place(json_t *places, const char *node, const char *backend)
{
	if (!has_place(places, node, NULL))
		json_object_set_new(places, node, json_object());
	if (backend != NULL)
		json_object_set_new(json_object_get(places, node), backend,
		    json_null());
}

/* The order matters: a model selects its backend, and a backend its node. */
static const struct status_table {
	const char	*name;
	const char	*node, *backend, *model;	/* columns, or NULL */
} status_tables[] = {
	{ "process", "node", NULL, NULL },
	{ "model", "node", "backend", "name" },
	{ "backend", "node", "name", NULL },
	{ "node", "name", NULL, NULL },
};

/* Select a row that the name covers, or that hosts a selected row. */
static bool
select_row(const struct status_table *table, const json_t *row,
    const char *name, json_t *places)
{
	const char *node = json_get_text(row, table->node);
	const char *backend = table->backend == NULL ? NULL :
	    json_get_text(row, table->backend);
	bool selected = perform_names(name, node, backend);

	if (table->model != NULL)
		selected |= model_name_same(json_get_text(row, table->model),
		    name);
	else
		selected |= has_place(places, node, backend);
	if (selected)
		add_place(places, node, backend);
	return selected;
}

int
named_narrow_status(json_t *response, const char *name)
{
	json_t *tables = json_object_get(response, "tables");
	json_t *places = json_object(), *row;
	char clean[NAMED_TARGET_BYTES];
	size_t found, i;

	for (size_t t = 0; t < ARRAY_SIZE(status_tables); t++) {
		const struct status_table *table = &status_tables[t];
		json_t *rows = json_object_get(tables, table->name);
		json_t *selected = json_array();

		json_array_foreach(rows, i, row)
			if (select_row(table, row, name, places))
				json_array_append(selected, row);
		json_object_set_new(tables, table->name, selected);
	}
	found = json_object_size(places);
	json_decref(places);
	if (found > 0)
		return 0;
	text_clean(clean, sizeof(clean), name);
	fprintf(stderr, "droverctl: there is no node, backend or model \"%s\"; "
	    "droverctl status --all lists them\n", clean);
	return CTL_EXIT_WRONG;
}
