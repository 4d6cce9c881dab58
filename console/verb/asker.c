#include "asker.h"
#include "lib/str.h"

#include <errno.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/eventfd.h>
#include <unistd.h>

#define HTTP_UNAUTHORIZED	401

struct asker_job {
	struct asker_job		*next;
	char			*method;
	char			*target;
	char			*body;
	bool			 dropped;
	struct asker_answer	 answer;
};

struct asker {
	struct client_place	 place;
	uint32_t		 timeout_ms;
	pthread_t		 thread;
	int			 wake;	/* eventfd that wakes the worker */
	int			 ready;	/* eventfd that wakes the caller */
	/* Only the worker thread uses these two fields. */
	struct api_client		 client;
	bool			 connected;

	pthread_mutex_t		 mutex;	/* protects the fields below */
	struct asker_job		*waiting;	/* oldest first */
	struct asker_job		*current;
	struct asker_job		*done;
	bool			 stop;
};

static void
free_job(struct asker_job *job)
{
	if (job == NULL)
		return;
	free(job->method);
	free(job->target);
	/* The body may contain a secret. */
	if (job->body != NULL)
		explicit_bzero(job->body, strlen(job->body));
	free(job->body);
	answer_release(&job->answer.answer);
	free(job);
}

static void
free_jobs(struct asker_job *job)
{
	struct asker_job *next;

	for (; job != NULL; job = next) {
		next = job->next;
		free_job(job);
	}
}

static void
append_job(struct asker_job **list, struct asker_job *job)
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

/* Return true if the current request was dropped or the asker is closing. */
static bool
is_unwanted(struct asker *asker)
{
	bool unwanted;

	pthread_mutex_lock(&asker->mutex);
	unwanted = asker->stop || asker->current->dropped;
	pthread_mutex_unlock(&asker->mutex);
	return unwanted;
}

/* Wait for network activity or a wakeup from the caller. */
static void
wait_for_activity(struct asker *asker)
{
	struct pollfd wait[CLIENT_DESCRIPTORS_MAX + 1];
	int timeout_ms;
	size_t count = client_descriptors(&asker->client, wait, &timeout_ms);

	wait[count] = (struct pollfd){ .fd = asker->wake, .events = POLLIN };
	if (poll(wait, count + 1, timeout_ms) > 0 && wait[count].revents != 0)
		clear_event(asker->wake);
}

static void
disconnect(struct asker *asker)
{
	if (asker->connected)
		client_close(&asker->client);
	asker->connected = false;
}

/* Returns an enum client_fault, or -ECANCELED if the request was dropped. */
static int
perform_request(struct asker *asker, struct asker_job *job)
{
	struct client_request request = { .method = job->method,
		.target = job->target, .body = job->body };
	int fault = CLIENT_OK;

	if (!asker->connected)
		fault = (int)client_open(&asker->client, &asker->place,
		    asker->timeout_ms);
	asker->connected = true;
	if (fault == CLIENT_OK)
		fault = (int)client_begin(&asker->client, &request,
		    &job->answer.answer);
	if (fault == CLIENT_OK)
		fault = client_step(&asker->client);
	while (fault == -EINPROGRESS) {
		wait_for_activity(asker);
		if (is_unwanted(asker)) {
			client_cancel(&asker->client);
			return -ECANCELED;
		}
		fault = client_step(&asker->client);
	}
	return fault;
}

static void
run_job(struct asker *asker, struct asker_job *job)
{
	int fault = perform_request(asker, job);

	if (fault == CLIENT_LATE)
		snprintf(job->answer.problem, sizeof(job->answer.problem),
		    "%s: no complete response within %g s", asker->client.name,
		    asker->timeout_ms / 1000.0);
	else if (fault > CLIENT_OK)
		str_copy(job->answer.problem, sizeof(job->answer.problem),
		    asker->client.complaint);
	job->answer.sent = asker->client.sent;
	if (fault != CLIENT_OK ||
	    job->answer.answer.status == HTTP_UNAUTHORIZED)
		disconnect(asker);
	job->answer.fault = fault < 0 ? CLIENT_FAILED :
	    (enum client_fault)fault;
	pthread_mutex_lock(&asker->mutex);
	asker->current = NULL;
	if (fault == -ECANCELED || job->dropped)
		free_job(job);
	else
		append_job(&asker->done, job);
	pthread_mutex_unlock(&asker->mutex);
	signal_event(asker->ready);
}

/* Wait for the next job and make it current. Returns NULL on shutdown. */
static struct asker_job *
next_job(struct asker *asker)
{
	struct pollfd wait = { .fd = asker->wake, .events = POLLIN };
	struct asker_job *job = NULL;
	bool stop = false;

	while (job == NULL && !stop) {
		pthread_mutex_lock(&asker->mutex);
		stop = asker->stop;
		if (!stop && asker->waiting != NULL) {
			job = asker->waiting;
			asker->waiting = job->next;
			job->next = NULL;
			asker->current = job;
		}
		pthread_mutex_unlock(&asker->mutex);
		if (job == NULL && !stop && poll(&wait, 1, -1) > 0)
			clear_event(asker->wake);
	}
	return job;
}

