/*
 * Locates and reads one manifest in an Ollama model store.  A store has up to
 * two trees of names:
 *
 *	manifests/HOST/NAMESPACE/MODEL/TAG	the manifest itself
 *	manifests-v2/HOST/NAMESPACE/MODEL/TAG	a link to a blob, or its copy
 *
 * That blob is either a manifest or a list with one manifest, a variant, for
 * each runner.  The functions that take a store, which is a directory
 * descriptor, block.  Errors are negative errno values.
 */
#ifndef DROVER_BACKEND_MANIFEST_FILE_H
#define DROVER_BACKEND_MANIFEST_FILE_H

#include <limits.h>
#include <stdbool.h>

#include <jansson.h>

#include "backend/manifests.h"

/* A model with one layer for each tensor has a manifest of about 1 MiB. */
#define MANIFEST_BYTES_MAX	((size_t)16 << 20)

/* If a name is in both trees, Ollama uses the first. */
enum manifest_tree {
	MANIFEST_TREE_V2,
	MANIFEST_TREE_V1,
	MANIFEST_TREES
};

struct manifest_file {
	void	*bytes;
	size_t	 length;
	json_t	*json;
	/* The blob that has the same contents, or "" if it is unknown. */
	char	 blob[BLOB_NAME_BYTES];
	bool	 in_blob;	/* the manifest exists only as that blob */
};

/* Return the name of a tree's directory. */
const char *manifest_tree_name(enum manifest_tree tree);
/*
 * Convert the name of a HOST directory, which has at most NAME_MAX bytes, to
 * the host in a model's name.
 */
void	manifest_decode_host(char host[NAME_MAX + 1], const char *directory);
/*
 * Build the path of a model's name, relative to the store.  Returns -EINVAL if
 * the name could lead out of the tree.
 */
int	manifest_name_path(char path[PATH_MAX], enum manifest_tree tree,
	    const char *model);
/* Convert a digest to the name of its blob.  Returns false if it is invalid. */
bool	manifest_blob_name(char name[BLOB_NAME_BYTES], const char *digest);

/*
 * Read the manifest or list at "path", which is relative to "directory".
 * Returns -EBADMSG if it is damaged or of an unknown type.  The caller frees
 * the result of this and the next two functions, even after an error.
 */
int	manifest_read(struct manifest_file *file, int store, int directory,
	    const char *path);
/* Read an entry of a list.  Returns -ENOENT if it was never downloaded. */
int	manifest_read_variant(struct manifest_file *file, int store,
	    json_t *entry);
/* Read the manifest that Ollama runs for a model.  It is never a list. */
int	manifest_read_model(struct manifest_file *file, const char *store_path,
	    const char *model);
int	manifest_read_model_at(struct manifest_file *file, int store,
	    const char *model);
void	manifest_free(struct manifest_file *file);
/*
 * From now on, follow no directory that is a symbolic link.  This is for a
 * process that reads a store on behalf of others.
 */
void	manifest_refuse_links(void);

/*
 * Return true unless the model was pulled.  Ollama ends the manifest with a
 * newline only if it creates the model.
 */
static inline bool
manifest_is_local(const char *bytes, size_t length)
{
	return length == 0 || bytes[length - 1] == '\n';
}

/* Return the entries of a list, or NULL for a plain manifest. */
json_t	*manifest_variants(const json_t *manifest);
/* Return the entry that Ollama runs on Linux, or NULL if none is stored. */
json_t	*manifest_choose_variant(int store, const json_t *variants);

#endif
