/*
 * Test reading the model from a multipart form, and rejecting ambiguous forms.
 */
#include <string.h>

#include "../suite.h"
#include "protocol/request_fields.h"

#define TYPE	"multipart/form-data; boundary=xyz"
#define MODEL(value)							\
	"--xyz\r\nContent-Disposition: form-data; name=\"model\"\r\n\r\n" \
	value "\r\n"
#define SPEECH								\
	"--xyz\r\ncontent-disposition: form-data; name=\"file\"; "	\
	"filename=\"model\"\r\nContent-Type: audio/wav\r\n\r\n"		\
	"RIFF\r\n\r\n--xy\r\n"
#define END	"--xyz--\r\n"

static int
read_form(struct request_fields *fields, const char *type, const char *body)
{
	const char *why = NULL;
	int status = multipart_read(fields, type, body, strlen(body), &why);

	CU_ASSERT_PTR_NOT_NULL(why);
	return status;
}

static int
refusal(const char *body)
{
	struct request_fields fields;

	return read_form(&fields, TYPE, body);
}

static void
multipart_form_recognized(void)
{
	CU_ASSERT_TRUE(multipart_is_form(TYPE));
	CU_ASSERT_TRUE(
	    multipart_is_form("Multipart/Form-Data; boundary=\"a\""));
	CU_ASSERT_FALSE(multipart_is_form("application/json"));
	CU_ASSERT_FALSE(multipart_is_form(""));
}

static void
reads_the_model(void)
{
	struct request_fields fields;

	CU_ASSERT_EQUAL(read_form(&fields, TYPE, SPEECH MODEL("whisper:tiny")
	    "--xyz\r\nContent-Disposition: form-data; name=stream\r\n\r\n"
	    "true\r\n" END), 0);
	CU_ASSERT_STRING_EQUAL(fields.model, "whisper:tiny");
	CU_ASSERT_TRUE(fields.streams);
	CU_ASSERT_EQUAL(read_form(&fields, TYPE, "--xyz\r\n"
	    "Content-Type: text/plain; charset=utf-8\r\n"
	    "Content-Disposition: form-data; name=model\r\n\r\nb\r\n--xyz\r\n"
	    "Content-Disposition: form-data; name=file; filename=a.wav; "
	    "filename*=utf-8''a.wav\r\n\r\nRIFF\r\n" END), 0);
	CU_ASSERT_STRING_EQUAL(fields.model, "b");
	CU_ASSERT_EQUAL(read_form(&fields,
	    "multipart/form-data;boundary=\"xyz\"", MODEL("a") "--xyz--"), 0);
	CU_ASSERT_STRING_EQUAL(fields.model, "a");
	CU_ASSERT_FALSE(fields.has_stream);
}

/* The request may be meant for the only model that exists. */
static void
form_without_model_accepted(void)
{
	struct request_fields fields;

	CU_ASSERT_EQUAL(read_form(&fields, TYPE, SPEECH END), 0);
	CU_ASSERT_STRING_EQUAL(fields.model, "");
	CU_ASSERT_EQUAL(read_form(&fields, TYPE, MODEL("") END), 0);
	CU_ASSERT_STRING_EQUAL(fields.model, "");
}

static void
invalid_model_field_rejected(void)
{
	CU_ASSERT_EQUAL(refusal(MODEL("a\nb") END), 400);
	CU_ASSERT_EQUAL(refusal(MODEL("0123456789012345678901234567890123456789"
	    "0123456789012345678901234567890123456789012345678901234567890"
	    "0123456789012345678901234567890123456789012345678901234567890"
	    "0123456789012345678901234567890123456789012345678901234567890"
	    "0123456789012345678901234567890123456789012345678901234567890")
	    END), 404);
}

