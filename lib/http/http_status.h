/* The reason phrases of HTTP statuses (RFC 9110, section 15). */
#ifndef DROVER_HTTP_HTTP_STATUS_H
#define DROVER_HTTP_HTTP_STATUS_H

/* Return a static string, or NULL for an uncommon status. */
const char *http_status_reason(int status);

#endif
