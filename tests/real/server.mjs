// A stand-in model server for tests.  It runs llama.cpp in process, behind the
// HTTP API of Ollama or llama-server.
//
//	node server.mjs MODEL.gguf ollama|llama-server [PORT [SLOTS]]
//
// SIGUSR2 toggles garbage output, like that of a model whose values have become
// NaN.  SIGWINCH makes it compute for 25 seconds without responding, even to
// /health, as during a long prompt.
//
// It prints "listening PORT" when it accepts connections, and "left N" when a
// client disconnects after N tokens.  Like the real servers, it loads the model
// on the first request as Ollama, and returns 503 until the model is loaded as
// llama-server.  Errors have the real formats.  At temperature 0, the output is
// deterministic.
import { createServer } from "node:http";
import { statSync } from "node:fs";
import { createRequire } from "node:module";
import { pathToFileURL } from "node:url";
import { Store, fullName } from "./store.mjs";

const [file, kind, port = "0", slotCount = "2"] = process.argv.slice(2);
const CONTEXT = 4096, NAME = kind === "ollama" ? "tiny:latest" : "tiny";
// Resolve packages from the working directory, which is the install cache.
const require = createRequire(process.cwd() + "/");
const { getLlama } = await import(pathToFileURL(
	require.resolve("node-llama-cpp")).href);

let model, loading, expires = 0, task = 0, nonsense = false;
let resident = false;	// whether /api/ps lists the model
process.on("SIGUSR2", () => { nonsense = !nonsense; });
process.on("SIGWINCH", () => {
	for (const end = Date.now() + 25000; Date.now() < end;)
		;
});
const slots = [], waiting = [];
const total = { predicted: 0, prompt: 0 };
const details = { format: "gguf", family: "llama", families: ["llama"],
	parameter_size: "220K", quantization_level: "F32" };
const digest = "d1".repeat(32), size = statSync(file).size;
const store = new Store(NAME, { modified_at: statSync(file).mtime
	.toISOString(), size, digest, details });

async function load() {
	const llama = await getLlama({ gpu: false, maxThreads: 1,
		logLevel: "error", build: "never" });
	const loaded = await llama.loadModel({ modelPath: file });
	const context = await loaded.createContext({ threads: 1,
		sequences: Number(slotCount), contextSize: CONTEXT });
	for (let id = 0; id < Number(slotCount); id++)
		slots.push({ id, sequence: context.getSequence(),
			task: -1, busy: false, decoded: 0 });
	model = loaded;
}

async function take() {
	await (loading ??= load());
	for (;;) {
		const free = slots.find((slot) => !slot.busy);
		if (free)
			return Object.assign(free, { busy: true,
				task: task++, decoded: 0 });
		await new Promise((wake) => waiting.push(wake));
	}
}

// Call each(text) for every token.  As in llama-server, the count of generated
// tokens is updated at the end of the request.
async function generate(prompt, options, each, gone) {
	const slot = await take();
	resident = true;
	const tokens = model.tokenize(prompt || " ").slice(-CONTEXT / 2);
	const limit = Math.min(options.count ?? 128,
		CONTEXT - tokens.length - 1);
	try {
		await slot.sequence.clearHistory();
		total.prompt += tokens.length;
		for await (const token of slot.sequence.evaluate(tokens,
			{ temperature: options.temperature ?? 1,
				yieldEogToken: true })) {
			slot.decoded++;
			each(nonsense ? "@" :
				model.detokenize([token]) || " ");
			if (gone())
				console.log("left", slot.decoded);
			if (slot.decoded >= limit || gone())
				break;
		}
		return { prompt: tokens.length, decoded: slot.decoded };
	} finally {
		total.predicted += slot.decoded;
		slot.busy = false;
		expires = Date.now() + 300000;
		waiting.shift()?.();
	}
}