/* Otherwise the key could be checked for one model and another be served. */
static void
ambiguous_form_rejected(void)
{
	static const char *const bodies[] = {
		"",
		"nonsense",
		"before\r\n" MODEL("a") END,
		MODEL("a"),
		MODEL("a") MODEL("b") END,
		MODEL("a") "--xyz--\r\n" MODEL("b") END,
		MODEL("a") "--xyz \r\n",
		"--xyz\nContent-Disposition: form-data; name=a\n\na\n" END,
		"--xyz\r\nContent-Disposition: form-data; name*=UTF-8''model"
		"\r\n\r\na\r\n" END,
		"--xyz\r\nContent-Disposition: form-data; name=\"a\\\"\"; "
		"name=\"model\"\r\n\r\na\r\n" END,
		"--xyz\r\nContent-Disposition: form-data; name=a; name=model"
		"\r\n\r\na\r\n" END,
		"--xyz\r\nContent-Disposition: form-data; name=a\r\n"
		"Content-Disposition: form-data; name=model\r\n\r\na\r\n"
		END,
		"--xyz\r\nContent-Disposition: form-data; name=a\nX: y\r\n\r\n"
		"a\r\n" END,
		"--xyz\r\nContent-Disposition: form-data;\r\n name=model"
		"\r\n\r\na\r\n" END,
		"--xyz\r\nContent-Disposition: form-data; name=model\r\n"
		"Content-Transfer-Encoding: quoted-printable\r\n\r\n=61\r\n"
		END,
	};
	struct request_fields fields;
	size_t i;

	for (i = 0; i < sizeof(bodies) / sizeof(bodies[0]); i++)
		CU_ASSERT_EQUAL(refusal(bodies[i]), 400);
	CU_ASSERT_EQUAL(read_form(&fields, "multipart/form-data",
	    MODEL("a") END), 400);
	CU_ASSERT_EQUAL(read_form(&fields, TYPE "; boundary=abc",
	    MODEL("a") END), 400);
}

static void
harmless_encodings_accepted(void)
{
	struct request_fields fields;

	CU_ASSERT_EQUAL(read_form(&fields, TYPE "; charset=UTF-8",
	    MODEL("a") END), 0);
	CU_ASSERT_EQUAL(read_form(&fields,
	    "multipart/form-data; charset=ISO-8859-1; boundary=xyz",
	    MODEL("a") END), 0);
	CU_ASSERT_EQUAL(read_form(&fields, TYPE,
	    "--xyz\r\nContent-Disposition: form-data; name=\"model\"\r\n"
	    "Content-Transfer-Encoding: 8bit\r\n\r\na\r\n" END), 0);
	CU_ASSERT_STRING_EQUAL(fields.model, "a");
	CU_ASSERT_EQUAL(read_form(&fields, TYPE "; charset=utf-16",
	    MODEL("a") END), 400);
	CU_ASSERT_EQUAL(read_form(&fields,
	    "multipart/form-data; charset=utf-8", MODEL("a") END), 400);
}

#define FILE_PART(parameters)						\
	"--xyz\r\nContent-Disposition: form-data; " parameters "\r\n\r\nb\r\n"

static void
windows_file_name_accepted(void)
{
	CU_ASSERT_EQUAL(refusal(FILE_PART(
	    "name=\"file\"; filename=\"C:\\\\talks\\\\a.wav\"") MODEL("a") END),
	    0);
	/* Servers would disagree about the end of this file name. */
	CU_ASSERT_EQUAL(refusal(FILE_PART(
	    "filename=\"a\\\"; name=\"file\"") MODEL("a") END), 400);
	CU_ASSERT_EQUAL(refusal(FILE_PART("name=\"mo\\del\"") MODEL("a") END),
	    400);
}

static const struct suite_test tests[] = {
	{ "a multipart form is recognized", multipart_form_recognized },
	{ "reads the model", reads_the_model },
	{ "a form without a model is accepted", form_without_model_accepted },
	{ "an invalid model field is rejected", invalid_model_field_rejected },
	{ "an ambiguous form is rejected", ambiguous_form_rejected },
	{ "harmless encodings are accepted", harmless_encodings_accepted },
	{ "a Windows file name is accepted", windows_file_name_accepted },
};

SUITE_MAIN("form", tests)
