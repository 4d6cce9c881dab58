// The model store of the Ollama stand-in.  Models can be pulled, copied,
// created and deleted, and all use the same file.  The name selects the
// behaviour of a pull: "slow..." takes ten seconds, "endless..." runs until it
// is cancelled, and "missing..." does not exist.
import { createHash } from "node:crypto";

const fail = (status, message) => Object.assign(new Error(message),
	{ status });
const sleep = (ms) => new Promise((wake) => setTimeout(wake, ms));

export const fullName = (name) => /:[^/]*$/.test(name) ? name :
	name + ":latest";

export class Store {
	constructor(name, common) {
		this.common = common;
		this.models = new Map([[name, common.modified_at]]);
		this.blobs = new Set();
	}
	has(name) {
		return this.models.has(fullName(name ?? ""));
	}
	list() {
		return [...this.models].map(([name, modified_at]) => ({ name,
			model: name, ...this.common, modified_at }))
			.sort((a, b) => b.modified_at.localeCompare(
				a.modified_at));
	}
	add(name) {
		this.models.set(fullName(name), new Date().toISOString());
	}
	copy({ source, destination }) {
		if (!this.has(source))
			throw fail(404, `model "${source}" not found`);
		this.add(destination);
	}
	remove({ model, name }) {
		if (!this.models.delete(fullName(model || name || "")))
			throw fail(404, `model '${model || name}' not found`);
	}
	takeBlob(digest, bytes) {
		const found = "sha256:" + createHash("sha256").update(bytes)
			.digest("hex");
		if (found !== digest)
			throw fail(400, `digest mismatch, expected ` +
				`"${digest}", got "${found}"`);
		this.blobs.add(digest);
	}
	// Yield one progress line per step.
	async *pull({ model, name }) {
		const { size, digest } = this.common, wanted = model || name;
		const layer = { status: "pulling " + digest.slice(0, 12),
			digest: "sha256:" + digest, total: size };
		yield { status: "pulling manifest" };
		if (wanted.startsWith("missing"))
			throw fail(500, "pull model manifest: " +
				"file does not exist");
		yield layer;
		for (let part = 1; part <= 10; part++) {
			await sleep(wanted.startsWith("slow") ? 1000 : 10);
			yield { ...layer, completed: Math.floor(
				size * part / 10) };
			while (wanted.startsWith("endless")) {
				await sleep(1000);
				yield { ...layer, completed: Math.floor(
					size / 10) };
			}
		}
		yield { status: "verifying sha256 digest" };
		yield { status: "writing manifest" };
		this.add(wanted);
		yield { status: "success" };
	}
	async *create({ model, name, from, files }) {
		for (const digest of Object.values(files ?? {}))
			if (!this.blobs.has(digest.replace("-", ":")))
				throw fail(400, `blob "${digest}" not found`);
		if (!files && !this.has(from))
			throw fail(404, `model '${from}' not found`);
		yield { status: "writing manifest" };
		this.add(model || name);
		yield { status: "success" };
	}
	async *push({ model, name }) {
		yield { status: "retrieving manifest" };
		if (!this.has(model || name))
			throw fail(500, "file does not exist");
		yield { status: "pushing manifest" };
		yield { status: "success" };
	}
}
