/*
 * The answer to the verb capacity in words, which droverctl prints and the
 * Capacity screen draws.  Nothing of the answer is trusted.
 */
#ifndef DROVER_ANSWER_CAPACITY_H
#define DROVER_ANSWER_CAPACITY_H

#include <stdbool.h>
#include <stdio.h>

#include <jansson.h>

#define CAPACITY_CELL_BYTES	80
#define CAPACITY_LINE_BYTES	320
#define CAPACITY_NOTES		4

enum capacity_cell { CAPACITY_RESOURCE, CAPACITY_WHERE, CAPACITY_NOW,
	CAPACITY_PEAK, CAPACITY_BAND, CAPACITY_LIMIT, CAPACITY_REACHED,
	CAPACITY_CELLS };
extern const char *const capacity_headings[CAPACITY_CELLS];

/* NaN where the member is no number. */
double	capacity_number(const json_t *object, const char *member);
/* "5 h", "3 d 4 h"; returns text. */
const char *capacity_span(char text[CAPACITY_CELL_BYTES], double seconds);

/*
 * Is that one of "resources" worth a line?  Of the nodes, the fullest is, and
 * those that may reach their limit.
 */
bool	capacity_is_listed(const json_t *answer, size_t index);
/* Of one of them. */
void	capacity_cells(const json_t *answer, const json_t *row,
	    char cells[CAPACITY_CELLS][CAPACITY_CELL_BYTES]);
/* What would help there; false: nothing is needed. */
bool	capacity_help(const json_t *row, char text[CAPACITY_LINE_BYTES]);
/* Which limit is reached first and when, or why none is. */
void	capacity_verdict(const json_t *answer, char text[CAPACITY_LINE_BYTES]);
/* What the forecast lacks; returns how many lines that takes. */
int	capacity_notes(const json_t *answer,
	    char notes[CAPACITY_NOTES][CAPACITY_LINE_BYTES]);

void	capacity_print(FILE *stream, const json_t *answer);

#endif
