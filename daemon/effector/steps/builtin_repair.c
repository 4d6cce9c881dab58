/*
 * Downloads the damaged files of a model again.  Ollama trusts any blob that
 * exists, so damaged ones are moved aside for the pull.  They are restored if
 * it fails, because a model with a flipped bit may be better than none.  They
 * are kept outside the blob directory, which Ollama cleans at startup.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "effector/builtin.h"
#include "effector/rights/server_store.h"
#include "effector/unprivileged/repair_files.h"
#include "lib/str.h"
#include "replica/name.h"
#include "rules/plan.h"

#define ANSWER_MS	30000
#define UNLOAD_MS	2000

struct repair {
	const char		*model;
	/* Name under which the manifest is backed up. */
	char			 retained[sizeof(MANIFEST_KEPT) + 16];
	struct server_store	 store;
	/* Its names are not used here, because the user controls it. */
	struct damage		 damage;
};

static bool
copy(const struct config_backend_entry *backend, const char *from,
    const char *to)
{
	json_t *object;
	long status = ask_with(backend, "/api/copy", json_pack("{s:s, s:s}",
	    "source", from, "destination", to), ANSWER_MS, &object);

	json_decref(object);
	return status == 200;
}

/* Restore the saved manifest, which an interrupted repair may have left. */
static void
restore(const struct config_backend_entry *backend, const struct repair *repair)
{
	if (copy(backend, repair->retained, repair->model))
		ask_delete(backend, repair->retained, ANSWER_MS);
}

/*
 * Pull the model.  Its name may now refer to a different or newer model, so
 * the manifest is saved under a backup name and restored afterwards.  On
 * failure, the error is written to "why".
 */
static void
fetch(const struct step_context *asked,
    const struct config_backend_entry *backend, const struct repair *repair,
    char why[129])
{
	struct step_context pull = *asked;
	json_t *object;

	pull.flags = repair->damage.is_local ? STEP_PEER : 0;
	if (!copy(backend, repair->model, repair->retained)) {
		str_fmt(why, 129, "cannot back up its manifest");
		return;
	}
	(void)builtin_pull(&pull, backend, true, &object);
	ask_shorten_error(why, 129, ask_error(object)[0] != '\0' ?
	    ask_error(object) : "no other node has the file; the model that "
	    "was downloaded has different files");
	json_decref(object);
	restore(backend, repair);
}

static int
run_on_files(struct repair *repair, server_store_work *work, struct buf *output)
{
	return server_store_run(&repair->store, work, &(struct server_task){
	    .context = &repair->damage, .output = output });
}

static int
repair_files(const struct step_context *asked,
    const struct config_backend_entry *backend, struct repair *repair)
{
	int error = run_on_files(repair, repair_files_set_aside, NULL);
	char why[129];

	if (error == 0)
		fetch(asked, backend, repair, why);
	else
		str_fmt(why, sizeof(why), "cannot move it aside: %s",
		    strerror(-error));
	if (run_on_files(repair, repair_files_put_back, NULL) != 0 ||
	    error != 0)
		return builtin_report(STEP_CODE_REFUSED,
		    "a file of %s is still "
		    "damaged: %s", asked->argument, why);
	/* The runner still has the damaged file open. */
	(void)ask_unload(backend, asked->argument, UNLOAD_MS);
	return builtin_report(STEP_CODE_DONE,
	    "files of %s downloaded again: %zu",
	    asked->argument, repair->damage.count);
}

static int
find_store(struct server_store *store, const struct step_context *asked,
    const struct config_backend_entry *backend)
{
	const char *configured = asked->config->collect.model_store;
	char proposed[MANIFEST_STORE_BYTES];

	if (configured[0] == '\0')
		return asked->runtime_directory == NULL ||
		    !manifests_find_store(asked->runtime_directory,
		    backend->name, proposed) ? -ENOENT :
		    server_store_find(store, asked->state_directory, backend,
		    proposed, false);
	if (server_store_find(store, asked->state_directory, backend,
	    configured, true) == 0)
		return 0;
	server_store_close(store);
	return server_store_of_path(store, configured);
}

static bool
find_damage(struct repair *repair)
{
	struct damage found;
	struct buf output = { .text = (char *)&found,
		.capacity = sizeof(found) };

	if (str_copy(repair->damage.model, sizeof(found.model),
	    repair->model) != 0 ||
	    run_on_files(repair, repair_files_find, &output) != 0 ||
	    output.length != sizeof(found) || found.count > DAMAGED_MAX)
		return false;
	repair->damage = found;
	return found.seen > 0;
}

int
model_repair(const struct step_context *asked)
{
	const struct config_backend_entry *backend = builtin_backend(asked);
	struct repair repair = { .model = asked->argument,
		.store.user.process = -1 };
	int code;

	if (backend == NULL)
		return STEP_CODE_REFUSED;
	str_setf(repair.retained, sizeof(repair.retained),
	    MANIFEST_KEPT "%016" PRIx64,
	    name_hash(repair.model, strlen(repair.model)));
	restore(backend, &repair);
	if (find_store(&repair.store, asked, backend) != 0 ||
	    !find_damage(&repair))
		code = builtin_report(STEP_CODE_REFUSED,
		    "cannot find the files "
		    "of %s; set collect.model_store", asked->argument);
	else if (repair.damage.count == 0)
		code = builtin_report(STEP_CODE_DONE,
		    "the files of %s are intact", asked->argument);
	else
		code = repair_files(asked, backend, &repair);
	server_store_close(&repair.store);
	return code;
}
