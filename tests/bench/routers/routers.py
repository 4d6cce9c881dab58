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

# The entry port is this far above the port of the first server.
ENTRY_OFFSET = 9
# With a target, a request may wait in a router for this share of it.
QUEUE_SHARE = 0.25
HAPROXY_DEFAULTS = """global
    nbthread 1
    maxconn 2048
defaults
    mode http
    option http-no-delay
    option http-buffer-request
    timeout connect 5s
    timeout client 600s
    timeout server 600s
"""


def health_path(scene):
    return "/api/version" if scene.server == "ollama" else "/health"


def entry_port(servers):
    return servers.ports[0] + ENTRY_OFFSET


def queue_time(scene):
    return f"{1000 * QUEUE_SHARE * scene.target * scene.stretch:.0f}ms"


def weights(scene, servers):
    return [(port, 1 if scene.simulated else round(2 * speed))
            for port, speed in zip(servers.ports, scene.speeds)]


def control(run, port, *arguments):
    return subprocess.check_output(
        ["droverctl", "-d", run.work / f"run{port}", *arguments],
        stderr=run.log, text=True)


def start_drover(run, scene, servers, port, program="droverd"):
    """Configure only addresses, and the scene's target if it has one.

    In a cluster, each server has its own node.
    """
    first = entry_port(servers) + 1
    clustered = scene.routers > 1
    urls = servers.urls[port - first:][:1] if clustered else servers.urls
    router = {"listen": f"127.0.0.1:{port}", "peers": f"127.0.0.1:{port + 200}"}
    if scene.target:
        router["queue_time"] = queue_time(scene)
    config = run.write(f"{port}.conf", json.dumps({
        "node": {"name": f"n{port}", "address": "127.0.0.1"},
        "cluster": {"listen": f"127.0.0.1:{port + 100}"},
        "backend": {"discover": False},
        "backends": [{"name": "b" + url[-1], "url": url} for url in urls],
        "router": router}))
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
        models = fetch(port, "/v1/models" if scene.simulated else "/api/ps")
        return states == ["up"] * len(servers.ports) and "model0" in models
    return is_ready


def start_haproxy(run, scene, servers, port, maxconn=0, method="least"):
    """maxconn limits the requests on each server, unless it is 0.

    The method "hash" keeps each conversation or model on one server.
    """
    rules = "balance leastconn"
    if method == "hash" and len(scene.workload.models) > 1:
        rules = f"""acl popular req.body,json_query('$.model') -m str model0
    use-server s{servers.ports[0]} if popular
    use-server s{servers.ports[1]} if !popular"""
    elif method == "hash":
        rules = """hash-type consistent
    hash-balance-factor 150
    balance hash req.body,json_query('$.messages[1].content')"""
    lines = "".join(f"    server s{at} 127.0.0.1:{at} weight {weight}\n"
                    for at, weight in weights(scene, servers))
    run.start("haproxy", "-db", "-f", run.write(f"{port}.conf", f"""\
{HAPROXY_DEFAULTS}
listen servers
    bind 127.0.0.1:{port}
    {rules}
    timeout queue {queue_time(scene) if scene.target else "600s"}
    retries 3
    retry-on all-retryable-errors
    option redispatch 1
    option httpchk GET {health_path(scene)}
    default-server maxconn {maxconn} check observe layer4 error-limit 1
    default-server on-error mark-down
{lines}"""))
    return lambda: fetch(port, health_path(scene))


def start_nginx(run, scene, servers, port):
    lines = "".join(f"server 127.0.0.1:{at} weight={weight};"
                    for at, weight in weights(scene, servers))
    paths = "".join(f"{use}_temp_path {run.work}/{use};" for use in (
        "client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    run.start("nginx", "-e", "stderr", "-c", run.write(f"{port}.conf", f"""
daemon off;
master_process off;
pid {run.work}/{port}.pid;
events {{ worker_connections 4096; }}
http {{
    access_log off;
    {paths}
    upstream servers {{ least_conn; {lines} }}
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


def start_cache_aware(command, run, scene, servers, port, imbalance=64):
    """imbalance is the difference in requests at which affinity ends."""
    run.start(
        installed(command[0]) / "bin" / command[0], *command[1:],
        "--host", "127.0.0.1", "--port", port, "--worker-urls", *servers.urls,
        "--policy", "cache_aware", "--balance-abs-threshold", imbalance,
        "--prometheus-port", port + 100, "--log-level", "error",
        "--worker-startup-check-interval", 1,
        "--health-check-endpoint", health_path(scene))
    return lambda: json.loads(
        fetch(port, "/readiness"))["healthy_workers"] == len(servers.ports)


def start_litellm(run, scene, servers, port, strategy="least-busy"):
    run.key = run.key or "sk-" + secrets.token_hex(32)
    config = run.write(f"{port}.yaml", json.dumps({
        "router_settings": {"routing_strategy": strategy, "num_retries": 2},
        "model_list": [
            {"model_name": f"model{model}", "litellm_params": {
                "model": f"openai/model{model}", "api_base": url + "/v1",
                "api_key": "none"}}
            for model in range(len(scene.workload.models))
            for url in servers.urls]}))
    run.start(installed("litellm") / "bin/litellm", "--host", "127.0.0.1",
              "--port", port, "--telemetry", "False", "--config", config,
              LITELLM_LOG="ERROR", LITELLM_LOCAL_MODEL_COST_MAP="True",
              LITELLM_MASTER_KEY=run.key)
    # The first request imports further modules.
    return lambda: fetch(port, "/v1/chat/completions", {
        "model": "model0", "max_tokens": 1,
        "messages": [{"role": "user", "content": "Hi"}]}, run.key)


# Each function returns another, which tests whether the router is ready.
# Without a function, the clients connect to the servers' own ports.  For
# "dynamo", simulator.py has started the router there.
PROGRAMS = {
    "direct": None,
    "drover": start_drover,
    "dynamo": None,
    "haproxy": start_haproxy,
    "litellm": start_litellm,
    "nginx": start_nginx,
    "smg": functools.partial(
        start_cache_aware, ["smg", "launch", "--disable-tokenizer-autoload"]),
    "vllm-router": functools.partial(start_cache_aware, ["vllm-router"]),
}


def applies(name, scene):
    """Return whether the router can run in the scene."""
    program = name.split(":")[0]
    if scene.target:
        return program in ("drover", "haproxy")
    if program == "dynamo":
        return scene.simulated
    # These do not start in front of Ollama.
    return scene.server != "ollama" or program not in ("smg", "vllm-router")


def start_routers(run, scene, servers, name):
    """Return the ports for the clients.  Several routers take turns."""
    program, *settings = name.split(":")
    if not PROGRAMS[program]:
        return servers.ports
    entry = entry_port(servers)
    ports = [entry]
    if scene.routers > 1:
        ports = [entry + 1 + i for i in range(scene.routers)]
        run.start("haproxy", "-db", "-f", run.write(
            "entry.conf", f"{HAPROXY_DEFAULTS}listen entry\n"
            f"    bind 127.0.0.1:{entry}\n    balance roundrobin\n" +
            "".join(f"    server r{at} 127.0.0.1:{at}\n" for at in ports)))
    for is_ready in [PROGRAMS[program](run, scene, servers, port, *settings)
                     for port in ports]:
        run.wait_for(name, is_ready)
    run.wait_for("the entry port", lambda: socket.create_connection(
        ("127.0.0.1", entry))).close()
    return [entry]
