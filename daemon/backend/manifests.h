/*
 * Reads an Ollama model store, in which manifests/HOST/NAMESPACE/MODEL/TAG
 * lists a model's files, blobs/sha256-DIGEST.  Symbolic links are not
 * followed.  The functions block, and return a negative errno on failure.
 */
#ifndef DROVER_BACKEND_MANIFESTS_H
#define DROVER_BACKEND_MANIFESTS_H

#include <stdbool.h>
#include <stdint.h>

#define BLOB_PREFIX	"sha256-"
#define BLOB_DIGITS	64
#define BLOB_NAME_BYTES	(sizeof(BLOB_PREFIX) + BLOB_DIGITS)
#define MANIFEST_STORE_BYTES 512
/* Prefix of the backup name that a model has while it is being repaired. */
#define MANIFEST_KEPT	"drover-repair:"

/* One file of a model. */
struct manifest_blob {
	const char	*model;		/* "HOST/NAMESPACE/MODEL:TAG" */
	char		 name[BLOB_NAME_BYTES];
	int64_t		 size;		/* -1 if not given */
};

/* Called for each file.  A nonzero result stops the walk. */
typedef int	manifest_visit(void *context, const struct manifest_blob *blob);

/*
 * Visit the files of all models in the store, given as a directory descriptor.
 * Unreadable entries are skipped, and their error is returned at the end.
 */
int	manifests_walk(int store, manifest_visit *visit, void *context);
/* Publish a backend's store as RUNTIME/store.BACKEND, or remove it if "". */
int	manifests_link_store(const char *runtime, const char *backend,
	    const char *store);
/* Read that link.  Returns false, leaving store unchanged, if it is missing. */
bool	manifests_find_store(const char *runtime, const char *backend,
	    char store[MANIFEST_STORE_BYTES]);
/* Get the store from a Modelfile's FROM line.  Returns false if it has none. */
bool	manifests_parse_store(const char *modelfile,
	    char store[MANIFEST_STORE_BYTES]);
/* Open the blob directory, and return its descriptor. */
int	manifests_open_blobs(int store);
/* Switch to the file system identity of the directory's owner, and back. */
void	manifests_become_owner(int blobs);
void	manifests_give_rights_back(void);

#endif
