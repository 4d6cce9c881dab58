/*
 * Test adapting requests to servers and hosted APIs, and amending them after a
 * refusal.  In the JSON texts, ' stands for a double quote.
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "../suite.h"
#include "config/backend_kind.h"
#include "lib/json_get.h"
#include "translate/chat.h"
#include "translate/profile.h"
#include "translate/translator.h"

#define HI	"'messages':[{'role':'user','content':'Hi'}]"
#define TOO_LONG "{'error':'The maximum context length is 4096 tokens.'}"

static struct adaptation adaptation;
static struct json_writer source, sent;
static json_t *parsed;

static void
adapt(void)
{
	sent.length = 0;
	CU_ASSERT_TRUE(adapt_request(&adaptation,
	    (struct json_part){ source.bytes, source.length }, &sent));
	json_decref(parsed);
	parsed = json_loadb(sent.bytes, sent.length, JSON_REJECT_DUPLICATES,
	    NULL);
	CU_ASSERT_PTR_NOT_NULL(parsed);
}

/* Adapt a request for a kind or a host.  It is translated if it has a path. */
static void
send_to(const char *server, const char *path, const char *body)
{
	struct translator_request request = { .path = path, .model = "m" };
	struct translator *translator;
	const char *target, *why;
	char *text;

	adaptation = (struct adaptation){ .translated = path != NULL,
		.context = 4096, .profile = strchr(server, '.') != NULL ?
		    profile_of_host(server) :
		    profile_of_kind(backend_kind_of_name(server)) };
	source.length = 0;
	json_template(&source, body);
	if (path != NULL) {
		request.body = source.bytes;
		request.length = source.length;
		text = translator_make(&translator, &request, &target, &why);
		CU_ASSERT_PTR_NOT_NULL_FATAL(text);
		source.length = 0;
		json_writer_text(&source, text);
		translator_free(translator);
		free(text);
	}
	adapt();
}

/* Check members of the request that was sent.  null means absent. */
static bool
has(const char *members)
{
	struct json_writer text = { 0 };
	json_t *wanted, *value;
	const char *name;
	bool same;

	json_template(&text, members);
	wanted = json_loadb(text.bytes, text.length, 0, NULL);
	same = wanted != NULL;
	json_object_foreach(wanted, name, value)
		same &= json_is_null(value) ?
		    json_object_get(parsed, name) == NULL :
		    json_equal(json_object_get(parsed, name), value);
	if (!same)
		printf("sent %.*s\n", (int)sent.length, sent.bytes);
	json_decref(wanted);
	json_writer_free(&text);
	return same;
}

/* Refuse the request.  Returns true if another was sent. */
static bool
refuse(int status, const char *error)
{
	struct json_writer text = { 0 };
	bool again;

	json_template(&text, error);
	again = amend_request(&adaptation,
	    (struct json_part){ sent.bytes, sent.length }, status,
	    (struct json_part){ text.bytes, text.length });
	json_writer_free(&text);
	if (again)
		adapt();
	return again;
}

static void
test_options(void)
{
	static const char body[] = "{" HI ",'think':'low','options':{'top_k':0,"
	    "'repeat_penalty':1.25,'seed':-1,'temperature':3,'top_p':0,"
	    "'presence_penalty':-5,'num_keep':4,'Min_P':0.5,"
	    "'stop':['','a','b','c','d','e']}}";

	send_to("vllm", "/api/chat", body);
	CU_ASSERT(has("{'top_k':-1,'repetition_penalty':1.25,'seed':null,"
	    "'repeat_penalty':null,'temperature':2,'top_p':1e-6,'min_p':null,"
	    "'presence_penalty':-2,'n_keep':null,'reasoning_effort':'low',"
	    "'stop':['a','b','c','d','e']}"));
	send_to("sglang", "/api/chat", body);
	CU_ASSERT(has("{'top_k':-1,'temperature':3}"));
	send_to("llama-swap", "/api/chat", body);
	CU_ASSERT(has("{'repeat_penalty':1.25,'repetition_penalty':1.25}"));
	send_to("api.example", "/api/chat", body);
	CU_ASSERT(has("{'top_k':null,'repeat_penalty':null,"
	    "'chat_template_kwargs':null}"));
	send_to("api.example", NULL, "{" HI ",'top_k':5,'max_tokens':'x'}");
	CU_ASSERT(has("{'top_k':5,'max_tokens':'x'}"));
	send_to("api.openai.com", NULL, "{" HI ",'top_k':5,'max_tokens':9}");
	CU_ASSERT(has("{'top_k':null,'max_completion_tokens':9}"));
	send_to("api.mistral.ai", NULL, "{" HI ",'max_completion_tokens':9,"
	    "'seed':1,'random_seed':2,'stream_options':{}}");
	CU_ASSERT(has("{'max_tokens':9,'random_seed':2,'seed':null,"
	    "'stream_options':null}"));
	CU_ASSERT_PTR_NULL(profile_of_kind(DROVER_BACKEND_KIND_LLAMA_SERVER));
}

static bool
has_excess_stops(void)
{
	return adapt_has_excess_stops(&adaptation,
	    (struct json_part){ source.bytes, source.length });
}

