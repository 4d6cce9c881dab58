/*
 * api-request SOCKET SECONDS METHOD PATH [JSON]: send one request to the
 * management API on a UNIX socket, and print the body of the response.
 *
 * Tests poll the API many times a second, and curl needs ten times as much CPU
 * time to start.  As with curl, the exit status is 0 for any complete response.
 */
#include <err.h>
#include <signal.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/time.h>
#include <sys/un.h>
#include <sysexits.h>
#include <unistd.h>

#include <llhttp.h>

static bool complete;

static int
print_body(llhttp_t *parser, const char *data, size_t length)
{
	(void)parser;
	return fwrite(data, 1, length, stdout) == length ? 0 : -1;
}

static int
finish_response(llhttp_t *parser)
{
	(void)parser;
	complete = true;
	return 0;
}

static void
time_out(int number)
{
	static const char message[] = "api-request: timed out\n";

	(void)number;
	_exit(write(STDERR_FILENO, message, sizeof(message) - 1) < 0 ? 2 : 1);
}

static int
connect_to(const char *path)
{
	struct sockaddr_un address = { .sun_family = AF_UNIX };
	int fd;

	if (strlen(path) >= sizeof(address.sun_path))
		errx(1, "the path %s is too long for a socket", path);
	strcpy(address.sun_path, path);
	if ((fd = socket(AF_UNIX, SOCK_STREAM, 0)) == -1 ||
	    connect(fd, (struct sockaddr *)&address, sizeof(address)) == -1)
		err(1, "cannot connect to %s", path);
	return fd;
}

static void
send_request(int fd, const char *method, const char *path, const char *json)
{
	char fields[80] = "";

	if (json != NULL)
		snprintf(fields, sizeof(fields), "Content-Type: "
		    "application/json\r\nContent-Length: %zu\r\n",
		    strlen(json));
	if (dprintf(fd, "%s /api/v1/%s HTTP/1.1\r\nHost: drover\r\n%s\r\n%s",
	    method, path, fields, json != NULL ? json : "") < 0)
		err(1, "cannot send the request");
}

static void
read_response(int fd)
{
	static char buffer[65536];
	llhttp_settings_t settings;
	llhttp_t parser;

	llhttp_settings_init(&settings);
	settings.on_body = print_body;
	settings.on_message_complete = finish_response;
	llhttp_init(&parser, HTTP_RESPONSE, &settings);
	while (!complete) {
		ssize_t length = read(fd, buffer, sizeof(buffer));

		if (length == -1)
			err(1, "cannot read the response");
		if (length == 0 && (llhttp_finish(&parser) != HPE_OK ||
		    !complete))
			errx(1, "the response is incomplete");
		if (length > 0 &&
		    llhttp_execute(&parser, buffer, (size_t)length) != HPE_OK)
			errx(1, "invalid response: %s",
			    llhttp_get_error_reason(&parser));
	}
}

int
main(int argc, char **argv)
{
	long limit_us;
	int fd;

	if (argc < 5 || argc > 6)
		errx(EX_USAGE,
		    "usage: api-request SOCKET SECONDS METHOD PATH [JSON]");
	signal(SIGPIPE, SIG_IGN);
	signal(SIGALRM, time_out);
	limit_us = (long)(strtod(argv[2], NULL) * 1e6);
	setitimer(ITIMER_REAL, &(struct itimerval){
	    .it_value = { limit_us / 1000000, limit_us % 1000000 } }, NULL);
	fd = connect_to(argv[1]);
	send_request(fd, argv[3], argv[4], argv[5]);
	read_response(fd);
	return fflush(stdout) == 0 ? 0 : 1;
}
