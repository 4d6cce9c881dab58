/*
 * Builds paths in Ollama's model store, which has manifests in
 * manifests/HOST/NAMESPACE/MODEL/TAG and blobs in blobs/sha256-DIGEST.  Does
 * no I/O.
 */
#ifndef DROVER_ROUTER_TRANSFER_STORE_PATH_H
#define DROVER_ROUTER_TRANSFER_STORE_PATH_H

#include <limits.h>
#include <stdbool.h>

/* "sha256:", 64 digits and a NUL. */
#define STORE_DIGEST_BYTES	72

bool	store_is_digest(const char *digest);
/*
 * Build the path of a blob, or of the manifest if the digest is empty.  Returns
 * -EINVAL for an invalid name or digest.
 */
int	store_path(char path[PATH_MAX], const char *store, const char *model,
	    const char *digest);

#endif
