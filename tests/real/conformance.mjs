// Make calls with the official client libraries, and print the results in a
// form that can be compared between servers.
//
//	node conformance.mjs URL ollama|openai|generation|registry
//
// "ollama" makes all calls, and "openai" omits those that only Ollama supports.
// "generation" prints only the structure of the Ollama calls that a
// llama-server can also serve.  "registry" makes the calls that need a model
// registry, and is meant for server.mjs.
//
// Each output line has the name of a call and its result or the client's error.
// DROVER_KEY is the API key to send.
import { createHash, randomBytes } from "node:crypto";
import { once } from "node:events";
import { createRequire } from "node:module";
import { setTimeout as sleep } from "node:timers/promises";
import { pathToFileURL } from "node:url";

const [url, api] = process.argv.slice(2);
const require = createRequire(process.cwd() + "/");
const load = (name) => import(pathToFileURL(require.resolve(name)).href);
const { Ollama } = (await load("ollama")).default;
const { OpenAI } = await load("openai");
const { Anthropic } = await load("@anthropic-ai/sdk");
const LIMIT_MS = 60000;
const apiKey = process.env.DROVER_KEY ?? "none";
const headers = { Authorization: "Bearer " + apiKey };
const ollama = new Ollama({ host: url, headers });
const openai = new OpenAI({ baseURL: url + "/v1", apiKey,
	maxRetries: 0 });
const anthropic = new Anthropic({ baseURL: url, apiKey, maxRetries: 0 });

// Fields that vary between runs.
const passing = new Set(["created_at", "created", "total_duration",
	"load_duration", "prompt_eval_duration", "eval_duration", "expires_at",
	"request_id", "_request_id", "timings", "prompt_tokens_details",
	"completed_at", "item_id", "modelfile",
	// These depend on what earlier requests left in the prompt cache.
	"input_tokens", "input_tokens_details", "cache_read_input_tokens"]);
const isOwn = (key, value) => passing.has(key) ||
	(key === "id" && /cmpl|^(resp|msg|fc|rs|req)_/.test(value));
// Only Ollama returns the context, and prompt token counts vary by server.
const isOfServer = (key) => api === "generation" &&
	(key === "context" || key === "prompt_eval_count");
const isNumbers = (value) => Array.isArray(value) && value.length > 0 &&
	value.every((part) => typeof part === "number");
const form = (key, value) => api !== "generation" ? value :
	key === "response" || key === "content" ? typeof value :
	isNumbers(value) ? value.length : value;
const plain = (value) => JSON.stringify(value, (key, part) =>
	isOwn(key, part) || isOfServer(key) ? undefined : form(key, part));
const model = "tiny", vectors = api === "openai" ? model : "vectors";
const exact = { temperature: 0, num_predict: 12 };
const messages = [{ role: "system", content: "Be brief." }, { role: "user",
	content: "Grüße 👋 \u0000 \"quoted\" \\ 漢字\n" }];
const long = "All work and no play. ".repeat(30000);
const image = randomBytes(3 << 20).toString("base64");

// Ollama lists models with the same timestamp in random order.
const byName = (one, other) => one.name.localeCompare(other.name);
const byId = (one, other) => one.id.localeCompare(other.id);
async function collect(stream) {
	const parts = [];
	for await (const part of stream)
		parts.push(part);
	return parts;
}
// Abort a long stream after three chunks.
async function abort(stream, stop) {
	let count = 0;
	try {
		for await (const part of stream)
			if (part && ++count === 3)
				stop(stream);
	} catch (error) {
		return ["ended", error.name];
	}
	return ["ended"];
}
const post = (path, body) => fetch(url + path, { method: "POST",
	headers, body: typeof body === "string" ? body : JSON.stringify(body) });
const answer = async (response) => [response.status,
	response.headers.get("content-type"), await response.text()];
const whole = async (response) => {
	const [status, type, text] = await answer(response);
	return [status, type, text.trim().split("\n").map((line) =>
		line.startsWith("{") ? JSON.parse(line) : line)];
};

// Sort by name, because Ollama's order by last use changes within milliseconds.
async function inMemory() {
	const { models } = await ollama.ps();
	return { models: models.sort(byName) };
}

