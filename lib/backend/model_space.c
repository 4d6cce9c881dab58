#include "backend/model_space.h"

#include <errno.h>
#include <string.h>

#include <jansson.h>

/* Map each blob to its model, or to null if it has several. */
static int
add_owner(void *context, const struct manifest_blob *blob)
{
	json_t *owners = context, *owner = json_string_nocheck(blob->model);
	const json_t *earlier = json_object_get(owners, blob->name);

	if (earlier != NULL && !json_equal(earlier, owner)) {
		json_decref(owner);
		owner = json_null();
	}
	return json_object_set_new(owners, blob->name, owner) == 0 ? 0 :
	    -ENOMEM;
}

int
model_space_walk(struct store_reader *reader, model_space_visit *visit,
    void *context)
{
	json_t *owners = json_object(), *owner;
	int error = store_reader_walk(reader, add_owner, owners);
	struct stat status;
	const char *name;

	/* Removing a file that has another link frees nothing. */
	json_object_foreach(owners, name, owner)
		if (error == 0 && json_is_string(owner) &&
		    store_reader_stat(reader, name, &status) == 0 &&
		    S_ISREG(status.st_mode) && status.st_nlink == 1)
			visit(context, json_string_value(owner),
			    (int64_t)status.st_blocks * 512);
	json_decref(owners);
	return error;
}