// Compute embeddings, one request at a time.
let embedder, embedding = Promise.resolve();
async function embed(texts) {
	await (loading ??= load());
	embedder ??= model.createEmbeddingContext({ threads: 1,
		contextSize: CONTEXT });
	const all = [], before = embedding;
	let done;
	embedding = new Promise((wake) => { done = wake; });
	await before;
	try {
		for (const text of texts)
			all.push((await (await embedder).getEmbeddingFor(
				model.tokenize(text || " ").slice(0,
					CONTEXT / 2))).vector);
	} finally {
		done();
	}
	return { vectors: all, tokens: texts.reduce((sum, text) =>
		sum + model.tokenize(text).length, 0) };
}

const json = (response, status, value) => response.writeHead(status,
	{ "content-type": "application/json" }).end(JSON.stringify(value));
const types = { 400: "invalid_request_error", 404: "not_found_error",
	503: "unavailable_error" };
// Send an error in the format of llama-server, of Ollama's /v1 or of Ollama.
function failed(response, path, code, message) {
	const type = types[code] ?? "api_error";
	if (kind !== "ollama")
		return json(response, code, { error: { code, message, type } });
	json(response, code, { error: path.startsWith("/v1/") ?
		{ message, type, param: null, code: null } : message });
}
const now = () => new Date().toISOString();
const typeOf = (body) => body.stream === false ?
	"application/json; charset=utf-8" : "application/x-ndjson";
const words = (content) => Array.isArray(content) ?
	content.filter((part) => part.text).map((part) => part.text).join(" ") :
	content;
const text = (messages) => messages.map((m) => words(m.content)).join(" ");

// Stream the progress lines, or send only the last one.
async function tell(response, body, steps) {
	let last;
	response.setHeader("content-type", typeOf(body));
	try {
		for await (const step of steps) {
			if (response.destroyed)
				return;
			last = JSON.stringify(step) + "\n";
			if (body.stream !== false)
				response.write(last);
		}
	} catch (error) {
		if (!response.headersSent)
			throw error;
		last = JSON.stringify({ error: error.message }) + "\n";
		response.write(last);
	}
	response.end(body.stream === false ? last : undefined);
}

async function ollamaGenerate(response, body, isChat) {
	const began = process.hrtime.bigint();
	const say = (part, rest) => ({ model: body.model, created_at: now(),
		...(isChat ? { message: { role: "assistant", content: part } } :
			{ response: part }), ...rest });
	let whole = "";
	const stream = body.stream !== false;
	if (body.keep_alive === 0 && !body.prompt && !body.messages?.length) {
		resident = false;
		return json(response, 200, say("", { done: true,
			done_reason: "unload" }));
	}
	response.setHeader("content-type", typeOf(body));
	const used = await generate(isChat ? text(body.messages) : body.prompt,
		{ count: body.options?.num_predict,
			temperature: body.options?.temperature }, (part) => {
			whole += part;
			if (stream)
				response.write(JSON.stringify(say(part,
					{ done: false })) + "\n");
		}, () => response.destroyed);
	response.end(JSON.stringify(say(stream ? "" : whole, { done: true,
		done_reason: "stop", prompt_eval_count: used.prompt,
		eval_count: used.decoded, total_duration:
			Number(process.hrtime.bigint() - began) })) + "\n");
}

async function openaiGenerate(response, body, isChat) {
	const id = "cmpl-" + task, created = Math.floor(Date.now() / 1000);
	const object = isChat ? "chat.completion" : "text_completion";
	const say = (part, finish) => ({ id, created, model: body.model ?? NAME,
		object: body.stream && isChat ? object + ".chunk" : object,
		choices: [{ index: 0, finish_reason: finish, ...(!isChat ?
			{ text: part } : body.stream ? { delta: { content: part } } :
			{ message: { role: "assistant", content: part } }) }] });
	let whole = "";
	if (body.stream)
		response.writeHead(200, { "content-type": "text/event-stream" });
	const used = await generate(isChat ? text(body.messages) : body.prompt,
		{ count: body.max_tokens ?? body.n_predict,
			temperature: body.temperature }, (part) => {
			whole += part;
			if (body.stream)
				response.write("data: " + JSON.stringify(
					say(part, null)) + "\n\n");
		}, () => response.destroyed);
	const usage = { prompt_tokens: used.prompt, completion_tokens:
		used.decoded, total_tokens: used.prompt + used.decoded };
	const count = { id, created, object, choices: [], usage };
	if (body.stream)
		response.end("data: " + JSON.stringify(say("", "stop")) +
			"\n\n" + (body.stream_options?.include_usage ?
			"data: " + JSON.stringify(count) + "\n\n" : "") +
			"data: [DONE]\n\n");
	else
		json(response, 200, { ...say(whole, "stop"), usage });
}

