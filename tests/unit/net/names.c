#include "names.h"

#include <netinet/in.h>

#include <dlfcn.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>

const char *names_addresses[8];

/* Unlike the linker's --wrap, this also replaces the call in libuv. */
int
getaddrinfo(const char *host, const char *port, const struct addrinfo *hints,
    struct addrinfo **list)
{
	__typeof__(getaddrinfo) *real = dlsym(RTLD_NEXT, "getaddrinfo");
	struct addrinfo numeric = *hints;

	(void)host;
	if (names_addresses[0] == NULL)
		return EAI_NONAME;
	numeric.ai_flags |= AI_NUMERICHOST;
	for (size_t i = 0; names_addresses[i] != NULL; i++) {
		if (real(names_addresses[i], port, &numeric, list) != 0)
			abort();
		list = &(*list)->ai_next;
	}
	return 0;
}

int
names_bind(char port[6])
{
	struct sockaddr_in address = { .sin_family = AF_INET,
		.sin_addr.s_addr = htonl(INADDR_LOOPBACK) };
	int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	socklen_t length = sizeof(address);

	if (bind(fd, (struct sockaddr *)&address, length) != 0 ||
	    getsockname(fd, (struct sockaddr *)&address, &length) != 0)
		abort();
	snprintf(port, 6, "%u", ntohs(address.sin_port));
	return fd;
}
