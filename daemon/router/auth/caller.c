/*
 * Identifies the caller of a request.  A briefly held mutex protects the
 * grants.  Tokens are verified outside it, against a reference-counted
 * snapshot of the settings.
 */
#include "http/request.h"
#include "lib/str.h"
#include "lib/util.h"
#include "router/auth/caller.h"

#include <errno.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include <openssl/crypto.h>
#include <uv.h>

#include "lib/clock.h"
#include "process/grant.h"
#include "replica/alias_list.h"
#include "replica/name.h"
#include "router/auth/file_stamp.h"
#include "router/auth/origin.h"
#include "router/auth/quota.h"
#include "router/jwt/jwt.h"
#include "rules/digest.h"
#include "rules/key_rows.h"

/* Tolerated clock skew between a token's issuer and this machine. */
#define LEEWAY_S	30
#define KEY_NEEDED	"a key is needed"
#define KEY_PAGE	", see drover-keys(7)"

/*
 * The authentication settings.  They are immutable and are replaced as a
 * whole.
 */
struct auth_settings {
	atomic_uint		 references;
	unsigned int		 keys;		/* CONFIG_KEYS_... */
	struct jwt_keys		*tokens;	/* NULL if none are accepted */
	char			 issuer[256];
	char			 audience[256];
};

struct callers {
	uv_mutex_t		 mutex;
	struct grants		 grants;
	atomic_bool		 keys_loaded;	/* the key table has arrived */
	/* The continuations of long lists of models, sorted by key. */
	struct drover_key_models_row *parts;
	size_t			 part_count;
	struct auth_settings	*settings;
	struct origin_addresses	 local_addresses;
	char			 step_key[GRANT_KEY_BYTES];
	int			 watch;		/* reports address changes */
	/* Main thread only: the current key rows. */
	struct drover_key_row	*rows;
	size_t			 row_count;
	/* The key set file, for the one thread that reloads it. */
	char			 path[1024];
	uint64_t		 stamp;
	bool			 failed;	/* the last load failed */
};

struct credential {
	const char	*text;
	size_t		 length;	/* 0 if absent */
};

static void
release_settings(struct auth_settings *settings)
{
	if (settings == NULL || atomic_fetch_sub(&settings->references, 1) > 1)
		return;
	jwt_keys_free(settings->tokens);
	free(settings);
}

/*
 * Return a new reference to the current settings, and set *here if the address
 * belongs to this machine.
 */
static struct auth_settings *
acquire_settings(struct callers *callers, const struct sockaddr *address,
    bool *here)
{
	struct auth_settings *settings;

	uv_mutex_lock(&callers->mutex);
	settings = callers->settings;
	atomic_fetch_add(&settings->references, 1);
	*here = origin_is_here(&callers->local_addresses, address);
	uv_mutex_unlock(&callers->mutex);
	return settings;
}

static struct auth_settings *
new_settings(void)
{
	struct auth_settings *settings = calloc(1, sizeof(*settings));

	if (settings != NULL)
		atomic_store(&settings->references, 1);
	return settings;
}

/* Load the key set, if a path is configured.  Returns 0 or a negative errno. */
static int
load_tokens(struct callers *callers, struct auth_settings *settings,
    char why[256])
{
	char detail[JWT_DETAIL_BYTES];
	int error;

	callers->failed = false;
	if (callers->path[0] == '\0')
		return 0;
	callers->stamp = file_stamp(callers->path);
	error = jwt_keys_load(callers->path, &settings->tokens, detail);
	callers->failed = error != 0;
	if (error != 0)
		str_fmt(why, 256, "router.jwks: %s: %s",
		    CLIP(callers->path, 80), detail);
	return error;
}

static void
install_settings(struct callers *callers, struct auth_settings *settings)
{
	struct auth_settings *old;

	uv_mutex_lock(&callers->mutex);
	old = callers->settings;
	callers->settings = settings;
	uv_mutex_unlock(&callers->mutex);
	release_settings(old);
}

