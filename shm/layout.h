/*
 * The binary layout of a segment.  Everything in this file is part of the ABI.
 * A change that breaks older readers must increment DROVER_SEGMENT_ABI_MAJOR.
 *
 *	header page | schema | event ring | pool
 *
 * The pool is divided into 512-byte units.  The first small_units units hold
 * one-unit blocks (root blocks, top blocks and directories), and the rest hold
 * eight-unit leaves.  The blocks form a tree:
 *
 *	root block -> top of each table -> directory of 64 -> leaf of rows
 *
 * Further root blocks are chained to the first if it cannot hold all tables.
 *
 * A reference is (version << 24 | unit), where version is the transaction that
 * wrote the block, so equal references imply equal content.  The header's root
 * field is also a reference.
 *
 * Unless a name says otherwise, sizes are in bytes and offsets are relative to
 * the start of the segment.
 */
#ifndef DROVER_SHM_LAYOUT_H
#define DROVER_SHM_LAYOUT_H

#include <assert.h>
#include <stddef.h>
#include <stdint.h>

#include <drover/segment.h>

#define SEGMENT_MAGIC		"DROVERSG"
#define SEGMENT_BYTE_ORDER	0x01020304u
#define SEGMENT_PAGE_BYTES	4096u
#define SEGMENT_UNIT_BYTES	512u
#define SEGMENT_LEAF_UNITS	8u
#define SEGMENT_LEAF_BYTES	(SEGMENT_LEAF_UNITS * SEGMENT_UNIT_BYTES)
/* ABI 1, which saved images have, differs only in the size of a leaf. */
#define SEGMENT_LEAF_UNITS_1	4u
#define SEGMENT_FANOUT		64u	/* references per directory */
#define SEGMENT_LEAVES_MAX	(SEGMENT_FANOUT * SEGMENT_FANOUT)
#define SEGMENT_ROOT_TABLES	31u	/* tables per root block */
/* This can be raised, because readers ignore the tables beyond their limit. */
#define SEGMENT_ROOTS_MAX	2u
#define SEGMENT_TABLES_MAX	(SEGMENT_ROOTS_MAX * SEGMENT_ROOT_TABLES)
#define SEGMENT_UNIT_BITS	24
#define SEGMENT_UNITS_MAX	(1u << SEGMENT_UNIT_BITS)
#define SEGMENT_UNIT_MASK	(SEGMENT_UNITS_MAX - 1)
#define SEGMENT_NAME_BYTES	32
#define SEGMENT_EVENT_BYTES	256u
#define SEGMENT_PADDING		15u	/* pads a word to 128 bytes */

enum segment_state {
	SEGMENT_INIT = 0,
	SEGMENT_LIVE = 1,
	SEGMENT_CLOSED = 2,
	SEGMENT_SUPERSEDED = 3
};

/*
 * The constant fields come first.  Each mutable word has its own pair of cache
 * lines (CPUs prefetch adjacent lines), so that polling one word does not
 * evict another from the writer's cache.
 */
struct segment_header {
	char		magic[8];
	uint32_t	byte_order;
	uint16_t	abi_major;
	uint16_t	abi_minor;
	uint32_t	header_bytes;
	uint32_t	unit_bytes;
	uint64_t	segment_bytes;
	uint64_t	instance;
	uint64_t	schema_hash;
	int64_t		writer_pid;
	int64_t		writer_started_ns;
	char		boot_id[40];
	uint64_t	schema_offset;
	uint64_t	schema_bytes;
	uint64_t	unused[2];
	uint64_t	ring_offset;
	uint32_t	ring_slots;	/* a power of two */
	uint32_t	pool_units;
	uint32_t	small_units;	/* a multiple of SEGMENT_LEAF_UNITS */
	uint32_t	reserved;
	uint64_t	pool_offset;

	uint64_t	padding[11];

	uint64_t	state;
	uint64_t	state_padding[SEGMENT_PADDING];
	uint64_t	root;
	uint64_t	root_padding[SEGMENT_PADDING];
	/* Versions older than the horizon may be partly overwritten. */
	uint64_t	horizon;
	uint64_t	horizon_padding[SEGMENT_PADDING];
	uint64_t	heartbeat_ns;	/* CLOCK_BOOTTIME */
	uint64_t	heartbeat_padding[SEGMENT_PADDING];
	/* Sequence number of the newest event, or 0 if there is none. */
	uint64_t	ring_head;
	uint64_t	ring_padding[SEGMENT_PADDING];
};