// A model is unloaded shortly after the response that announces it.
async function withoutIt() {
	for (const end = Date.now() + 5000; ; await sleep(50)) {
		try {
			const { models } = await ollama.ps();
			if (Date.now() > end || !models.some(({ name }) =>
				name === model + ":latest"))
				return models;
		} catch (error) {
			// Ollama 0.24 can panic in /api/ps during an unload.
			if (Date.now() > end || !(error.status_code >= 500))
				throw error;
		}
	}
}

const ollamaCalls = {
	"version": () => ollama.version(),
	"root": async () => answer(await fetch(url + "/")),
	"head of root": async () => (await fetch(url + "/",
		{ method: "HEAD" })).status,
	"head of tags": async () => (await fetch(url + "/api/tags",
		{ method: "HEAD" })).status,
	"list": async () => (await ollama.list()).models.sort(byName),
	"ps": inMemory,
	"show": () => ollama.show({ model }),
	"generate": () => ollama.generate({ model, prompt: "Why?",
		options: exact }),
	"generate, streamed": async () => collect(await ollama.generate({ model,
		prompt: "Why?", stream: true, options: exact })),
	"chat": () => ollama.chat({ model, messages, options: exact }),
	"chat, streamed": async () => collect(await ollama.chat({ model,
		messages, stream: true, options: exact })),
	"chat with a picture": () => ollama.chat({ model, options: exact,
		messages: [{ role: "user", content: "What?",
			images: [image] }] }),
	"generate, aborted": async () => abort(await ollama.generate({ model,
		prompt: "Go on", stream: true,
		options: { num_predict: 4000 } }),
		(stream) => stream.abort()),
	"unload": () => ollama.generate({ model, keep_alive: 0 }),
	"ps without it": withoutIt,
	"load again": () => ollama.chat({ model, messages, options: exact }),
	"ps with it": inMemory,
	"embed": () => ollama.embed({ model: vectors,
		input: ["one", "two ü"] }),
	"embeddings": () => ollama.embeddings({ model: vectors,
		prompt: "one" }),
	"lines as they come": async () => whole(await post("/api/generate",
		{ model, prompt: "Why?", options: exact })),
	"no such model": () => ollama.generate({ model: "none", prompt: "a" }),
	"no such model, streamed": async () => collect(await ollama.chat({
		model: "none", messages, stream: true })),
	"no such model to show": () => ollama.show({ model: "none" }),
	"no such model to delete": () => ollama.delete({ model: "none" }),
	"no model": async () => answer(await post("/api/chat", { messages })),
	"no body": async () => answer(await post("/api/generate", "")),
	"no JSON": async () => (await post("/api/generate", "{nonsense"))
		.status,
	"no such path": async () => (await fetch(url + "/api/nothing")).status,
};

const changingCalls = {
	"copy": () => ollama.copy({ source: model, destination: "copied" }),
	"use of the copy": () => ollama.generate({ model: "copied",
		prompt: "Why?", options: exact }),
	"copy of nothing": () => ollama.copy({ source: "none",
		destination: "copied" }),
	"create": () => ollama.create({ model: "made", from: model,
		system: "Be brief." }),
	"use of what was made": () => ollama.generate({ model: "made",
		prompt: "Why?", options: exact }),
	"blob": async () => {
		const bytes = randomBytes(100000);
		const path = "/api/blobs/sha256:" + createHash("sha256")
			.update(bytes).digest("hex");
		const ask = async (method, body) => (await fetch(url + path,
			{ method, headers, body })).status;
		return [await ask("HEAD"), await ask("POST", bytes),
			await ask("HEAD")];
	},
	"delete": async () => [await ollama.delete({ model: "copied" }),
		await ollama.delete({ model: "made" })],
	"list without them": async () => (await ollama.list()).models
		.sort(byName).map(({ name }) => name),
};
// A router that already knows of the first pull tries to copy the model from
// that node, and reports that server.mjs has no store to copy from.
const withoutCopy = async function* (stream) {
	for await (const part of stream)
		if (!part.status?.startsWith("cannot pull from the cluster: "))
			yield part;
};
const registryCalls = {
	"pull": () => ollama.pull({ model: "pulled" }),
	"pull, streamed": async () => collect(withoutCopy(await ollama.pull({
		model: "pulled", stream: true }))),
	"pull of what is nowhere": () => ollama.pull({ model: "missing" }),
	"pull of what is nowhere, streamed": async () => collect(
		await ollama.pull({ model: "missing", stream: true })),
	"use of what was pulled": () => ollama.generate({ model: "pulled",
		prompt: "Why?", options: exact }),
	"push": () => ollama.push({ model: "pulled" }),
	"delete": () => ollama.delete({ model: "pulled" }),
	"list without it": async () => (await ollama.list()).models
		.map(({ name }) => name),
};

