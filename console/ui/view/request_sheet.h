/* The table of router requests, and helpers for showing a single request. */
#ifndef DROVER_UI_REQUEST_SHEET_H
#define DROVER_UI_REQUEST_SHEET_H

#include "view/table_view.h"

extern const struct table_view request_sheet;

bool	request_is_over(const struct drover_request_row *row);
/* Return the time since the request arrived, in ms. */
double	request_age(const struct drover_request_row *row, int64_t now_ns);
/* Return the tokens per second after the first token, or NaN if unknown. */
double	request_speed(const struct drover_request_row *row);

/* Return the manual page for troubleshooting queued or failed requests. */
const char *requests_page_of(const struct model *model);

#endif
