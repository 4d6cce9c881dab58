#include <limits.h>
#include <stdio.h>

#include <openssl/ssl.h>

#include "config/config.h"
#include "lib/str.h"
#include "process/log.h"
#include "router/auth/file_stamp.h"
#include "router/auth/tls_contexts.h"
#include "tls/context.h"

/* An impossible fingerprint, which forces a reload. */
#define FORCE_RELOAD	UINT64_MAX

static uint64_t
mix(uint64_t hash, uint64_t more)
{
	return (hash ^ more) * UINT64_C(0x100000001b3) + 1;
}

/* Return a fingerprint of a pair of files, which are renewed one by one. */
static uint64_t
fingerprint_files(const char *one, const char *other)
{
	uint64_t first = file_stamp(one), second = file_stamp(other);

	if (first == FILE_STAMP_MISSING || second == FILE_STAMP_MISSING)
		return FILE_STAMP_MISSING;
	return mix(mix(0, first), second);
}

/* Return a combined fingerprint of all client-facing certificates. */
static uint64_t
fingerprint_certificates(const struct config *config)
{
	uint64_t hash = fingerprint_files(config->router.certificate,
	    config->router.key);
	size_t i;

	for (i = 0; i < config->certificate_count; i++)
		hash = mix(hash,
		    fingerprint_files(config->certificates[i].certificate,
		    config->certificates[i].key));
	return hash;
}

static void
install_context(struct router_contexts *contexts, SSL_CTX *_Atomic *place,
    SSL_CTX *context)
{
	SSL_CTX *old;

	uv_mutex_lock(&contexts->mutex);
	old = *place;
	*place = context;
	uv_mutex_unlock(&contexts->mutex);
	SSL_CTX_free(old);
}

SSL_CTX *
contexts_acquire(struct router_contexts *contexts,
    SSL_CTX *_Atomic const *context)
{
	SSL_CTX *taken;

	/* Avoid the mutex if TLS is not in use. */
	if (*context == NULL)
		return NULL;
	uv_mutex_lock(&contexts->mutex);
	taken = *context;
	if (taken != NULL)
		SSL_CTX_up_ref(taken);
	uv_mutex_unlock(&contexts->mutex);
	return taken;
}

static SSL_CTX *
make_one(const struct config *config, const char *certificate,
    const char *key, char detail[TLS_DETAIL_BYTES])
{
	SSL_CTX *context = tls_context(certificate, key, detail);

	if (context != NULL && config->router.http2)
		tls_context_offer_http2(context);
	if (context == NULL || config->router.tls_version == CONFIG_TLS_1_3 ||
	    tls_context_allow_1_2(context))
		return context;
	str_fmt(detail, TLS_DETAIL_BYTES,
	    "router.tls_version: no ciphers are available for TLS 1.2");
	SSL_CTX_free(context);
	return NULL;
}

static SSL_CTX *
make_for_clients(const struct config *config, char detail[TLS_DETAIL_BYTES])
{
	SSL_CTX *context = make_one(config, config->router.certificate,
	    config->router.key, detail), *other;
	size_t i;

	for (i = 0; context != NULL && i < config->certificate_count; i++) {
		other = make_one(config, config->certificates[i].certificate,
		    config->certificates[i].key, detail);
		if (other != NULL && tls_context_add(context, other))
			continue;
		SSL_CTX_free(context);
		return NULL;
	}
	return context;
}

/*
 * If a certificate cannot be loaded, log the error once, keep the previous
 * context and try again at each poll.
 */
static void
reload_client_context(struct router_contexts *contexts,
    const struct config *config)
{
	char detail[TLS_DETAIL_BYTES];
	SSL_CTX *context;
	uint64_t now;

	if (config->router.certificate[0] == '\0') {
		if (contexts->clients != NULL)
			install_context(contexts, &contexts->clients, NULL);
		contexts->clients_fingerprint = FORCE_RELOAD;
		return;
	}
	now = fingerprint_certificates(config);
	if (now == contexts->clients_fingerprint && !contexts->clients_failed)
		return;
	context = make_for_clients(config, detail);
	if (context != NULL)
		install_context(contexts, &contexts->clients, context);
	else if (now != contexts->clients_fingerprint)
		log_warnx("%s", detail);
	contexts->clients_fingerprint = now;
	contexts->clients_failed = context == NULL;
}

static void
reload_peer_context(struct router_contexts *contexts)
{
	char directory[PATH_MAX], node[PATH_MAX], authority[PATH_MAX];
	char detail[TLS_DETAIL_BYTES];
	SSL_CTX *context;
	uint64_t now;

	str_setf(directory, sizeof(directory), "%s/cluster",
	    contexts->state_directory);
	str_setf(node, sizeof(node), "%s/router.pem", directory);
	if (file_stamp(node) == FILE_STAMP_MISSING)
		str_setf(node, sizeof(node), "%s/node.pem", directory);
	str_setf(authority, sizeof(authority), "%s/ca.crt", directory);
	now = fingerprint_files(node, authority);
	if (now == FILE_STAMP_MISSING ||
	    (now == contexts->peers_fingerprint && !contexts->peers_failed))
		return;
	context = tls_router_context(directory, detail);
	if (context == NULL && now != contexts->peers_fingerprint)
		log_warnx("%s", detail);
	contexts->peers_fingerprint = now;
	contexts->peers_failed = context == NULL;
	if (context == NULL)
		return;
	(void)tls_context_know(context, &contexts->known);
	install_context(contexts, &contexts->peers, context);
}

void
tls_contexts_poll(struct router_contexts *contexts, const struct config *config)
{
	reload_client_context(contexts, config);
	reload_peer_context(contexts);
}

void
contexts_change(struct router_contexts *contexts, const struct config *config)
{
	contexts->clients_fingerprint = FORCE_RELOAD;
	tls_contexts_poll(contexts, config);
}

void
contexts_init(struct router_contexts *contexts, const struct config *config,
    const char *state_directory, struct tls_known known)
{
	uv_mutex_init(&contexts->mutex);
	contexts->state_directory = state_directory;
	contexts->known = known;
	contexts_change(contexts, config);
}
