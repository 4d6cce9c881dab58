/*
 * drover-webhook sends one notification by HTTP, SMTP or sendmail; see
 * drover-notify(7).  It reads the request from standard input, in the format
 * described in notice.h.  It exits with 0 if the receiver accepted the request.
 * Otherwise it prints the reason to standard error, omitting any secrets.
 */
#include <err.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>

#include "config/config.h"
#include "http/http_curl.h"
#include "lib/file.h"
#include "lib/json_get.h"
#include "lib/protected.h"
#include "lib/str.h"
#include "webhook/status.h"

#define TIMEOUT_MS	20000L	/* shorter than the core's timeout */
#define PROBE_MS	6000L
#define RESPONSE_BYTES	4096
#define MAIL_SOCKET	"/run/drover-mail.sock"
#define member(name)	json_get_text(input, name)

static json_t *input;
static long timeout_ms = TIMEOUT_MS;

/* Error pages often quote the request, so mask its secret parts in place. */
static void
mask(char *text, const char *secret, size_t length)
{
	while (length > 3 &&
	    (text = memmem(text, strlen(text), secret, length)) != NULL)
		text = (char *)memset(text, '*', length) + length;
}

static void
send_http(const json_t *body)
{
	char *dumped = json_dumps(body, JSON_COMPACT);
	struct http_curl request = { .url = member("url"), .ca = member("ca"),
		.body = dumped != NULL ? dumped : json_string_value(body),
		.timeout_ms = timeout_ms, .proxy = true,
		.limit = RESPONSE_BYTES, .truncate = true };
	const char *why, *part = strstr(request.url, "://");
	char response[RESPONSE_BYTES + 1];
	json_t *line;
	size_t i;

	json_array_foreach(json_object_get(input, "headers"), i, line)
		http_curl_header(&request, "%s", json_string_value(line));
	if ((why = http_curl_perform(&request)) != NULL)
		errx(1, "%s", why);
	str_clip(response, sizeof(response),
	    http_buffer_text(&request.response));
	http_curl_free(&request);
	free(dumped);
	if (request.status >= 200 && request.status <= 299)
		return;
	mask(response, member("secret"), strlen(member("secret")));
	while (part != NULL && (part = strpbrk(part, "/=")) != NULL) {
		part++;
		mask(response, part, strcspn(part, "/?&"));
	}
	errx(webhook_exit_status(request.status),
	    "receiver returned HTTP status %ld%s%s", request.status,
	    response[0] != '\0' ? ": " : "", CLIP(response, 160));
}

/* Return the address of "Name <address>" or of " address ", in place. */
static char *
bare_address(char *text)
{
	if (strchr(text, '<') != NULL)
		text = strrchr(text, '<') + 1;
	text += strspn(text, " ");
	text[strcspn(text, "> ")] = '\0';
	return text;
}

/* Keep the comma in a quoted name from being read as a separator. */
static void
blank_quoted_commas(char *list)
{
	bool quoted = false;

	for (; *list != '\0'; list++) {
		quoted ^= *list == '"';
		if (quoted && *list == ',')
			*list = ' ';
	}
}

static const char *
suggest_fix(CURLcode code)
{
	if (code == CURLE_LOGIN_DENIED)
		return "; check login and password_file";
	if (code == CURLE_PEER_FAILED_VERIFICATION)
		return "; check the host name in smtp, or set ca";
	return code == CURLE_SSL_CONNECT_ERROR || code == CURLE_USE_SSL_FAILED ?
	    "; check the scheme and port in smtp, and starttls" : "";
}

