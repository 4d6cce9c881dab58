/* Describes a row of the request table, for droverctl and the console. */
#ifndef DROVER_TEXT_REQUEST_TEXT_H
#define DROVER_TEXT_REQUEST_TEXT_H

#include <stddef.h>

#include <drover/rows.h>

/* People see this word for the state "unknown". */
#define REQUEST_WORD_ENDED	"ended"
#define REQUEST_ESTIMATE_MARK	"~"

/* Return the prefix for a figure that depends on the request's tokens. */
static inline const char *
request_text_mark(const struct drover_request_row *row, double figure)
{
	return row->estimated == DROVER_SUPPORT_YES && figure > 0 ?
	    REQUEST_ESTIMATE_MARK : "";
}

/* Each of these writes one line, which is empty if nothing is known. */
void	request_text_options(char *text, size_t size,
	    const struct drover_request_row *row);
void	request_text_times(char *text, size_t size,
	    const struct drover_request_row *row);
void	request_text_finish(char *text, size_t size,
	    const struct drover_request_row *row);

#endif
