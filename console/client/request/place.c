#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>

#include "client.h"
#include "lib/str.h"
#include "lib/text_file.h"
#include "net/address.h"
#include "server_help.h"
#include "shm/place.h"
#include "text.h"
#include "who_may.h"

#define PID_FILE	"/droverd.pid"
#define CORE_ABSENT_MS	3000
#define PAUSE_MS	20

enum client_fault
place_complain(struct api_client *client, enum client_fault fault,
    const char *name, const char *what)
{
	char clean[CLIENT_PATH_BYTES];

	text_clean(clean, sizeof(clean), name);
	str_fmt(client->diagnostic, sizeof(client->diagnostic), "%s: %s",
	    clean, CLIP(what, 500));
	return fault;
}

static enum client_fault
set_permission_error(struct api_client *client, const char *path)
{
	char text[WHO_MAY_BYTES + 32], who[WHO_MAY_BYTES];

	str_fmt(text, sizeof(text), "%s; %s", strerror(EACCES),
	    who_may(path, who));
	return place_complain(client, CLIENT_FORBIDDEN, path, text);
}

/* A running droverd holds a lock on the PID file next to its socket. */
static bool
droverd_runs(const char *socket)
{
	char path[CLIENT_PATH_BYTES + sizeof(PID_FILE)];
	struct flock lock = { .l_type = F_RDLCK, .l_whence = SEEK_SET };
	int file;
	bool held;

	str_setf(path, sizeof(path), "%.*s" PID_FILE,
	    (int)(strrchr(socket, '/') - socket), socket);
	file = open(path, O_RDONLY | O_CLOEXEC);
	if (file == -1)
		return false;
	held = fcntl(file, F_GETLK, &lock) == 0 && lock.l_type != F_UNLCK;
	close(file);
	return held;
}

const char *
place_core_gone(const struct api_client *client)
{
	return droverd_runs(client->name) ?
	    "droverd is running, but its core process is not; see the droverd "
	    "log" :
	    "droverd is no longer running; start it again";
}

/* Explain a missing socket. client->name holds the expected path. */
static enum client_fault
set_no_socket_error(struct api_client *client, const char *directory)
{
	struct stat status;

	if (directory != NULL && stat(directory, &status) != 0 &&
	    server_help_is_address(directory))
		return place_complain(client, CLIENT_NOBODY, directory,
		    "no such directory; " SERVER_HELP_ADDRESS);
	if (directory != NULL && stat(directory, &status) != 0)
		return errno == EACCES ? set_permission_error(client,
		    directory) :
		    place_complain(client, CLIENT_NOBODY, directory,
		    strerror(errno));
	if (directory != NULL && !S_ISDIR(status.st_mode))
		return place_complain(client, CLIENT_NOBODY, directory,
		    "not a directory; -d requires droverd's runtime directory");
	if (droverd_runs(client->name))
		return place_complain(client, CLIENT_NOBODY, client->name,
		    place_core_gone(client));
	return place_complain(client, CLIENT_NOBODY, client->name,
	    directory != NULL ?
	    "no such socket; is this the runtime directory of a running "
	    "droverd?" :
	    "no such socket; start droverd, give its runtime directory "
	    "with -d, or another host with -c");
}

/* Build the socket path. It is filled in even if the socket does not exist. */
static int
socket_path(char path[CLIENT_PATH_BYTES], const char *directory)
{
	static const char segment[] = ".seg", name[] = ".sock";
	size_t length;
	int error;

	error = segment_place(directory, "core", path,
	    CLIENT_PATH_BYTES - sizeof(name));
	if (error != 0 && error != -ENOENT && error != -EACCES)
		return error;
	length = strlen(path);
	if (length < strlen(segment))
		return -ENOENT;
	length -= strlen(segment);
	str_set(path + length, CLIENT_PATH_BYTES - length, name);
	return access(path, F_OK) == 0 ? 0 : -errno;
}

static bool
nobody_listens(const char *path)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	bool nobody;
	int peer;

	if (str_copy(address.sun_path, sizeof(address.sun_path), path) != 0 ||
	    (peer = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0)) == -1)
		return false;
	nobody = connect(peer, (const struct sockaddr *)&address,
	    sizeof(address)) != 0 && (errno == ECONNREFUSED ||
	    errno == ENOENT);
	close(peer);
	return nobody;
}

/*
 * The socket is briefly absent while the core restarts. Sleep and return true,
 * unless droverd is not running or CORE_ABSENT_MS has elapsed.
 */
static bool
pause_for_core(const char *path, int *waited_ms)
{
	const struct timespec pause = { .tv_nsec = PAUSE_MS * 1000000 };

	if (*waited_ms >= CORE_ABSENT_MS || !droverd_runs(path))
		return false;
	nanosleep(&pause, NULL);
	*waited_ms += PAUSE_MS;
	return true;
}

