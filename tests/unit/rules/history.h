/*
 * Generate the history of a small cluster, one entry at a time.  Unlike those
 * of generate.h, the entries depend on the state.  Plans therefore run to their
 * end, and the clock often stops exactly at a deadline.
 *
 * The hashes in old_log.c depend on every choice made here.  To cover a new
 * feature, add a theme, and leave the existing ones unchanged.  C leaves the
 * order of evaluation open, so an expression may draw only one random number.
 */
#ifndef DROVER_TESTS_HISTORY_H
#define DROVER_TESTS_HISTORY_H

#include "lib/util.h"
#include "tests/unit/rules/applied.h"

enum history_theme {
	THEME_REPAIRS,
	THEME_BATCHES,
	THEME_ROLLBACKS,
	THEME_OPERATOR_PLANS,
	THEME_MEMBERS,
	THEME_DRAINS,
	THEME_CREDENTIALS,
	THEME_FINDINGS,
	THEME_RECORDS,
	THEMES
};

struct history {
	struct random		random;
	enum history_theme	theme;
	int64_t			nodes;
	int64_t			downtime_ms;	/* wall minus cluster time */
	struct entry		entry;		/* the current entry */
	char			texts[8][8192];	/* its strings */
	size_t			text_count;
};

extern struct history history;

/* Replace the fixture's state with a cluster whose nodes are all up. */
void	history_start(enum history_theme theme, int64_t level, uint64_t seed);
/* Advance the clock and return the next entry, without applying it. */
const struct entry *history_next(void);
/* Return an entry that raises the feature level. */
const struct entry *history_upgrade(int64_t level);
void	history_free(void);

/* The remaining declarations are for the files that build the entries. */

#define ONE_OF(...)							\
	((const int64_t[]){ __VA_ARGS__ })[draw_below(			\
	    sizeof((const int64_t[]){ __VA_ARGS__ }) / sizeof(int64_t))]
#define ONE_TEXT_OF(...)						\
	((const char *const[]){ __VA_ARGS__ })[draw_below(		\
	    sizeof((const char *const[]){ __VA_ARGS__ }) / sizeof(char *))]

int64_t	draw_below(int64_t bound);
bool	one_in(int64_t count);
/* Return the name of a node, which rarely does not exist. */
const char *draw_node(void);
/* Return one of the last rows of a table, or NULL if it is empty. */
const void *draw_row(enum row_table table, int64_t among_last);
/* Return a buffer that is valid until the next entry. */
char	*reserve_text(void);
/* Return a text of the given length. */
const char *text_of_length(int64_t length);
/* Move the clock forward to a deadline, or to 1 ms before or after it. */
void	approach(int64_t deadline_ms);

void	set_kind(enum entry_kind kind);
void	add_target(const char *name);
void	add_number(enum entry_argument_number number, int64_t value);
void	add_text(enum entry_argument_number number, const char *text);
void	add_fact(enum entry_fact_number number, const char *subject,
	    int64_t value);
/* Decide whether to use typed arguments, which the level must allow. */
bool	uses_typed(void);

/* history_plans.c */
void	report_fault(void);
void	change_fault(void);
void	propose_plan(void);
void	request_plan(void);
void	advance_plan(void);
void	disturb_plan(void);
void	roll_back_plan(void);

#endif
