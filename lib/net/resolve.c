#include "net/resolve.h"

#include <errno.h>
#include <netdb.h>
#include <stdlib.h>
#include <string.h>

#include "lib/util.h"
#include "net/address.h"

struct resolve_request {
	uv_getaddrinfo_t	 lookup;
	resolve_done		*done;		/* NULL once cancelled */
	void			*context;
};

/*
 * The type only prevents duplicates; the addresses also serve for UDP.
 * AI_ADDRCONFIG is not set, because it ignores the loopback interface and would
 * hide the addresses of "localhost" in a family that no network uses.
 */
static const struct addrinfo hints = { .ai_socktype = SOCK_STREAM,
	.ai_flags = AI_NUMERICSERV };

/* The errors of the C library, and the values that libuv reports for them. */
static const struct {
	int	library;
	int	reported;
} errors[] = {
	{ EAI_NONAME, UV_EAI_NONAME },
	{ EAI_NODATA, UV_EAI_NODATA },
	{ EAI_ADDRFAMILY, UV_EAI_ADDRFAMILY },
	{ EAI_AGAIN, UV_EAI_AGAIN },
	{ EAI_FAIL, UV_EAI_FAIL },
	{ EAI_MEMORY, UV_EAI_MEMORY },
	{ EAI_SERVICE, UV_EAI_SERVICE },
};

static int
translate_error(int error)
{
	if (error == EAI_SYSTEM && errno != 0)
		return -errno;
	for (size_t i = 0; i < ARRAY_SIZE(errors); i++)
		if (errors[i].library == error)
			return errors[i].reported;
	return UV_EAI_FAIL;
}

const char *
resolve_strerror(int error)
{
	for (size_t i = 0; i < ARRAY_SIZE(errors); i++)
		if (errors[i].reported == error)
			return gai_strerror(errors[i].library);
	return uv_strerror(error);
}

static void
add_address(struct resolved *found, const void *address, size_t length)
{
	struct sockaddr_storage added = { 0 };
	struct sockaddr_in6 *six = (struct sockaddr_in6 *)&added;
	struct sockaddr_in *four = (struct sockaddr_in *)&added;

	memcpy(&added, address, MIN(length, sizeof(added)));
	if (added.ss_family == AF_INET && four->sin_addr.s_addr == INADDR_ANY)
		four->sin_addr.s_addr = htonl(INADDR_LOOPBACK);
	if (added.ss_family == AF_INET6 &&
	    IN6_IS_ADDR_UNSPECIFIED(&six->sin6_addr))
		six->sin6_addr = in6addr_loopback;
	/* A hosts file may list an address twice. */
	for (size_t i = 0; i < found->count; i++)
		if (memcmp(&found->addresses[i], &added, sizeof(added)) == 0)
			return;
	if (found->count < RESOLVE_ADDRESSES_MAX)
		found->addresses[found->count++] = added;
}

/* Add the next address of a family, and return the rest of the list. */
static const struct addrinfo *
add_next(struct resolved *found, const struct addrinfo *list, int family)
{
	while (list != NULL && list->ai_family != family)
		list = list->ai_next;
	if (list == NULL)
		return NULL;
	add_address(found, list->ai_addr, list->ai_addrlen);
	return list->ai_next;
}

static int
order_addresses(struct resolved *found, const struct addrinfo *list)
{
	const struct addrinfo *four = list, *six = list;

	while (four != NULL || six != NULL) {
		four = add_next(found, four, AF_INET);
		six = add_next(found, six, AF_INET6);
	}
	return found->count > 0 ? 0 : UV_EAI_NODATA;
}

int
resolve_literal(struct resolved *found, const char *host, const char *port)
{
	struct sockaddr_storage address;

	found->count = 0;
	if (address_of_literal(&address, host, (uint16_t)atoi(port)) != 0)
		return UV_EAI_NONAME;
	add_address(found, &address, sizeof(address));
	return 0;
}

int
resolve_host(struct resolved *found, const char *host, const char *port)
{
	struct addrinfo *list;
	int error;

	if (resolve_literal(found, host, port) == 0)
		return 0;
	error = getaddrinfo(host, port, &hints, &list);
	if (error != 0)
		return translate_error(error);
	error = order_addresses(found, list);
	freeaddrinfo(list);
	return error;
}

static void
on_resolved(uv_getaddrinfo_t *lookup, int error, struct addrinfo *list)
{
	struct resolve_request *request = lookup->data;
	struct resolved found = { .count = 0 };

	if (error == 0)
		error = order_addresses(&found, list);
	uv_freeaddrinfo(list);
	if (request->done != NULL)
		request->done(request->context, error, &found);
	free(request);
}

/*
 * Unlike other work, libuv's own lookups get only half of the thread pool, so a
 * dead name server cannot hold up the writes of the replicated log.
 */
int
resolve_start(struct resolve_request **request, uv_loop_t *loop,
    const char *host, const char *port, resolve_done *done, void *context)
{
	struct resolve_request *made = malloc(sizeof(*made));
	int error;

	if (made == NULL)
		return -ENOMEM;
	*made = (struct resolve_request){ .lookup.data = made, .done = done,
		.context = context };
	error = uv_getaddrinfo(loop, &made->lookup, on_resolved, host, port,
	    &hints);
	if (error != 0) {
		free(made);
		return error;
	}
	*request = made;
	return 0;
}

void
resolve_cancel(struct resolve_request *request)
{
	request->done = NULL;
	(void)uv_cancel((uv_req_t *)&request->lookup);
}