async function ollamaEmbed(response, body) {
	const { vectors, tokens } = await embed([body.input].flat());
	json(response, 200, { model: body.model, embeddings: vectors,
		prompt_eval_count: tokens });
}

async function openaiEmbed(response, body) {
	const { vectors, tokens } = await embed([body.input].flat());
	const format = (vector) => body.encoding_format !== "base64" ? vector :
		Buffer.from(new Float32Array(vector).buffer).toString("base64");
	json(response, 200, { object: "list", model: body.model,
		data: vectors.map((vector, index) => ({ object: "embedding",
			index, embedding: format(vector) })),
		usage: { prompt_tokens: tokens, total_tokens: tokens } });
}

function show(response, body) {
	const name = body.model || body.name;
	if (!store.has(name))
		throw Object.assign(new Error(`model '${name}' not found`),
			{ status: 404 });
	json(response, 200, { details, model_info: {
		"general.architecture": "llama" }, template: "{{ .Prompt }}",
		capabilities: ["completion", "embedding"],
		modified_at: store.common.modified_at });
}

const version = (r) => json(r, 200, { version: "0.0.0-test" });
const tags = (r) => json(r, 200, { models: store.list() });
const running = (r) => r.writeHead(200, { "content-type":
	"text/plain; charset=utf-8" }).end("Ollama is running");
const ollama = {
	"GET /": running,
	"HEAD /": running,
	"GET /api/version": version,
	"HEAD /api/version": version,
	"GET /api/tags": tags,
	"HEAD /api/tags": tags,
	"GET /api/ps": (r) => json(r, 200, { models: resident ? [{ name: NAME,
		model: NAME, size, digest, details, size_vram: 0,
		context_length: CONTEXT,
		expires_at: new Date(expires).toISOString() }] : [] }),
	"POST /api/show": show,
	"POST /api/generate": (r, body) => ollamaGenerate(r, body, false),
	"POST /api/chat": (r, body) => ollamaGenerate(r, body, true),
	"POST /api/embed": ollamaEmbed,
	"POST /api/embeddings": async (r, body) => json(r, 200,
		{ embedding: (await embed([body.prompt])).vectors[0] }),
	"POST /api/pull": (r, body) => tell(r, body, store.pull(body)),
	"POST /api/push": (r, body) => tell(r, body, store.push(body)),
	"POST /api/create": (r, body) => tell(r, body, store.create(body)),
	"POST /api/copy": (r, body) => r.end(store.copy(body)),
	"DELETE /api/delete": (r, body) => r.end(store.remove(body)),
};
const needsModel = /^\/(api\/(generate|chat|embed|embeddings)|v1\/.*)$/;

const busy = () => slots.filter((slot) => slot.busy).length;
const llamaServer = {
	"GET /health": (r) => json(r, 200, { status: "ok" }),
	"GET /props": (r) => json(r, 200, { build_info: "b0-test",
		total_slots: slots.length, model_path: file, is_sleeping: false,
		default_generation_settings: { n_ctx: CONTEXT } }),
	"GET /slots": (r) => json(r, 200, slots.map((slot) => ({ id: slot.id,
		n_ctx: CONTEXT, speculative: false, is_processing: slot.busy,
		// An idle slot still shows its last request.
		...(slot.task < 0 ? {} : { id_task: slot.task, next_token: [{
			has_next_token: slot.busy,
			n_decoded: slot.decoded }] }) }))),
	"GET /metrics": (r) => r.writeHead(200, { "content-type":
		"text/plain; version=0.0.4" }).end(
		"# TYPE llamacpp:tokens_predicted_total counter\n" +
		`llamacpp:tokens_predicted_total ${total.predicted}\n` +
		"# TYPE llamacpp:prompt_tokens_total counter\n" +
		`llamacpp:prompt_tokens_total ${total.prompt}\n` +
		`llamacpp:requests_processing ${busy()}\n` +
		`llamacpp:requests_deferred ${waiting.length}\n`),
	"POST /completion": (r, body) => openaiGenerate(r, body, false),
};
const listed = ({ name, modified_at }) => ({ id: name, object: "model",
	created: Math.floor(new Date(modified_at) / 1000), owned_by: "library" });
