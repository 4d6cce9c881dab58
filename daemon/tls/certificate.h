/*
 * The self-signed P-256 certificate that a node generates if none is
 * configured.  It is stored in DIRECTORY/api.crt and DIRECTORY/api.key.
 * Clients trust it by using a copy of the certificate (droverctl --ca).
 */
#ifndef DROVER_TLS_CERTIFICATE_H
#define DROVER_TLS_CERTIFICATE_H

#include "tls/tls.h"

#define CERTIFICATE_PATH_BYTES	4096

/*
 * Create both files unless they exist.  The key is readable only by its owner.
 * names is a space-separated list of the node's names and addresses, such as
 * "n1 n1.example.org 192.0.2.7"; localhost is always added.  Returns 0, or a
 * negative errno with a one-line message in detail.
 */
int	certificate_own(const char *directory, const char *names,
	    char certificate[CERTIFICATE_PATH_BYTES],
	    char key[CERTIFICATE_PATH_BYTES], char detail[TLS_DETAIL_BYTES]);

#endif