/* If the key set file is invalid, all tokens are rejected. */
int
callers_change(struct callers *callers, const struct config *config,
    char why[256])
{
	struct auth_settings *settings = new_settings();
	int error;

	if (settings == NULL) {
		str_clip(why, 256, strerror(ENOMEM));
		return -ENOMEM;
	}
	settings->keys = config->router.keys;
	str_set(settings->issuer, sizeof(settings->issuer),
	    config->router.issuer);
	str_set(settings->audience, sizeof(settings->audience),
	    config->router.audience);
	str_set(callers->path, sizeof(callers->path), config->router.jwks);
	error = load_tokens(callers, settings, why);
	install_settings(callers, settings);
	return error;
}

static bool
has_changed(const struct callers *callers)
{
	uint64_t stamp = file_stamp(callers->path);

	return stamp != FILE_STAMP_MISSING && stamp != callers->stamp;
}

/* Local addresses change as interfaces come and go. */
static void
refresh_addresses(struct callers *callers)
{
	struct origin_addresses here;

	origin_refresh(&here);
	uv_mutex_lock(&callers->mutex);
	callers->local_addresses = here;
	uv_mutex_unlock(&callers->mutex);
}

int
callers_poll(struct callers *callers, char why[256])
{
	const struct auth_settings *old = callers->settings;
	struct auth_settings *settings;
	bool changed = has_changed(callers);
	int error;

	/* An empty list means that the last query failed. */
	if (origin_has_changed(callers->watch) ||
	    callers->local_addresses.count == 0)
		refresh_addresses(callers);
	/* A failure may be transient.  It is retried, but reported once. */
	if (!changed && !callers->failed)
		return 0;
	settings = new_settings();
	if (settings == NULL)
		return 0;
	settings->keys = old->keys;
	memcpy(settings->issuer, old->issuer, sizeof(settings->issuer));
	memcpy(settings->audience, old->audience, sizeof(settings->audience));
	error = load_tokens(callers, settings, why);
	if (error == 0)
		install_settings(callers, settings);
	else
		release_settings(settings);
	return changed ? error : 0;
}

int
callers_make(struct callers **made, const struct config *config, char why[256])
{
	struct callers *callers = calloc(1, sizeof(*callers));

	why[0] = '\0';
	*made = NULL;
	if (callers == NULL || uv_mutex_init(&callers->mutex) != 0) {
		free(callers);
		return -ENOMEM;
	}
	callers->watch = origin_watch();
	if (callers_change(callers, config, why) == -ENOMEM) {
		callers_free(callers);
		return -ENOMEM;
	}
	refresh_addresses(callers);
	*made = callers;
	return 0;
}

void
callers_admit_steps(struct callers *callers, const char *runtime_directory)
{
	grant_step_key(runtime_directory, true, callers->step_key);
}

void
callers_free(struct callers *callers)
{
	if (callers == NULL)
		return;
	quota_free(&callers->grants);
	release_settings(callers->settings);
	free(callers->rows);
	free(callers->parts);
	if (callers->watch != -1)
		close(callers->watch);
	uv_mutex_destroy(&callers->mutex);
	free(callers);
}

/* The table rarely changes, so compare it first without taking the mutex. */
int
callers_load(struct callers *callers, const struct drover_key_row *rows,
    size_t count, int64_t now_ms)
{
	size_t bytes = count * sizeof(rows[0]);
	struct drover_key_row *copy;
	int error;

	if (callers->rows != NULL && callers->row_count == count &&
	    (count == 0 || memcmp(callers->rows, rows, bytes) == 0))
		return 0;
	copy = malloc(bytes + 1);
	if (copy == NULL)
		return -ENOMEM;
	if (count > 0)
		memcpy(copy, rows, bytes);
	uv_mutex_lock(&callers->mutex);
	error = quota_load_keys(&callers->grants, copy, count, now_ms);
	if (error == 0)
		callers->keys_loaded = true;
	uv_mutex_unlock(&callers->mutex);
	if (error != 0) {
		free(copy);
		return error;
	}
	free(callers->rows);
	callers->rows = copy;
	callers->row_count = count;
	return 0;
}

