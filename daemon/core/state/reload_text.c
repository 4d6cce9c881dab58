#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "core/state/reload.h"
#include "lib/file.h"
#include "lib/str.h"
#include "process/log.h"
#include "rules/digest.h"

/* The first line of the saved file, in the form of a comment. */
#define HEAD	"# in force until a file with this digest is confirmed: "
#define HEAD_BYTES	(sizeof(HEAD) - 1 + DIGEST_TEXT)
#define KEPT_BYTES_MAX	(HEAD_BYTES + CONFIG_FILE_BYTES_MAX)

const char *
reload_text_name(const struct reload_text *text)
{
	return text->path[0] == '\0' ? "defaults" : text->path;
}

static void
kept_path(const char *directory, char path[PATH_MAX])
{
	str_setf(path, PATH_MAX, "%s/" RELOAD_KEPT_NAME, directory);
}

void
reload_text_free(struct reload_text *text)
{
	free(text->text);
	memset(text, 0, sizeof(*text));
}

int
reload_text_read(const char *path, struct reload_text *text,
    struct config_errors *errors)
{
	memset(text, 0, sizeof(*text));
	if (path == NULL && config_find(text->path, false) != 0)
		text->path[0] = '\0';
	if (path != NULL &&
	    str_copy(text->path, sizeof(text->path), path) != 0) {
		log_warnx("cannot read %s...: the path is longer than %zu "
		    "bytes", CLIP(path, 64), sizeof(text->path) - 1);
		return -ENAMETOOLONG;
	}
	return config_read(text->path[0] == '\0' ? NULL : text->path,
	    &text->text, &text->length, errors);
}

/* Build the first line: HEAD, the digest in hexadecimal, and a newline. */
static int
make_head(const struct reload_text *refused, char head[HEAD_BYTES + 1])
{
	unsigned char result[DIGEST_BYTES];
	char hexadecimal[DIGEST_TEXT];
	int error = digest(refused->text, refused->length, result);

	if (error != 0)
		return error;
	digest_text(result, DIGEST_BYTES, hexadecimal);
	str_setf(head, HEAD_BYTES + 1, HEAD "%s\n", hexadecimal);
	return 0;
}

int
reload_text_keep(const char *directory, const struct reload_text *text,
    const struct reload_text *refused)
{
	char path[PATH_MAX], head[HEAD_BYTES + 1];
	const struct file_piece pieces[] = {
		{ head, HEAD_BYTES },
		{ text->text, text->length },
	};
	int error = make_head(refused, head);

	kept_path(directory, path);
	return error == 0 ? file_save(path, 0600, pieces, 2) : error;
}

/* Read the whole saved file.  Returns -ENOENT if it does not exist. */
static int
read_kept(const char *path, struct reload_text *kept)
{
	int fd = open(path, O_RDONLY | O_CLOEXEC);
	ssize_t length;

	if (fd == -1)
		return -errno;
	length = file_load(fd, KEPT_BYTES_MAX, (void **)&kept->text);
	close(fd);
	kept->length = length < 0 ? 0 : (size_t)length;
	return length < 0 ? (int)length : 0;
}

static bool
has_head(const struct reload_text *kept)
{
	return kept->length >= HEAD_BYTES &&
	    memcmp(kept->text, HEAD, sizeof(HEAD) - 1) == 0 &&
	    kept->text[HEAD_BYTES - 1] == '\n';
}

static void
use_saved_text(struct reload_text *text, struct reload_text *kept)
{
	free(text->text);
	text->text = kept->text;
	text->length = kept->length - HEAD_BYTES;
	kept->text = NULL;
	memmove(text->text, text->text + HEAD_BYTES, text->length);
}

int
reload_text_restore(const char *directory, struct reload_text *text)
{
	struct reload_text kept = { 0 };
	char path[PATH_MAX], head[HEAD_BYTES + 1] = "";
	int error;

	kept_path(directory, path);
	error = read_kept(path, &kept);
	if (error == -ENOENT)
		return 0;
	if (error != 0 && error != -ENOMEM)
		log_warnx("cannot read %s: %s", path, strerror(-error));
	text->retained = RELOAD_KEPT_DAMAGED;
	if (error == 0 && has_head(&kept)) {
		error = make_head(text, head);
		text->retained = memcmp(kept.text, head, HEAD_BYTES) == 0 ?
		    RELOAD_KEPT_TAKEN : RELOAD_KEPT_EDITED;
	}
	if (error == 0 && text->retained == RELOAD_KEPT_TAKEN)
		use_saved_text(text, &kept);
	free(kept.text);
	return error == -ENOMEM ? error : 0;
}

int
reload_text_settle(const char *directory)
{
	char path[PATH_MAX];
	int error = 0;

	kept_path(directory, path);
	if (unlink(path) != 0)
		error = errno == ENOENT ? 0 : -errno;
	else
		error = file_sync_name(path);
	if (error != 0)
		log_warnx("cannot remove %s: %s", path, strerror(-error));
	return error;
}
