#include "store/flight_log.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>

#include "lib/file.h"
#include "lib/str.h"
#include "lib/util.h"
#include "lib/vec.h"
#include "store/flight_files.h"
#include "store/flight_reader.h"
#include "store/flight_tail.h"

#define FILE_BYTES	(UINT64_C(16) << 20)
#define KEY_NS		(INT64_C(600) * 1000000000)
/*
 * Write a new KEY record once the records since the last KEY exceed this
 * multiple of that KEY's size.  This limits how much a seek has to read.
 */
#define KEY_RATIO	16u

struct flight_log {
	char				 directory[PATH_MAX -
					    FLIGHT_NAME_BYTES - 1];
	struct flight_limits		 limits;
	struct flight_image		 image;
	bool				 valid;	/* the image is valid */
	bool				 gap; /* the file is missing a record */
	uint64_t			 step;
	int				 file;	/* -1 if no file is open */
	/* self.bytes includes the records in the tail. */
	struct flight_file		 self;
	char				 tail_path[PATH_MAX];	/* or "" */
	int				 tail;	/* -1 if there is none */
	size_t				 tail_bytes;
	uint64_t			 key_offset;
	int64_t				 key_ns;
	uint64_t			 key_bytes;
	int64_t				 last_ns;
	struct flight_index_entry	*index;
	size_t				 index_count, index_capacity;
	struct bits_writer		 bits;
};

uint64_t
flight_log_automatic_bytes(uint64_t available)
{
	return MIN(MAX(available / 4, UINT64_C(2) << 30), UINT64_C(16) << 30);
}

void
flight_log_limit(struct flight_log *log, const struct flight_limits *limits)
{
	log->limits = *limits;
	if (log->limits.file_bytes == 0)
		log->limits.file_bytes = FILE_BYTES;
	if (log->limits.file_ns == 0)
		log->limits.file_ns = FLIGHT_FILE_NS;
	if (log->limits.key_ns == 0)
		log->limits.key_ns = KEY_NS;
	if (log->limits.mode == 0)
		log->limits.mode = 0640;
}

static void
path_of(const struct flight_log *log, const struct flight_file *file,
    char *path)
{
	char name[FLIGHT_NAME_BYTES];

	flight_file_name(file, name);
	str_setf(path, PATH_MAX, "%s/%s", log->directory, name);
}

/* Open the newest file.  If its schema is corrupt, try the previous file's. */
static int
open_last(const struct flight_log *log, const struct flight_files *files,
    const char *path, struct flight_map *map)
{
	struct flight_map other;
	char before[PATH_MAX];
	int error = flight_map_open(map, path, NULL);

	if (error != -EBADMSG || files->count < 2)
		return error;
	path_of(log, &files->files[files->count - 2], before);
	if (flight_map_open(&other, before, NULL) != 0)
		return error;
	error = flight_map_open(map, path, &other);
	flight_map_close(&other);
	return error;
}

static int
truncate_corrupt_tail(const struct flight_log *log,
    const struct flight_files *files,
    const char *path, struct flight_damage *damage)
{
	struct flight_map map;
	struct stat status;
	char aside[PATH_MAX];
	uint64_t end;
	int error;

	error = open_last(log, files, path, &map);
	if (error == -EBADMSG) {
		if (stat(path, &status) == 0)
			damage->lost_bytes = (uint64_t)status.st_size;
		/* None of the file's records can be read. */
		return file_set_aside(path, "damaged", aside);
	}
	if (error != 0)
		return error;
	end = flight_map_end(&map, &damage->last_good_ns);
	damage->lost_bytes = map.length - end;
	flight_map_close(&map);
	if (damage->lost_bytes > 0 && truncate(path, (off_t)end) != 0)
		return -errno;
	return 0;
}

/* Store the records that a killed writer has left in its tail. */
static void
recover_tail(const char *path)
{
	int file, tail = flight_tail_open(path);

	if (tail == -1)
		return;
	file = open(path, O_RDWR | O_CLOEXEC);
	if (file != -1) {
		(void)flight_tail_store(tail, file);
		close(file);
	}
	close(tail);
}

/* Recover after a crash.  Only the newest file can have a partial write. */
static int
recover_log(struct flight_log *log, struct flight_damage *damage)
{
	struct flight_files files;
	char path[PATH_MAX];
	int error;

	memset(damage, 0, sizeof(*damage));
	error = flight_files_list(&files, log->directory);
	if (error != 0 || files.count == 0)
		return error;
	log->self = files.files[files.count - 1];
	path_of(log, &log->self, path);
	recover_tail(path);
	error = truncate_corrupt_tail(log, &files, path, damage);
	if (damage->lost_bytes > 0)
		flight_file_name(&log->self, damage->file);
	flight_files_free(&files);
	return error;
}

