#include "router/confinement.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <openssl/conf.h>
#include <openssl/x509.h>

#include "lib/hash.h"
#include "lib/str.h"
#include "lib/util.h"
#include "process/grant.h"
#include "process/landlock.h"
#include "process/log.h"
#include "router/seccomp.h"
#include "router/transfer/opener.h"

/* What the C library, its NSS modules, libuv and OpenSSL read. */
static const char *const system_paths[] = {
	"/etc", "/usr", "/lib", "/lib64", "/nix/store", "/gnu/store",
	"/dev/null", "/dev/random", "/dev/urandom",
	"/proc/self", "/proc/sys", "/proc/cpuinfo", "/proc/meminfo",
	"/proc/stat", "/sys/devices/system/cpu", "/sys/kernel/mm",
	"/run/systemd/resolve", "/run/systemd/machines", "/run/resolvconf",
	"/run/NetworkManager", "/run/netconfig", "/run/connman",
	"/var/cache/nscd", "/var/db/nscd", "/var/lib/sss/mc",
	"/var/lib/libvirt/dnsmasq", "/var/lib/ca-certificates",
	/* The rule for /etc does not cover the target of a link. */
	"/etc/gai.conf", "/etc/host.conf", "/etc/localtime"
};

/* These files are often links, which a network manager may redirect. */
static const char *const resolver_files[] = {
	"/etc/resolv.conf", "/etc/hosts", "/etc/nsswitch.conf"
};

/* The environment variables that give those libraries further paths. */
static const char *const path_variables[] = {
	"OPENSSL_CONF_INCLUDE", "OPENSSL_ENGINES", "OPENSSL_MODULES",
	"LD_LIBRARY_PATH", "HOSTALIASES", "TZDIR"
};

enum path_kind {
	PATH_FILE,		/* is read, and may be replaced by a new file */
	PATH_LOG,		/* is written, and may be a link */
	PATH_READ_TREE,
	PATH_OWN_TREE		/* the router creates files in it */
};

struct path_visitor {
	void	(*visit)(void *context, const char *path, enum path_kind kind);
	void	 *context;
};

struct path_search {
	struct confinement	*confinement;
	char			 denied[PATH_MAX];	/* "" if none */
};

static void
visit_path(const struct path_visitor *visitor, const char *path,
    enum path_kind kind)
{
	if (path != NULL && path[0] != '\0')
		visitor->visit(visitor->context, path, kind);
}

/* Visit the paths whose files can be replaced while the router runs. */
static void
visit_changing_paths(const struct path_visitor *visitor,
    const struct child_options *options, const struct config *config)
{
	static const char *const directories[] = { "", "/" GRANT_DOWNLOADS,
	    "/" GRANT_USAGE };
	char path[PATH_MAX];
	size_t i;

	/* In a service, these are links out of the router's directory. */
	for (i = 0; i < ARRAY_SIZE(directories); i++) {
		str_setf(path, sizeof(path), "%s%s", options->state_directory,
		    directories[i]);
		visit_path(visitor, path, PATH_OWN_TREE);
	}
	str_setf(path, sizeof(path), "%s/access.log", options->state_directory);
	visit_path(visitor, path, PATH_LOG);
	for (i = 0; i < ARRAY_SIZE(resolver_files); i++)
		visit_path(visitor, resolver_files[i], PATH_FILE);
	visit_path(visitor, getenv("SSL_CERT_FILE"), PATH_FILE);
	visit_path(visitor, config->router.files, PATH_READ_TREE);
	visit_path(visitor, config->router.certificate, PATH_FILE);
	visit_path(visitor, config->router.key, PATH_FILE);
	visit_path(visitor, config->router.jwks, PATH_FILE);
	for (i = 0; i < config->certificate_count; i++) {
		visit_path(visitor, config->certificates[i].certificate,
		    PATH_FILE);
		visit_path(visitor, config->certificates[i].key, PATH_FILE);
	}
	for (i = 0; i < config->backend_count; i++) {
		visit_path(visitor, config->backends[i].key_file, PATH_FILE);
		visit_path(visitor, config->backends[i].ca, PATH_FILE);
	}
	for (i = 0; i < config->peer_count; i++) {
		visit_path(visitor, config->peers[i].key_file, PATH_FILE);
		visit_path(visitor, config->peers[i].ca, PATH_FILE);
	}
}

/* Check whether a resolved directory is the path, or one of its ancestors. */
static bool
contains_path(const char *directory, const char *path)
{
	size_t length = strlen(directory);
	char resolved[PATH_MAX];

	return path != NULL && realpath(path, resolved) != NULL &&
	    str_has_prefix(resolved, directory) &&
	    (resolved[length] == '\0' || resolved[length] == '/');
}

