/*
 * Row structs generated from rows.def, and the field descriptions that the
 * in-memory state, the hash chain and the store use to process them.
 */
#ifndef DROVER_RULES_ROW_H
#define DROVER_RULES_ROW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

/* Numbered in the order of rows.def.  The store identifies tables by name. */
enum row_table {
#define ROW(NAME, name, kept, keys, later, typed)	ROW_TABLE_##NAME,
#include "rules/rows.def"
#undef ROW
	ROW_TABLES
};

#define ROW_TEXT(name, room)	char name[room];
#define ROW_NUMBER(name)	int64_t name;
#define ROW(NAME, name, kept, keys, later, typed)	\
	struct row_##name { ROW_##NAME(ROW_TEXT, ROW_NUMBER) };
#include "rules/rows.def"
#undef ROW
#undef ROW_TEXT
#undef ROW_NUMBER

enum node_member { MEMBER_VOTER, MEMBER_STANDBY, MEMBER_PLAIN };
/* Return "voter", "standby" or "plain".  The value must be valid. */
const char *member_word(int64_t member);
/* These have the same values as the first states of enum drover_node_state. */
enum node_found { NODE_UNKNOWN, NODE_UP, NODE_SUSPECT, NODE_DOWN };
enum node_drain {
	DRAIN_NONE, DRAIN_RUNNING, DRAIN_DONE, DRAIN_LATE, DRAIN_WAITING
};
/*
 * Eligibility for Raft membership.  The leader may make a SEAT_AUTO node a
 * standby or a voter, but never a SEAT_PLAIN node.  SEAT_MEMBER means that an
 * administrator designated the node.  While any node is designated, SEAT_AUTO
 * nodes are not made members.
 */
enum node_seat { SEAT_AUTO, SEAT_PLAIN, SEAT_MEMBER };
/* Return "auto", "plain" or "member".  An invalid value gives "auto". */
const char *seat_word(int64_t raft_role);
enum hold_kind { HOLD_PAUSE, HOLD_MAINTENANCE, HOLD_SILENCE, HOLD_VETO };

struct row_field {
	const char	*name;
	size_t		 offset;
	size_t		 capacity;	/* text size, or 0 for a number */
};

struct row_kind {
	const char		*name;
	size_t			 bytes;		/* size of the struct */
	bool			 in_memory;	/* also kept in memory */
	size_t			 keys;
	/* Number of trailing fields that later versions added. */
	size_t			 later;
	/* Number of typed fields after those; see rows.def. */
	size_t			 typed;
	size_t			 count;
	const struct row_field	*fields;
};

const struct row_kind *row_kind(enum row_table table);

/* Return true if the row's typed fields are stored, and not derived. */
bool	row_is_typed(enum row_table table, const void *row);
/* Declare the typed fields as stored, if the table has any. */
void	row_set_typed(enum row_table table, void *row);

/* Return true for a field that the API omits. */
static inline bool
row_field_is_internal(const char *name)
{
	return strcmp(name, "typed") == 0 || strcmp(name, "note_bytes") == 0 ||
	    strncmp(name, "notice_", strlen("notice_")) == 0;
}

/* Compare the keys of two rows, with a result like that of strcmp(). */
int	row_compare(enum row_table table, const void *left, const void *right);
/* Return whether all fields are equal. */
bool	row_equal(enum row_table table, const void *left, const void *right);

/* A growable buffer of bytes to hash. "failed" records a failed allocation. */
struct row_bytes {
	unsigned char	*bytes;
	size_t		 length;
	size_t		 capacity;
	bool		 failed;
};

void	row_bytes_free(struct row_bytes *bytes);
void	row_bytes_add(struct row_bytes *bytes, const void *data, size_t length);
void	row_bytes_number(struct row_bytes *bytes, uint64_t number);
void	row_bytes_text(struct row_bytes *bytes, const char *text);
/*
 * Append the table name and the first count fields (SIZE_MAX for all).  Fields
 * added by later versions are omitted while they are 0 or "".
 */
void	row_bytes_row(struct row_bytes *bytes, enum row_table table,
	    const void *row, size_t count);
/* Append an audit row without its own hash. */
void	row_bytes_audit(struct row_bytes *bytes, const struct row_audit *row);

#endif
