#include "router/transfer/state.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <openssl/evp.h>

#include "lib/same_file.h"
#include "lib/str.h"
#include "rules/digest.h"

#define MAGIC		"GGUF"
#define READ_BYTES	((size_t)1 << 20)
/*
 * Reads per job.  The thread pool is shared, and shutdown waits for a running
 * job.
 */
#define TURN_READS	32

struct digest_job {
	uv_work_t		 work;		/* must be first */
	struct digests		*digests;
	struct file_digest	 result;
	EVP_MD_CTX		*sum;
	int			 file;
	off_t			 at;
	char			 bytes[READ_BYTES];
};

static bool
is_finished(const struct digest_job *job)
{
	return job->result.error != 0 || job->at >= job->result.status.st_size;
}

/*
 * Hash the next block of the file. Files that are not GGUF are rejected,
 * because a backend can name any path.
 */
static int
read_more(struct digest_job *job)
{
	ssize_t count = pread(job->file, job->bytes, READ_BYTES, job->at);

	if (count < 0)
		return errno == EINTR ? 0 : -errno;
	if (job->at == 0 && ((size_t)count < strlen(MAGIC) ||
	    memcmp(job->bytes, MAGIC, strlen(MAGIC)) != 0))
		return -EBADMSG;
	job->at += count;
	return count > 0 && EVP_DigestUpdate(job->sum, job->bytes,
	    (size_t)count) == 1 ? 0 : -EIO;
}

static void
on_work(uv_work_t *work)
{
	struct digest_job *job = (struct digest_job *)work;
	int reads = 0;

	do
		job->result.error = read_more(job);
	while (!is_finished(job) && ++reads < TURN_READS);
}

static void
free_job(struct digest_job *job)
{
	if (job->file != -1)
		close(job->file);
	EVP_MD_CTX_free(job->sum);
	free(job);
}

static void
on_worked(uv_work_t *work, int status)
{
	struct digest_job *job = (struct digest_job *)work;
	struct digests *digests = job->digests;
	unsigned char sum[DIGEST_BYTES] = { 0 };

	(void)status;
	if (!is_finished(job)) {
		(void)uv_queue_work(work->loop, work, on_work, on_worked);
		return;
	}
	if (job->result.error == 0 &&
	    EVP_DigestFinal_ex(job->sum, sum, NULL) != 1)
		job->result.error = -EIO;
	str_set(job->result.digest, sizeof(job->result.digest), "sha256:");
	digest_text(sum, DIGEST_BYTES, strchr(job->result.digest, '\0'));
	uv_mutex_lock(&digests->mutex);
	digests->known[digests->count++ % DIGESTS_MAX] = job->result;
	digests->reads = false;
	uv_mutex_unlock(&digests->mutex);
	free_job(job);
}

static int
start_job(struct digests *digests, uv_loop_t *loop, int file,
    const struct stat *status)
{
	struct digest_job *job = calloc(1, sizeof(*job));

	if (job == NULL)
		return -ENOMEM;
	job->digests = digests;
	job->result.status = *status;
	job->sum = EVP_MD_CTX_new();
	job->file = fcntl(file, F_DUPFD_CLOEXEC, 0);
	if (job->sum == NULL || job->file == -1 ||
	    EVP_DigestInit_ex(job->sum, EVP_sha256(), NULL) != 1) {
		free_job(job);
		return -ENOMEM;
	}
	digests->reads = true;
	(void)uv_queue_work(loop, &job->work, on_work, on_worked);
	return -EAGAIN;
}

static bool
is_same(const struct stat *one, const struct stat *other)
{
	return is_same_file(one, other) && one->st_size == other->st_size &&
	    one->st_ctim.tv_sec == other->st_ctim.tv_sec &&
	    one->st_ctim.tv_nsec == other->st_ctim.tv_nsec;
}

int
digests_find(struct digests *digests, uv_loop_t *loop, int file,
    char digest[STORE_DIGEST_BYTES])
{
	struct file_digest *known = digests->known, *end = known + DIGESTS_MAX;
	struct stat status;
	int error;

	if (fstat(file, &status) != 0)
		return -errno;
	uv_mutex_lock(&digests->mutex);
	while (known < end && !is_same(&known->status, &status))
		known++;
	if (known == end)
		error = digests->reads ? -EAGAIN :
		    start_job(digests, loop, file, &status);
	else if ((error = known->error) == 0)
		memcpy(digest, known->digest, STORE_DIGEST_BYTES);
	else
		memset(known, 0, sizeof(*known));
	uv_mutex_unlock(&digests->mutex);
	return error;
}