const choices = { model, temperature: 0, max_tokens: 12 };
const openaiCalls = {
	"models": async () => (await openai.models.list()).data.sort(byId),
	"chat completion": () => openai.chat.completions.create({ ...choices,
		messages }),
	"chat completion, streamed": async () => collect(
		await openai.chat.completions.create({ ...choices, messages,
			stream: true })),
	"completion": () => openai.completions.create({ ...choices,
		prompt: "Why?" }),
	"completion with a long request": () => openai.completions.create({
		...choices, prompt: "Why?", user: long }),
	"chat completion, aborted": async () => abort(
		await openai.chat.completions.create({ model, messages,
			max_tokens: 4000, stream: true }),
		(stream) => stream.controller.abort()),
	"vectors": () => openai.embeddings.create({
		model: vectors, input: ["one", "two ü"] }),
	"vectors as numbers": () => openai.embeddings.create({
		model: vectors, input: "one", encoding_format: "float" }),
	"events as they come": async () => {
		const [status, type, lines] = await whole(await post(
			"/v1/completions", { ...choices, prompt: "Why?",
				stream: true }));
		return [status, type, lines.map((line) => line.replace(
			/,?"(created|id|timings)":({[^}]*}|[^,}]*)/g, ""))];
	},
	"not JSON": async () => (await post("/v1/completions", "{nonsense"))
		.ok,
};
const responses = { model, temperature: 0, max_output_tokens: 12 };
const said = { ...choices, messages: [{ role: "user", content: [
	{ type: "text", text: "Grüße 👋 \"quoted\" 漢字\n" }] }] };
const agentCalls = {
	"response": () => openai.responses.create({ ...responses,
		instructions: "Be brief.", input: "Why?" }),
	"response, streamed": async () => collect(
		await openai.responses.create({ ...responses, stream: true,
			input: [{ role: "user", content: "Why?" }] })),
	"response to nothing": () => openai.responses.create({ model }),
	"message": () => anthropic.messages.create({ ...said,
		system: "Be brief." }),
	"message, streamed": async () => collect(
		await anthropic.messages.create({ ...said, stream: true })),
	"message, as its client joins it": async () =>
		anthropic.messages.stream(said).finalMessage(),
	"message to nothing": () => anthropic.messages.create({ model,
		max_tokens: 4 }),
	"message, aborted": async () => abort(
		await anthropic.messages.create({ ...said, max_tokens: 4000,
			stream: true }), (stream) => stream.controller.abort()),
};
const openaiErrors = {
	"one model": () => openai.models.retrieve(model),
	"one model that is none": () => openai.models.retrieve("none"),
	"completion by no model": () => openai.completions.create({ ...choices,
		model: "none", prompt: "a" }),
	"chat completion by no model, streamed": async () => collect(
		await openai.chat.completions.create({ ...choices, messages,
			model: "none", stream: true })),
};

const generation = Object.fromEntries(Object.entries(ollamaCalls).filter(
	([name]) => /^(generate|chat|embed|load|lines|no such model)/
		.test(name) && !/ to | picture/.test(name)));
const calls = api === "generation" ? generation :
	api === "registry" ? registryCalls : { ...openaiCalls, ...agentCalls,
	...(api !== "ollama" ? {} : {
		...ollamaCalls, ...openaiErrors, ...changingCalls }) };
// Time out each call, so that the output shows which one hung.
const limited = (call) => Promise.race([call(),
	once(AbortSignal.timeout(LIMIT_MS), "abort").then(() => {
		throw new Error(`no end within ${LIMIT_MS / 1000} s`);
	})]);
for (const [name, call] of Object.entries(calls)) {
	let result;
	try {
		result = await limited(call);
	} catch (error) {
		result = { error: error.constructor.name,
			message: error.message.replace(/request_id: \w+/,
				"request_id"),
			status: error.status ?? error.status_code };
	}
	console.log(`${name}: ${plain(result)}`);
}
// Exit even if a call is still pending.
process.exit();
