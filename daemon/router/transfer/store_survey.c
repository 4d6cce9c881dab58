#include "router/transfer/store_survey.h"

#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "backend/manifest_file.h"
#include "lib/str.h"

struct store_survey {
	uv_work_t		 work;
	struct store_reader	 store;
	json_t			*blobs, *absent;
	double			 bytes, free_bytes;
	store_survey_done	*done;		/* NULL if cancelled */
	void			*context;
};

/* Returns false if the store cannot be examined. */
static bool
add_blob(struct store_survey *survey, const char *digest, double size)
{
	char name[BLOB_NAME_BYTES], partial[STORE_NAME_BYTES];
	struct stat status;
	int error;

	if (!manifest_blob_name(name, digest)) {
		survey->bytes += size;
		return true;
	}
	error = store_reader_stat(&survey->store, name, &status);
	if (error != -ENOENT)
		return error == 0;
	str_setf(partial, sizeof(partial), "%s" STORE_PARTIAL, name);
	error = store_reader_stat(&survey->store, partial, &status);
	survey->bytes += size;
	if (error == 0)
		survey->bytes -= (double)status.st_blocks * 512;
	else if (error == -ENOENT)
		(void)json_object_set_new(survey->absent, digest, json_true());
	return error == 0 || error == -ENOENT;
}

static void
examine_store(uv_work_t *work)
{
	struct store_survey *survey = work->data;
	const char *digest;
	json_t *size;

	json_object_foreach(survey->blobs, digest, size)
		if (!add_blob(survey, digest, json_number_value(size))) {
			survey->bytes = 0;
			break;
		}
	survey->free_bytes = survey->bytes > 0 ?
	    store_reader_free_bytes(&survey->store) : NAN;
	store_reader_close(&survey->store);
}

static void
on_examined(uv_work_t *work, int status)
{
	struct store_survey *survey = work->data;

	(void)status;
	if (survey->done != NULL)
		survey->done(survey->context, survey->absent, survey->bytes,
		    survey->free_bytes);
	else
		json_decref(survey->absent);
	json_decref(survey->blobs);
	free(survey);
}

struct store_survey *
store_survey_start(uv_loop_t *loop, const struct store_reader *store,
    const json_t *blobs, store_survey_done *done, void *context)
{
	struct store_survey *survey = malloc(sizeof(*survey));

	if (survey == NULL)
		return NULL;
	*survey = (struct store_survey){ .work.data = survey, .store = *store,
		.blobs = json_deep_copy(blobs), .absent = json_object(),
		.done = done, .context = context };
	survey->store.follows_links = true;
	(void)uv_queue_work(loop, &survey->work, examine_store, on_examined);
	return survey;
}

void
store_survey_stop(struct store_survey *survey)
{
	if (survey != NULL)
		survey->done = NULL;
}
