/* The privacy classes of texts; see include/drover/tables/privacy.def. */
#ifndef DROVER_TEXT_PRIVACY_H
#define DROVER_TEXT_PRIVACY_H

enum privacy_class {
	PRIVACY_PUBLIC,
	PRIVACY_PSEUDONYM,
	PRIVACY_FREE_TEXT,
	PRIVACY_PRIVATE,
	PRIVACY_SECRET
};

#define PRIVACY_KINDS(KIND)						\
	KIND(none)							\
	/* Names, which are also replaced inside other texts. */	\
	KIND(node)							\
	KIND(backend)							\
	KIND(model)							\
	KIND(alias)							\
	KIND(zone)							\
	KIND(cluster)							\
	KIND(key)							\
	KIND(user)							\
	KIND(comment)							\
	/* Values that are replaced as a whole. */			\
	KIND(id)							\
	KIND(address)							\
	/* Texts that need special handling. */				\
	KIND(object)	/* KIND/NAME */					\
	KIND(models)	/* model names, separated by ' ' or '=' */	\
	KIND(endpoint)	/* a path that a client requested */		\
	KIND(error)	/* may quote a prompt in any form */		\
	KIND(verbatim)	/* keeps its quotations */

enum privacy_kind {
#define KIND(name)	PRIVACY_KIND_##name,
	PRIVACY_KINDS(KIND)
#undef KIND
};

struct privacy {
	enum privacy_class	class;
	enum privacy_kind	kind;
};

/*
 * Classify a text column by its name.  An unknown column is PRIVATE.  "row" is
 * the row that holds the text, or NULL.  The tables "event" and "log" stand for
 * the fields of events and for log lines.
 */
struct privacy privacy_of_column(const char *table, const char *column,
	    const void *row);
/* Classify the NAME in an object of the form KIND/NAME. */
struct privacy privacy_of_object(const char *kind);
const char *privacy_kind_name(enum privacy_kind kind);

#endif