/*
 * Check whether a resolved directory is likely to hold many unrelated files: /,
 * one directly below / or /home, a temporary directory, or one that contains
 * the home of root or of this user.  /home and /root may be links.
 */
static bool
is_too_broad(const char *directory)
{
	char parent[PATH_MAX], homes[PATH_MAX];
	struct stat status;

	if (strchr(directory + 1, '/') == NULL ||
	    stat(directory, &status) != 0 || (status.st_mode & S_ISVTX) != 0)
		return true;
	str_set(parent, sizeof(parent), directory);
	if (realpath("/home", homes) != NULL &&
	    strcmp(dirname(parent), homes) == 0)
		return true;
	return contains_path(directory, "/home") ||
	    contains_path(directory, "/root") ||
	    contains_path(directory, getenv("HOME"));
}

/*
 * A rule for a file does not cover the file that is renamed over it.  Permit
 * its directory if possible, so that a renewal needs no new router.
 */
static void
permit_file(struct landlock *landlock, const char *path)
{
	char resolved[PATH_MAX];
	const char *directory;

	landlock_permit(landlock, path, LANDLOCK_READ);
	if (realpath(path, resolved) == NULL)
		return;
	directory = dirname(resolved);
	if (!is_too_broad(directory))
		landlock_permit(landlock, directory, LANDLOCK_READ);
}

/*
 * Resolve the directory of a link's target, which need not exist.  Returns
 * false if the path is not a link, or the directory is missing.
 */
static bool
find_link_directory(const char *path, char directory[PATH_MAX])
{
	char target[PATH_MAX] = "", file[2 * PATH_MAX];
	int length = (int)(strrchr(path, '/') + 1 - path);

	if (readlink(path, target, sizeof(target) - 1) <= 0)
		return false;
	if (realpath(path, file) == NULL)
		str_setf(file, sizeof(file), "%.*s%s",
		    target[0] == '/' ? 0 : length, path, target);
	return realpath(dirname(file), directory) != NULL;
}

/* Open the log for writing, and close it.  Returns 0 or a negative errno. */
static int
touch_log(const char *path)
{
	int fd = open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC |
	    O_NONBLOCK, 0640);

	if (fd == -1)
		return -errno;
	close(fd);
	return 0;
}

/*
 * The log may be a link, as it is in a service.  Permit the directory of its
 * target if possible, so that a rotation needs no new router.
 */
static void
permit_log(struct landlock *landlock, const char *path)
{
	char directory[PATH_MAX];
	struct stat status;

	/* Only an existing file can have a rule of its own. */
	if (stat(path, &status) != 0 && find_link_directory(path, directory))
		(void)touch_log(path);
	if (stat(path, &status) == 0) {
		if (!S_ISDIR(status.st_mode))
			landlock_permit(landlock, path, LANDLOCK_WRITE);
		if (!S_ISREG(status.st_mode))
			return;
	}
	if (find_link_directory(path, directory) && !is_too_broad(directory))
		landlock_permit(landlock, directory, LANDLOCK_WRITE);
}

static void
permit_path(void *landlock, const char *path, enum path_kind kind)
{
	if (kind == PATH_FILE)
		permit_file(landlock, path);
	else if (kind == PATH_LOG)
		permit_log(landlock, path);
	else
		landlock_permit(landlock, path, kind == PATH_OWN_TREE ?
		    LANDLOCK_MANAGE : LANDLOCK_BROWSE);
}

static void
permit_tree(struct landlock *landlock, const char *path)
{
	landlock_permit(landlock, path, LANDLOCK_BROWSE);
}

/* Permit reading one file, but never a directory. */
static void
permit_single(struct landlock *landlock, const char *path)
{
	struct stat status;

	if (stat(path, &status) == 0 && S_ISREG(status.st_mode))
		landlock_permit(landlock, path, LANDLOCK_READ);
}

/* OpenSSL finds a CA through a link named HASH.N, which may lead anywhere. */
static void
permit_authorities(struct landlock *landlock, const char *path)
{
	DIR *directory = opendir(path);
	const struct dirent *entry;
	char link[PATH_MAX];

	permit_tree(landlock, path);
	if (directory == NULL)
		return;
	while ((entry = readdir(directory)) != NULL)
		if (fnmatch("????????.[0-9]", entry->d_name, 0) == 0 &&
		    str_build(link, sizeof(link), "%s/%s", path,
		    entry->d_name) == 0)
			permit_single(landlock, link);
	closedir(directory);
}

