"""Send a scene's requests with guidellm, and read its measurements."""
import gc
import importlib
import json
import multiprocessing
import os

from guidellm.cli import cli
from guidellm.settings import settings

from processes import installed
from routers import ENTRY_PORT
from scenes import make_conversations

# Importing guidellm takes about as long as a run, so all its processes are
# forked from this one.
importlib.import_module("guidellm.benchmark.entrypoints")
settings.mp_context_type = "fork"
settings.max_worker_processes = 1
settings.max_concurrency = 512
gc.freeze()


def run_guidellm(run, scene, model, rows):
    data = run.write(f"data{model}.jsonl", "\n".join(map(json.dumps, rows)))
    body = {"temperature": 0}
    if scene.ollama:
        # Ollama ignores max_completion_tokens, which guidellm sends.
        body["max_tokens"] = scene.output_tokens
    options = {
        "backend": {
            "kind": "openai_http", "target": f"http://127.0.0.1:{ENTRY_PORT}",
            "model": f"model{model}", "stream": scene.streams, "timeout": 60,
            "validate_backend": False, "api_key": run.key,
            "extras": {"body": body}},
        "profile": {"kind": "replay"},
        "data": {"kind": "json_file", "path": str(data), "load_kwargs": {
            "split": "train", "cache_dir": str(run.work / "datasets")}},
        "tokenizer": {"kind": "huggingface_auto",
                      "model": str(installed("trained") / "smol")},
        "output": {"kind": "json",
                   "path": str(run.work / f"report{model}.json")},
    }
    for descriptor in (1, 2):
        os.dup2(run.log.fileno(), descriptor)
    cli(["run", "--disable-console"] +
        [f"--{name}={json.dumps(value)}" for name, value in options.items()])


def is_truncated(request):
    """Return whether a stream lacks both tokens and its final usage."""
    body = json.loads(request["request_args"])["body"]
    events = request["info"]["timings"]["token_iterations"]
    return (events < body["max_completion_tokens"] and
            not request["input_metrics"]["text_tokens"])


def send_requests(run, scene, seed):
    """Return guidellm's records of the complete responses, and the errors."""
    children = [
        multiprocessing.get_context("fork").Process(
            target=run_guidellm, args=(run, scene, model, rows))
        for model, rows in enumerate(make_conversations(scene, seed))]
    for child in children:
        child.start()
        run.callback(child.kill)
    for child in children:
        child.join()
        if child.exitcode != 0:
            run.fail("guidellm failed")
    reports = [json.loads(path.read_text())["benchmarks"][0]["requests"]
               for path in run.work.glob("report*.json")]
    responses, errors = [], []
    for report in reports:
        errors += [request["info"]["error"] for request in report["errored"]]
        for request in report["successful"]:
            # Some routers end a broken stream as if it were complete.
            if scene.fails and is_truncated(request):
                errors.append("truncated stream")
            else:
                responses.append(request)
    return responses, errors