static void *
run_worker(void *argument)
{
	struct asker *asker = argument;
	struct asker_job *job;

	while ((job = next_job(asker)) != NULL)
		run_job(asker, job);
	disconnect(asker);
	return NULL;
}

/* Block all signals in the worker, so that the calling thread receives them. */
static int
start_worker(struct asker *asker)
{
	sigset_t all, former;
	int error;

	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &former);
	error = pthread_create(&asker->thread, NULL, run_worker, asker);
	pthread_sigmask(SIG_SETMASK, &former, NULL);
	return -error;
}

int
asker_open(struct asker **opened, const struct client_place *place,
    uint32_t timeout_ms)
{
	struct asker *asker = calloc(1, sizeof(*asker));
	int error;

	*opened = NULL;
	if (asker == NULL)
		return -ENOMEM;
	asker->place = *place;
	asker->timeout_ms = timeout_ms;
	pthread_mutex_init(&asker->mutex, NULL);
	asker->wake = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	asker->ready = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
	error = asker->wake < 0 || asker->ready < 0 ? -errno : 0;
	/* curl_global_init() is not thread-safe in all builds of libcurl. */
	if (error == 0 && curl_global_init(CURL_GLOBAL_DEFAULT) != CURLE_OK)
		error = -ENOMEM;
	if (error == 0)
		error = start_worker(asker);
	if (error == 0) {
		*opened = asker;
		return 0;
	}
	if (asker->wake >= 0)
		close(asker->wake);
	if (asker->ready >= 0)
		close(asker->ready);
	pthread_mutex_destroy(&asker->mutex);
	free(asker);
	return error;
}

void
asker_close(struct asker *asker)
{
	if (asker == NULL)
		return;
	pthread_mutex_lock(&asker->mutex);
	asker->stop = true;
	pthread_mutex_unlock(&asker->mutex);
	signal_event(asker->wake);
	pthread_join(asker->thread, NULL);
	free_jobs(asker->waiting);
	free_jobs(asker->done);
	close(asker->wake);
	close(asker->ready);
	pthread_mutex_destroy(&asker->mutex);
	free(asker);
}

int
asker_descriptor(const struct asker *asker)
{
	return asker == NULL ? -1 : asker->ready;
}

static struct asker_job *
create_job(const struct asker_request *request)
{
	struct asker_job *job = calloc(1, sizeof(*job));

	if (job == NULL)
		return NULL;
	job->method = strdup(request->method);
	job->target = strdup(request->target);
	if (request->body != NULL)
		job->body = strdup(request->body);
	job->answer.number = request->number;
	if (job->method != NULL && job->target != NULL &&
	    (request->body == NULL || job->body != NULL))
		return job;
	free_job(job);
	return NULL;
}

int
asker_ask(struct asker *asker, const struct asker_request *request)
{
	struct asker_job *job = create_job(request);
	const struct asker_job *each;
	int error = 0, count;

	if (job == NULL)
		return -ENOMEM;
	pthread_mutex_lock(&asker->mutex);
	count = asker->current != NULL;
	for (each = asker->waiting; each != NULL; each = each->next)
		count++;
	if (count < ASKER_REQUESTS_MAX)
		append_job(&asker->waiting, job);
	else
		error = -EBUSY;
	pthread_mutex_unlock(&asker->mutex);
	if (error != 0)
		free_job(job);
	else
		signal_event(asker->wake);
	return error;
}

/* Remove and free all jobs with this number. */
static void
remove_jobs(struct asker_job **list, uint32_t number)
{
	struct asker_job *job;

	while ((job = *list) != NULL) {
		if (job->answer.number != number) {
			list = &job->next;
			continue;
		}
		*list = job->next;
		free_job(job);
	}
}

void
asker_drop(struct asker *asker, uint32_t number)
{
	pthread_mutex_lock(&asker->mutex);
	remove_jobs(&asker->waiting, number);
	remove_jobs(&asker->done, number);
	if (asker->current != NULL && asker->current->answer.number == number)
		asker->current->dropped = true;
	pthread_mutex_unlock(&asker->mutex);
	signal_event(asker->wake);
}

bool
asker_receive(struct asker *asker, struct asker_answer *answer)
{
	struct asker_job *job;

	clear_event(asker->ready);
	pthread_mutex_lock(&asker->mutex);
	job = asker->done;
	if (job != NULL)
		asker->done = job->next;
	/* Keep the descriptor readable while responses remain. */
	if (asker->done != NULL)
		signal_event(asker->ready);
	pthread_mutex_unlock(&asker->mutex);
	if (job == NULL)
		return false;
	*answer = job->answer;
	memset(&job->answer.answer, 0, sizeof(job->answer.answer));
	free_job(job);
	return true;
}
