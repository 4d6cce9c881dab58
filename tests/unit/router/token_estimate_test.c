/*
 * Test the token estimates for clients.  The expected counts of the texts are
 * the means of the tokenizers of Qwen, Llama 3 and Mistral.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../suite.h"
#include "lib/util.h"
#include "protocol/token_estimate.h"

/* The headers of a PNG of 840 x 560 pixels, and of a JPEG of 280 x 560. */
#define PNG	"iVBORw0KGgoAAAANSUhEUgAAA0gAAAIw"
#define JPEG	"\\/9j\\/4AAGSkZJRv\\/AABEIAjABGAMB"

/* Estimate a body in which ' stands for a double quote. */
static long
estimate_body(const char *format, const char *value)
{
	const char *mark = strchr(format, '$');
	struct json_index index;
	char body[8192];

	snprintf(body, sizeof(body), "%.*s%s%s", (int)(mark - format), format,
	    value, mark + 1);
	for (char *at = body; (at = strchr(at, '\'')) != NULL;)
		*at = '"';
	json_index_build(&index, (struct json_part){ body, strlen(body) });
	CU_ASSERT(index.valid);
	return (long)token_estimate_request(&index);
}

static long
estimate_text(const char *text)
{
	static const char body[] = "{'messages':[{'content':'$'}]}";

	return estimate_body(body, text) - estimate_body(body, "");
}

static long
estimate_block(const char *block)
{
	static const char body[] = "{'messages':[{'content':[$]}]}";

	return estimate_body(body, block) - estimate_body(body, "");
}

static void
texts_are_near_real_counts(void)
{
	static const struct {
		long		 tokens;
		const char	*text;
	} samples[] = {
		{ 22, "The router sends each request to a server that has "
		    "the model, and waits if all of them are busy." },
		{ 23, "for (i = 0; i < count; i++)\\n"
		    "\\ttotal += items[i].size;\\nreturn total;\\n" },
		{ 14, "Сервер отправляет каждый "
		    "запрос на свободный узел." },
		{ 20, "路由器把每个请求发送到"
		    "有这个模型的服务器，然后等待结果。" },
		{ 19, "ルーターは各リクエストを"
		    "空いているサーバーに送ります。" },
	};

	for (size_t i = 0; i < ARRAY_SIZE(samples); i++)
		CU_ASSERT(labs(estimate_text(samples[i].text) -
		    samples[i].tokens) <= samples[i].tokens / 4);
}

static void
escapes_count_as_their_characters(void)
{
	CU_ASSERT_EQUAL(estimate_text("\\u4f60\\u597d\\u4f60\\ud83d\\ude00"),
	    estimate_text("你好你😀"));
	CU_ASSERT(estimate_text("\\ud83d \\u12 \xff\xe4") > 0);
}

static void
images_count_by_their_size(void)
{
	CU_ASSERT_EQUAL(estimate_block("{'type':'image','source':"
	    "{'type':'base64','data':'" PNG "'}}"), 30 * 20);
	CU_ASSERT_EQUAL(estimate_block("{'type':'image_url','image_url':"
	    "{'url':'data:image/jpeg;base64," JPEG "'}}"), 10 * 20);
	CU_ASSERT_EQUAL(estimate_block("{'type':'input_image','image_url':"
	    "'data:image/png;base64," PNG "'}"), 30 * 20);
	CU_ASSERT_EQUAL(estimate_block("{'type':'image','source':"
	    "{'type':'url','url':'https://example.com/a.png'}}"), 1000);
	/* This header ends before the size. */
	CU_ASSERT_EQUAL(estimate_block("{'type':'image','source':"
	    "{'data':'iVBORw0KGgoAAAAN'}}"), 1000);
}

static void
every_part_of_prompt_counts(void)
{
	static const char words[] = "we go on and on to the end of it";
	static const char *const bodies[] = {
		"{'system':[{'type':'text','text':'$'}]}",
		"{'instructions':'$'}", "{'input':'$'}",
		"{'input':[{'type':'function_call','arguments':'$'}]}",
		"{'input':[{'call_id':'c','output':'$'}]}",
		"{'messages':[{'content':[{'name':'f','input':{'a':['$']}}]}]}",
		"{'messages':[{'content':[{'content':[{'text':'$'}]}]}]}",
		"{'messages':[{'tool_calls':[{'function':{'name':'$'}}]}]}",
		"{'messages':[{'content':[{'source':{'media_type':'text/plain',"
		    "'data':'$'}}]}]}",
		"{'tools':[{'input_schema':{'description':'$'}}]}",
		/* The index does not record this many members. */
		"{'messages':[{'a':0,'b':0,'c':0,'d':0,'e':0,'f':0,'g':0,'h':0,"
		    "'i':0,'j':0,'k':0,'l':0,'m':0,'n':0,'o':0,'p':0,"
		    "'content':'$'}]}",
	};

	for (size_t i = 0; i < ARRAY_SIZE(bodies); i++)
		CU_ASSERT(labs(estimate_body(bodies[i], words) -
		    estimate_body(bodies[i], "we") - 9) <= 2);
}

static void
metadata_and_layout_do_not_count(void)
{
	static const char tools[] = "{'tools':[$]}";

	CU_ASSERT_EQUAL(estimate_block("{'thinking':'a','signature':'xY1zQ9'}"),
	    estimate_block("{'thinking':'a'}"));
	CU_ASSERT_EQUAL(estimate_body(tools, "{\n  'name' : 'f',\n  'a': 1\n}"),
	    estimate_body(tools, "{'name':'f','a':1}"));
}

static const struct suite_test tests[] = {
	{ "texts are near their real counts", texts_are_near_real_counts },
	{ "escapes count as their characters",
	    escapes_count_as_their_characters },
	{ "images count by their size", images_count_by_their_size },
	{ "every part of a prompt counts", every_part_of_prompt_counts },
	{ "metadata and layout do not count",
	    metadata_and_layout_do_not_count },
};

SUITE_MAIN("router-token_estimate", tests)