const openai = {
	"GET /v1/models": (r) => json(r, 200, { object: "list", data:
		kind === "ollama" ? store.list().map(listed) : [{ id: NAME,
			object: "model", created: 0, owned_by: "llamacpp",
			meta: { n_ctx: CONTEXT, size,
				n_params: Math.floor(size / 4) } }] }),
	"POST /v1/embeddings": openaiEmbed,
	"POST /v1/completions": (r, body) => openaiGenerate(r, body, false),
	"POST /v1/chat/completions": (r, body) => openaiGenerate(r, body, true),
};
const routes = { ...openai, ...(kind === "ollama" ? ollama : llamaServer) };

function blob(request, response, digest, bytes) {
	if (request.method === "POST")
		store.takeBlob(digest, bytes);
	response.writeHead(store.blobs.has(digest) ?
		request.method === "POST" ? 201 : 200 : 404).end();
}

function parse(path, bytes) {
	if (bytes.length === 0 && kind === "ollama")
		throw Object.assign(new Error("missing request body"),
			{ status: 400 });
	const body = JSON.parse(bytes);
	if (kind !== "ollama" || !needsModel.test(path))
		return body;
	if (!body.model)
		throw Object.assign(new Error("model is required"),
			{ status: 400 });
	if (!store.has(body.model))
		throw Object.assign(new Error(`model '${body.model}' not found`),
			{ status: 404 });
	if (path.startsWith("/api/"))
		checkOptions(body);
	return body;
}

// Ollama reports some invalid options with status 500.
function checkOptions(body) {
	const { num_predict: count = 0 } = body.options ?? {};
	const refuse = (status, message) => {
		throw Object.assign(new Error(message), { status });
	};
	if (typeof count !== "number")
		refuse(500, 'option "num_predict" must be of type integer');
	if (typeof body.format === "string" && !/^(json)?$/.test(body.format))
		refuse(500, `invalid format: ${JSON.stringify(body.format)}; ` +
			'expected "json" or a valid JSON Schema object');
	if (body.tools?.length > 0)
		refuse(400, `${body.model} does not support tools`);
}

async function answer(request, response) {
	const parts = [], path = decodeURIComponent(request.url.split("?")[0]);
	for await (const part of request)
		parts.push(part);
	const bytes = Buffer.concat(parts);
	const route = routes[`${request.method} ${path}`];
	const retrieved = path.match(/^\/v1\/models\/(.+)$/);
	const digest = path.match(/^\/api\/blobs\/(.+)$/);
	if (kind !== "ollama" && !model)
		return failed(response, path, 503, "Loading model");
	if (kind === "ollama" && digest)
		return blob(request, response, digest[1], bytes);
	if (kind === "ollama" && retrieved && request.method === "GET") {
		const found = store.list().find(({ name }) =>
			name === fullName(retrieved[1]));
		return found ? json(response, 200, { ...listed(found),
			id: retrieved[1] }) : failed(response, path, 404,
			`model '${retrieved[1]}' not found`);
	}
	if (!route && kind === "ollama")
		return response.writeHead(404, { "content-type": "text/plain" })
			.end("404 page not found");
	if (!route)
		return failed(response, path, 404, "File Not Found");
	await route(response, request.method === "GET" ||
		request.method === "HEAD" ? {} : parse(path, bytes));
}

const server = createServer((request, response) => answer(request, response)
	.catch((error) => response.headersSent ? response.destroy() :
		failed(response, request.url, error.status ??
			(error instanceof SyntaxError ? 400 : 500),
			error.message)));
server.keepAliveTimeout = 60000;
server.listen(Number(port), "127.0.0.1", () => {
	console.log("listening", server.address().port);
	if (kind !== "ollama")
		loading = load();
});
