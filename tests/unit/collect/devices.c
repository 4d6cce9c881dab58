/*
 * Test devices that appear, disappear or are renamed, locating the model
 * store, and counting CPU cores.
 */
#include <sys/stat.h>

#include <limits.h>
#include <math.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "../suite.h"
#include "collect/host_parts.h"
#include "tree.h"

#define PATIENCE	400	/* polls of 50 ms */

static struct tree tree;
static struct host_collector *collector;
static struct sample sample;

static void
begin(const char *name, const char *model_store)
{
	struct host_options options = {.root = tree.root,
	    .model_store = model_store};

	CU_ASSERT_EQUAL_FATAL(tree_open(&tree, name), 0);
	CU_ASSERT_EQUAL_FATAL(host_collector_open(&collector, &options), 0);
	memset(&sample, 0, sizeof(sample));
	host_collector_sample(collector, &sample);
}

static void
end(void)
{
	sample_free(&sample);
	host_collector_close(collector);
	tree_close(&tree);
}

/* This thread's allocations, counted by the linker's --wrap functions. */
static _Thread_local size_t allocations;

void	*__real_malloc(size_t size);
void	*__real_calloc(size_t count, size_t size);
void	*__real_realloc(void *memory, size_t size);
void	*__wrap_malloc(size_t size);
void	*__wrap_calloc(size_t count, size_t size);
void	*__wrap_realloc(void *memory, size_t size);

void *
__wrap_malloc(size_t size)
{
	allocations++;
	return __real_malloc(size);
}

void *
__wrap_calloc(size_t count, size_t size)
{
	allocations++;
	return __real_calloc(count, size);
}

void *
__wrap_realloc(void *memory, size_t size)
{
	allocations++;
	return __real_realloc(memory, size);
}

static void
put(const char *path, const char *text)
{
	tree_write(&tree, path, text, strlen(text));
}

/* Sample until the device's presence matches "there". */
static bool
wait_device(const char *name, bool there)
{
	int i;

	for (i = 0; i < PATIENCE; i++) {
		host_collector_sample(collector, &sample);
		if ((find_device(&sample, name) != NULL) == there)
			return true;
		wait_since(&sample, 50 * 1000000);
	}
	return false;
}

static bool
wait_known(enum node_metric metric, bool known)
{
	int i;

	for (i = 0; i < PATIENCE; i++) {
		host_collector_sample(collector, &sample);
		if (isnan(sample.node[metric]) != known)
			return true;
		wait_since(&sample, 50 * 1000000);
	}
	return false;
}

static const char one_nic[] =
    "  eno1: 500 5 0 0 0 0 0 0 600 6 0 0 0 0 0 0\n";
static const char two_nics[] =
    "  eno2: 100 1 0 0 0 0 0 0 200 2 0 0 0 0 0 0\n"
    "  eno1: 500 5 0 0 0 0 0 0 600 6 0 0 0 0 0 0\n";
static const char renamed_nic[] =
    "  uplink: 900 9 0 0 0 0 0 0 900 9 0 0 0 0 0 0\n";

static void
test_new_devices(void)
{
	begin("linux-5.10", NULL);
	CU_ASSERT(find_device(&sample, "nic/eno2") == NULL);
	put("sys/class/net/eno2/operstate", "down\n");
	put("sys/class/net/eno2/carrier_changes", "4\n");
	put("sys/class/net/eno2/device/vendor", "0x8086\n");
	put("sys/block/sda/size", "2048\n");
	put("sys/block/sda/device/model", "A disk\n");
	put("sys/block/sda/stat", "1 0 8 1 1 0 8 1 0 1 1\n");
	put("proc/net/dev", two_nics);
	CU_ASSERT(wait_device("nic/eno2", true));
	CU_ASSERT(wait_device("disk/sda", true));
	CU_ASSERT_EQUAL(find_device(&sample, "nic/eno2")->
	    value[DEVICE_METRIC_carrier], 0);
	CU_ASSERT_EQUAL(find_device(&sample, "disk/sda")->
	    value[DEVICE_METRIC_size], 2048 * 512);
	CU_ASSERT_STRING_EQUAL(find_device(&sample, "disk/sda")->label,
	    "A disk");
	end();
}

