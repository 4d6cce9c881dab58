/*
 * The file operations of model.repair, which run as the server's user.  Each is
 * a server_store_work function whose context is a struct damage.
 */
#ifndef DROVER_EFFECTOR_REPAIR_FILES_H
#define DROVER_EFFECTOR_REPAIR_FILES_H

#include "backend/manifests.h"
#include "replica/model_name.h"

#define DAMAGED_MAX	16

struct damage {
	char	model[MODEL_ID_BYTES];
	size_t	seen;		/* the number of the model's files */
	char	names[DAMAGED_MAX][BLOB_NAME_BYTES];
	size_t	count;
	int	is_local;	/* not known to come from a registry */
};

/* Check the files of the model, and write the completed struct damage. */
int	repair_files_find(int store, void *context, int output);
/* Move the damaged files out of the blob directory. */
int	repair_files_set_aside(int store, void *context, int output);
/* Restore the files that were not replaced.  Returns -ENOENT if it did. */
int	repair_files_put_back(int store, void *context, int output);

#endif