bool
place_came_back(const struct api_client *client)
{
	int waited_ms = 0;

	while (nobody_listens(client->name))
		if (!pause_for_core(client->name, &waited_ms))
			return false;
	return true;
}

enum client_fault
place_socket(struct api_client *client, const char *directory)
{
	struct sockaddr_un address;
	int error, waited_ms = 0;

	do {
		error = socket_path(client->name, directory);
	} while ((error == -ENOENT ||
	    (error == 0 && nobody_listens(client->name))) &&
	    pause_for_core(client->name, &waited_ms));
	if (error == -ENOENT || error == -ENOTDIR)
		return set_no_socket_error(client, directory);
	if (error == -EACCES)
		return set_permission_error(client, client->name);
	if (error != 0)
		return place_complain(client, CLIENT_MISUSED,
		    directory != NULL ? directory : client->name,
		    strerror(-error));
	if (strlen(client->name) >= sizeof(address.sun_path))
		return place_complain(client, CLIENT_MISUSED, client->name,
		    "the socket path is longer than 107 bytes; give a shorter "
		    "one with -d");
	return CLIENT_OK;
}

enum client_fault
place_host(struct api_client *client, const char *text)
{
	static const char scheme[] = "https://";
	struct address_host host;
	size_t length;

	if (strncasecmp(text, "http://", strlen("http://")) == 0)
		return place_complain(client, CLIENT_MISUSED, text,
		    "invalid address: -c expects the HOST or HOST:PORT of "
		    "droverd; " SERVER_HELP_ADDRESS);
	if (strncasecmp(text, scheme, strlen(scheme)) == 0)
		text += strlen(scheme);
	length = strlen(text) - str_has_suffix(text, "/");
	if (address_host_parse(&host, text, length) != NULL ||
	    host.name[0] == '-' || strchr(host.name, '%') != NULL)
		return place_complain(client, CLIENT_MISUSED, text,
		    "invalid address: expected HOST, HOST:PORT or "
		    "[ADDRESS]:PORT");
	str_setf(client->name, sizeof(client->name),
	    strchr(host.name, ':') != NULL ? "[%s]:%s" : "%s:%s", host.name,
	    host.port[0] != '\0' ? host.port : CLIENT_PORT_USUAL);
	str_setf(client->base, sizeof(client->base), "https://%s",
	    client->name);
	return CLIENT_OK;
}

/* Reject a token file that other users can access. */
static enum client_fault
check_file(struct api_client *client, int file, const char *path)
{
	struct stat status;
	char text[160];

	if (fstat(file, &status) != 0)
		return place_complain(client, CLIENT_FAILED, path,
		    strerror(errno));
	if (!S_ISREG(status.st_mode))
		return place_complain(client, CLIENT_MISUSED, path,
		    "the token file is not a regular file");
	if ((status.st_mode & 077) == 0)
		return CLIENT_OK;
	str_fmt(text, sizeof(text), "the token file is accessible to other "
	    "users (mode %04o); run chmod 600 on it, and replace the token if "
	    "it may have been read", (unsigned int)status.st_mode & 07777);
	return place_complain(client, CLIENT_MISUSED, path, text);
}

static enum client_fault
read_token(struct api_client *client, int file, const char *path)
{
	struct text_file token;
	int error = text_file_read(&token, file, sizeof(client->token) - 1);
	size_t length = 0;
	bool is_empty = error == 0 && token.length == 0;

	if (error != 0 && error != -EFBIG)
		return place_complain(client, CLIENT_MISUSED, path,
		    text_file_strerror(error));
	while (length < token.length &&
	    isgraph((unsigned char)token.text[length]))
		length++;
	client->token[0] = '\0';
	if (length > 0 &&
	    length + strspn(token.text + length, " \t\r\n") == token.length)
		str_setf(client->token, sizeof(client->token), "%.*s",
		    (int)length, token.text);
	text_file_free(&token);
	if (client->token[0] != '\0')
		return CLIENT_OK;
	return place_complain(client, CLIENT_MISUSED, path, is_empty ?
	    "the token file is empty" :
	    "the token file must contain one token on one line");
}

enum client_fault
place_token(struct api_client *client, const char *path)
{
	enum client_fault fault;
	int file = open(path, O_RDONLY | O_CLOEXEC | O_NONBLOCK | O_NOCTTY);

	if (file == -1)
		return place_complain(client, errno == EACCES ?
		    CLIENT_FORBIDDEN : CLIENT_MISUSED, path,
		    strerror(errno));
	str_set(client->token_file, sizeof(client->token_file), path);
	fault = check_file(client, file, path);
	if (fault == CLIENT_OK)
		fault = read_token(client, file, path);
	close(file);
	return fault;
}
