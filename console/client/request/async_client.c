#include "async_client.h"
#include "lib/str.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define HTTP_UNAUTHORIZED	401

struct async_job {
	struct async_job		*next;
	char			*method;
	char			*target;
	char			*body;
	bool			 dropped;
	struct async_response	 response;
};

struct async_client {
	struct client_place	 place;
	uint32_t		 timeout_ms;
	pthread_t		 thread;
	int			 wake;	/* eventfd that wakes the worker */
	int			 ready;	/* eventfd that wakes the caller */
	/* Only the worker thread uses these two fields. */
	struct api_client		 client;
	bool			 connected;

	pthread_mutex_t		 mutex;	/* protects the fields below */
	struct async_job		*waiting;	/* oldest first */
	struct async_job		*current;
	struct async_job		*done;
	bool			 stop;
};

static void
free_job(struct async_job *job)
{
	if (job == NULL)
		return;
	free(job->method);
	free(job->target);
	/* The body may contain a secret. */
	if (job->body != NULL)
		explicit_bzero(job->body, strlen(job->body));
	free(job->body);
	response_release(&job->response.response);
	free(job);
}

static void
free_jobs(struct async_job *job)
{
	struct async_job *next;

	for (; job != NULL; job = next) {
		next = job->next;
		free_job(job);
	}
}

static void
append_job(struct async_job **list, struct async_job *job)
{
	while (*list != NULL)
		list = &(*list)->next;
	*list = job;
}

static void
signal_event(int descriptor)
{
	static const uint64_t one = 1;

	/* This fails only on overflow, when the eventfd is already readable. */
	(void)!write(descriptor, &one, sizeof(one));
}

static void
clear_event(int descriptor)
{
	uint64_t count;

	(void)!read(descriptor, &count, sizeof(count));
}

/* Return true if the current request was dropped or the client is closing. */
static bool
is_unwanted(struct async_client *async_client)
{
	bool unwanted;

	pthread_mutex_lock(&async_client->mutex);
	unwanted = async_client->stop || async_client->current->dropped;
	pthread_mutex_unlock(&async_client->mutex);
	return unwanted;
}

/* Wait for network activity or a wakeup from the caller. */
static void
wait_for_activity(struct async_client *async_client)
{
	struct pollfd wait[CLIENT_DESCRIPTORS_MAX + 1];
	int timeout_ms;
	size_t count = client_descriptors(&async_client->client, wait,
	    &timeout_ms);

	wait[count] = (struct pollfd){ .fd = async_client->wake,
	    .events = POLLIN };
	if (poll(wait, count + 1, timeout_ms) > 0 && wait[count].revents != 0)
		clear_event(async_client->wake);
}

static void
disconnect(struct async_client *async_client)
{
	if (async_client->connected)
		client_close(&async_client->client);
	async_client->connected = false;
}

/* Returns an enum client_fault, or -ECANCELED if the request was dropped. */
static int
perform_request(struct async_client *async_client, struct async_job *job)
{
	struct client_request request = { .method = job->method,
		.target = job->target, .body = job->body };
	int fault = CLIENT_OK;

	if (!async_client->connected)
		fault = (int)client_open(&async_client->client,
		    &async_client->place, async_client->timeout_ms);
	async_client->connected = true;
	if (fault == CLIENT_OK)
		fault = (int)client_begin(&async_client->client, &request,
		    &job->response.response);
	if (fault == CLIENT_OK)
		fault = client_step(&async_client->client);
	while (fault == -EINPROGRESS) {
		wait_for_activity(async_client);
		if (is_unwanted(async_client)) {
			client_cancel(&async_client->client);
			return -ECANCELED;
		}
		fault = client_step(&async_client->client);
	}
	return fault;
}

static void
run_job(struct async_client *async_client, struct async_job *job)
{
	int fault = perform_request(async_client, job);

	if (fault == CLIENT_LATE)
		str_fmt(job->response.problem, sizeof(job->response.problem),
		    "%s: no complete response within %g s",
		    async_client->client.name,
		    async_client->timeout_ms / 1000.0);
	else if (fault > CLIENT_OK)
		str_clip(job->response.problem, sizeof(job->response.problem),
		    async_client->client.diagnostic);
	job->response.sent = async_client->client.sent;
	if (fault != CLIENT_OK ||
	    job->response.response.status == HTTP_UNAUTHORIZED)
		disconnect(async_client);
	job->response.fault = fault < 0 ? CLIENT_FAILED :
	    (enum client_fault)fault;
	pthread_mutex_lock(&async_client->mutex);
	async_client->current = NULL;
	if (fault == -ECANCELED || job->dropped)
		free_job(job);
	else
		append_job(&async_client->done, job);
	pthread_mutex_unlock(&async_client->mutex);
	signal_event(async_client->ready);
}

/* Wait for the next job and make it current. Returns NULL on shutdown. */
static struct async_job *
next_job(struct async_client *async_client)
{
	struct pollfd wait = { .fd = async_client->wake, .events = POLLIN };
	struct async_job *job = NULL;
	bool stop = false;

	while (job == NULL && !stop) {
		pthread_mutex_lock(&async_client->mutex);
		stop = async_client->stop;
		if (!stop && async_client->waiting != NULL) {
			job = async_client->waiting;
			async_client->waiting = job->next;
			job->next = NULL;
			async_client->current = job;
		}
		pthread_mutex_unlock(&async_client->mutex);
		if (job == NULL && !stop && poll(&wait, 1, -1) > 0)
			clear_event(async_client->wake);
	}
	return job;
}

