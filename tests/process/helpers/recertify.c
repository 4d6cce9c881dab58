/*
 * recertify DIRECTORY AUTHORITY SECONDS: gives the node of a STATE/cluster
 * another certificate for the key that it has, by the authority of another
 * directory, which is made where there is none; good for so long, or, below 0,
 * until so long ago.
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