static int
compare_parts(const void *left, const void *right)
{
	const struct drover_key_models_row *a = left, *b = right;

	return strncmp(a->key, b->key, sizeof(a->key));
}

int
callers_load_models(struct callers *callers,
    const struct drover_key_models_row *parts, size_t count)
{
	size_t bytes = count * sizeof(parts[0]);
	struct drover_key_models_row *copy = NULL, *old = callers->parts;

	if (count > 0) {
		copy = malloc(bytes);
		if (copy == NULL)
			return -ENOMEM;
		memcpy(copy, parts, bytes);
		qsort(copy, count, sizeof(*copy), compare_parts);
	}
	uv_mutex_lock(&callers->mutex);
	callers->parts = copy;
	callers->part_count = count;
	uv_mutex_unlock(&callers->mutex);
	free(old);
	return 0;
}

static const char *
claim_header(const struct caller_claim *claim, const char *name)
{
	return header_value(claim->headers, claim->header_count, name);
}

/* Read the credential from "Authorization: Bearer" or X-Api-Key. */
static struct credential
find_credential(const struct caller_claim *claim)
{
	static const char scheme[] = "Bearer ";
	const char *text = claim_header(claim, "authorization");

	if (text[0] != '\0' && strncasecmp(text, scheme, strlen(scheme)) == 0)
		text += strlen(scheme);
	else
		text = claim_header(claim, "x-api-key");
	text += strspn(text, " ");
	return (struct credential){ text, strcspn(text, " ") };
}

/*
 * Return NULL if a request from a local address really is local, or else the
 * reason why it needs a key.  A local reverse proxy forwards requests from
 * other machines, and normally adds a header that says so.  If it does not,
 * router.keys must be "always".
 */
static const char *
why_not_direct(const struct caller_claim *claim)
{
	static const struct {
		const char	*name, *why;
		size_t		 length;
	} signs[] = {
#define SIGN(name, Name)						\
	{ name, KEY_NEEDED ": " Name " shows that a proxy sent this" \
	    KEY_PAGE, sizeof(name) - 1 },
#include "router/auth/proxies.def"
#undef SIGN
	};
	uint64_t lengths = 0;	/* a bit for the length of each name */
	size_t i;

	for (i = 0; i < claim->header_count; i++)
		lengths |= UINT64_C(1) << strlen(claim->headers[i].name) % 64;
#pragma GCC unroll 16
	for (i = 0; i < ARRAY_SIZE(signs); i++)
		if ((lengths >> signs[i].length & 1) != 0 &&
		    claim_header(claim, signs[i].name)[0] != '\0')
			return signs[i].why;
	return origin_host_is_own(claim_header(claim, "host"),
	    ORIGIN_HOSTS) ? NULL :
	    KEY_NEEDED ": Host is neither localhost nor a name of this "
	    "machine" KEY_PAGE;
}

/* Admit a caller under its key's limits. The mutex must be held. */
static int
admit_grant(struct callers *callers, const struct caller_claim *claim,
    struct grant *grant, int64_t now_ms, struct grant_refusal *refusal)
{
	struct caller *caller = claim->caller;

	if (caller->counted ?
	    !grant_hold(grant, claim->arrived_ns, refusal) :
	    !grant_admit(&callers->grants, grant, &caller->use, now_ms,
	    claim->arrived_ns, refusal) && !caller->use.waits)
		return refusal->status;
	caller->key = grant;
	caller->manages = grant->row.manage != 0;
	caller->hosted = grant->row.hosted != 0;
	caller->restricted = grant->row.models[0] != '\0';
	caller->tenant |= grant_has_limits(grant) ||
	    grant->row.day_limit > 0 || grant->row.month_limit > 0;
	caller->class = grant->row.class < SCHEDULE_CLASSES ?
	    (enum schedule_class)grant->row.class : SCHEDULE_NORMAL;
	return 0;
}

