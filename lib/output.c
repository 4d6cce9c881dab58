#include "lib/output.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "lib/file.h"
#include "lib/same_file.h"
#include "lib/str.h"

/* Unlike mkstemp(3), this applies the umask and default ACLs to the mode. */
static int
create_temporary(struct output *output, const char *start, const char *end,
    mode_t mode)
{
	uint64_t suffix;
	int fd, error;

	if (getrandom(&suffix, sizeof(suffix), 0) != sizeof(suffix))
		return -errno;
	if (str_build(output->temporary, PATH_MAX, "%s%s.%016" PRIx64, start,
	    end, suffix) != 0)
		return -ENAMETOOLONG;
	fd = open(output->temporary, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC,
	    mode);
	if (fd == -1)
		return -errno;
	output->file = fdopen(fd, "w");
	if (output->file != NULL)
		return 0;
	error = -errno;
	close(fd);
	unlink(output->temporary);
	return error;
}

static int
prepare_copy(struct output *output)
{
	const char *directory = getenv("TMPDIR");

	output->copies = true;
	return create_temporary(output, directory != NULL &&
	    directory[0] != '\0' ? directory : "/tmp", "/drover", 0600);
}

/*
 * Find the name of the file that stat(2) has described.  realpath(3) bypasses
 * the kernel's restrictions on following links, so the two must agree.
 */
static bool
resolve_target(struct output *output, const struct stat *found)
{
	char resolved[PATH_MAX];
	struct stat status;

	if (realpath(output->target, resolved) == NULL ||
	    lstat(resolved, &status) != 0 || !is_same_file(&status, found))
		return false;
	memcpy(output->target, resolved, strlen(resolved) + 1);
	return true;
}

static int
open_existing(struct output *output)
{
	struct stat status;
	int error;

	/* The file of a dangling link is created through the link. */
	if (stat(output->target, &status) != 0)
		return errno == ENOENT ? prepare_copy(output) : -errno;
	if (!S_ISREG(status.st_mode) && (output->flags & OUTPUT_REGULAR))
		return -EEXIST;
	if (S_ISDIR(status.st_mode))
		return -EISDIR;
	if (!S_ISREG(status.st_mode) || !resolve_target(output, &status))
		return prepare_copy(output);
	error = create_temporary(output, output->target, "", output->mode);
	if (error == -EACCES || error == -EROFS)
		return prepare_copy(output);
	if (error == 0 && (output->flags & OUTPUT_KEEP_MODE))
		(void)fchmod(fileno(output->file), status.st_mode & 0777);
	return error;
}

int
output_open(struct output *output, const char *path, mode_t mode,
    unsigned int flags)
{
	struct stat status;

	*output = (struct output){ .mode = mode, .flags = flags };
	if (str_copy(output->target, PATH_MAX, path) != 0)
		return -ENAMETOOLONG;
	if (lstat(path, &status) == 0)
		return (flags & OUTPUT_NEW) ? -EEXIST : open_existing(output);
	return errno == ENOENT ? create_temporary(output, path, "", mode) :
	    -errno;
}

static bool
is_stream(const char *path)
{
	struct stat file, output;

	return strcmp(path, "-") == 0 || (stat(path, &file) == 0 &&
	    (S_ISCHR(file.st_mode) ||
	    (S_ISFIFO(file.st_mode) && file.st_uid == geteuid()) ||
	    (fstat(STDOUT_FILENO, &output) == 0 &&
	    is_same_file(&file, &output) && file.st_size == 0)));
}

bool
output_is_allowed(const char *path, bool overwrite, unsigned int *flags)
{
	struct stat status;

	if (overwrite || is_stream(path))
		return true;
	*flags |= OUTPUT_NEW;
	if (lstat(path, &status) != 0)
		return true;
	fprintf(stderr, "%s: \"%s\" already exists; use --overwrite to replace "
	    "it\n", program_invocation_short_name, path);
	return false;
}

static int
copy_to_target(const struct output *output)
{
	int from = fileno(output->file), error;
	int to = open(output->target, O_WRONLY | O_CREAT | O_TRUNC | O_NOCTTY |
	    O_CLOEXEC, output->mode);

	if (to == -1)
		return -errno;
	error = lseek(from, 0, SEEK_SET) == 0 ? file_copy(from, to) : -errno;
	/* A FIFO or a terminal cannot be synced. */
	if (error == 0 && (output->flags & OUTPUT_SYNC) && fsync(to) != 0 &&
	    errno != EINVAL)
		error = -errno;
	if (close(to) != 0 && error == 0)
		error = -errno;
	return error;
}

/* Give the temporary file the target's name, unless that name exists. */
static int
create_target(const struct output *output)
{
	int fd, error;

	/* NFS lacks this flag, and FAT lacks hard links. */
	if (renameat2(AT_FDCWD, output->temporary, AT_FDCWD, output->target,
	    RENAME_NOREPLACE) == 0 ||
	    (errno != EEXIST && link(output->temporary, output->target) == 0))
		return 0;
	if (errno == EEXIST)
		return -EEXIST;
	/* Without either, reserve the name with an empty file. */
	fd = open(output->target, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC,
	    output->mode);
	if (fd == -1)
		return -errno;
	close(fd);
	if (rename(output->temporary, output->target) == 0)
		return 0;
	error = -errno;
	unlink(output->target);
	return error;
}

static int
replace_target(const struct output *output)
{
	bool syncs = (output->flags & OUTPUT_SYNC) != 0;
	int error;

	if (syncs && fsync(fileno(output->file)) != 0)
		return -errno;
	if (output->flags & OUTPUT_NEW) {
		error = create_target(output);
		if (error != 0)
			return error;
	} else if (rename(output->temporary, output->target) != 0) {
		/* A container may have the file as a mount point. */
		return errno == EBUSY ? copy_to_target(output) : -errno;
	}
	error = syncs ? file_sync_name(output->target) : 0;
	/* The directory may be unreadable, or may not support fsync(2). */
	return error == -EACCES || error == -EINVAL ? 0 : error;
}

int
output_commit(struct output *output)
{
	int error;

	if (fflush(output->file) != 0)
		error = -errno;
	else if (ferror(output->file))
		error = -EIO;
	else
		error = output->copies ? copy_to_target(output) :
		    replace_target(output);
	if (fclose(output->file) != 0 && error == 0)
		error = -errno;
	unlink(output->temporary);
	return error;
}

void
output_abort(struct output *output)
{
	fclose(output->file);
	unlink(output->temporary);
}

int
output_save(const char *path, mode_t mode, unsigned int flags,
    const void *bytes, size_t length)
{
	struct output output;
	int error;

	if (strcmp(path, "-") == 0)
		return file_write_all(STDOUT_FILENO, bytes, length);
	error = output_open(&output, path, mode, flags);
	if (error != 0)
		return error;
	error = file_write_all(fileno(output.file), bytes, length);
	if (error == 0)
		return output_commit(&output);
	output_abort(&output);
	return error;
}