/* Permit each path in a list that is separated by colons, and may be NULL. */
static void
permit_list(struct landlock *landlock, const char *list,
    void (*permit)(struct landlock *, const char *))
{
	char path[PATH_MAX];
	size_t length;

	for (; list != NULL && *list != '\0';
	    list += length + (list[length] == ':')) {
		length = strcspn(list, ":");
		if (str_build(path, sizeof(path), "%.*s", (int)length,
		    list) == 0)
			permit(landlock, path);
	}
}

static void
permit_library_paths(struct landlock *landlock)
{
	char *openssl_file = CONF_get1_default_config_file();
	const char *zone = getenv("TZ");
	size_t i;

	for (i = 0; i < ARRAY_SIZE(system_paths); i++)
		permit_tree(landlock, system_paths[i]);
	for (i = 0; i < ARRAY_SIZE(path_variables); i++)
		permit_list(landlock, getenv(path_variables[i]), permit_tree);
	if (zone != NULL && zone[0] == ':')
		zone++;
	if (zone != NULL && zone[0] == '/')
		permit_single(landlock, zone);
	/* OpenSSL skips an included file that it cannot open. */
	if (openssl_file != NULL)
		permit_file(landlock, openssl_file);
	OPENSSL_free(openssl_file);
	permit_file(landlock, X509_get_default_cert_file());
	permit_list(landlock, X509_get_default_cert_dir(), permit_authorities);
	permit_list(landlock, getenv("SSL_CERT_DIR"), permit_authorities);
}

static void
permit_fixed_paths(struct landlock *landlock,
    const struct child_options *options)
{
	char segment[PATH_MAX];

	permit_library_paths(landlock);
	/*
	 * The budget for request bodies depends on the memory limit.  That may
	 * be set on any ancestor, and the router may be moved to another group.
	 */
	landlock_permit(landlock, "/sys/fs/cgroup", LANDLOCK_READ);
	if (options->configuration != NULL)
		permit_file(landlock, options->configuration);
	landlock_permit(landlock, options->runtime_directory, LANDLOCK_BROWSE);
	(void)grant_segment(options->runtime_directory, segment,
	    sizeof(segment));
	landlock_permit(landlock, dirname(segment), LANDLOCK_MANAGE);
	/* Without a user of its own, that directory has included this one. */
	str_setf(segment, sizeof(segment), "%s/" GRANT_RECENT,
	    options->runtime_directory);
	landlock_permit(landlock, segment, LANDLOCK_MANAGE);
}

/* Check whether the sandbox alone prevents writing or creating a linked log. */
static bool
is_log_denied(const char *path, uint64_t *identity)
{
	char directory[PATH_MAX];
	struct stat status = { 0 };
	bool exists = stat(path, &status) == 0;

	if ((exists && !S_ISREG(status.st_mode)) ||
	    !find_link_directory(path, directory))
		return false;
	*identity = hash_add(hash_string(HASH_START, path), status.st_ino);
	return touch_log(path) == -EACCES &&
	    access(exists ? path : directory, W_OK) == 0;
}

/*
 * Check whether the file's permissions allow its use but the sandbox does not.
 * Landlock has no effect on stat() and access().  *identity is a hash of the
 * path and the inode number, so it changes when the file is replaced.
 */
static bool
is_denied(const char *path, enum path_kind kind, uint64_t *identity)
{
	struct stat status;
	int fd;

	if (kind == PATH_LOG)
		return is_log_denied(path, identity);
	/* Opening a FIFO or a device can have side effects. */
	if (stat(path, &status) != 0 ||
	    (!S_ISREG(status.st_mode) && !S_ISDIR(status.st_mode)))
		return false;
	*identity = hash_add(hash_string(HASH_START, path), status.st_ino);
	fd = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK);
	if (fd != -1)
		close(fd);
	return fd == -1 && errno == EACCES && access(path, R_OK) == 0;
}

static void
excuse_path(void *context, const char *path, enum path_kind kind)
{
	struct confinement *confinement = context;
	uint64_t identity;

	if (!is_denied(path, kind, &identity))
		return;
	log_warnx("cannot open %s in the sandbox; see router.confinement in "
	    "droverd(8)", path);
	if (confinement->excused_count < CONFINEMENT_EXCUSED_MAX)
		confinement->excused[confinement->excused_count++] = identity;
}

static void
search_path(void *context, const char *path, enum path_kind kind)
{
	struct path_search *search = context;
	const struct confinement *confinement = search->confinement;
	uint64_t identity;

	/* With a full list, every replacement might ask for another one. */
	if (confinement->active.landlock == 0 || search->denied[0] != '\0' ||
	    confinement->excused_count == CONFINEMENT_EXCUSED_MAX ||
	    !is_denied(path, kind, &identity))
		return;
	for (size_t i = 0; i < confinement->excused_count; i++)
		if (confinement->excused[i] == identity)
			return;
	str_clip(search->denied, sizeof(search->denied), path);
}