static const struct grant_refusal keys_not_loaded = { 503,
    "this node has not received the cluster's keys yet" KEY_PAGE, 1 };

static int
admit_key(struct callers *callers, const struct caller_claim *claim,
    const struct credential *credential, int64_t now_ms,
    struct grant_refusal *refusal)
{
	unsigned char found[DIGEST_BYTES];
	struct grant *grant;

	*refusal = (struct grant_refusal){ 401, "the key is not valid", 0 };
	if (digest(credential->text, credential->length, found) != 0)
		return refusal->status;
	uv_mutex_lock(&callers->mutex);
	grant = quota_of_secret(&callers->grants, found);
	if (!callers->keys_loaded)
		*refusal = keys_not_loaded;
	else if (grant != NULL &&
	    !grant_is_replaced(grant, found, claim->arrived_ns)) {
		str_set(claim->caller->name, CALLER_NAME_BYTES,
		    grant->row.name);
		refusal->status = admit_grant(callers, claim, grant, now_ms,
		    refusal);
	}
	uv_mutex_unlock(&callers->mutex);
	return refusal->status;
}

/*
 * A subject gets the limits of the key that is named after it, if one exists.
 * A key that has a secret is excluded, so that a token issuer cannot
 * impersonate its owner.
 */
static int
admit_subject(struct callers *callers, const struct caller_claim *claim,
    const char *subject, int64_t now_ms, struct grant_refusal *refusal)
{
	char name[KEY_NAME_BYTES];
	struct grant *grant;

	if (key_name_is_derived(subject)) {
		*refusal = (struct grant_refusal){ 401,
			"the token's subject has a reserved form" KEY_PAGE, 0 };
		return refusal->status;
	}
	if (key_name_of_subject(claim->caller->name, subject) != 0 ||
	    key_name_for_limits(name, claim->caller->name) != 0) {
		*refusal = (struct grant_refusal){ 503, "out of memory", 1 };
		return refusal->status;
	}
	claim->caller->tenant = true;
	*refusal = (struct grant_refusal){ 0, "", 0 };
	uv_mutex_lock(&callers->mutex);
	grant = quota_of_name(&callers->grants, name);
	if (!callers->keys_loaded)
		*refusal = keys_not_loaded;
	else if (grant != NULL && grant->row.digest[0] != '\0')
		*refusal = (struct grant_refusal){ 401,
			"the token's subject is the name of a key that has a "
			    "secret", 0 };
	else if (grant != NULL)
		refusal->status = admit_grant(callers, claim, grant, now_ms,
		    refusal);
	uv_mutex_unlock(&callers->mutex);
	return refusal->status;
}

static int
admit_token(struct callers *callers, const struct auth_settings *settings,
    const struct caller_claim *claim, const struct credential *credential,
    int64_t now_ms, struct grant_refusal *refusal)
{
	const struct jwt_wanted wanted = { .issuer = settings->issuer,
		.audience = settings->audience,
		.now_s = claim->arrived_ns / NS_PER_S,
		.leeway_s = LEEWAY_S };
	struct jwt_claims claims;
	int error = jwt_check(settings->tokens, credential->text,
	    credential->length, &wanted, &claims);

	if (error == 0 && claims.subject[0] != '\0')
		return admit_subject(callers, claim, claims.subject,
		    now_ms, refusal);
	*refusal = (struct grant_refusal){ 401, error == -EKEYEXPIRED ?
		"the token has expired" : error == -EACCES ?
		"the token has the wrong issuer or audience, or is not valid "
		    "yet" : error == 0 ?
		"the token has no subject" : "the token is not valid", 0 };
	return refusal->status;
}

static bool
is_token(const struct credential *credential)
{
	const char *first = memchr(credential->text, '.', credential->length);

	return first != NULL && memchr(first + 1, '.', credential->length -
	    (size_t)(first + 1 - credential->text)) != NULL;
}

/*
 * Admit or reject a caller without a valid key. A local caller may manage this
 * node's models, as Ollama would allow, but not those of other nodes.
 */
