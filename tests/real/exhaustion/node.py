"""One droverd and its model servers, in the namespaces of an episode."""
import hashlib
import http.client
import json
import os
import shlex
import socket
import subprocess
import time

ROUTER_PORT = 8000
SERVER_PORT = 8001
NETWORK_ERRORS = (OSError, http.client.HTTPException)


def request(port, path, body=None, timeout=120):
    """Return the status of a GET or POST, or 0 if there is no response."""
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=timeout)
    if isinstance(body, dict):
        body = json.dumps(body)
    try:
        connection.request("GET" if body is None else "POST", path, body)
        response = connection.getresponse()
        response.read()
        return response.status
    except NETWORK_ERRORS:
        return 0
    finally:
        connection.close()


def wait_for(what, condition):
    deadline = time.monotonic() + 300
    while not condition():
        if time.monotonic() > deadline:
            raise TimeoutError(f"timed out waiting for {what}")
        time.sleep(1)


def write_file(path, text, mode=0o600):
    with open(path, "w") as file:
        file.write(text)
    os.chmod(path, mode)


def upload_blob(data):
    digest = "sha256:" + hashlib.sha256(data).hexdigest()
    return request(SERVER_PORT, "/api/blobs/" + digest, data) in (200, 201)


class Node:
    def __init__(self, options):
        self.options = options
        self.work = os.getcwd()
        self.store = self.work + "/store"
        self.backends = []
        self.config = {
            "node": {"name": "n1"},
            "router": {"listen": f"127.0.0.1:{ROUTER_PORT}"},
            "healing": {"hooks": self.work + "/hooks"},
            "backends": self.backends}
        os.mkdir("hooks")
        os.mkdir(self.store)

    def start_server(self, prelude, words, health_path):
        """Start a server from a script with which drover can restart it."""
        port = SERVER_PORT + len(self.backends)
        script = f"{self.work}/server-{port}"
        write_file(script, f"#!/bin/sh -e\n{prelude}\n"
                   f"exec env {shlex.join(words)}\n", 0o700)
        self.backends.append({"name": f"s{port}", "command": script,
                              "url": f"http://127.0.0.1:{port}"})
        with open(script + ".log", "w") as log:
            subprocess.Popen([script], stdout=log, stderr=log)
        wait_for("the server", lambda: request(port, health_path) == 200)

    def start_llama(self, arguments=None, prelude="", variables=()):
        options = self.options
        self.start_server(prelude, [
            f"HOME={self.work}", *variables,
            f"LD_PRELOAD={options.bin}/../tests/real-leak.so",
            f"{options.servers}/bin/llama-server", "--offline", "--metrics",
            "--port", str(SERVER_PORT + len(self.backends)), "-t", "1",
            "--no-warmup", *(arguments or [
                "-m", f"{options.trained}/smol.gguf", "--alias", "smol",
                "-c", "512", "-np", "1"])], "/health")

    def serve_store(self, prelude=""):
        self.start_server(prelude, [
            f"HOME={self.work}", f"OLLAMA_MODELS={self.store}",
            f"OLLAMA_HOST=127.0.0.1:{SERVER_PORT + len(self.backends)}",
            "OLLAMA_NO_CLOUD=1", "OLLAMA_NOPRUNE=1",
            f"{self.options.servers}/bin/ollama", "serve"], "/api/version")

    def start_ollama(self, prelude=""):
        # Link the weights, so that a small file system can hold the store.
        digest = self.options.digest
        os.mkdir(self.store + "/blobs")
        os.symlink(f"{self.options.trained}/smol.gguf",
                   f"{self.store}/blobs/sha256-{digest}")
        self.serve_store(prelude)
        assert request(SERVER_PORT, "/api/create", {
            "model": "smol", "stream": False,
            "files": {"smol.gguf": "sha256:" + digest},
            "parameters": {"num_thread": 1, "num_ctx": 2048}}) == 200

    def start_daemon(self):
        write_file("drover.conf", json.dumps(self.config, indent=2))
        subprocess.Popen([
            self.options.bin + "/droverd", "-f", self.work + "/drover.conf",
            "-r", self.work + "/run", "-s", self.work + "/state"])
        wait_for("droverd", lambda: self.get_list("models"))

    def get_list(self, name, query=""):
        """Return a list of the management API, or [] if it is unavailable."""
        connection = http.client.HTTPConnection("drover")
        connection.sock = socket.socket(socket.AF_UNIX)
        try:
            connection.sock.settimeout(30)
            connection.sock.connect("run/core.sock")
            connection.request("GET", f"/api/v1/{name}{query}")
            return json.load(connection.getresponse()).get(name, [])
        except NETWORK_ERRORS:
            return []
        finally:
            connection.close()

    def control(self, *words):
        return subprocess.run([self.options.bin + "/droverctl", "-d",
                               self.work + "/run", *words]).returncode == 0

    def get_band(self, fault_class):
        """Return the interval of a prediction in UNIX time, or None."""
        output = subprocess.check_output([
            self.options.bin + "/droverstat", "-d", self.work + "/run", "-j",
            "-t", "prediction", "-c", "class,band_begin,band_end"])
        for row in json.loads(output)["tables"]["prediction"]:
            if row["class"] == fault_class:
                return [row["band_begin"] / 1e9, row["band_end"] / 1e9]
        return None

    def generates(self, model="smol", port=ROUTER_PORT):
        return request(port, "/v1/completions", {
            "model": model, "prompt": "Hello", "max_tokens": 1}) == 200
