/*
 * Verifies an Ollama blob, incrementally if desired, against the digest in its
 * name.  Reads bypass the page cache if possible, in order to check the data
 * on disk and to leave the cache undisturbed.  All functions block.
 */
#include "lib/str.h"

#include <errno.h>
#include <fcntl.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

/* Avoid the EVP interface, for the reason given in rules/digest.c. */
#define OPENSSL_SUPPRESS_DEPRECATED
#include <openssl/sha.h>

#include "backend/manifests.h"
#include "rules/digest.h"

#define PIECE_BYTES	(1 << 20)
/* O_DIRECT requires buffers aligned to the disk's block size. */
#define ALIGNMENT	4096

struct blob_check {
	char		 name[BLOB_NAME_BYTES];
	int		 fd;
	int		 error;		/* errno from opening the file */
	SHA256_CTX	 hash;
	void		*piece;
};

struct blob_check *
blob_check_begin(int file, const char *name)
{
	struct blob_check *check = calloc(1, sizeof(*check));
	struct stat status;

	if (check == NULL) {
		if (file >= 0)
			close(file);
		return NULL;
	}
	check->fd = file < 0 ? -1 : file;
	check->error = file < 0 ? -file : fstat(file, &status) != 0 ?
	    errno : S_ISREG(status.st_mode) ? 0 : EINVAL;
	if (str_copy(check->name, sizeof(check->name), name) != 0)
		check->error = ENAMETOOLONG;
	if (check->error == 0)
		(void)fcntl(check->fd, F_SETFL, O_DIRECT);
	check->piece = aligned_alloc(ALIGNMENT, PIECE_BYTES);
	if (check->piece != NULL && SHA256_Init(&check->hash) == 1)
		return check;
	blob_check_end(check);
	return NULL;
}

void
blob_check_end(struct blob_check *check)
{
	if (check == NULL)
		return;
	if (check->fd != -1)
		close(check->fd);
	free(check->piece);
	free(check);
}

static enum blob_verdict
verdict_of_error(int error)
{
	return error == ENOENT || error == EIO || error == EBADMSG ||
	    error == EUCLEAN ? BLOB_DAMAGED : BLOB_UNKNOWN;
}

static enum blob_verdict
compare(struct blob_check *check)
{
	unsigned char digest[DIGEST_BYTES];
	char text[DIGEST_TEXT];

	if (SHA256_Final(digest, &check->hash) != 1)
		return BLOB_UNKNOWN;
	digest_text(digest, DIGEST_BYTES, text);
	return strcmp(text, check->name + strlen(BLOB_PREFIX)) == 0 ?
	    BLOB_SOUND : BLOB_DAMAGED;
}

/*
 * Fall back to buffered reads.  Some file systems accept O_DIRECT but then
 * fail reads, either always or past the end of a partial last block.
 */
static ssize_t
read_piece(const struct blob_check *check)
{
	ssize_t length = read(check->fd, check->piece, PIECE_BYTES);

	if (length == -1 && errno == EINVAL &&
	    fcntl(check->fd, F_SETFL, 0) == 0)
		length = read(check->fd, check->piece, PIECE_BYTES);
	return length;
}

enum blob_verdict
blob_check_read(struct blob_check *check, int64_t *budget)
{
	ssize_t length;

	if (check->error != 0)
		return verdict_of_error(check->error);
	while (*budget > 0) {
		length = read_piece(check);
		if (length == 0)
			return compare(check);
		if (length == -1 && errno == EINTR)
			continue;
		if (length == -1)
			return verdict_of_error(errno);
		if (SHA256_Update(&check->hash, check->piece,
		    (size_t)length) != 1)
			return BLOB_UNKNOWN;
		*budget -= length;
	}
	return BLOB_UNFINISHED;
}

enum blob_verdict
blob_check_whole(int blobs, const char *name)
{
	int file = openat(blobs, name, O_RDONLY | O_CLOEXEC | O_NOFOLLOW |
	    O_NONBLOCK);
	struct blob_check *check = blob_check_begin(file == -1 ? -errno : file,
	    name);
	int64_t budget = INT64_MAX;
	enum blob_verdict verdict = check == NULL ? BLOB_UNKNOWN :
	    blob_check_read(check, &budget);

	blob_check_end(check);
	return verdict;
}