static void
test_stops(void)
{
	send_to("vllm", NULL, "{" HI ",'stop':['a','b','c','d','e']}");
	CU_ASSERT_FALSE(has_excess_stops());
	CU_ASSERT(refuse(400, "body.stop: List should have at most 4 items"));
	CU_ASSERT_TRUE(has_excess_stops());
	send_to("api.openai.com", NULL, "{'stop':['a','b','c','d','e']}");
	CU_ASSERT_TRUE(has_excess_stops());
	send_to("api.openai.com", NULL, "{'stop':['','a','b','c','d']}");
	CU_ASSERT_FALSE(has_excess_stops());
	CU_ASSERT_FALSE(refuse(400, "{'error':'Unsupported parameter: stop'}"));
	send_to("api.example", NULL, "{'stop':'','logit_bias':{'1':1}}");
	CU_ASSERT_TRUE(refuse(400, "{'error':'Unknown: stop, logit_bias'}"));
	CU_ASSERT(has("{'stop':null,'logit_bias':{'1':1}}"));
	send_to("api.example", NULL, "{'logprobs':true}");
	CU_ASSERT_FALSE(refuse(400, "{'error':'logprobs is not supported'}"));
	send_to("api.mistral.ai", "/api/chat", "{" HI ",'logprobs':true}");
	CU_ASSERT(has("{'logprobs':true}"));
	send_to("api.mistral.ai", NULL, "{" HI ",'logprobs':false}");
	CU_ASSERT_TRUE(refuse(422, "{'extra_forbidden':'logprobs'}"));
	CU_ASSERT(has("{'logprobs':null}"));
}

static void
test_thinking(void)
{
	send_to("api.openai.com", "/api/chat", "{" HI ",'think':true}");
	adaptation.thinks = true;
	adapt();
	CU_ASSERT(has("{'reasoning_effort':'medium'}"));
	CU_ASSERT_FALSE(refuse(400, "Unsupported: reasoning_effort"));
	send_to("openai", "/api/chat", "{" HI ",'think':true}");
	adaptation.thinks = true;
	CU_ASSERT_FALSE(refuse(400, "Unknown: chat_template_kwargs"));
	send_to("openai", "/api/chat", "{" HI ",'think':false}");
	CU_ASSERT_TRUE(refuse(400, "Unknown: chat_template_kwargs"));
}

static void
test_formats(void)
{
	send_to("lm-studio", "/v1/responses",
	    "{'input':'Hi','text':{'format':{'type':'json_object'}}}");
	CU_ASSERT(has("{'response_format':{'type':'json_schema','json_schema':"
	    "{'name':'answer','schema':{'type':'object'}}}}"));
	send_to("api.example", "/api/chat", "{" HI ",'format':'json'}");
	CU_ASSERT(has("{'response_format':{'type':'json_object'},'messages':["
	    "{'role':'system','content':'Respond in JSON.'},"
	    "{'role':'user','content':'Hi'}]}"));
	send_to("api.example", "/api/chat",
	    "{" HI ",'format':{'additionalProperties':false}}");
	CU_ASSERT_TRUE(refuse(400, "{'error':'Invalid schema'}"));
	CU_ASSERT(has("{'response_format':{'type':'json_schema','json_schema':"
	    "{'name':'answer','schema':{'additionalProperties':false}}}}"));
	CU_ASSERT_FALSE(refuse(400, "{'error':'Invalid schema'}"));
}

static void
test_chat_limit(void)
{
	send_to("vllm", "/api/chat", "{" HI ",'options':{'num_predict':8192}}");
	CU_ASSERT(has("{'max_tokens':null}"));
	send_to("sglang", "/v1/messages", "{" HI ",'max_tokens':4090}");
	CU_ASSERT(has("{'max_tokens':4090}"));
	CU_ASSERT_FALSE(refuse(400, "{'error':'max_tokens is too small'}"));
	CU_ASSERT_TRUE(refuse(400, TOO_LONG));
	CU_ASSERT(has("{'max_tokens':null}"));
	CU_ASSERT_FALSE(refuse(400, TOO_LONG));
}

/* Whatever the prompt's real size, at least half of the rest is offered. */
static void
test_raw_limit(void)
{
	char body[8100];
	int tokens;

	send_to("vllm", "/api/generate", "{'raw':true,'prompt':'Hi'}");
	CU_ASSERT(has("{'max_tokens':4084}"));
	snprintf(body, sizeof(body), "{'raw':true,'prompt':'%8000s'}", "");
	for (tokens = 1000; tokens <= 4000; tokens += 250) {
		send_to("vllm", "/api/generate", body);
		while (tokens + json_get_integer(parsed, "max_tokens") > 4096)
			CU_ASSERT_FATAL(refuse(400, TOO_LONG));
		CU_ASSERT(json_get_integer(parsed, "max_tokens") >=
		    (4096 - tokens) / 2);
	}
	send_to("sglang", "/api/generate",
	    "{'raw':true,'prompt':'Hi','options':{'num_predict':4000}}");
	CU_ASSERT_TRUE(refuse(400, "{'error':'Over the maximum context length "
	    "of 4096 tokens with a total of 4200 tokens'}"));
	CU_ASSERT(has("{'max_tokens':3895}"));
}

