// Read translated responses with the official SDKs, whose stream readers throw
// on a missing or misplaced event.  The backend is a mock.
//
//	node strict.mjs URL MODEL
import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { pathToFileURL } from "node:url";

const [url, model] = process.argv.slice(2);
const require = createRequire(process.cwd() + "/");
const load = (name) => import(pathToFileURL(require.resolve(name)).href);
const { OpenAI } = await load("openai");
const { Anthropic } = await load("@anthropic-ai/sdk");
const openai = new OpenAI({ baseURL: url + "/v1", apiKey: "none" });
const anthropic = new Anthropic({ baseURL: url, apiKey: "none" });

for (const respond of [
	(body) => openai.responses.create(body),
	(body) => openai.responses.stream(body).finalResponse(),
]) {
	const ask = (more) => respond({ model, input: "a", ...more });
	const grouped = await ask({ tools: [{ type: "namespace", name: "ns",
	    tools: [{ type: "function", name: "f", parameters: {} }] }] });
	const [reasoning, message, call] = grouped.output;
	const custom = await ask({ tools: [{ type: "custom", name: "c" }] });

	assert.equal(reasoning.summary[0].text, " w0");
	assert.equal(message.content[0].text, " w1");
	assert.deepEqual([call.namespace, call.name], ["ns", "f"]);
	assert.equal(custom.output[2].type, "custom_tool_call");
	assert.equal(custom.output[2].input, "x");
	assert.equal((await ask({ max_output_tokens: 1 })).status,
	    "incomplete");
}
for (const respond of [
	(body) => anthropic.messages.create(body),
	(body) => anthropic.messages.stream(body).finalMessage(),
]) {
	const { content, usage } = await respond({ model, max_tokens: 9,
	    messages: [{ role: "user", content: "a" }],
	    tools: [{ name: "f", input_schema: { type: "object" } }] });

	assert.deepEqual({ ...content[0] },
	    { type: "thinking", thinking: " w0", signature: "" });
	assert.deepEqual(content[2].input, { input: "x" });
	assert.equal(usage.input_tokens, 321);
}
