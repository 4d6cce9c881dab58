#include "process/grant.h"

#include <endian.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <sys/xattr.h>

#include <linux/posix_acl.h>
#include <linux/posix_acl_xattr.h>

#include "lib/file.h"
#include "lib/str.h"

#define ENTRIES_MAX	64
#define ATTRIBUTE	"system.posix_acl_access"

/* An ACL in the kernel's format.  Entries must be sorted by tag. */
struct acl {
	struct posix_acl_xattr_header	header;
	struct posix_acl_xattr_entry	entries[ENTRIES_MAX];
};

static struct posix_acl_xattr_entry
entry_of(unsigned int tag, unsigned int permissions, uint32_t id)
{
	return (struct posix_acl_xattr_entry){ htole16((uint16_t)tag),
		htole16((uint16_t)(permissions & 7)), htole32(id) };
}

/* Read a file's ACL.  Returns the number of entries, or a negative errno. */
static int
read_list(const char *path, struct acl *list)
{
	struct stat status;
	ssize_t length = getxattr(path, ATTRIBUTE, list, sizeof(*list));

	if (length >= (ssize_t)sizeof(list->header))
		return (int)(((size_t)length - sizeof(list->header)) /
		    sizeof(list->entries[0]));
	if (length == -1 && errno != ENODATA)
		return -errno;
	if (stat(path, &status) != 0)
		return -errno;
	list->header.a_version = htole32(POSIX_ACL_XATTR_VERSION);
	list->entries[0] = entry_of(ACL_USER_OBJ, status.st_mode >> 6,
	    (uint32_t)ACL_UNDEFINED_ID);
	list->entries[1] = entry_of(ACL_GROUP_OBJ, status.st_mode >> 3,
	    (uint32_t)ACL_UNDEFINED_ID);
	list->entries[2] = entry_of(ACL_OTHER, status.st_mode,
	    (uint32_t)ACL_UNDEFINED_ID);
	return 3;
}

static int
find_entry(const struct acl *list, int count, unsigned int tag, uint32_t id)
{
	int i;

	for (i = 0; i < count; i++)
		if (le16toh(list->entries[i].e_tag) == tag &&
		    (tag != ACL_USER || le32toh(list->entries[i].e_id) == id))
			return i;
	return -1;
}

static void
insert_entry(struct acl *list, int *count, int at,
    struct posix_acl_xattr_entry entry)
{
	memmove(&list->entries[at + 1], &list->entries[at],
	    (size_t)(*count - at) * sizeof(entry));
	list->entries[at] = entry;
	++*count;
}

int
grant(const char *path, uid_t uid, unsigned int permissions)
{
	struct acl list = { 0 };
	int count = read_list(path, &list), at;
	unsigned int bound;

	if (count < 0)
		return count;
	if (count < 3 || count > ENTRIES_MAX - 2)
		return -E2BIG;
	at = find_entry(&list, count, ACL_USER, uid);
	if (at == -1)
		insert_entry(&list, &count, at = 1, entry_of(ACL_USER, 0, uid));
	list.entries[at].e_perm = htole16((uint16_t)permissions);
	/* The mask limits the permissions of named users and of groups. */
	at = find_entry(&list, count, ACL_MASK, 0);
	if (at == -1) {
		bound = le16toh(list.entries[find_entry(&list, count,
		    ACL_GROUP_OBJ, 0)].e_perm);
		insert_entry(&list, &count, at = count - 1, entry_of(ACL_MASK,
		    bound, (uint32_t)ACL_UNDEFINED_ID));
	}
	list.entries[at].e_perm |= htole16((uint16_t)permissions);
	return setxattr(path, ATTRIBUTE, &list, sizeof(list.header) +
	    (size_t)count * sizeof(list.entries[0]), 0) == 0 ? 0 : -errno;
}

/* Find the router's user.  Returns false if it has no separate user. */
static bool
find_router_user(const char *runtime_directory, uid_t *uid)
{
	char path[PATH_MAX];
	struct stat status;

	if (str_build(path, sizeof(path), "%s/" GRANT_DIRECTORY,
	    runtime_directory) != 0 || lstat(path, &status) != 0)
		return false;
	*uid = status.st_uid;
	return S_ISDIR(status.st_mode);
}

int
grant_router(const char *path, unsigned int permissions)
{
	const char *name = strrchr(path, '/');
	char directory[PATH_MAX];
	struct stat status;
	uid_t uid;

	if (name == NULL || (size_t)(name - path) >= sizeof(directory))
		return -EINVAL;
	str_setf(directory, sizeof(directory), "%.*s", (int)(name - path),
	    path);
	if (!find_router_user(directory, &uid))
		return 0;
	if (stat(path, &status) != 0)
		return -errno;
	return status.st_uid == uid ? 0 : grant(path, uid, permissions);
}

bool
grant_segment(const char *runtime_directory, char *path, size_t size)
{
	uid_t uid;
	bool own = find_router_user(runtime_directory, &uid);

	str_setf(path, size, "%s%s/router.seg", runtime_directory,
	    own ? "/" GRANT_DIRECTORY : "");
	return own;
}

/* The router's user controls the file, so root accepts nothing but a key. */
void
grant_step_key(const char *runtime_directory, bool creates,
    char key[GRANT_KEY_BYTES])
{
	char path[PATH_MAX];
	uint64_t random[2];
	uid_t uid;

	str_setf(path, sizeof(path), "%s%s/router.step-key", runtime_directory,
	    find_router_user(runtime_directory, &uid) ? "/" GRANT_DIRECTORY :
	    "");
	(void)file_read_text(path, O_NOFOLLOW | O_NONBLOCK, key,
	    GRANT_KEY_BYTES);
	if (strspn(key, "0123456789abcdef") == GRANT_KEY_BYTES - 1)
		return;
	key[0] = '\0';
	if (!creates || getrandom(random, sizeof(random), 0) != sizeof(random))
		return;
	str_setf(key, GRANT_KEY_BYTES, "%016" PRIx64 "%016" PRIx64, random[0],
	    random[1]);
	(void)file_replace(path, 0600, &(struct file_piece){ key,
	    GRANT_KEY_BYTES - 1 }, 1, FILE_UNSYNCED);
}