static struct grant_refusal
admit_anonymous(unsigned int keys, const struct caller_claim *claim, bool here,
    bool tried)
{
	const char *why = claim->caller->counted ? KEY_NEEDED ": the request "
	    "came through a node that is not a Raft member" KEY_PAGE :
	    here ? why_not_direct(claim) : KEY_NEEDED KEY_PAGE;

	here = why == NULL;
	claim->caller->manages = claim->caller->local = here;
	if (keys == CONFIG_KEYS_NEVER || (keys == CONFIG_KEYS_AUTO && here))
		return (struct grant_refusal){ 0, "", 0 };
	return (struct grant_refusal){ 401, tried ? "the key is not valid" :
		here ? KEY_NEEDED KEY_PAGE : why, 0 };
}

/* Check the limits again for a caller that waits for its key's owner. */
static int
admit_waiting(struct callers *callers, const struct caller_claim *claim,
    int64_t now_ms, char why[128], unsigned int *retry_after_s)
{
	struct grant_refusal refusal = { 0, "", 0 };
	struct grant *grant = claim->caller->key;

	claim->caller->key = NULL;
	uv_mutex_lock(&callers->mutex);
	refusal.status = admit_grant(callers, claim, grant, now_ms, &refusal);
	uv_mutex_unlock(&callers->mutex);
	*retry_after_s = refusal.retry_after_s;
	str_clip(why, 128, refusal.why);
	return refusal.status;
}

/*
 * Clients written for hosted APIs insist on sending a key.  Where no key is
 * required, any value is accepted, but a drover key is still checked and
 * limited.
 */
int
callers_admit(struct callers *callers, const struct caller_claim *claim,
    int64_t now_ms, char why[128], unsigned int *retry_after_s)
{
	const struct credential credential = find_credential(claim);
	struct caller *caller = claim->caller;
	struct grant_refusal refusal = { 0, "", 0 };
	struct auth_settings *settings;
	bool here;

	*retry_after_s = 0;
	if (caller->peer && !caller->counted)
		return 0;
	if (caller->use.waits)
		return admit_waiting(callers, claim, now_ms, why,
		    retry_after_s);
	caller->class = SCHEDULE_NORMAL;
	caller->key = NULL;
	caller->manages = caller->local = caller->hosted = false;
	caller->restricted = caller->tenant = false;
	origin_text(caller->address, caller->name, sizeof(caller->name));
	settings = acquire_settings(callers, caller->address, &here);
	if (credential.length > sizeof(CALLER_KEY_PREFIX) - 1 &&
	    memcmp(credential.text, CALLER_KEY_PREFIX,
	    sizeof(CALLER_KEY_PREFIX) - 1) == 0)
		(void)admit_key(callers, claim, &credential, now_ms, &refusal);
	else if (settings->tokens != NULL && is_token(&credential))
		(void)admit_token(callers, settings, claim, &credential,
		    now_ms, &refusal);
	else
		refusal = admit_anonymous(credential.length ==
		    GRANT_KEY_BYTES - 1 && CRYPTO_memcmp(credential.text,
		    callers->step_key, credential.length) == 0 ?
		    CONFIG_KEYS_AUTO : settings->keys, claim, here,
		    credential.length > 0);
	release_settings(settings);
	*retry_after_s = refusal.retry_after_s;
	if (refusal.status != 0)
		str_clip(why, 128, refusal.why);
	return refusal.status;
}

bool
callers_await_keys(struct callers *callers, const struct caller_claim *claim)
{
	struct credential credential;
	bool waits;

	if (callers->keys_loaded)
		return false;
	credential = find_credential(claim);
	uv_mutex_lock(&callers->mutex);
	waits = str_has_prefix(credential.text, CALLER_KEY_PREFIX) ||
	    (callers->settings->tokens != NULL && is_token(&credential));
	uv_mutex_unlock(&callers->mutex);
	return waits;
}

