/*
 * mock-backend [-acl] [-k ollama|llama-server] [-n NAME] [-m MODEL] [-s SLOTS]
 * [-u USEFUL] [-p PORTS] PORT
 *
 * See mock.h.  The usage message describes the options.
 */
#include "load/mock.h"

#include <inttypes.h>
#include <netinet/tcp.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <unistd.h>

/*
 * The times in TCP_INFO count ticks of up to 10 ms, which can be five ticks
 * late while a virtual processor is suspended.
 */
#define TICK_ERROR_MS	60

static const char usage[] =
    "usage: mock-backend [OPTION]... PORT\n"
    "  -a         listen on all addresses instead of loopback\n"
    "  -c         report that the model uses no GPU memory\n"
    "  -k KIND    imitate ollama (the default) or llama-server\n"
    "  -l         log each request's progress to standard output, unbuffered\n"
    "  -m MODEL   serve this model (default: mock:latest)\n"
    "  -n NAME    sign responses with these four characters (default: b001)\n"
    "  -p PORTS   listen on this many ports, starting at PORT (default: 1)\n"
    "  -s SLOTS   run this many requests at once (default: 100000)\n"
    "  -u USEFUL  slow all requests down when more than this many run\n";

static const char *listen_address = "127.0.0.1";

struct sending {
	uv_write_t	 write;
	struct client	*client;
	char		 bytes[];
};

/* Return a lower bound on the time since the last data arrived. */
static uint64_t
input_age_us(const struct client *client)
{
	struct tcp_info info;
	socklen_t length = sizeof(info);
	uv_os_fd_t fd;

	if (uv_fileno((const uv_handle_t *)&client->tcp, &fd) != 0 ||
	    getsockopt(fd, IPPROTO_TCP, TCP_INFO, &info, &length) != 0 ||
	    info.tcpi_last_data_recv <= TICK_ERROR_MS)
		return 0;
	return (uint64_t)(info.tcpi_last_data_recv - TICK_ERROR_MS) * 1000;
}

void
mock_log(const struct client *client, const char *what)
{
	char line[MOCK_PATH_BYTES + 100];
	uint64_t age_us, now_us;
	int length;

	if (!client->mock->logs)
		return;
	/* In this order, a stall cannot make the arrival seem earlier. */
	age_us = input_age_us(client);
	now_us = uv_hrtime() / 1000;
	length = snprintf(line, sizeof(line), "%" PRIu64 " %s %" PRIu64
	    " %s %" PRIu64 "\n", now_us, what, client->answer.id, client->path,
	    now_us - age_us);
	if (write(STDOUT_FILENO, line, (size_t)length) != length)
		exit(1);
}

static void
on_closed(uv_handle_t *handle)
{
	struct client *client = handle->data;

	if (--client->handles == 0)
		free(client);
}

void
client_close(struct client *client)
{
	if (client->state == CLIENT_CLOSES)
		return;
	generate_stop(client);
	client->state = CLIENT_CLOSES;
	uv_close((uv_handle_t *)&client->tcp, on_closed);
	uv_close((uv_handle_t *)&client->timer, on_closed);
}

/* Close a connection without keep-alive once the response has been sent. */
static void
close_unless_kept(struct client *client)
{
	if (!client->keeps &&
	    uv_stream_get_write_queue_size((uv_stream_t *)&client->tcp) == 0)
		client_close(client);
}

static void
on_written(uv_write_t *write, int status)
{
	struct sending *sending = (struct sending *)write;
	struct client *client = sending->client;

	free(sending);
	if (status != 0 || client->state == CLIENT_CLOSES)
		return;
	if (client->state == CLIENT_RUNS)
		generate_drained(client);
	else if (client->state == CLIENT_READS)
		close_unless_kept(client);
}

void
client_send(struct client *client, const char *bytes, size_t length)
{
	uv_stream_t *stream = (uv_stream_t *)&client->tcp;
	uv_buf_t buffer = uv_buf_init((char *)(uintptr_t)bytes,
	    (unsigned int)length);
	struct sending *sending;
	int sent = 0;

	if (client->state == CLIENT_CLOSES)
		return;
	if (uv_stream_get_write_queue_size(stream) == 0)
		sent = uv_try_write(stream, &buffer, 1);
	if (sent < 0)
		sent = 0;	/* uv_write() below reports the error */
	if ((size_t)sent == length)
		return;
	length -= (size_t)sent;
	sending = malloc(sizeof(*sending) + length);
	if (sending == NULL)
		abort();
	memcpy(sending->bytes, bytes + sent, length);
	sending->client = client;
	buffer = uv_buf_init(sending->bytes, (unsigned int)length);
	if (uv_write(&sending->write, stream, &buffer, 1, on_written) != 0) {
		free(sending);
		client_close(client);
	}
}

void
client_answer(struct client *client, int status, const char *body)
{
	char answer[8192];
	int length = snprintf(answer, sizeof(answer), "HTTP/1.1 %d %s\r\n"
	    "Content-Type: application/json\r\nContent-Length: %zu\r\n\r\n%s",
	    status, status == 200 ? "OK" : "Error", strlen(body), body);

	if (length < 0 || (size_t)length >= sizeof(answer))
		abort();
	client_send(client, answer, (size_t)length);
	client_done(client);
}

void
client_done(struct client *client)
{
	if (client->state == CLIENT_CLOSES)
		return;
	client->state = CLIENT_READS;
	close_unless_kept(client);
}

static int
on_begin(llhttp_t *parser)
{
	struct client *client = parser->data;

	client->path_bytes = 0;
	client->body_bytes = 0;
	client->answer.id = 0;
	return 0;
}

