/* Obtains for the checks what only the monitor may read; see monitor.c. */
#include "effector/examine/examine.h"

#include <math.h>
#include <sys/socket.h>

#include "lib/str.h"
#include "lib/util.h"

static union query_response response;

/* Returns the length of the response, or 0 if there is none. */
static size_t
send_query(const struct examination *exam, const struct query *query)
{
	ssize_t length = -1;

	if (exam->monitor == 0)
		return monitor_respond(exam, query, &response);
	if (send(exam->monitor, query, sizeof(*query), MSG_NOSIGNAL) != -1)
		length = recv(exam->monitor, &response, sizeof(response), 0);
	return length > 0 ? (size_t)length : 0;
}

static size_t
query_process(const struct examination *exam, enum query_subject subject,
    pid_t pid, uint64_t number)
{
	return send_query(exam, &(struct query){ .subject = subject,
	    .pid = pid, .number = number });
}

int64_t
query_number(const struct examination *exam, enum query_subject subject,
    pid_t pid, uint64_t number)
{
	return query_process(exam, subject, pid, number) > 0 ?
	    response.number : 0;
}

size_t
query_text(const struct examination *exam, enum query_subject subject,
    pid_t pid, uint64_t number, char *text, size_t size)
{
	size_t length = query_process(exam, subject, pid, number);

	length = MIN(length, size - 1);
	memcpy(text, response.text, length);
	text[length] = '\0';
	return length;
}

double
query_file_share(const struct examination *exam, pid_t pid)
{
	return query_process(exam, QUERY_FILE_SHARE, pid, 0) > 0 ?
	    response.share : NAN;
}

struct program_info
query_program(const struct examination *exam)
{
	return query_process(exam, QUERY_PROGRAM, exam->server, 0) > 0 ?
	    response.program : (struct program_info){ .role = PROGRAM_UNKNOWN };
}

struct path_report
path_examine(const struct examination *exam, const char *path,
    enum path_use use)
{
	struct query query = { .subject = QUERY_PATH, .number = use };

	return str_copy(query.path, sizeof(query.path), path) == 0 &&
	    send_query(exam, &query) > 0 ? response.report :
	    (struct path_report){ .problem = PATH_UNKNOWN };
}
