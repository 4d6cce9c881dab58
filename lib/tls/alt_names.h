/*
 * Collect this machine's names and addresses, as a space-separated list, for
 * its self-signed certificate.  DNS is not queried, because that can be slow.
 */
#ifndef DROVER_TLS_ALT_NAMES_H
#define DROVER_TLS_ALT_NAMES_H

#define NAMES_BYTES	1024
#define NAMES_HOSTS	"/etc/hosts"
#define NAMES_RESOLVER	"/etc/resolv.conf"

/* Append a name, unless it is a duplicate, is invalid or does not fit. */
void	names_add(char names[NAMES_BYTES], const char *name);
/*
 * Append the host part of HOST, HOST:PORT, ADDRESS, ADDRESS:PORT or
 * [ADDRESS]:PORT, unless it is a wildcard address.
 */
void	names_add_place(char names[NAMES_BYTES], const char *place);
/*
 * Append the short and fully qualified host names.  The domain comes from the
 * hosts file, or else from the first domain in the resolver file.
 */
void	names_add_host(char names[NAMES_BYTES], const char *host,
	    const char *hosts, const char *resolver);
/* Append the interface addresses that other machines can use. */
void	names_add_addresses(char names[NAMES_BYTES]);

#endif