static void
send_smtp(FILE *mail)
{
	char why[CURL_ERROR_SIZE] = "", to[256], from[256], *rest, *address;
	char copy[PATH_MAX];
	CURL *handle = curl_easy_init();
	struct curl_slist *recipients = NULL;
	CURLcode code;

	if (str_copy(from, sizeof(from), member("from")) != 0 ||
	    str_copy(to, sizeof(to), member("to")) != 0)
		errx(1, "cannot send mail: \"from\" or \"to\" is too long");
	blank_quoted_commas(to);
	for (rest = to; (address = strsep(&rest, ",")) != NULL;)
		if (*(address = bare_address(address)) != '\0')
			recipients = curl_slist_append(recipients, address);
	if (handle == NULL || recipients == NULL)
		errx(1, "no recipient, or out of memory");
#define SET(name, value) curl_easy_setopt(handle, CURLOPT_##name, value)
	SET(URL, member("url"));
	SET(PROXY, "");
	SET(TIMEOUT_MS, timeout_ms);
	SET(ERRORBUFFER, why);
	SET(MAIL_FROM, bare_address(from));
	SET(MAIL_RCPT, recipients);
	SET(READDATA, mail);
	SET(UPLOAD, 1L);
	SET(CRLF, 1L);
	if (json_get_flag(input, "starttls"))
		SET(USE_SSL, (long)CURLUSESSL_ALL);
	if (member("ca")[0] != '\0')
		SET(CAINFO, protected_path(member("ca"), copy));
	if (member("login")[0] != '\0') {
		SET(USERNAME, member("login"));
		SET(PASSWORD, member("secret"));
	}
#if LIBCURL_VERSION_NUM >= 0x074500
	/* One bad address fails a test, but the others still get alerts. */
	if (!json_get_flag(input, "test"))
		SET(MAIL_RCPT_ALLLOWFAILS, 1L);
#endif
	if ((code = curl_easy_perform(handle)) != CURLE_OK)
		errx(1, "cannot send mail: %s%s", why[0] != '\0' ? why :
		    curl_easy_strerror(code), suggest_fix(code));
	curl_easy_cleanup(handle);
	curl_slist_free_all(recipients);
}

/*
 * Most sendmail programs are set-user-ID or set-group-ID, which has no effect
 * in droverd's processes.  drover-mail.socket runs sendmail outside of them,
 * and responds with its output, followed by "ok" if it succeeded.
 */
static void
run_sendmail(FILE *mail)
{
	const struct sockaddr_un address = { AF_UNIX, MAIL_SOCKET };
	int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	char response[RESPONSE_BYTES] = "";

	if (connect(fd, (const void *)&address, sizeof(address)) != 0) {
		if (dup2(fileno(mail), STDIN_FILENO) != -1)
			execl(CONFIG_SENDMAIL, "sendmail", "-t", "-i",
			    (char *)NULL);
		err(1, "cannot run " CONFIG_SENDMAIL);
	}
	signal(SIGPIPE, SIG_IGN);
	(void)file_copy(fileno(mail), fd);
	shutdown(fd, SHUT_WR);
	(void)file_read_all(fd, response, sizeof(response) - 1);
	if (!str_has_suffix(response, "\nok\n"))
		errx(1, "sendmail failed: %s", response);
}

/*
 * Check that the receiver is reachable, and then pause.  If the network has
 * only just returned, the core uses the pause to cancel an outdated message.
 */
static void
probe_and_pause(int pause_ms)
{
	CURL *handle = curl_easy_init();
	char copy[PATH_MAX];
	CURLcode code;

	if (handle == NULL)
		errx(1, "out of memory");
	SET(URL, member("url"));
	SET(CONNECT_ONLY, 1L);
	SET(TIMEOUT_MS, PROBE_MS);
	if (member("to")[0] != '\0')
		SET(PROXY, "");
	if (member("ca")[0] != '\0')
		SET(CAINFO, protected_path(member("ca"), copy));
	code = curl_easy_perform(handle);
	curl_easy_cleanup(handle);
	/* The delivery itself reports other errors in more detail. */
	if (code == CURLE_COULDNT_CONNECT || code == CURLE_OPERATION_TIMEDOUT ||
	    code == CURLE_COULDNT_RESOLVE_HOST ||
	    code == CURLE_COULDNT_RESOLVE_PROXY)
		errx(1, "cannot reach the receiver: %s",
		    curl_easy_strerror(code));
	(void)poll(NULL, 0, pause_ms);
	timeout_ms /= 2;
}

int
main(void)
{
	FILE *mail;

	input = json_loadf(stdin, 0, NULL);
	if (json_object_get(input, "url") == NULL)
		errx(1, "no valid request on standard input");
	if (json_get_integer(input, "pause_ms") > 0 && member("url")[0] != '\0')
		probe_and_pause((int)json_get_integer(input, "pause_ms"));
	if (member("to")[0] == '\0') {
		send_http(json_object_get(input, "body"));
		return 0;
	}
	mail = fdopen(memfd_create("mail", MFD_CLOEXEC), "w+");
	if (mail == NULL || fputs(member("body"), mail) == EOF ||
	    fflush(mail) != 0 || fseek(mail, 0, SEEK_SET) != 0)
		err(1, "cannot store the mail");
	if (member("url")[0] != '\0')
		send_smtp(mail);
	else
		run_sendmail(mail);
	return 0;
}
