/*
 * Log entries and their encoding.  An entry holds one caller's request and all
 * the data that the rules need to decide on it.
 *
 * The encoding is canonical, so a decoded entry encodes to the same bytes.
 * Its length is a multiple of eight, as the Raft library requires.  Integers
 * are little-endian, and the sizes below are in bits:
 *
 *	version, kind: 16 each; length in bytes: 32
 *	cluster_ms, wall_ms, measured_index, measured_ms: 64 each
 *	role, via, target count, fact count, argument count: 8 each
 *	zero padding: 24
 *	request id, caller, origin
 *	targets
 *	facts		number: 16, value: 64, subject
 *	arguments	number: 16, value: 64 or a text; sorted by number
 *	zero padding to a multiple of 8 bytes
 *
 * A text is encoded as its length (16 bits), its bytes and a NUL.  It must be
 * a single line of valid UTF-8 without control characters.  Numbers range from
 * 0 to INT64_MAX.
 */
#ifndef DROVER_RULES_ENTRY_H
#define DROVER_RULES_ENTRY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define ENTRY_VERSION		1
#define ENTRY_BYTES_MAX		16384
#define ENTRY_NAME_MAX		64	/* name length in bytes, without NUL */
#define ENTRY_MODEL_MAX		95	/* the same for the name of a model */
#define ENTRY_TARGETS_MAX	32
#define ENTRY_FACTS_MAX		64
#define ENTRY_ARGUMENTS_MAX	24	/* 16 below feature level 19 */

enum entry_argument_number {
#define ARGUMENT(NAME, number, TYPE, limit, name, help)	\
	ARGUMENT_##NAME = (number),
#include <drover/tables/arguments.def>
#undef ARGUMENT
};

enum entry_fact_number {
#define FACT(NAME, number, name, help)	FACT_##NAME = (number),
#include <drover/tables/facts.def>
#undef FACT
};

/* How the caller was authenticated. */
enum entry_via {
	VIA_LOCAL = 1,		/* peer credentials of the UNIX socket */
	VIA_TOKEN = 2,		/* token of an account */
	VIA_SYSTEM = 3		/* drover itself */
};

struct entry_caller {
	const char	*name;
	const char	*origin;	/* "uid 1000", "192.0.2.7" or "" */
	/* The caller's role at the time of authentication. */
	uint8_t		 role;
	uint8_t		 via;
};

struct entry_fact {
	uint16_t	 number;
	int64_t		 value;
	const char	*subject;
};

struct entry_argument {
	uint16_t	 number;
	int64_t		 value;		/* value of a NUMBER argument */
	/* The value of a TEXT argument, or NULL for other types. */
	const char	*text;
};

struct entry {
	uint16_t		 version;
	uint16_t		 kind;		/* enum entry_kind */
	const char		*request; /* request ID; must be a valid name */
	int64_t			 cluster_ms;
	int64_t			 wall_ms;	/* for display only */
	struct entry_caller	 caller;
	/*
	 * Log index and time at which the facts were measured.  Both are 0 if
	 * they could not be measured.
	 */
	int64_t			 measured_index;
	int64_t			 measured_ms;	/* cluster time */
	uint8_t			 target_count;
	uint8_t			 fact_count;
	uint8_t			 argument_count;
	const char		*targets[ENTRY_TARGETS_MAX];
	struct entry_fact	 facts[ENTRY_FACTS_MAX];
	struct entry_argument	 arguments[ENTRY_ARGUMENTS_MAX];
	/* The encoded entry, set by entry_decode(). */
	const unsigned char	*bytes;
	size_t			 length;
};

/*
 * Encode an entry into buffer.  Returns 0, -EINVAL if the entry violates the
 * limits or the format above, or -ENOSPC if it needs more than size bytes.
 */
int	entry_encode(const struct entry *entry, void *buffer, size_t size,
	    size_t *length);
/*
 * Decode an entry.  Its strings point into the input buffer, which must outlive
 * the entry.  Returns 0, -EPROTO if the data is malformed, or -ENOTSUP if a
 * newer version wrote it, in which case this node cannot continue applying the
 * log.
 */
int	entry_decode(struct entry *entry, const void *bytes, size_t length);

/*
 * Add a target or a fact to an entry.  Returns 0, or -E2BIG if the list is
 * full.  Texts are not copied.
 */
int	entry_add_target(struct entry *entry, const char *name);
int	entry_add_fact(struct entry *entry, enum entry_fact_number number,
	    const char *subject, int64_t value);
/*
 * Add an argument, keeping the list sorted.  Returns 0, -E2BIG if the list is
 * full, or -EEXIST for a duplicate.
 */
int	entry_add_number(struct entry *entry,
	    enum entry_argument_number number, int64_t value);
int	entry_add_text(struct entry *entry,
	    enum entry_argument_number number, const char *text);

/* Return an argument, or NULL if it is absent. */
const struct entry_argument *entry_argument(const struct entry *entry,
	    enum entry_argument_number number);
/*
 * Return an argument's value.  If it is absent, entry_text() returns "" and
 * entry_number() returns the "otherwise" parameter.
 */
const char *entry_text(const struct entry *entry,
	    enum entry_argument_number number);
int64_t	entry_number(const struct entry *entry,
	    enum entry_argument_number number, int64_t otherwise);
/* Return the first matching fact, or NULL.  A NULL subject matches any. */
const struct entry_fact *entry_fact(const struct entry *entry,
	    enum entry_fact_number number, const char *subject);

/* Validate a node, account, setting or request name; see REPLY_BAD_NAME. */
bool	entry_name_is_valid(const char *name);
/* Validate the target of an entry of this kind, which may be a model. */
bool	entry_target_is_valid(unsigned int kind, const char *name);
/* Replace the text of an argument, if the entry has that argument. */
void	entry_replace_text(struct entry *entry, unsigned int number,
	    const char *text);

#endif
