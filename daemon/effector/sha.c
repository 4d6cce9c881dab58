/*
 * Loads libcrypto's SHA-256 on demand.  Linking the library would cost the
 * resident effector 400 KiB of relocations.  Only drover-effector links this
 * file, in place of libcrypto.
 */
#include <dlfcn.h>
#include <stdbool.h>

#define OPENSSL_SUPPRESS_DEPRECATED
#include <openssl/sha.h>

#include "process/log.h"

#define TEXT(number)		#number
#define LIBRARY(version)	"libcrypto.so." TEXT(version)
/* Libraries that are loaded later must not bind to these wrappers. */
#define OURS			__attribute__((visibility("hidden")))

static struct {
	__typeof__(SHA256_Init)		*init;
	__typeof__(SHA256_Update)	*update;
	__typeof__(SHA256_Final)	*final;
} libcrypto;

static bool
load(void)
{
	void *handle;

	if (libcrypto.final != NULL)
		return true;
	handle = dlopen(LIBRARY(OPENSSL_SHLIB_VERSION), RTLD_NOW | RTLD_LOCAL);
	if (handle != NULL &&
	    (*(void **)&libcrypto.init = dlsym(handle, "SHA256_Init")) &&
	    (*(void **)&libcrypto.update = dlsym(handle, "SHA256_Update")) &&
	    (*(void **)&libcrypto.final = dlsym(handle, "SHA256_Final")))
		return true;
	log_warnx("cannot load libcrypto to verify files: %s", dlerror());
	return false;
}

OURS int
SHA256_Init(SHA256_CTX *context)
{
	return load() ? libcrypto.init(context) : 0;
}

OURS int
SHA256_Update(SHA256_CTX *context, const void *bytes, size_t length)
{
	return libcrypto.update(context, bytes, length);
}

OURS int
SHA256_Final(unsigned char *sum, SHA256_CTX *context)
{
	return libcrypto.final(sum, context);
}