/*
 * Load the last recorded image, so that a core that is still running can
 * continue with a STEP.
 */
static int
load_image(struct flight_log *log)
{
	const struct flight_image *image;
	struct flight_reader *reader;
	struct flight_record *key;
	int error = flight_reader_open(&reader, log->directory);

	if (error == -ENOENT)
		return 0;
	if (error != 0)
		return error;
	error = flight_reader_seek(reader, INT64_MAX);
	if (error == 0) {
		image = flight_reader_image(reader);
		log->step = flight_reader_step(reader);
		log->last_ns = image->moment.wall_ns;
		error = flight_image_init(&log->image, image->schema,
		    image->schema_bytes);
		key = error != 0 ? NULL :
		    flight_record_key(image, log->step, &log->bits);
		log->valid = key != NULL &&
		    flight_record_apply(&log->image, key) == 0;
		free(key);
	}
	flight_reader_close(reader);
	return error == -ENOMEM ? error : 0;
}

static int
make_directory(const struct flight_log *log)
{
	return mkdir(log->directory, (log->limits.mode & 0070) != 0 ? 0750 :
	    0700) == 0 || errno == EEXIST ? 0 : -errno;
}

int
flight_log_open(struct flight_log **log, const char *directory,
    const struct flight_limits *limits, struct flight_damage *damage)
{
	struct flight_log *made = calloc(1, sizeof(*made));
	int error;

	if (made == NULL)
		return -ENOMEM;
	made->file = made->tail = -1;
	flight_log_limit(made, limits);
	if (str_copy(made->directory, sizeof(made->directory),
	    directory) != 0) {
		free(made);
		return -ENAMETOOLONG;
	}
	error = make_directory(made);
	if (error == 0)
		error = recover_log(made, damage);
	if (error == 0)
		error = load_image(made);
	if (error != 0) {
		flight_log_close(made);
		return error;
	}
	*log = made;
	return 0;
}

void
flight_log_use_tail(struct flight_log *log, const char *path)
{
	char link[PATH_MAX];

	str_setf(link, sizeof(link), "%s/" FLIGHT_TAIL_LINK, log->directory);
	(void)unlink(link);
	if (symlink(path, link) != 0)
		return;
	(void)unlink(path);
	str_set(log->tail_path, sizeof(log->tail_path), path);
}

static void
remove_tail(struct flight_log *log)
{
	if (log->tail == -1)
		return;
	(void)unlink(log->tail_path);
	close(log->tail);
	log->tail = -1;
	log->tail_bytes = 0;
}

/* Move the tail's records to the file.  After a failure, the tail remains. */
static int
store_tail(struct flight_log *log)
{
	int error = log->tail == -1 ? 0 :
	    flight_tail_store(log->tail, log->file);

	if (error == 0)
		remove_tail(log);
	else
		log->gap = true;
	return error;
}

/* Do not delay a write that may fail, since that would delay the report too. */
static bool
is_writable(const struct flight_log *log)
{
	struct statvfs disk;

	return fstatvfs(log->file, &disk) == 0 &&
	    (disk.f_flag & ST_RDONLY) == 0 &&
	    (uint64_t)disk.f_bavail * disk.f_frsize > FLIGHT_TAIL_BYTES_MAX;
}

/*
 * Returns false if the bytes must be written to the file instead, where they
 * overwrite any part of them that has reached the tail.
 */
static bool
append_to_tail(struct flight_log *log, const void *bytes, size_t length)
{
	int file;

	if (log->tail_path[0] == '\0' || log->gap || log->index_count == 0 ||
	    log->tail_bytes + length > FLIGHT_TAIL_BYTES_MAX ||
	    !is_writable(log))
		return false;
	if (log->tail == -1) {
		file = flight_tail_create(log->tail_path, log->file,
		    log->self.bytes);
		if (file < 0)
			return false;
		log->tail = file;
	}
	if (file_write_all(log->tail, bytes, length) != 0)
		return false;
	log->tail_bytes += length;
	log->self.bytes += length;
	return true;
}

static int
write_at(struct flight_log *log, const void *bytes, size_t length)
{
	const char *from = bytes;
	size_t done = 0;
	ssize_t wrote;
	int error;

	if (append_to_tail(log, bytes, length))
		return 0;
	error = store_tail(log);
	if (error != 0)
		return error;
	while (done < length) {
		wrote = pwrite(log->file, from + done, length - done,
		    (off_t)(log->self.bytes + done));
		if (wrote == -1 && errno == EINTR)
			continue;
		if (wrote <= 0) {
			error = wrote == 0 ? -ENOSPC : -errno;
			/* Remove the partial record, or overwrite it later. */
			if (ftruncate(log->file, (off_t)log->self.bytes) != 0)
				log->gap = true;
			return error;
		}
		done += (size_t)wrote;
	}
	log->self.bytes += length;
	return 0;
}

