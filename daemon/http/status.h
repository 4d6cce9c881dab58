/* The status line of a response (RFC 9110, 15). */
#ifndef DROVER_HTTP_STATUS_H
#define DROVER_HTTP_STATUS_H

#include "lib/buf.h"

/* Append a status line.  Uncommon codes get the reason "Unknown". */
void	status_line(struct buf *lines, int status);

#endif
