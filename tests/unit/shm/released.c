/* Check that programs built for the first release work with this libdrover. */
#include <errno.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <drover/rows.h>

#include "tests/unit/shm/toy.h"
#include "tests/unit/suite.h"

#define BEHIND	64

/* The symbol that such programs are linked against. */
int	released_make(struct drover_binding *binding,
	    const struct drover_segment *segment,
	    enum drover_core_table table) __asm__("drover_binding_make");

static const struct released {
	const char	*name;
	uint32_t	 row_bytes;
	const char	*columns;	/* name and offset of each */
} released[] = {
#define RELEASED(table, row_bytes, columns)	{ #table, row_bytes, columns },
#include "tests/unit/shm/released.def"
#undef RELEASED
};

static struct segment_writer *writer;
static struct drover_segment *segment;

static void
enter(void)
{
	const struct segment_options options = { .pool_bytes = 1 << 20 };

	CU_ASSERT_FATAL(toy_enter()[0] != '\0');
	CU_ASSERT_EQUAL_FATAL(segment_create(&writer, toy_path(),
	    &segment_core_schema, &options), 0);
	CU_ASSERT_EQUAL_FATAL(drover_segment_attach(&segment, toy_path()), 0);
}

static void
leave(void)
{
	drover_segment_detach(segment);
	segment_close(writer);
	toy_leave();
}

/* Count the columns that differ from the released layout. */
static int
misplaced(const struct released *old, const struct drover_binding *binding)
{
	const char *at = old->columns;
	unsigned int offset;
	int length, wrong = 0;
	char name[32];
	uint32_t i;

	for (i = 0; sscanf(at, "%31s %u%n", name, &offset, &length) == 2; i++) {
		wrong += i >= binding->columns ||
		    strcmp(binding->bound[i].source.name, name) != 0 ||
		    binding->bound[i].offset != offset;
		at += length;
	}
	return wrong + (i != binding->columns);
}

static void
rows_keep_released_layout(void)
{
	unsigned char row[DROVER_ROW_BYTES_MAX + BEHIND];
	unsigned char source[DROVER_ROW_BYTES_MAX], behind[BEHIND];
	struct drover_binding binding;
	uint32_t i;

	enter();
	memset(source, 'x', sizeof(source));
	memset(behind, 0x5a, sizeof(behind));
	/* Newer tables are numbered after the released ones. */
	CU_ASSERT(sizeof(released) / sizeof(released[0]) <= DROVER_TABLES);
	for (i = 0; i < sizeof(released) / sizeof(released[0]); i++) {
		CU_ASSERT_EQUAL_FATAL(released_make(&binding, segment,
		    (enum drover_core_table)i), 0);
		memset(row, 0x5a, sizeof(row));
		drover_binding_decode(&binding, source, row);
		if (misplaced(&released[i], &binding) != 0 ||
		    memcmp(row + released[i].row_bytes, behind,
		    BEHIND) != 0) {
			printf("table %s\n", released[i].name);
			CU_FAIL("a released row has changed");
		}
	}
	CU_ASSERT_EQUAL(released_make(&binding, segment, DROVER_TABLES),
	    -ENOENT);
	leave();
}

/* The fault row as rows.h defined it in the first release. */
struct released_fault {
	struct drover_row_header header;
	int64_t		id;
	char		class[32], target[64], device[64], node[64];
	uint8_t		state, severity;
	double		confidence;
	int64_t		since, ended, flaps;
	char		acknowledged_by[64], page[32], text[128];
	double		impact, priority;
	int64_t		plan, cause;
};

static void
a_long_text_ends_with_a_whole_character(void)
{
	struct drover_fault_row now = { .id = 7, .impact = 12.5, .cause = 3 };
	struct released_fault old[2];
	struct drover_binding binding;

	enter();
	memset(now.text, 'x', 200);
	memcpy(now.text + 126, "\u00e4", 2);
	memset(old, 0x5a, sizeof(old));
	CU_ASSERT_EQUAL_FATAL(released_make(&binding, segment,
	    DROVER_TABLE_FAULT), 0);
	drover_binding_decode(&binding, &now, &old[0]);
	CU_ASSERT_EQUAL(old[0].id, 7);
	CU_ASSERT_EQUAL(strlen(old[0].text), 126);
	CU_ASSERT_EQUAL(old[0].impact, 12.5);
	CU_ASSERT_EQUAL(old[0].cause, 3);
	CU_ASSERT_EQUAL(old[1].header.generation, 0x5a5a5a5a);
	leave();
}

/*
 * A program built today must work with a future library that has more columns.
 */
static void
row_gets_only_columns_that_fit(void)
{
	struct drover_route_row now = { .tpot_p90 = 2, .prompt_speed = 3 };
	struct drover_route_row row;
	struct drover_binding binding;

	enter();
	memset(&row, 0x5a, sizeof(row));
	CU_ASSERT_EQUAL_FATAL(drover_binding_fit(&binding, segment,
	    DROVER_TABLE_ROUTE, offsetof(struct drover_route_row,
	    prompt_speed)), 0);
	drover_binding_decode(&binding, &now, &row);
	CU_ASSERT_EQUAL(row.tpot_p90, 2);
	CU_ASSERT_EQUAL(row.nonsense, 0x5a5a5a5a5a5a5a5a);
	CU_ASSERT_EQUAL_FATAL(drover_binding_fit(&binding, segment,
	    DROVER_TABLE_ROUTE, drover_row_bytes(DROVER_TABLE_ROUTE)), 0);
	drover_binding_decode(&binding, &now, &row);
	CU_ASSERT_EQUAL(row.prompt_speed, 3);
	CU_ASSERT_EQUAL(row.nonsense, 0);
	leave();
}

static const struct suite_test tests[] = {
	{ "rows keep their released layout", rows_keep_released_layout },
	{ "a long text ends with a whole character",
	    a_long_text_ends_with_a_whole_character },
	{ "a row gets only the columns that fit",
	    row_gets_only_columns_that_fit }
};

SUITE_MAIN("released", tests)
