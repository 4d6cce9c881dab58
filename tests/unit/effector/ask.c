/* Test that the effector's HTTP requests to servers have no privileges. */
#include <stdio.h>
#include <string.h>
#include <unistd.h>

#include "effector/builtin.h"
#include "http/http_curl.h"
#include "lib/file.h"
#include "lib/json_get.h"
#include "tests/unit/scratch.h"
#include "tests/unit/suite.h"

__typeof__(http_curl_perform) __wrap_http_curl_perform;

/* Respond with the user of the transfer, and what it reads of the CA file. */
const char *
__wrap_http_curl_perform(struct http_curl *request)
{
	char ca[16], text[64];

	/* Imitate a deadlock, which libcurl's own time limit cannot end. */
	if (request->timeout_ms == 1)
		(void)sleep(60);
	(void)file_read_text(request->ca != NULL ? request->ca : "/dev/null", 0,
	    ca, sizeof(ca));
	snprintf(text, sizeof(text), "{\"uid\": %u, \"ca\": \"%s\"}", getuid(),
	    ca);
	request->response.grows = true;
	buf_text(&request->response, text);
	request->status = 201;
	return NULL;
}

static void
transfer_has_no_privileges(void)
{
	struct config_backend_entry backend = *owner_make_backend("one",
	    "https://127.0.0.1:2");
	char scratch[SCRATCH_BYTES], ca[SCRATCH_BYTES + 8];
	json_t *response;

	if (geteuid() != 0) {
		suite_skip("giving up privileges needs root");
		return;
	}
	scratch_make(scratch, "effector-ask");
	snprintf(ca, sizeof(ca), "%s/ca.crt", scratch);
	CU_ASSERT_EQUAL(file_save(ca, 0600,
	    &(struct file_piece){ "closed", 6 }, 1), 0);
	backend.ca = ca;
	CU_ASSERT_EQUAL(ask(&backend, "/", NULL, 0, &response), 201);
	CU_ASSERT_NOT_EQUAL(json_get_integer(response, "uid"), 0);
	CU_ASSERT_STRING_EQUAL(json_get_text(response, "ca"), "closed");
	/* A benchmark must not count the start of the process. */
	CU_ASSERT(ask_get_overhead_ns() > 0);
	json_decref(response);
	scratch_remove(scratch);
}

static void
blocked_transfer_is_ended(void)
{
	const struct config config = { .router = {
		.listen = (char *)"127.0.0.1:2", .certificate = (char *)"" } };
	json_t *body = json_object(), *response;

	CU_ASSERT_EQUAL(ask_router(&config, "/", "A: b", body, 1, &response,
	    NULL), 0);
	json_decref(response);
	json_decref(body);
}

static const struct suite_test tests[] = {
	{ "a transfer has no privileges", transfer_has_no_privileges },
	{ "a blocked transfer is ended", blocked_transfer_is_ended },
};

SUITE_MAIN("ask", tests)