static int
on_url(llhttp_t *parser, const char *bytes, size_t length)
{
	struct client *client = parser->data;
	size_t room = sizeof(client->path) - 1 - client->path_bytes;

	length = length > room ? room : length;
	memcpy(client->path + client->path_bytes, bytes, length);
	client->path_bytes += length;
	return 0;
}

static int
on_body(llhttp_t *parser, const char *bytes, size_t length)
{
	struct client *client = parser->data;
	size_t room = sizeof(client->body) - 1 - client->body_bytes;

	length = length > room ? room : length;
	memcpy(client->body + client->body_bytes, bytes, length);
	client->body_bytes += length;
	return 0;
}

/*
 * The router never pipelines requests, so one that arrives before the previous
 * response is complete indicates request smuggling.
 */
static int
on_request(llhttp_t *parser)
{
	struct client *client = parser->data;

	client->path[client->path_bytes] = '\0';
	client->path[strcspn(client->path, "?")] = '\0';
	client->body[client->body_bytes] = '\0';
	client->keeps = llhttp_should_keep_alive(parser) == 1;
	client->mock->requests++;
	if (client->state != CLIENT_READS) {
		mock_log(client, "smuggled");
		return -1;
	}
	client->answer.form = answer_form(client->path);
	if (client->answer.form != NULL && parser->method == HTTP_POST) {
		answer_read(&client->answer, client->body);
		mock_log(client, "got");
		generate(client);
	} else {
		mock_log(client, "asked");
		inform(client);
	}
	return client->state == CLIENT_CLOSES ? -1 : 0;
}

static void
on_room(uv_handle_t *handle, size_t wanted, uv_buf_t *buffer)
{
	static char bytes[65536];

	(void)handle;
	(void)wanted;
	*buffer = uv_buf_init(bytes, sizeof(bytes));
}

static void
on_bytes(uv_stream_t *stream, ssize_t count, const uv_buf_t *buffer)
{
	struct client *client = stream->data;

	if (count == 0)
		return;
	if (count < 0 || llhttp_execute(&client->parser, buffer->base,
	    (size_t)count) != HPE_OK)
		client_close(client);
}

static void
on_client(uv_stream_t *listener, int status)
{
	static const llhttp_settings_t settings = {
		.on_message_begin = on_begin,
		.on_url = on_url,
		.on_body = on_body,
		.on_message_complete = on_request,
	};
	struct mock *mock = listener->data;
	struct client *client;

	if (status != 0 || (client = calloc(1, sizeof(*client))) == NULL)
		return;
	client->mock = mock;
	client->handles = 2;
	snprintf(client->answer.backend, sizeof(client->answer.backend), "%s",
	    mock->name);
	uv_tcp_init(&mock->loop, &client->tcp);
	uv_timer_init(&mock->loop, &client->timer);
	client->tcp.data = client->timer.data = client;
	llhttp_init(&client->parser, HTTP_REQUEST, &settings);
	client->parser.data = client;
	if (uv_accept(listener, (uv_stream_t *)&client->tcp) != 0 ||
	    uv_tcp_nodelay(&client->tcp, 1) != 0 ||
	    uv_read_start((uv_stream_t *)&client->tcp, on_room, on_bytes) != 0)
		client_close(client);
}

static int
listen_on(struct mock *mock, int port)
{
	uv_tcp_t *listener = calloc(1, sizeof(*listener));
	struct sockaddr_in address;
	int error;

	if (listener == NULL)
		return UV_ENOMEM;
	uv_tcp_init(&mock->loop, listener);
	listener->data = mock;
	error = uv_ip4_addr(listen_address, port, &address);
	if (error == 0)
		error = uv_tcp_bind(listener, (struct sockaddr *)&address, 0);
	return error != 0 ? error : uv_listen((uv_stream_t *)listener, 4096,
	    on_client);
}

static void
raise_files(void)
{
	struct rlimit files;

	getrlimit(RLIMIT_NOFILE, &files);
	files.rlim_cur = files.rlim_max;
	setrlimit(RLIMIT_NOFILE, &files);
}

static int
read_options(struct mock *mock, int argc, char **argv)
{
	int option;

	while ((option = getopt(argc, argv, "aclk:n:m:s:u:p:")) != -1)
		switch (option) {
		case 'l':
			mock->logs = true;
			break;
		case 'c':
			mock->on_cpu = true;
			break;
		case 'k':
			mock->llama_server = strcmp(optarg, "ollama") != 0;
			break;
		case 'n':
			mock->name = optarg;
			break;
		case 'a':
			listen_address = "0.0.0.0";
			break;
		case 'm':
			mock->model = optarg;
			break;
		case 's':
			mock->slots = (unsigned int)atoi(optarg);
			break;
		case 'u':
			mock->useful = (unsigned int)atoi(optarg);
			break;
		case 'p':
			mock->ports = atoi(optarg);
			break;
		default:
			return -1;
		}
	return optind + 1 == argc &&
	    strlen(mock->name) == strlen(ANSWER_ANYBODY) ? 0 : -1;
}

int
main(int argc, char **argv)
{
	static struct mock mock = {
		.name = "b001", .model = "mock:latest", .slots = 100000,
		.ports = 1,
	};
	int error = 0, i;

	if (read_options(&mock, argc, argv) != 0) {
		fputs(usage, stderr);
		return 2;
	}
	signal(SIGPIPE, SIG_IGN);
	raise_files();
	TAILQ_INIT(&mock.waiting);
	mock.used = time(NULL);
	uv_loop_init(&mock.loop);
	for (i = 0; i < mock.ports && error == 0; i++)
		error = listen_on(&mock, atoi(argv[optind]) + i);
	if (error != 0) {
		fprintf(stderr, "port %s: %s\n", argv[optind],
		    uv_strerror(error));
		return 1;
	}
	return uv_run(&mock.loop, UV_RUN_DEFAULT);
}