/* Complete a file by appending the index of its KEY records. */
static void
write_index(struct flight_log *log)
{
	const struct flight_moment moment = { .wall_ns = log->last_ns };
	size_t entries = log->index_count * sizeof(*log->index);
	struct flight_record *record;
	uint64_t bytes = sizeof(*record) + entries + sizeof(bytes);
	char *payload = malloc(entries + sizeof(bytes));

	if (payload == NULL || log->index_count == 0) {
		free(payload);
		return;
	}
	memcpy(payload, log->index, entries);
	memcpy(payload + entries, &bytes, sizeof(bytes));
	record = flight_record_make(FLIGHT_INDEX, &moment, log->step,
	    payload, entries + sizeof(bytes));
	if (record != NULL)
		(void)write_at(log, record, record->bytes);
	free(record);
	free(payload);
}

/* The next record then starts a new file. */
static void
release_file(struct flight_log *log)
{
	remove_tail(log);
	if (log->file != -1)
		close(log->file);
	log->file = -1;
	log->index_count = 0;
}

/* Write a file that has been deleted or replaced back to its name. */
static int
rescue_file(struct flight_log *log)
{
	char path[PATH_MAX];
	void *bytes = NULL;
	ssize_t length;
	int error;

	path_of(log, &log->self, path);
	(void)make_directory(log);
	length = lseek(log->file, 0, SEEK_SET) != 0 ? -errno :
	    file_load(log->file, SSIZE_MAX, &bytes);
	error = length < 0 ? (int)length : file_save(path, log->limits.mode,
	    &(struct file_piece){ bytes, (size_t)length }, 1);
	free(bytes);
	release_file(log);
	return error;
}

static void
close_file(struct flight_log *log)
{
	if (log->file == -1)
		return;
	write_index(log);
	(void)flight_log_sync(log);
	release_file(log);
}

void
flight_log_close(struct flight_log *log)
{
	if (log == NULL)
		return;
	close_file(log);
	flight_image_free(&log->image);
	free(log->index);
	free(log->bits.bytes);
	free(log);
}

/*
 * Return the time from which ages are measured.  The clock may be wrong after
 * it has jumped ahead, so the jump counts only from the second file after it.
 */
static int64_t
trusted_time_ns(const struct flight_log *log, const struct flight_files *files)
{
	const struct flight_file *newest = &files->files[files->count - 1];

	return MIN(newest->first_ms * NS_PER_MS,
	    (newest - 1)->first_ms * NS_PER_MS + log->limits.file_ns);
}

/* Apply the limits, and delete up to "gradual" files to approach the target. */
static void
prune_files(struct flight_log *log, size_t gradual)
{
	const struct flight_limits *limits = &log->limits;
	struct flight_files files;
	char path[PATH_MAX];
	uint64_t bytes = 0;
	int64_t end_ns;
	size_t i;

	if (flight_files_list(&files, log->directory) != 0)
		return;
	for (i = 0; i < files.count; i++)
		if (files.files[i].sequence != log->self.sequence)
			bytes += files.files[i].bytes;
	for (i = 0; i + 1 < files.count; i++) {
		end_ns = files.files[i + 1].first_ms * 1000000;
		/* The next file may have been started with a slow clock. */
		if (files.files[i + 1].first_ms < files.files[i].first_ms)
			end_ns = files.files[i].first_ms * 1000000 +
			    limits->file_ns;
		if ((limits->bytes == 0 || bytes +
		    limits->file_bytes <= limits->bytes) &&
		    (limits->target_bytes == 0 || i >= gradual ||
		    bytes + limits->file_bytes <= limits->target_bytes) &&
		    (limits->age_ns == 0 ||
		    end_ns >= trusted_time_ns(log, &files) - limits->age_ns))
			break;
		path_of(log, &files.files[i], path);
		if (unlink(path) == 0)
			bytes -= files.files[i].bytes;
	}
	flight_files_free(&files);
}

void
flight_log_prune(struct flight_log *log)
{
	prune_files(log, 0);
}

static int
write_head(struct flight_log *log, int64_t first_ns)
{
	const struct flight_image *image = &log->image;
	struct flight_head head = { .byte_order = FLIGHT_BYTE_ORDER,
		.version = FLIGHT_VERSION,
		.schema_bytes = (uint32_t)image->schema_bytes,
		.sequence = log->self.sequence, .first_ns = first_ns };
	static const char zeros[8];
	int error;

	memcpy(head.magic, FLIGHT_MAGIC, sizeof(head.magic));
	head.check = flight_head_check(&head, image->schema);
	error = write_at(log, &head, sizeof(head));
	if (error == 0)
		error = write_at(log, image->schema, image->schema_bytes);
	if (error == 0)
		error = write_at(log, zeros, (8 - image->schema_bytes % 8) % 8);
	return error;
}