static void
restrict_files(struct confinement *confinement, const struct config *config)
{
	struct landlock landlock;
	const struct path_visitor visitor = { permit_path, &landlock };
	int error = landlock_begin(&landlock);

	if (error == 0) {
		permit_fixed_paths(&landlock, confinement->options);
		visit_changing_paths(&visitor, confinement->options, config);
		error = landlock_enforce(&landlock);
	}
	confinement->active.landlock_error = (uint8_t)-error;
	if (error != 0)
		return;
	confinement->active.landlock = (uint8_t)landlock.version;
	opener_enable();
}

void
confinement_enter(struct confinement *confinement,
    const struct child_options *options, const struct config *config,
    bool attended)
{
	bool strict = config->router.confinement == CONFIG_CONFINEMENT_STRICT;
	int error, listener = -1;

	*confinement = (struct confinement){ .options = options,
		.setting = (int)config->router.confinement };
	/* Only droverd can replace the router, and open model files for it. */
	if (strict && attended)
		restrict_files(confinement, config);
	error = !strict ? seccomp_install_deny_list() :
	    seccomp_install_allow_list(attended ? &listener : NULL);
	confinement->active.filter_error = (uint8_t)-error;
	if (error == 0)
		confinement->active.filter = strict ? CHILD_FILTER_ALLOW_LIST :
		    CHILD_FILTER_DENY_LIST;
	(void)child_report_confinement(&confinement->active, listener);
	confinement->monitored = listener != -1;
	if (listener != -1)
		close(listener);
}

void
confinement_review(struct confinement *confinement, const struct config *config)
{
	const struct path_visitor visitor = { excuse_path, confinement };
	const struct child_confinement *active = &confinement->active;

	if (active->filter_error == ENOTSUP)
		log_info("this build has no system call filter");
	else if (active->filter_error != 0)
		log_warnx("cannot install the system call filter: %s",
		    strerror(active->filter_error));
	else if (active->filter == CHILD_FILTER_ALLOW_LIST &&
	    !confinement->monitored)
		log_info("unexpected system calls appear only in the kernel's "
		    "audit log");
	if (active->landlock_error == ENOTSUP)
		log_info("file access is not restricted, because Landlock is "
		    "not available");
	else if (active->landlock_error != 0)
		log_warnx("cannot restrict file access with Landlock: %s",
		    strerror(active->landlock_error));
	else if (active->landlock != 0)
		visit_changing_paths(&visitor, confinement->options, config);
}

/* Ask for a replacement if the search found a path.  Returns false if so. */
static bool
finish_search(const struct path_search *search)
{
	if (search->denied[0] == '\0')
		return true;
	log_info("%s is outside the sandbox; asking for a new router",
	    search->denied);
	(void)child_ask_replacement();
	return false;
}

bool
confinement_permits_reload(struct confinement *confinement)
{
	struct path_search search = { .confinement = confinement };

	if (confinement->options->configuration != NULL)
		search_path(&search, confinement->options->configuration,
		    PATH_FILE);
	return finish_search(&search);
}

bool
confinement_permits(struct confinement *confinement,
    const struct config *config)
{
	struct path_search search = { .confinement = confinement };
	const struct path_visitor visitor = { search_path, &search };

	if ((int)config->router.confinement != confinement->setting) {
		log_info("router.confinement has changed; asking for a new "
		    "router");
		(void)child_ask_replacement();
		return false;
	}
	visit_changing_paths(&visitor, confinement->options, config);
	return finish_search(&search);
}

bool
confinement_poll(struct confinement *confinement, const struct config *config,
    int64_t now_ms)
{
	struct path_search search = { .confinement = confinement };
	const struct path_visitor visitor = { search_path, &search };
	uint64_t identity;

	visit_changing_paths(&visitor, confinement->options, config);
	if (search.denied[0] == '\0') {
		confinement->requests = 0;
		return true;
	}
	/*
	 * If the runtime directory is new, droverd replaces the router anyway,
	 * but only once the core has published a routing table there.
	 */
	if ((confinement->requests == 0 || now_ms >= confinement->ask_ms) &&
	    !is_denied(confinement->options->runtime_directory, PATH_READ_TREE,
	    &identity)) {
		confinement->requests++;
		confinement->ask_ms = now_ms + CONFINEMENT_ASK_MS;
		(void)finish_search(&search);
	}
	/* If no replacement comes, the other files must still be renewed. */
	return confinement->requests > 1;
}
