/*
 * recertify DIRECTORY AUTHORITY SECONDS: issue a new certificate for the
 * existing key in DIRECTORY (a node's STATE/cluster).  It is signed by the CA
 * in the directory AUTHORITY, which is created if necessary, and is valid for
 * SECONDS.  A negative value gives a certificate that expired that long ago.
 */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "tls/authority.h"

static int
recertify(const char *directory, const char *authority, int64_t life_s,
    char detail[TLS_DETAIL_BYTES])
{
	char request[PEM_BYTES], certificate[PEM_BYTES], issuer[PEM_BYTES];
	struct tls_peer node;
	int error = authority_node(directory, &node, detail);

	if (error == 0)
		error = authority_make(authority, node.identity.cluster,
		    detail);
	if (error == 0)
		error = authority_request(directory, request, detail);
	if (error == 0)
		error = authority_sign(authority, request, &node.identity,
		    life_s, certificate, detail);
	if (error == 0)
		error = authority_certificate(authority, issuer, detail);
	return error != 0 ? error : authority_install(directory, certificate,
	    issuer, detail);
}

int
main(int count, char **arguments)
{
	char detail[TLS_DETAIL_BYTES] = "";

	if (count != 4)
		return 2;
	if (mkdir(arguments[2], 0700) != 0 && errno != EEXIST)
		return 1;
	if (recertify(arguments[1], arguments[2], strtoll(arguments[3], NULL,
	    10), detail) == 0)
		return 0;
	fprintf(stderr, "%s\n", detail);
	return 1;
}
