#include "text/privacy.h"

#include <ctype.h>
#include <stdbool.h>
#include <string.h>

#include <drover/rows.h>

#include "lib/str.h"
#include "lib/util.h"
#include "text/stored/legacy_text.h"

#define CLASSIFY(CLASS, kind)	{ PRIVACY_##CLASS, PRIVACY_KIND_##kind }

struct privacy_column {
	const char	*name;		/* NULL ends an array */
	struct privacy	 privacy;
};

/* Declare a constant for each PRIVACY line. */
#define PASTE(row, name)	PRIVACY_line_for_##row##_##name
#define DECLARATION(row, name)	PASTE(row, name)
#define COLUMNS_BEGIN(table)
#define COLUMNS_END
#define COLUMN(...)
#define PRIVACY(name, CLASS, kind)	DECLARATION(ROW, name),
enum privacy_declaration {
#include "all_columns.inc"
};
#undef PRIVACY
#undef COLUMN

/* Use it for each text column, so that a missing line is a compile error. */
#define REQUIRE_CHAR(name)						\
	_Static_assert(DECLARATION(ROW, name) + 1, "see privacy.def");
#define REQUIRE_ENUM8(name)
#define REQUIRE_F64(name)
#define REQUIRE_I64(name)
#define COLUMN(name, type, ...)	REQUIRE_##type(name)
#include "all_columns.inc"
#undef PRIVACY
#undef COLUMN
#undef COLUMNS_END
#undef COLUMNS_BEGIN

#define COLUMNS_BEGIN(table)						\
	static const struct privacy_column table##_columns[] = {
#define COLUMNS_END	{ .name = NULL } };
#define COLUMN(...)
#define PRIVACY(name, CLASS, kind)	{ #name, CLASSIFY(CLASS, kind) },
#include "all_columns.inc"

static const struct privacy_column event_columns[] = {
	PRIVACY(node, PSEUDONYM, node)
	PRIVACY(kind, PUBLIC, none)
	PRIVACY(object, FREE_TEXT, object)
	PRIVACY(text, FREE_TEXT, none)
	{ .name = NULL }
};

static const struct privacy_column log_columns[] = {
	PRIVACY(name, FREE_TEXT, none)
	PRIVACY(line, FREE_TEXT, none)
	PRIVACY(raw, FREE_TEXT, verbatim)
	{ .name = NULL }
};

static const struct {
	const char			*name;
	const struct privacy_column	*columns;
} tables[] = {
#define TABLE(name, ...)	{ #name, name##_columns },
#include <drover/tables/tables.def>
#undef TABLE
	{ "event", event_columns },
	{ "log", log_columns }
};

/* Match a table and its continuation tables, such as model_2. */
static bool
is_part_of(const char *name, const char *table)
{
	const char *suffix;

	if (name[0] != table[0] || !str_has_prefix(name, table))
		return false;
	suffix = name + strlen(table);
	return suffix[0] == '\0' ||
	    (suffix[0] == '_' && isdigit((unsigned char)suffix[1]));
}

static struct privacy
find_declaration(const char *table, const char *name)
{
	const struct privacy_column *column;

	for (size_t i = 0; i < ARRAY_SIZE(tables); i++) {
		if (!is_part_of(table, tables[i].name))
			continue;
		for (column = tables[i].columns; column->name != NULL; column++)
			if (strcmp(column->name, name) == 0)
				return column->privacy;
	}
	return (struct privacy)CLASSIFY(PRIVATE, none);
}

static bool
may_quote_error(const struct drover_request_row *request)
{
	/* For an older row, a guess from the text must not reveal an error. */
	if (request->outcome == DROVER_REQUEST_OUTCOME_UNRECORDED &&
	    request->status >= 400)
		return true;
	switch (legacy_request_outcome(request->outcome, request->why,
	    request->status)) {
	case DROVER_REQUEST_OUTCOME_NONE:
	case DROVER_REQUEST_OUTCOME_NO_BACKEND:
	case DROVER_REQUEST_OUTCOME_BACKEND_FAILED:
	case DROVER_REQUEST_OUTCOME_ROUTER_ENDED:
		return false;
	default:
		return true;
	}
}

/* drover's own audit notes are findings, not operators' comments. */
static bool
is_automatic(const struct drover_audit_row *audit)
{
	return audit->origin[0] == '\0';
}

struct privacy
privacy_of_column(const char *table, const char *column, const void *row)
{
	if (row != NULL && strcmp(table, "request") == 0 &&
	    strcmp(column, "why") == 0 && may_quote_error(row))
		return (struct privacy)CLASSIFY(FREE_TEXT, error);
	if (row != NULL && strcmp(table, "audit") == 0 &&
	    strcmp(column, "note") == 0 && is_automatic(row))
		return (struct privacy)CLASSIFY(FREE_TEXT, none);
	return find_declaration(table, column);
}

struct privacy
privacy_of_object(const char *kind)
{
	/* Accounts and the cluster itself have no table. */
	if (strcmp(kind, "account") == 0)
		return (struct privacy)CLASSIFY(PSEUDONYM, user);
	if (strcmp(kind, "cluster") == 0)
		return (struct privacy)CLASSIFY(PSEUDONYM, cluster);
	return find_declaration(kind, "name");
}

const char *
privacy_kind_name(enum privacy_kind kind)
{
	static const char *const names[] = {
#define KIND(name)	#name,
		PRIVACY_KINDS(KIND)
#undef KIND
	};

	return names[kind];
}