/* Removing one device must not disturb the rates of the others. */
static void
test_gone_device(void)
{
	begin("linux-5.10", NULL);
	put("sys/class/net/eno2/device/vendor", "0x8086\n");
	put("proc/net/dev", two_nics);
	CU_ASSERT(wait_device("nic/eno2", true));
	put("proc/net/dev", one_nic);
	wait_since(&sample, 1000000);
	host_collector_sample(collector, &sample);
	CU_ASSERT(find_device(&sample, "nic/eno2") == NULL);
	CU_ASSERT_EQUAL(find_device(&sample, "nic/eno1")->
	    value[DEVICE_METRIC_in], 0);
	end();
}

static void
test_renamed_device(void)
{
	const struct sample_device *device;

	begin("linux-5.10", NULL);
	put("proc/net/dev", renamed_nic);
	put("sys/class/net/uplink/operstate", "up\n");
	put("sys/class/net/uplink/device/vendor", "0x8086\n");
	CU_ASSERT(wait_device("nic/uplink", true));
	CU_ASSERT(find_device(&sample, "nic/eno1") == NULL);
	device = find_device(&sample, "nic/uplink");
	CU_ASSERT(isnan(device->value[DEVICE_METRIC_in]));
	wait_since(&sample, 1000000);
	host_collector_sample(collector, &sample);
	device = find_device(&sample, "nic/uplink");
	CU_ASSERT_EQUAL(device->value[DEVICE_METRIC_in], 0);
	end();
}

/* The device order in a sample is independent of that in /proc/net/dev. */
static void
test_stable_order(void)
{
	static const char names[2][16] = {"nic/eno2", "nic/eno10"};
	const struct sample_device *first, *second;
	int i;

	begin("linux-5.10", NULL);
	for (i = 0; i < 2; i++) {
		put("proc/net/dev", i == 0 ?
		    "eno10: 1 1 0 0 0 0 0 0 1 1 0 0 0 0 0 0\n"
		    "eno2: 1 1 0 0 0 0 0 0 1 1 0 0 0 0 0 0\n" :
		    "eno2: 1 1 0 0 0 0 0 0 1 1 0 0 0 0 0 0\n"
		    "eno10: 1 1 0 0 0 0 0 0 1 1 0 0 0 0 0 0\n");
		CU_ASSERT(wait_device("nic/eno10", true));
		first = find_device(&sample, names[0]);
		second = find_device(&sample, names[1]);
		CU_ASSERT(second == first + 1);
	}
	end();
}

/* Once the devices are known, a sample allocates nothing. */
static void
test_no_allocation(void)
{
	size_t before;
	int i;

	begin("linux-6.1", NULL);
	CU_ASSERT(allocations > 0);
	CU_ASSERT(wait_device("sensor/drivetemp/temp1", true));
	before = allocations;
	for (i = 0; i < 100; i++)
		host_collector_sample(collector, &sample);
	CU_ASSERT_EQUAL(allocations, before);
	end();
}

static void
test_store_places(void)
{
	begin("linux-6.18-vm", NULL);
	CU_ASSERT(isnan(sample.node[NODE_METRIC_store_free]));
	CU_ASSERT(find_device(&sample, "filesystem/models") == NULL);
	/* A store that is created later is found. */
	put("usr/share/ollama/.ollama/models/blob", "");
	CU_ASSERT(wait_known(NODE_METRIC_store_free, true));
	CU_ASSERT(strstr(find_device(&sample, "filesystem/models")->label,
	    "/usr/share/ollama/.ollama/models") != NULL);
	/* A store that is removed becomes unknown again. */
	tree_remove(&tree, "usr");
	CU_ASSERT(wait_known(NODE_METRIC_store_free, false));
	end();
}

