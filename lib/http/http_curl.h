/*
 * HTTP requests through libcurl, for programs that may block or that need
 * proxies.  A program that is not linked with libcurl loads it on first use,
 * because it pulls in about thirty libraries.  Redirects are never followed.
 */
#ifndef DROVER_HTTP_HTTP_CURL_H
#define DROVER_HTTP_HTTP_CURL_H

#include <stdbool.h>

#include <curl/curl.h>

#include "http/http_buffer.h"

/* Zero it, and set the first group of members. */
struct http_curl {
	const char		*url;
	const char		*socket;	/* UNIX socket; NULL for TCP */
	const char		*method;	/* NULL for GET or POST */
	const char		*body;		/* not copied; may be NULL */
	size_t			 body_bytes;	/* 0 if body is a string */
	long			 timeout_ms;	/* 0 for none */
	const char		*ca;		/* file name, "" or NULL */
	enum {
		HTTP_CURL_TRUST_CA,
		HTTP_CURL_TRUST_SYSTEM_TOO,
		HTTP_CURL_TRUST_ANY
	}			 trust;
	bool			 proxy;		/* obey the proxy variables */
	size_t			 limit;		/* maximum response size */
	/* Truncate a longer response instead of failing. */
	bool			 truncate;
	CURL			*handle;	/* NULL for a temporary one */
	FILE			*head;		/* gets the headers, or NULL */

	struct curl_slist	*headers;
	bool			 no_memory;	/* a header was lost */
	long			 status;	/* 0 if there was no response */
	struct buf		 response;
};

/* Make libcurl available.  Returns NULL, or the reason why it is not. */
const char *http_curl_load(void);
/* Add a header line, without its line end.  Copies are wiped when freed. */
void	http_curl_header(struct http_curl *request, const char *format, ...)
	    __attribute__((format(printf, 2, 3)));
/* Apply the request to a handle, once http_curl_load() has succeeded. */
void	http_curl_prepare(struct http_curl *request, CURL *handle);
/* Send the request and wait.  Returns NULL, or why there was no response. */
const char *http_curl_perform(struct http_curl *request);
/* Free the headers and the response, but not the handle. */
void	http_curl_free(struct http_curl *request);

#endif
