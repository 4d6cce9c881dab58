#include "lib/descriptor.h"

#include <errno.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

union descriptor_message {
	struct cmsghdr	header;
	char		bytes[CMSG_SPACE(sizeof(int))];
};

bool
descriptor_send(int socket, const void *bytes, size_t size, int file)
{
	union descriptor_message control = { .bytes = { 0 } };
	struct iovec part = { (void *)bytes, size };
	struct msghdr message = { .msg_iov = &part, .msg_iovlen = 1 };

	if (file >= 0) {
		message.msg_control = &control;
		message.msg_controllen = sizeof(control);
		control.header.cmsg_level = SOL_SOCKET;
		control.header.cmsg_type = SCM_RIGHTS;
		control.header.cmsg_len = CMSG_LEN(sizeof(file));
		memcpy(control.bytes + CMSG_LEN(0), &file, sizeof(file));
	}
	return sendmsg(socket, &message, MSG_NOSIGNAL) == (ssize_t)size;
}

int
descriptor_receive(int socket, void *bytes, size_t size, int *file)
{
	union descriptor_message control = { .bytes = { 0 } };
	struct iovec part = { bytes, size };
	struct msghdr message = { .msg_iov = &part, .msg_iovlen = 1,
		.msg_control = &control, .msg_controllen = sizeof(control) };
	ssize_t length = TEMP_FAILURE_RETRY(recvmsg(socket, &message,
	    MSG_WAITALL | MSG_CMSG_CLOEXEC));

	*file = -1;
	if (length > 0 && control.header.cmsg_type == SCM_RIGHTS &&
	    control.header.cmsg_len == CMSG_LEN(sizeof(*file)))
		memcpy(file, control.bytes + CMSG_LEN(0), sizeof(*file));
	if (length == (ssize_t)size)
		return 0;
	if (*file != -1)
		close(*file);
	*file = -1;
	return length < 0 ? -errno : -EPIPE;
}

bool
descriptor_peer_is(int socket, uid_t user)
{
	struct ucred peer;
	socklen_t length = sizeof(peer);

	return getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &peer,
	    &length) == 0 && peer.uid == user;
}
