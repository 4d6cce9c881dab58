"""Configure and start drover and the routers that it is compared with.

A router is named PROGRAM[:SETTING...].  The settings are the last arguments of
the program's function below.
"""
import functools
import json
import re
import secrets
import socket
import subprocess

from processes import fetch, installed
from servers import PORTS

ENTRY_PORT = 10010
URLS = [f"http://127.0.0.1:{port}" for port in PORTS]
HAPROXY_DEFAULTS = """global
    nbthread 1
    maxconn 1024
defaults
    mode http
    option http-no-delay
    option http-buffer-request
    timeout connect 5s
    timeout client 600s
    timeout server 600s
"""


def health_path(scene):
    return "/api/version" if scene.ollama else "/health"


def weights(scene):
    return [(port, round(2 * speed))
            for port, speed in zip(PORTS, scene.speeds)]


def control(run, port, *arguments):
    return subprocess.check_output(
        ["droverctl", "-d", run.work / f"run{port}", *arguments],
        stderr=run.log, text=True)


def start_drover(run, scene, port, program="droverd", queue_time="30s"):
    """Configure only addresses.  In a cluster, each server has its node."""
    first = ENTRY_PORT + 1
    clustered = scene.routers > 1
    urls = URLS[port - first:][:1] if clustered else URLS
    config = run.write(f"{port}.conf", json.dumps({
        "node": {"name": f"n{port}", "address": "127.0.0.1"},
        "cluster": {"listen": f"127.0.0.1:{port + 100}"},
        "backend": {"discover": False},
        "backends": [{"name": "b" + url[-1], "url": url} for url in urls],
        "router": {"listen": f"127.0.0.1:{port}",
                   "queue_time": queue_time,
                   "peers": f"127.0.0.1:{port + 200}"}}))
    options = ["-s", run.work / f"state{port}", "-f", config]
    if port > first:
        token = run.wait_for("a token", lambda: re.search(
            r"drover1\.[\w-]+",
            control(run, first, "cluster", "token", "--plain")))
        run.wait_for("the node to join", lambda: run.start(
            program, "join", *options, token[0]).wait() == 0)
    run.start(program, "-r", run.work / f"run{port}", *options)
    if port == first:
        run.wait_for("the cluster",
                     lambda: control(run, port, "cluster", "init", "bench"))

    def is_ready():
        backends = json.loads(control(run, port, "--json", "backends"))
        states = [backend["state"] for backend in backends["backends"]]
        return states == ["up", "up"] and "model0" in fetch(port, "/api/ps")
    return is_ready


def start_haproxy(run, scene, port, maxconn=4, queue_ms=30000, method="least"):
    """The method "hash" keeps each conversation or model on one server."""
    rules = "balance leastconn"
    if method == "hash" and scene.ollama:
        rules = f"""acl popular req.body,json_query('$.model') -m str model0
    use-server s{PORTS[0]} if popular
    use-server s{PORTS[1]} if !popular"""
    elif method == "hash":
        rules = """hash-type consistent
    hash-balance-factor 150
    balance hash req.body,json_query('$.messages[1].content[0].text')"""
    servers = "".join(f"    server s{at} 127.0.0.1:{at} weight {weight}\n"
                      for at, weight in weights(scene))
    run.start("haproxy", "-db", "-f", run.write(f"{port}.conf", f"""\
{HAPROXY_DEFAULTS}
listen servers
    bind 127.0.0.1:{port}
    {rules}
    timeout queue {queue_ms}
    retries 3
    retry-on all-retryable-errors
    option redispatch 1
    option httpchk GET {health_path(scene)}
    default-server maxconn {maxconn} check observe layer4 error-limit 1
    default-server on-error mark-down
{servers}"""))
    return lambda: fetch(port, health_path(scene))


def start_nginx(run, scene, port):
    servers = "".join(f"server 127.0.0.1:{at} weight={weight};"
                      for at, weight in weights(scene))
    paths = "".join(f"{use}_temp_path {run.work}/{use};" for use in (
        "client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    run.start("nginx", "-e", "stderr", "-c", run.write(f"{port}.conf", f"""
daemon off;
master_process off;
pid {run.work}/{port}.pid;
events {{}}
http {{
    access_log off;
    {paths}
    upstream servers {{ least_conn; {servers} }}
    server {{
        listen 127.0.0.1:{port};
        location / {{
            proxy_pass http://servers;
            proxy_http_version 1.1;
            proxy_set_header Host 127.0.0.1;
            proxy_buffering off;
            proxy_next_upstream error timeout non_idempotent;
        }}
    }}
}}"""))
    return lambda: fetch(port, health_path(scene))


def start_cache_aware(command, run, scene, port, imbalance=64):
    """imbalance is the difference in requests at which affinity ends."""
    run.start(
        installed(command[0]) / "bin" / command[0], *command[1:],
        "--host", "127.0.0.1", "--port", port, "--worker-urls", *URLS,
        "--policy", "cache_aware", "--balance-abs-threshold", imbalance,
        "--prometheus-port", port + 100, "--log-level", "error",
        "--worker-startup-check-interval", 1,
        "--health-check-endpoint", health_path(scene))
    return lambda: json.loads(
        fetch(port, "/readiness"))["healthy_workers"] == len(URLS)


def start_litellm(run, scene, port, strategy="least-busy"):
    run.key = run.key or "sk-" + secrets.token_hex(32)
    config = run.write(f"{port}.yaml", json.dumps({
        "router_settings": {"routing_strategy": strategy, "num_retries": 2},
        "model_list": [
            {"model_name": f"model{model}", "litellm_params": {
                "model": f"openai/model{model}", "api_base": url + "/v1",
                "api_key": "none"}}
            for model in range(len(scene.models)) for url in URLS]}))
    run.start(installed("litellm") / "bin/litellm", "--host", "127.0.0.1",
              "--port", port, "--telemetry", "False", "--config", config,
              LITELLM_LOG="ERROR", LITELLM_LOCAL_MODEL_COST_MAP="True",
              LITELLM_MASTER_KEY=run.key)
    # The first request imports further modules.
    return lambda: fetch(port, "/v1/chat/completions", {
        "model": "model0", "max_tokens": 1,
        "messages": [{"role": "user", "content": "Hi"}]}, run.key)


# Each function returns another, which tests whether the router is ready.
PROGRAMS = {
    "drover": start_drover,
    "haproxy": start_haproxy,
    "litellm": start_litellm,
    "nginx": start_nginx,
    "smg": functools.partial(
        start_cache_aware, ["smg", "launch", "--disable-tokenizer-autoload"]),
    "vllm-router": functools.partial(start_cache_aware, ["vllm-router"]),
}


def start_routers(run, scene, name):
    """Serve ENTRY_PORT.  Several routers receive the requests in turn."""
    program, *settings = name.split(":")
    ports = [ENTRY_PORT]
    if scene.routers > 1:
        ports = [ENTRY_PORT + 1 + i for i in range(scene.routers)]
        run.start("haproxy", "-db", "-f", run.write(
            "entry.conf", f"{HAPROXY_DEFAULTS}listen entry\n"
            f"    bind 127.0.0.1:{ENTRY_PORT}\n    balance roundrobin\n" +
            "".join(f"    server r{at} 127.0.0.1:{at}\n" for at in ports)))
    for is_ready in [PROGRAMS[program](run, scene, port, *settings)
                     for port in ports]:
        run.wait_for(name, is_ready)
    run.wait_for("the entry port", lambda: socket.create_connection(
        ("127.0.0.1", ENTRY_PORT))).close()