static void
test_store_variable(void)
{
	setenv("OLLAMA_MODELS", "/srv/models", 1);
	begin("linux-6.1", NULL);
	put("srv/models/blob", "");
	CU_ASSERT(wait_known(NODE_METRIC_store_free, true));
	CU_ASSERT(strstr(find_device(&sample, "filesystem/models")->label,
	    "/.ollama/models") != NULL);
	end();
	unsetenv("OLLAMA_MODELS");
}

static void
test_store_option(void)
{
	double share;

	begin("linux-6.18-vm", "/");
	CU_ASSERT(wait_known(NODE_METRIC_store_free, true));
	CU_ASSERT_STRING_EQUAL(find_device(&sample, "filesystem/models")->
	    label, "/");
	share = sample.node[NODE_METRIC_store_free_share];
	CU_ASSERT(share >= 0 && share <= 100);
	end();
	begin("linux-6.1", "/nonexistent/models");
	CU_ASSERT(isnan(sample.node[NODE_METRIC_store_free]));
	end();
}

/* Count cores, given the sibling list of each CPU ("" if it is offline). */
static long
cores_of(const char *const *lists)
{
	char path[128];
	long cores;
	int cpu;

	CU_ASSERT_EQUAL_FATAL(tree_open(&tree, "linux-6.1"), 0);
	tree_remove(&tree, "sys/devices/system/cpu");
	for (cpu = 0; lists[cpu] != NULL; cpu++) {
		snprintf(path, sizeof(path), "sys/devices/system/cpu/cpu%d/%s",
		    cpu, lists[cpu][0] == '\0' ? "online" :
		    "topology/thread_siblings_list");
		tree_write(&tree, path, lists[cpu], strlen(lists[cpu]));
	}
	cores = processor_cores(tree.root);
	tree_close(&tree);
	return cores;
}

#define CORES_OF(...)	cores_of((const char *const[]){ __VA_ARGS__, NULL })

static void
test_cores(void)
{
	CU_ASSERT_EQUAL(CORES_OF("0\n", "1\n", "2\n"), 3);
	CU_ASSERT_EQUAL(CORES_OF("0,2\n", "1,3\n", "0,2\n", "1,3\n"), 2);
	CU_ASSERT_EQUAL(CORES_OF("0-1\n", "0-1\n", "2\n", "3\n"), 3);
	CU_ASSERT_EQUAL(CORES_OF("0\n", "", "2-3\n", "2-3\n"), 2);
	CU_ASSERT_EQUAL(processor_cores("/nonexistent"), 0);
}

static void
test_resized_disk(void)
{
	struct source_buffer buffer;
	struct disks disks;

	CU_ASSERT_EQUAL_FATAL(tree_open(&tree, "linux-5.10"), 0);
	CU_ASSERT_EQUAL_FATAL(source_buffer_open(&buffer), 0);
	put("sys/block/aaa/device/model", "A disk\n");
	put("sys/block/aaa/size", "2048\n");
	disks_open(&disks, tree.root);
	disks_rescan(&disks, &buffer);
	put("sys/block/aaa/size", "4096\n");
	disks_rescan(&disks, &buffer);
	CU_ASSERT_EQUAL(disks.disks[0].size, 4096 * 512);
	disks_close(&disks);
	source_buffer_close(&buffer);
	tree_close(&tree);
}