static void
test_refusals(void)
{
	send_to("api.example", NULL, "{" HI ",'max_tokens':9,'seed':1,'top':1,"
	    "'top_p':1,'stream_options':{},'tools':[],'temperature':9}");
	CU_ASSERT_TRUE(refuse(400, "{'error':{'param':'max_tokens',"
	    "'code':'unsupported_parameter'}}"));
	CU_ASSERT_TRUE(refuse(422, "{'detail':[{'type':'extra_forbidden',"
	    "'loc':['body','stream_options']}]}"));
	CU_ASSERT_TRUE(refuse(400, "[{'error':'Unknown name top_p, seed'}]"));
	CU_ASSERT(has("{'max_completion_tokens':9,'max_tokens':null,'top':1,"
	    "'stream_options':null,'seed':null,'top_p':null}"));
	CU_ASSERT_FALSE(refuse(400, "{'error':'unsupported: tools'}"));
	CU_ASSERT_FALSE(refuse(400, "unsupported: max_completion_tokens"));
	CU_ASSERT_FALSE(refuse(400, "{'error':'temperature is too high'}"));
	CU_ASSERT_FALSE(refuse(500, "{'error':'unknown temperature'}"));
}

/* Pydantic puts the name of each refused member on a line of its own. */
static void
test_name_on_own_line(void)
{
	send_to("api.example", NULL, "{" HI ",'min_p':0.5,'seed':1}");
	CU_ASSERT_FALSE(refuse(400, "{'error':'unknown name nmin_p'}"));
	CU_ASSERT_TRUE(refuse(400, "{'error':'1 validation error for Request"
	    "\\nmin_p\\n  Extra inputs are not permitted'}"));
	CU_ASSERT(has("{'min_p':null,'seed':1}"));
}

static void
test_quoted_reasoning(void)
{
	send_to("api.example", NULL, "{'messages':[{'role':'assistant',"
	    "'reasoning_content':'Get the temperature, then stop.'}],"
	    "'temperature':0,'stop':['a']}");
	CU_ASSERT_TRUE(refuse(422, "{'detail':[{'type':'extra_forbidden',"
	    "'loc':['body','messages',0,'reasoning_content'],"
	    "'input':'Get the temperature, then stop.'}]}"));
	CU_ASSERT(has("{'messages':[{'role':'assistant'}],'temperature':0,"
	    "'stop':['a']}"));
}

static void
test_call_ids(void)
{
	const json_t *messages, *call;

	send_to("api.mistral.ai", "/api/chat", "{'messages':[{'role':"
	    "'assistant','thinking':'a','tool_calls':[{'function':"
	    "{'name':'f'}}]},{'role':'tool','content':'1'}]}");
	messages = json_object_get(parsed, "messages");
	call = json_array_get(json_object_get(json_array_get(messages, 0),
	    "tool_calls"), 0);
	CU_ASSERT_EQUAL(strlen(json_get_text(call, "id")), 9);
	CU_ASSERT_STRING_EQUAL(json_get_text(call, "id"),
	    json_get_text(json_array_get(messages, 1), "tool_call_id"));
	CU_ASSERT_PTR_NULL(memmem(sent.bytes, sent.length, "reasoning", 9));
}

static void
test_raw_format(void)
{
	static const char body[] = "{'prompt':'a','raw':true,"
	    "'format':{'type':'array'}}";

	send_to("llama-swap", "/api/generate", body);
	CU_ASSERT_TRUE(has("{'json_schema':{'type':'array'}}"));
	send_to("llama-swap", "/api/generate",
	    "{'prompt':'a','raw':true,'format':'json'}");
	CU_ASSERT_TRUE(has("{'json_schema':{'type':'object'}}"));
	send_to("llama-swap", "/api/generate",
	    "{'prompt':'a','format':'json'}");
	CU_ASSERT_TRUE(has("{'json_schema':null}"));
	send_to("sglang", "/api/generate", body);
	CU_ASSERT_TRUE(has("{'json_schema':null}"));
	send_to("sglang", NULL, "{'prompt':'a','json_schema':'{}'}");
	CU_ASSERT_TRUE(has("{'json_schema':'{}'}"));
}

static const struct suite_test tests[] = {
	{ "the format of a raw prompt is enforced", test_raw_format },
	{ "options get the server's names and ranges", test_options },
	{ "no stop sequence is given up", test_stops },
	{ "a request for reasoning is not given up", test_thinking },
	{ "JSON is requested in the server's form", test_formats },
	{ "a chat's token limit is an upper bound", test_chat_limit },
	{ "a raw prompt gets a limit that fits", test_raw_limit },
	{ "only refused options are given up", test_refusals },
	{ "quoted reasoning does not refuse options", test_quoted_reasoning },
	{ "a name is found after a line break", test_name_on_own_line },
	{ "tool calls get IDs that the provider accepts", test_call_ids },
};

SUITE_MAIN("router-profile", tests)