static_assert(offsetof(struct segment_header, state) % 128 == 0 &&
    offsetof(struct segment_header, ring_head) % 128 == 0,
    "mutable words must be on separate cache lines");
static_assert(sizeof(struct segment_header) <= SEGMENT_PAGE_BYTES,
    "the header must fit in one page");

/*
 * The schema's header.  Four arrays follow, in the order of their counts.  The
 * first has only the tables of the first root block, as in every flight log.
 * Any other tables fill the rest of the schema area.  The remaining three
 * arrays serve all tables.
 */
struct segment_schema_head {
	uint32_t	tables;
	uint32_t	columns;
	uint32_t	dictionaries;
	uint32_t	words;
};

struct segment_schema_table {
	char		name[SEGMENT_NAME_BYTES];
	char		help[96];
	uint32_t	row_bytes;
	uint32_t	rows_max;
	uint32_t	rows_per_leaf;
	uint32_t	first_column;
	uint32_t	columns;
	uint32_t	key_column; /* index of the table's first ID column */
};

struct segment_schema_column {
	char		name[SEGMENT_NAME_BYTES];
	char		unit[16];
	char		help[128];
	uint32_t	type;
	uint32_t	semantics;
	uint32_t	offset;
	uint32_t	width;
	int32_t		dictionary;
	uint32_t	table;
};

struct segment_schema_dictionary {
	char		name[SEGMENT_NAME_BYTES];
	uint32_t	first_word;
	uint32_t	words;
};

struct segment_schema_word {
	char		text[SEGMENT_NAME_BYTES];
};

#define SEGMENT_COLUMNS_MAX		4096u
#define SEGMENT_DICTIONARIES_MAX	256u
#define SEGMENT_WORDS_MAX		4096u

struct segment_table_root {
	uint64_t	top; /* reference, or 0 if there are no rows */
	uint32_t	used;		/* number of slots in use */
	uint32_t	reserved;
};

struct segment_root {
	uint64_t			version;
	/* Reference to the next root block, or 0 if later tables are empty. */
	uint64_t			next;
	struct segment_table_root	tables[SEGMENT_ROOT_TABLES];
};

static_assert(sizeof(struct segment_root) == SEGMENT_UNIT_BYTES,
    "a root block must be one unit");

struct segment_directory {
	uint64_t	references[SEGMENT_FANOUT];
};

static_assert(sizeof(struct segment_directory) == SEGMENT_UNIT_BYTES,
    "a directory must be one unit");

/* The sequence number is 0 while the slot is being written. */
struct segment_event_slot {
	uint64_t	sequence;
	int64_t		time_ns;
	uint64_t	severity;
	char		node[64];
	char		kind[32];
	char		object[48];
	char		text[80];
	uint64_t	reserved;
};

static_assert(sizeof(struct segment_event_slot) == SEGMENT_EVENT_BYTES,
    "an event slot must be SEGMENT_EVENT_BYTES long");

/* Return the units in a leaf, or 0 if the segment's ABI is unknown. */
static inline uint32_t
segment_leaf_units(const struct segment_header *header)
{
	return header->abi_major == DROVER_SEGMENT_ABI_MAJOR ?
	    SEGMENT_LEAF_UNITS : header->abi_major == 1 ?
	    SEGMENT_LEAF_UNITS_1 : 0;
}

/* Round count up to a multiple of unit. */
static inline uint64_t
segment_whole(uint64_t count, uint64_t unit)
{
	return (count + unit - 1) / unit * unit;
}

static inline uint32_t
segment_root_count(uint32_t tables)
{
	return (tables + SEGMENT_ROOT_TABLES - 1) / SEGMENT_ROOT_TABLES;
}

static inline uint64_t
segment_reference(uint64_t version, uint32_t unit)
{
	return version << SEGMENT_UNIT_BITS | unit;
}

static inline uint64_t
segment_reference_version(uint64_t reference)
{
	return reference >> SEGMENT_UNIT_BITS;
}

static inline uint32_t
segment_reference_unit(uint64_t reference)
{
	return (uint32_t)reference & SEGMENT_UNIT_MASK;
}

#endif