static void *
run_worker(void *argument)
{
	struct async_client *async_client = argument;
	struct async_job *job;

	while ((job = next_job(async_client)) != NULL)
		run_job(async_client, job);
	disconnect(async_client);
	return NULL;
}

/* Block all signals in the worker, so that the calling thread receives them. */
static int
start_worker(struct async_client *async_client)
{
	sigset_t all, previous;
	int error;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &previous);
	error = pthread_create(&async_client->thread, NULL, run_worker,
	    async_client);
	pthread_sigmask(SIG_SETMASK, &previous, NULL);
	return -error;
}

int
async_client_open(struct async_client **opened,
    const struct client_place *place, uint32_t timeout_ms)
{
	struct async_client *async_client = calloc(1, sizeof(*async_client));
	int error;

	*opened = NULL;
	if (async_client == NULL)
		return -ENOMEM;
	async_client->place = *place;
	async_client->timeout_ms = timeout_ms;
	pthread_mutex_init(&async_client->mutex, NULL);
	async_client->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	async_client->ready = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	error = async_client->wake < 0 || async_client->ready < 0 ? -errno : 0;
	/* curl_global_init() is not thread-safe in all builds of libcurl. */
	if (error == 0 && curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
		error = -ENOMEM;
	if (error == 0)
		error = start_worker(async_client);
	if (error == 0) {
		*opened = async_client;
		return 0;
	}
	if (async_client->wake >= 0)
		close(async_client->wake);
	if (async_client->ready >= 0)
		close(async_client->ready);
	pthread_mutex_destroy(&async_client->mutex);
	free(async_client);
	return error;
}

void
async_client_close(struct async_client *async_client)
{
	if (async_client == NULL)
		return;
	pthread_mutex_lock(&async_client->mutex);
	async_client->stop = true;
	pthread_mutex_unlock(&async_client->mutex);
	signal_event(async_client->wake);
	pthread_join(async_client->thread, NULL);
	free_jobs(async_client->waiting);
	free_jobs(async_client->done);
	close(async_client->wake);
	close(async_client->ready);
	pthread_mutex_destroy(&async_client->mutex);
	free(async_client);
}

int
async_client_descriptor(const struct async_client *async_client)
{
	return async_client == NULL ? -1 : async_client->ready;
}

static struct async_job *
create_job(const struct async_request *request)
{
	struct async_job *job = calloc(1, sizeof(*job));

	if (job == NULL)
		return NULL;
	job->method = strdup(request->method);
	job->target = strdup(request->target);
	if (request->body != NULL)
		job->body = strdup(request->body);
	job->response.number = request->number;
	if (job->method != NULL && job->target != NULL &&
	    (request->body == NULL || job->body != NULL))
		return job;
	free_job(job);
	return NULL;
}

int
async_client_send(struct async_client *async_client,
    const struct async_request *request)
{
	struct async_job *job = create_job(request);
	const struct async_job *each;
	int error = 0, count;

	if (job == NULL)
		return -ENOMEM;
	pthread_mutex_lock(&async_client->mutex);
	count = async_client->current != NULL;
	for (each = async_client->waiting; each != NULL; each = each->next)
		count++;
	if (count < ASYNC_REQUESTS_MAX)
		append_job(&async_client->waiting, job);
	else
		error = -EBUSY;
	pthread_mutex_unlock(&async_client->mutex);
	if (error != 0)
		free_job(job);
	else
		signal_event(async_client->wake);
	return error;
}

/* Remove and free all jobs with this number. */
static void
remove_jobs(struct async_job **list, uint32_t number)
{
	struct async_job *job;

	while ((job = *list) != NULL) {
		if (job->response.number != number) {
			list = &job->next;
			continue;
		}
		*list = job->next;
		free_job(job);
	}
}

void
async_client_drop(struct async_client *async_client, uint32_t number)
{
	pthread_mutex_lock(&async_client->mutex);
	remove_jobs(&async_client->waiting, number);
	remove_jobs(&async_client->done, number);
	if (async_client->current != NULL &&
	    async_client->current->response.number == number)
		async_client->current->dropped = true;
	pthread_mutex_unlock(&async_client->mutex);
	signal_event(async_client->wake);
}

bool
async_client_receive(struct async_client *async_client,
    struct async_response *response)
{
	struct async_job *job;

	clear_event(async_client->ready);
	pthread_mutex_lock(&async_client->mutex);
	job = async_client->done;
	if (job != NULL)
		async_client->done = job->next;
	/* Keep the descriptor readable while responses remain. */
	if (async_client->done != NULL)
		signal_event(async_client->ready);
	pthread_mutex_unlock(&async_client->mutex);
	if (job == NULL)
		return false;
	*response = job->response;
	memset(&job->response.response, 0, sizeof(job->response.response));
	free_job(job);
	return true;
}
