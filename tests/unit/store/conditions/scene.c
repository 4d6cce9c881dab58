#include "tests/unit/store/conditions/scene.h"

#include <dirent.h>
#include <fcntl.h>
#include <ftw.h>

#include "store/series_rrd.h"

struct scene scene;
int allocations_left = -1;
int syncs_left = -1;

static char directory[] = "/tmp/store-conditions.XXXXXX";

void	*__real_calloc(size_t count, size_t size);
void	*__real_malloc(size_t size);
void	*__wrap_calloc(size_t count, size_t size);
void	*__wrap_malloc(size_t size);
int	 __wrap_fdatasync(int file);
int	 __wrap_fsync(int file);

static bool
allocation_fails(void)
{
	return allocations_left >= 0 && allocations_left-- == 0;
}

void *
__wrap_calloc(size_t count, size_t size)
{
	return allocation_fails() ? NULL : __real_calloc(count, size);
}

void *
__wrap_malloc(size_t size)
{
	return allocation_fails() ? NULL : __real_malloc(size);
}

/* No scene survives a crash, so waiting for the disk would only cost time. */
int
__wrap_fsync(int file)
{
	if (syncs_left >= 0 && syncs_left-- == 0) {
		errno = EIO;
		return -1;
	}
	return fcntl(file, F_GETFD) == -1 ? -1 : 0;
}

int
__wrap_fdatasync(int file)
{
	return __wrap_fsync(file);
}

static int
count_descriptors(void)
{
	DIR *opened = opendir("/proc/self/fd");
	int count = 0;

	if (opened == NULL)
		abort();
	while (readdir(opened) != NULL)
		count++;
	closedir(opened);
	return count;
}

static int
remove_entry(const char *path, const struct stat *status, int type,
    struct FTW *position)
{
	(void)status;
	(void)type;
	return position->level == 0 ? 0 : remove(path);
}

static void
release_scene(void)
{
	flight_log_close(scene.log);
	series_close(scene.set);
	coverage_close(scene.coverage);
	counts_tracker_free(&scene.tracker);
	history_free(&scene.curve);
	moments_end(&scene.moments);
	memset(&scene, 0, sizeof(scene));
	if (nftw(directory, remove_entry, 8, FTW_DEPTH | FTW_PHYS) != 0)
		abort();
}

void
scene_make(void)
{
	static int descriptors;

	release_scene();
	if (descriptors != 0)
		CHECK(descriptors, count_descriptors());
	descriptors = count_descriptors();
	moments_begin(&scene.moments, 1, 1, 0);
	CHECK(0, mkdir(path_to("rrd"), 0700));
	CHECK(0, mkdir(path_to("rrd/n0"), 0700));
}

const char *
path_to(const char *name)
{
	static char paths[4][PATH_MAX];
	static unsigned int next;
	char *path = paths[next++ % ARRAY_SIZE(paths)];

	str_setf(path, PATH_MAX, "%s/%s", directory, name);
	return path;
}

bool
exists(const char *name)
{
	return access(path_to(name), F_OK) == 0;
}

void
write_file(const char *name, const void *bytes, size_t length)
{
	int file = open(path_to(name), O_WRONLY | O_CREAT | O_TRUNC, 0600);

	CHECK(length, write(file, bytes, length));
	close(file);
}

void
flip_byte(const char *path, size_t offset)
{
	int file = open(path, O_RDWR);
	unsigned char byte = 0;

	CHECK(1, pread(file, &byte, 1, (off_t)offset));
	byte ^= 0x40;
	CHECK(1, pwrite(file, &byte, 1, (off_t)offset));
	close(file);
}

void *
row_at(enum drover_core_table table, uint32_t slot)
{
	struct flight_table *rows = &IMAGE.tables[table];
	struct drover_row_header *header;

	/* Reserve enough at once, so that earlier rows keep their address. */
	CU_ASSERT_FATAL(flight_table_reserve(rows, 8) == 0 && slot < 8);
	rows->used = MAX(rows->used, slot + 1);
	header = (void *)flight_row(rows, slot);
	header->generation = 1;
	return header;
}

void
open_log(const struct flight_limits *limits)
{
	struct flight_damage damage;

	CU_ASSERT_EQUAL_FATAL(flight_log_open(&scene.log, path_to("flight"),
	    limits, &damage), 0);
	CHECK(0, flight_log_schema(scene.log, IMAGE.schema,
	    IMAGE.schema_bytes));
}

void
close_log(void)
{
	flight_log_close(scene.log);
	scene.log = NULL;
}

void
append_image(int64_t wall_ns)
{
	struct flight_record *key;

	if (scene.log == NULL)
		open_log(&(struct flight_limits){ 0 });
	IMAGE.moment.wall_ns = wall_ns;
	key = flight_record_key(&IMAGE, 1, &scene.moments.bits);
	CHECK(0, flight_log_append(scene.log, key));
	free(key);
}

void
create_rrd(const char *name, int64_t last_s)
{
	const char *words[] = { "DS:a:GAUGE:10:U:U", "DS:b:GAUGE:10:U:U",
		"RRA:AVERAGE:0.5:1:6", "RRA:AVERAGE:0.5:6:6", "RRA:MIN:0.5:6:6",
		"RRA:MAX:0.5:6:6", "RRA:AVERAGE:0.5:360:4" };
	char diagnostic[SERIES_DIAGNOSTIC_BYTES];

	CU_ASSERT(series_rrd(&(struct series_rrd_call){ SERIES_RRD_CREATE,
	    path_to(name), words, ARRAY_SIZE(words), 10, last_s }, diagnostic));
}

void
fill_rrd(const char *name, int64_t from_s, int64_t to_s)
{
	static struct series_file file;
	static struct series_row rows[2048];
	static double values[ARRAY_SIZE(rows)][2];
	size_t count = 0;

	create_rrd(name, from_s);
	CHECK(0, series_file_open(&file, path_to(name), SERIES_DEVICE, NULL, 0,
	    0, NULL));
	while ((from_s += 10) <= to_s && count < ARRAY_SIZE(rows)) {
		values[count][0] = (double)(from_s - START_S);
		values[count][1] = -values[count][0];
		rows[count] = (struct series_row){ from_s, values[count] };
		count++;
	}
	CHECK(0, series_file_update(&file, rows, count));
}

int
main(int argc, char **argv)
{
	const struct suite_test *const lists[] = { counts_tests, flight_tests,
		history_tests, series_tests, NULL };
	int status;

	umask(022);
	if (mkdtemp(directory) == NULL)
		return 2;
	status = vary_run("store conditions", lists, argc, argv);
	release_scene();
	return rmdir(directory) == 0 ? status : 2;
}
