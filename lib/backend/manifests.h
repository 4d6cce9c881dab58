/*
 * Reads an Ollama model store, in which manifests list the files of each model,
 * blobs/sha256-DIGEST.  manifest_file.h describes the layouts.  The functions
 * block, and return a negative errno on failure.
 */
#ifndef DROVER_BACKEND_MANIFESTS_H
#define DROVER_BACKEND_MANIFESTS_H

#include <stdbool.h>
#include <stddef.h>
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
	/*
	 * The model runs without the file, which belongs to another runner or
	 * version of Ollama and may be absent.
	 */
	bool		 optional;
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

/* blob_check.c */
enum blob_verdict {
	BLOB_UNFINISHED,
	BLOB_SOUND,
	BLOB_DAMAGED,		/* corrupt, missing or unreadable media */
	BLOB_UNKNOWN		/* permission denied or out of memory */
};

struct blob_check;

/*
 * Start checking a blob.  "file" is its descriptor, which the check closes, or
 * the negative errno from opening it.  Returns NULL on ENOMEM.
 */
struct blob_check *blob_check_begin(int file, const char *name);
/* Read about *budget more bytes, and subtract the amount read from *budget. */
enum blob_verdict blob_check_read(struct blob_check *check, int64_t *budget);
void	blob_check_end(struct blob_check *check);
/* Check a whole blob in the directory "blobs" in one call. */
enum blob_verdict blob_check_whole(int blobs, const char *name);

/* garbage.c */

#define GARBAGE_NAMED	4
/* A digest must fit in a measurement of a plan. */
#define GARBAGE_DIGEST_MAX (UINT64_C(1) << 59)

struct garbage_file {
	/* File name, with the digest shortened by "*". */
	char		name[48];
	long long	bytes;
};

struct garbage {
	long long		files;
	long long		bytes;		/* disk space allocated */
	/* Identifies the files and their versions; 0 if there are none. */
	int64_t			digest;
	struct garbage_file	largest[GARBAGE_NAMED];	/* largest first */
	/* The entry of the store that caused -EPROTO. */
	char			unknown[48];
	/* The negative errno of the last file that was not removed, or 0. */
	int			error;
};

/*
 * Find the unused files in a store.  Returns 0 or a negative errno.  It fails
 * if a manifest cannot be read, or if the layout is unknown (-EPROTO), because
 * any blob could then be in use.
 */
int	garbage_find(const char *store, struct garbage *found);
/* Like garbage_find(), for an open store. */
int	garbage_find_at(int store, struct garbage *found);
/*
 * Find the unused files likewise, and delete each one that is still unused when
 * its turn comes.  Returns -ESTALE without deleting any if they are not the
 * files of the scan that gave the digest.
 */
int	garbage_remove_at(int store, int64_t digest, struct garbage *removed);
/*
 * Write a one-line summary that starts with "verb", gives the totals and names
 * as many of the largest files as fit.  "size" must be at least 96.
 */
void	garbage_format(const struct garbage *found, const char *verb,
	    char *text, size_t size);

#endif
