/*
 * Debian's OpenSSL looks for the trusted certificates in /usr/lib/ssl, which
 * other distributions lack.  The bundled libcrypto calls this function instead
 * of X509_get_default_cert_file().
 */
#include <stddef.h>
#include <unistd.h>

const char *
__wrap_X509_get_default_cert_file(void)
{
	static const char *const files[] = {
		"/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", /* RHEL */
		"/var/lib/ca-certificates/ca-bundle.pem",	     /* SUSE */
	};

	for (size_t i = 0; i < sizeof(files) / sizeof(files[0]); i++)
		if (access(files[i], R_OK) == 0)
			return files[i];
	return "/etc/ssl/certs/ca-certificates.crt";
}
