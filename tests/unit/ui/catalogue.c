/* Check how drovergraph names the models whose history it finds. */
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "console/graph/drovergraph.h"
#include "lib/str.h"
#include "stage.h"
#include "store/series_header.h"
#include "store/series_traffic.h"
#include "tests/unit/suite.h"

/* Return true if a model is listed when only its file of history exists. */
static bool
is_listed(const char *model, bool installed)
{
	struct graph_place place = { .directory = "/tmp/catalogue-XXXXXX" };
	char rrd[64], node[80], object[GRAPH_SPEC_BYTES], path[PATH_MAX];
	struct drover_model_row replica = { .node = "n1" };
	struct catalogue catalogue;
	bool listed = false;

	CU_ASSERT_PTR_NOT_NULL_FATAL(mkdtemp(place.directory));
	str_setf(rrd, sizeof(rrd), "%s/rrd", place.directory);
	str_setf(node, sizeof(node), "%s/" TRAFFIC_NODE, rrd);
	str_setf(object, sizeof(object), "model/%s", model);
	CU_ASSERT(mkdir(rrd, 0700) == 0 && mkdir(node, 0700) == 0);
	CU_ASSERT_EQUAL(series_path(rrd, TRAFFIC_NODE, object, path,
	    sizeof(path)), 0);
	CU_ASSERT_EQUAL(close(creat(path, 0600)), 0);
	CU_ASSERT_EQUAL_FATAL(data_init(&place.data), 0);
	str_set(replica.name, sizeof(replica.name), model);
	if (installed)
		model_add(&place.data, DROVER_TABLE_MODEL, &replica);

	catalogue = catalogue_read(&place);
	for (size_t i = 0; i < catalogue.count; i++)
		listed |= strcmp(catalogue.entries[i].curve.object,
		    object) == 0;

	free(catalogue.entries);
	data_release(&place.data);
	unlink(path);
	rmdir(node);
	rmdir(rrd);
	rmdir(place.directory);
	return listed;
}

static void
name_is_restored_from_the_file(void)
{
	CU_ASSERT_TRUE(is_listed("team/qwen3:8b", false));
	/* The file's name does not preserve this character. */
	CU_ASSERT_FALSE(is_listed("qwen3+8b", false));
	CU_ASSERT_TRUE(is_listed("qwen3+8b", true));
}

/* With its hash, the file's name is longer than any model's. */
static void
longest_name_is_listed(void)
{
	char model[MODEL_NAME_BYTES];

	str_setf(model, sizeof(model), "m:%0*d", MODEL_NAME_BYTES - 3, 0);
	CU_ASSERT_TRUE(is_listed(model, true));
	CU_ASSERT_TRUE(is_listed(model, false));
}

static const struct suite_test tests[] = {
	{ "a name is restored from the file", name_is_restored_from_the_file },
	{ "the longest name is listed", longest_name_is_listed },
};

SUITE_MAIN("ui-catalogue", tests)