static int
open_file(struct flight_log *log, int64_t first_ns)
{
	char path[PATH_MAX];
	int error;

	log->self.sequence++;
	log->self.first_ms = first_ns / 1000000;
	log->self.bytes = 0;
	path_of(log, &log->self, path);
	log->file = open(path, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC,
	    log->limits.mode);
	if (log->file == -1)
		return -errno;
	error = write_head(log, first_ns);
	if (error == 0)
		error = file_sync_name(path);
	if (error != 0) {
		close(log->file);
		log->file = -1;
		(void)unlink(path);
		return error;
	}
	prune_files(log, 2);
	return 0;
}

static bool
file_due(const struct flight_log *log, int64_t wall_ns)
{
	return log->file == -1 || wall_ns < log->last_ns ||
	    log->self.bytes >= log->limits.file_bytes ||
	    wall_ns - log->self.first_ms * 1000000 >= log->limits.file_ns;
}

static bool
key_due(const struct flight_log *log, int64_t wall_ns)
{
	return log->gap || wall_ns - log->key_ns >= log->limits.key_ns ||
	    log->self.bytes - log->key_offset > log->key_bytes * KEY_RATIO;
}

static int
write_key(struct flight_log *log)
{
	uint64_t offset = log->self.bytes;
	struct flight_record *key;
	int error;

	key = flight_record_key(&log->image, log->step, &log->bits);
	if (key == NULL)
		return -ENOMEM;
	error = vec_reserve(&log->index, &log->index_capacity,
	    log->index_count + 1);
	if (error == 0)
		error = write_at(log, key, key->bytes);
	if (error == 0) {
		log->index[log->index_count++] =
		    (struct flight_index_entry){ key->moment.wall_ns, offset };
		log->key_offset = offset;
		log->key_ns = key->moment.wall_ns;
		log->key_bytes = key->bytes;
	}
	free(key);
	return error;
}

static bool
follows_last_record(const struct flight_log *log,
    const struct flight_record *record)
{
	return log->valid && record->step == log->step + 1 &&
	    record->moment.instance == log->image.moment.instance;
}

int
flight_log_append(struct flight_log *log, const struct flight_record *record)
{
	int64_t wall_ns = record->moment.wall_ns;
	int error;

	if (log->image.schema == NULL || (record->kind == FLIGHT_STEP &&
	    !follows_last_record(log, record)))
		return -ESTALE;
	error = flight_record_apply(&log->image, record);
	log->valid = error == 0;
	if (error != 0)
		return error;
	log->step = record->step;
	if (file_due(log, wall_ns)) {
		close_file(log);
		error = open_file(log, wall_ns);
		log->gap = true;
	}
	if (error == 0)
		error = record->kind == FLIGHT_KEY || key_due(log, wall_ns) ?
		    write_key(log) : write_at(log, record, record->bytes);
	log->gap = error != 0;
	if (error == 0)
		log->last_ns = wall_ns;
	return error;
}

int
flight_log_schema(struct flight_log *log, const void *schema,
    size_t schema_bytes)
{
	struct flight_image fresh;
	int error;

	if (log->image.schema != NULL &&
	    log->image.schema_bytes == schema_bytes &&
	    memcmp(log->image.schema, schema, schema_bytes) == 0)
		return 0;
	error = flight_image_init(&fresh, schema, schema_bytes);
	if (error != 0)
		return error;
	flight_image_free(&log->image);
	log->image = fresh;
	log->valid = false;
	close_file(log);
	return 0;
}

int
flight_log_sync(struct flight_log *log)
{
	struct stat status;
	int error;

	if (log->file == -1)
		return 0;
	if (fstat(log->file, &status) != 0)
		return -errno;
	/* Nothing can be appended to a file that has been truncated. */
	if ((uint64_t)status.st_size < log->self.bytes - log->tail_bytes) {
		release_file(log);
		return -EUCLEAN;
	}
	if ((error = store_tail(log)) != 0)
		return error;
	if (status.st_nlink == 0)
		return rescue_file(log);
	return fdatasync(log->file) == 0 ? 0 : -errno;
}

const struct flight_image *
flight_log_image(const struct flight_log *log)
{
	return log->valid ? &log->image : NULL;
}

uint64_t
flight_log_step(const struct flight_log *log)
{
	return log->valid ? log->step : 0;
}
