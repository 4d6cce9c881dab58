/*
 * Checks the complete syntax of a JSON text (RFC 8259) without allocating.
 * This is slower than json_scan.h, so a request is checked only if it must be
 * translated or has already failed.
 */
#ifndef DROVER_ROUTER_PROTOCOL_JSON_SYNTAX_H
#define DROVER_ROUTER_PROTOCOL_JSON_SYNTAX_H

#include "lib/json_scan.h"

/*
 * Return NULL if the text is valid, or else a message with the position of the
 * first error.  The message is valid until the thread's next call.
 */
const char *json_syntax_error(struct json_part json);

#endif
