#include "tests/unit/rules/applied.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "lib/util.h"
#include "tests/unit/suite.h"

struct cluster_state *rows;
struct changes changes;
int64_t now_ms;

/* The first audit records of the last entry. */
static struct row_audit audits[8];
static size_t audit_count;

void
new_entry(struct entry *entry, enum entry_kind kind)
{
	static char request[32];

	snprintf(request, sizeof(request), "q%lld",
	    (long long)state_meta(rows)->applied_index);
	begin_entry(entry, kind, request);
	entry->cluster_ms = now_ms;
	entry->measured_ms = now_ms;
	entry->measured_index = state_meta(rows)->applied_index;
}

void
new_system_entry(struct entry *entry, enum entry_kind kind)
{
	new_entry(entry, kind);
	as_system(entry);
}

int
apply(const struct entry *entry)
{
	static struct made made;
	int reply;

	make_entry(entry, &made);
	CU_ASSERT_EQUAL_FATAL(rules_apply(rows,
	    state_meta(rows)->applied_index + 1, 1, &made.entry, &changes),
	    0);
	reply = changes.result.reply;
	audit_count = 0;
	for (size_t i = 0; i < changes.count; i++)
		if (changes.list[i].table == ROW_TABLE_AUDIT &&
		    audit_count < ARRAY_SIZE(audits))
			memcpy(&audits[audit_count++], changes.list[i].row,
			    sizeof(audits[0]));
	CU_ASSERT_EQUAL_FATAL(rules_commit(rows, &changes), 0);
	return reply;
}

const struct row_audit *
find_audit(const char *object)
{
	static const struct row_audit none;

	for (size_t i = 0; i < audit_count; i++)
		if (strcmp(audits[i].object, object) == 0)
			return &audits[i];
	return &none;
}

void
put_row(enum row_table table, const void *row)
{
	void *copy = malloc(row_kind(table)->bytes);

	if (copy == NULL)
		abort();
	memcpy(copy, row, row_kind(table)->bytes);
	CU_ASSERT_EQUAL_FATAL(state_put(rows, table, copy), 0);
}