bool
callers_is_local(struct callers *callers, const struct sockaddr *address)
{
	bool here;

	uv_mutex_lock(&callers->mutex);
	here = origin_is_here(&callers->local_addresses, address);
	uv_mutex_unlock(&callers->mutex);
	return here;
}

/* Join a key's models into one list.  The mutex must be held. */
static void
copy_models(const struct callers *callers, const struct drover_key_row *key,
    char list[KEY_LIST_BYTES + 2])
{
	const struct drover_key_models_row *part;
	size_t first = 0, last = callers->part_count, middle, length;
	size_t used = strnlen(key->models, sizeof(key->models));

	memcpy(list, key->models, used);
	while (first < last) {
		middle = first + (last - first) / 2;
		if (strncmp(callers->parts[middle].key, key->name,
		    sizeof(key->name)) < 0)
			first = middle + 1;
		else
			last = middle;
	}
	/* An empty first part means that the key is not restricted. */
	for (; used > 0 && first < callers->part_count; first++) {
		part = &callers->parts[first];
		length = strnlen(part->models, sizeof(part->models));
		if (strncmp(part->key, key->name, sizeof(key->name)) != 0 ||
		    used + length > KEY_LIST_BYTES)
			break;
		list[used++] = ' ';
		memcpy(list + used, part->models, length);
		used += length;
	}
	list[used] = '\0';
}

bool
callers_allow(struct callers *callers, const struct caller *caller,
    const char *model)
{
	const struct grant *grant = caller->key;
	char models[KEY_LIST_BYTES + 2], *at = models, *pattern;
	bool allowed;

	if (!caller->hosted && alias_hosted_part(model) != NULL)
		return false;
	if (grant == NULL)
		return true;
	uv_mutex_lock(&callers->mutex);
	copy_models(callers, &grant->row, models);
	uv_mutex_unlock(&callers->mutex);
	allowed = models[strspn(models, " ")] == '\0';
	while (!allowed && (pattern = strsep(&at, KEY_SEPARATORS)) != NULL)
		allowed = pattern[0] != '\0' && name_matches(pattern, model);
	return allowed;
}

unsigned int
callers_check_budgets(struct callers *callers, const struct caller *caller,
    int64_t now_ns, char why[128])
{
	unsigned int seconds;

	if (caller->key == NULL)
		return 0;
	uv_mutex_lock(&callers->mutex);
	seconds = grant_check_budgets(caller->key, now_ns, why);
	uv_mutex_unlock(&callers->mutex);
	return seconds;
}

bool
callers_release(struct callers *callers, struct caller *caller,
    unsigned int tokens, int64_t now_ms)
{
	struct grant *grant = caller->key;
	bool urgent;

	if (grant == NULL)
		return false;
	uv_mutex_lock(&callers->mutex);
	/* A revoked grant may be freed by its release. */
	urgent = caller->use.leased && !grant->revoked;
	grant_charge(grant, tokens, clock_ns(CLOCK_REALTIME));
	grant_release(grant, &caller->use, tokens, now_ms);
	urgent = urgent && grant->lease.urgent;
	uv_mutex_unlock(&callers->mutex);
	caller->key = NULL;
	return urgent;
}

bool
callers_usage(struct callers *callers, size_t index,
    struct drover_usage_row *row)
{
	bool found;

	uv_mutex_lock(&callers->mutex);
	found = index < callers->grants.used_count;
	if (found)
		*row = callers->grants.used[index]->usage;
	uv_mutex_unlock(&callers->mutex);
	return found;
}

void
callers_set_nodes(struct callers *callers, const struct drover_node_row *nodes,
    size_t count)
{
	struct key_owners owners;

	key_owner_list(&owners, nodes, count);
	callers_lock(callers)->owners = owners;
	callers_unlock(callers);
}

struct grants *
callers_lock(struct callers *callers)
{
	uv_mutex_lock(&callers->mutex);
	return &callers->grants;
}

void
callers_unlock(struct callers *callers)
{
	uv_mutex_unlock(&callers->mutex);
}
