#include <stdio.h>
#include <time.h>

#include <openssl/err.h>
#include <openssl/ssl.h>

#include "checkup/checkup.h"

#define EXPIRY_WARNING_S	((time_t)14 * 86400)
/*
 * ACME clients and drover renew a certificate when a third of its lifetime is
 * left, so a short-lived one needs no attention before that.
 */
#define OVERDUE_SHARE		0.3

static time_t
to_unix_time(const ASN1_TIME *when)
{
	struct tm fields = { 0 };

	return ASN1_TIME_to_tm(when, &fields) == 1 ? timegm(&fields) : 0;
}

struct certificate_diagnosis
checkup_certificate(const char *path, const char *key)
{
	struct certificate_diagnosis result = { .problem = NULL };
	time_t soon = time(NULL) + EXPIRY_WARNING_S;
	FILE *file = fopen(path, "re");
	X509 *x509;

	if (file == NULL)
		return result;
	x509 = PEM_read_X509(file, NULL, NULL, NULL);
	fclose(file);
	if (key != NULL)
		SSL_CTX_free(tls_context(path, key, result.detail));
	if (x509 == NULL || result.detail[0] != '\0')
		result.problem = "cannot be used";
	else if (X509_cmp_current_time(X509_get0_notBefore(x509)) > 0)
		result.problem = "is not valid yet";
	else if (X509_cmp_current_time(X509_get0_notAfter(x509)) < 0)
		result.expired = true;
	else if (X509_cmp_time(X509_get0_notAfter(x509), &soon) < 0)
		result.expires_soon = true;
	if (result.expired)
		result.problem = "has expired";
	if (result.expires_soon) {
		result.expires = to_unix_time(X509_get0_notAfter(x509));
		result.renewal_overdue = difftime(result.expires, time(NULL)) <
		    OVERDUE_SHARE * difftime(result.expires,
		    to_unix_time(X509_get0_notBefore(x509)));
	}
	X509_free(x509);
	ERR_clear_error();
	return result;
}
