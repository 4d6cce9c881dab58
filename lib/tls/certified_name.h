/*
 * Read a node's name from its certificate without OpenSSL, which droverd's
 * parent process does not load.  The certificate is not verified.
 */
#ifndef DROVER_TLS_CERTIFIED_NAME_H
#define DROVER_TLS_CERTIFIED_NAME_H

#include <stdbool.h>

/*
 * Store the node name from STATE/cluster/node.pem, or from the certificate of a
 * committed join that has yet to be completed.  Returns false, and leaves name
 * unchanged, if there is no readable node certificate.
 */
bool	certified_name_read(const char *state_directory, char name[64]);

#endif
