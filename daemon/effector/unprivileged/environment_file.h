/* Parses the files that a systemd unit names in EnvironmentFile=. */
#ifndef DROVER_EFFECTOR_ENVIRONMENT_FILE_H
#define DROVER_EFFECTOR_ENVIRONMENT_FILE_H

#include <jansson.h>

/*
 * Return a new array of the assignments that systemd accepts.  It skips a line
 * such as "export NAME=VALUE", and rejects the whole file if an assignment is
 * not UTF-8.  As in systemd 254 and later, a comment cannot be continued.
 * The text is modified.
 */
json_t	*environment_file_parse(char *text);
/* Likewise, return the assignments that it skips for their names. */
json_t	*environment_file_list_skipped(char *text);

#endif
