// Write a model with random weights.  Usage: node model.mjs FILE [KIND]
//
//	tiny	responds at once (the default)
//	vectors	the same size, for embeddings only
//	large	half a gigabyte, so that loading and long prompts take time
//
// The file is GGUF version 3, with the llama architecture and a vocabulary of
// bytes and letters.  The output is noise, but every token is really computed.
// The model produces only letters and never stops by itself, because servers
// respond differently to a partial character or an early end.
import { closeSync, openSync, writeSync } from "node:fs";

const [file, kind = "tiny"] = process.argv.slice(2);
const shapes = { tiny: [64, 128, 4, 4], vectors: [64, 128, 4, 4],
	large: [1024, 4096, 8, 16] };
if (!(kind in shapes))
	throw new Error(`no such kind: ${kind}`);
const [embedding, forward, blocks, heads] = shapes[kind];
const U32 = 4, F32 = 6, STRING = 8, ARRAY = 9, I32 = 5, TENSOR_F32 = 0;
const NORMAL = 1, UNKNOWN = 2, CONTROL = 3, BYTE = 6, ALIGNMENT = 32;

const vocabulary = [["<unk>", UNKNOWN], ["<s>", CONTROL], ["</s>", CONTROL]];
for (let i = 0; i < 256; i++) {
	const hex = i.toString(16).toUpperCase().padStart(2, "0");
	vocabulary.push([`<0x${hex}>`, BYTE]);
}
for (const letter of "abcdefghijklmnopqrstuvwxyz")
	vocabulary.push([letter, NORMAL], ["\u2581" + letter, NORMAL]);
vocabulary.push(["\u2581", NORMAL]);

const parts = [];
let length = 0;
function put(bytes) {
	parts.push(bytes);
	length += bytes.length;
}
function number(bytes, write, value) {
	const buffer = Buffer.alloc(bytes);
	buffer[write](value);
	put(buffer);
}
const u32 = (value) => number(4, "writeUInt32LE", value);
const i32 = (value) => number(4, "writeInt32LE", value);
const f32 = (value) => number(4, "writeFloatLE", value);
const u64 = (value) => number(8, "writeBigUInt64LE", BigInt(value));
function string(text) {
	u64(Buffer.byteLength(text));
	put(Buffer.from(text));
}
const writers = { [U32]: u32, [I32]: i32, [F32]: f32, [STRING]: string };
function entry(key, type, value, of) {
	string(key);
	u32(type);
	if (type !== ARRAY)
		return writers[type](value);
	u32(of);
	u64(value.length);
	value.forEach(writers[of]);
}

const entries = [
	["general.architecture", STRING, "llama"],
	["general.name", STRING, "drover tiny"],
	["general.file_type", U32, 0],
	["llama.context_length", U32, 16384],
	["llama.embedding_length", U32, embedding],
	["llama.block_count", U32, blocks],
	["llama.feed_forward_length", U32, forward],
	["llama.attention.head_count", U32, heads],
	["llama.attention.head_count_kv", U32, heads],
	["llama.attention.layer_norm_rms_epsilon", F32, 1e-5],
	["llama.rope.dimension_count", U32, embedding / heads],
	["llama.vocab_size", U32, vocabulary.length],
	["tokenizer.ggml.model", STRING, "llama"],
	["tokenizer.ggml.tokens", ARRAY, vocabulary.map((v) => v[0]), STRING],
	["tokenizer.ggml.scores", ARRAY, vocabulary.map((v, i) => -i), F32],
	["tokenizer.ggml.token_type", ARRAY, vocabulary.map((v) => v[1]), I32],
	["tokenizer.ggml.bos_token_id", U32, 1],
	["tokenizer.ggml.eos_token_id", U32, 2],
	["tokenizer.ggml.unknown_token_id", U32, 0],
	["tokenizer.chat_template", STRING,
		"{% for m in messages %}{{ m.content }} {% endfor %}"],
	/* Use mean pooling. */
	...(kind === "vectors" ? [["llama.pooling_type", U32, 1]] : []),
];

const square = [embedding, embedding];
const tensors = [
	["token_embd.weight", [embedding, vocabulary.length]],
	["output_norm.weight", [embedding]],
	["output.weight", [embedding, vocabulary.length]],
];
for (let i = 0; i < blocks; i++)
	tensors.push(
		[`blk.${i}.attn_norm.weight`, [embedding]],
		[`blk.${i}.attn_q.weight`, square],
		[`blk.${i}.attn_k.weight`, square],
		[`blk.${i}.attn_v.weight`, square],
		[`blk.${i}.attn_output.weight`, square],
		[`blk.${i}.ffn_norm.weight`, [embedding]],
		[`blk.${i}.ffn_gate.weight`, [embedding, forward]],
		[`blk.${i}.ffn_up.weight`, [embedding, forward]],
		[`blk.${i}.ffn_down.weight`, [forward, embedding]]);
const elements = (shape) => shape.reduce((a, b) => a * b, 1);
const aligned = (n) => Math.ceil(n / ALIGNMENT) * ALIGNMENT;

put(Buffer.from("GGUF"));
u32(3);
u64(tensors.length);
u64(entries.length);
entries.forEach((e) => entry(...e));
let offset = 0;
for (const [name, shape] of tensors) {
	string(name);
	u32(shape.length);
	shape.forEach(u64);
	u32(TENSOR_F32);
	u64(offset);
	offset += aligned(elements(shape) * 4);
}
put(Buffer.alloc(aligned(length) - length));

// Use a fixed generator, so that every machine gets the same model.  The large
// model reuses the weights of its first block, because only its speed matters.
let seed = 20;
function random() {
	seed = (seed * 1103515245 + 12345) % 2147483648;
	return seed / 2147483648 - 0.5;
}
const made = new Map();
function weights(shape, isNorm) {
	const key = `${shape} ${isNorm}`, count = elements(shape);
	const known = made.get(key);
	if (known && kind === "large")
		return known;
	const values = new Float32Array(aligned(count * 4) / 4);
	const scale = Math.sqrt(64 / embedding) / 2;
	for (let i = 0; i < count; i++)
		values[i] = isNorm ? 1 : random() * scale;
	made.set(key, values);
	return values;
}

// Make all tokens other than letters as unlikely as possible.
function letters(values) {
	const said = new Float32Array(values);
	vocabulary.forEach(([, type], row) => {
		for (let i = 0; i < embedding; i++)
			said[row * embedding + i] *= type === NORMAL ? 3 : 0;
	});
	return said;
}

const output = openSync(file, "w");
for (const part of parts)
	writeSync(output, part);
for (const [name, shape] of tensors) {
	const values = weights(shape, name.includes("norm"));
	const bytes = Buffer.from((name === "output.weight" ?
		letters(values) : values).buffer);
	for (let at = 0; at < bytes.length;)
		at += writeSync(output, bytes, at);
}
closeSync(output);