/* A host can have a veth interface for each of hundreds of containers. */
static void
test_unlisted_interface(void)
{
	struct source_buffer buffer;
	struct nics nics;

	CU_ASSERT_EQUAL_FATAL(tree_open(&tree, "linux-5.10"), 0);
	CU_ASSERT_EQUAL_FATAL(source_buffer_open(&buffer), 0);
	put("sys/class/net/veth1/operstate", "up\n");
	put("proc/net/dev", "eno1: 1 1 0 0 0 0 0 0 1 1 0 0 0 0 0 0\n"
	    "veth1: 1 1 0 0 0 0 0 0 1 1 0 0 0 0 0 0\n");
	nics_open(&nics, tree.root);
	nics_rescan(&nics, &buffer);
	CU_ASSERT_EQUAL_FATAL(nics.count, 2);
	CU_ASSERT(nics.nics[0].operstate.fd >= 0);
	CU_ASSERT(nics.nics[1].operstate.fd < 0);
	/* Without a physical interface, it is listed. */
	put("proc/net/dev", "veth1: 1 1 0 0 0 0 0 0 1 1 0 0 0 0 0 0\n");
	nics_rescan(&nics, &buffer);
	CU_ASSERT(nics.nics[0].operstate.fd >= 0);
	nics_close(&nics);
	source_buffer_close(&buffer);
	tree_close(&tree);
}

/* With hundreds of interfaces, a short read can fill the rest of the buffer. */
static void
test_read_fills_buffer(void)
{
	static const char line[] = "eth0: 1 1 0 0 0 0 0 0 1 1 0 0 0 0 0 0\n";
	struct source_buffer buffer;
	struct collect_text text;

	begin("linux-6.1", NULL);
	put("proc/net/dev", line);
	CU_ASSERT_EQUAL_FATAL(source_buffer_open(&buffer), 0);
	buffer.size = 16;
	text = source_read_once(&buffer, "%s/proc/net/dev", tree.root);
	CU_ASSERT_EQUAL(text_length(text), strlen(line));
	source_buffer_close(&buffer);
	end();
}

/* On Hyper-V, the synthetic eno1 also counts its virtual function eno2. */
static void
test_virtual_function(void)
{
	const struct sample_device *master, *function;

	begin("linux-5.10", NULL);
	put("sys/class/net/eno2/device/vendor", "0x15b3\n");
	put("sys/class/net/eno2/master/device/class_id", "{f8615163}\n");
	put("proc/net/dev", two_nics);
	CU_ASSERT(wait_device("nic/eno2", true));
	put("proc/net/dev", "  eno2: 400 2 0 0 0 0 0 0 200 2 0 0 0 0 0 0\n"
	    "  eno1: 900 7 0 0 0 0 0 0 600 6 0 0 0 0 0 0\n");
	wait_since(&sample, 1000000);
	host_collector_sample(collector, &sample);
	master = find_device(&sample, "nic/eno1");
	function = find_device(&sample, "nic/eno2");
	CU_ASSERT_PTR_NOT_NULL_FATAL(master);
	CU_ASSERT_PTR_NOT_NULL_FATAL(function);
	CU_ASSERT(function->value[DEVICE_METRIC_in] > 0);
	CU_ASSERT_EQUAL(sample.node[NODE_METRIC_net_receive],
	    master->value[DEVICE_METRIC_in]);
	end();
}

static const struct suite_test tests[] = {
	{"a virtual function's traffic counts once", test_virtual_function},
	{"a disk and an interface that appear are found",
	    test_new_devices},
	{"removing an interface does not affect others", test_gone_device},
	{"a renamed interface counts as new", test_renamed_device},
	{"devices are sorted by name", test_stable_order},
	{"a sample of the same devices allocates nothing",
	    test_no_allocation},
	{"the model store is found even if created later", test_store_places},
	{"droverd's own OLLAMA_MODELS is ignored", test_store_variable},
	{"only the configured model store is used", test_store_option},
	{"a core counts once regardless of its threads", test_cores},
	{"a resized disk has its new size", test_resized_disk},
	{"an unlisted interface uses no descriptors", test_unlisted_interface},
	{"a read that fills the buffer is continued", test_read_fills_buffer},
};

SUITE_MAIN("collect devices", tests)
