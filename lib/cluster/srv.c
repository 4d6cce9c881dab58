/*
 * Look up the SRV records of a service (RFC 2782), for example:
 *
 *	_drover._tcp.example.org. SRV 10 0 8440 n1.example.org.
 */
#include <arpa/nameser.h>
#include <netdb.h>
#include <netinet/in.h>
#include <resolv.h>

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "cluster/srv.h"
#include "lib/str.h"
#include "net/address.h"

/* Size of the priority, weight and port, which precede the target name. */
#define HEAD_BYTES	6

/* Parse one record.  A target of "." means no service (RFC 2782). */
static bool
read_target(const ns_msg *message, const ns_rr *record,
    struct srv_target *target)
{
	const unsigned char *data = ns_rr_rdata(*record);

	if (ns_rr_type(*record) != ns_t_srv ||
	    ns_rr_rdlen(*record) <= HEAD_BYTES)
		return false;
	target->priority = ns_get16(data);
	target->weight = ns_get16(data + 2);
	str_setf(target->host.port, sizeof(target->host.port), "%u",
	    ns_get16(data + 4) & 0xffffU);
	return ns_name_uncompress(ns_msg_base(*message),
	    ns_msg_end(*message), data + HEAD_BYTES, target->host.name,
	    sizeof(target->host.name)) > 0 && target->host.name[0] != '\0' &&
	    strcmp(target->host.name, ".") != 0;
}

/* Order by priority, then by weight. */
static int
compare_targets(const struct srv_target *a, const struct srv_target *b)
{
	if (a->priority != b->priority)
		return a->priority < b->priority ? -1 : 1;
	return (a->weight < b->weight) - (a->weight > b->weight);
}

/* Insert a target in order.  A full list drops its least preferred target. */
static int
insert_target(struct srv_target targets[SRV_TARGETS_MAX], int count,
    const struct srv_target *target)
{
	int i;

	for (i = count; i > 0 && compare_targets(target, &targets[i - 1]) < 0;
	    i--)
		if (i < SRV_TARGETS_MAX)
			targets[i] = targets[i - 1];
	if (i < SRV_TARGETS_MAX)
		targets[i] = *target;
	return count < SRV_TARGETS_MAX ? count + 1 : count;
}

int
srv_read(const unsigned char *response, size_t length,
    struct srv_target targets[SRV_TARGETS_MAX])
{
	struct srv_target target;
	ns_msg message;
	ns_rr record;
	int i, count = 0;

	if (ns_initparse(response, (int)length, &message) != 0)
		return -EBADMSG;
	for (i = 0; i < ns_msg_count(message, ns_s_an); i++) {
		if (ns_parserr(&message, ns_s_an, i, &record) != 0)
			return -EBADMSG;
		if (read_target(&message, &record, &target))
			count = insert_target(targets, count, &target);
	}
	return count;
}

static int
send_query(struct __res_state *state, const char *name,
    struct srv_target targets[SRV_TARGETS_MAX], const char **why)
{
	unsigned char response[NS_MAXMSG];
	int length, count;

	length = res_nquery(state, name, ns_c_in, ns_t_srv, response,
	    sizeof(response));
	if (length < 0) {
		*why = hstrerror(state->res_h_errno);
		return state->res_h_errno == TRY_AGAIN ? -EAGAIN : -ENOENT;
	}
	/* The length exceeds the buffer size if the response was truncated. */
	count = srv_read(response, (size_t)length < sizeof(response) ?
	    (size_t)length : sizeof(response), targets);
	*why = count < 0 ? "invalid DNS response" : "no SRV records";
	return count == 0 ? -ENOENT : count;
}

int
srv_ask(const char *name, const struct sockaddr_in *server,
    struct srv_target targets[SRV_TARGETS_MAX], const char **why)
{
	struct __res_state state;
	int count;

	memset(&state, 0, sizeof(state));
	*why = "no name servers";
	if (res_ninit(&state) != 0)
		return -EIO;
	if (server != NULL) {
		state.nsaddr_list[0] = *server;
		state.nscount = 1;
	}
	count = send_query(&state, name, targets, why);
	res_nclose(&state);
	return count;
}
