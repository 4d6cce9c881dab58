"""settle.py PROGRAMS USED FRESH NODE...

Wait until the cluster in the directory USED shows the same as the one in
FRESH, or print the differences and fail.  The views are every segment, every
GET resource of the management API that needs no argument, the routers' model
lists and metrics, the doctor's report and the hosts' listening ports.
Everything in them is compared, except as settle-exemptions says.
"""
import collections
import fnmatch
import functools
import http.client
import json
import os
import pathlib
import re
import socket
import subprocess
import sys
import time

HERE = pathlib.Path(__file__).resolve().parent
RESOURCES = HERE.parents[2] / "include/drover/tables/resources.def"
ROUTER_PATHS = ("/v1/models", "/api/tags", "/api/ps", "/health", "/metrics")
TIMEOUT_S = int(os.environ.get("DROVER_SETTLE_S", 150))
# A slow machine can spend TIMEOUT_S on reading the views that agree.
VIEW_TIMEOUT_S = TIMEOUT_S / 3
RECENT_S = 60
# The lowest number of an error in replies.def.
FIRST_ERROR = 3000
# The fields that identify an element of a list that is not a table.
NAME_FIELDS = ("name", "id", "class", "target", "resource", "node", "model")
BLANK = (None, 0, "", [], "no", "none")

Rule = collections.namedtuple("Rule", "test subject fields conditions")


def read_rules():
    """Return the rules of settle-exemptions, whose head gives the syntax."""
    text = (HERE / "settle-exemptions").read_text()
    rules, has_reason = [], False
    for line in re.sub(r"\n\t    ", " ", text).splitlines():
        if not line:
            has_reason = False
        elif re.match(r"(history|identity|measurement): \w", line):
            has_reason = True
        elif line.startswith("\t") and has_reason:
            test, subject, *words = line.split()
            rules.append(Rule(
                test, subject, [word for word in words if "=" not in word],
                [[term.split("=") for term in word.split(",")]
                 for word in words if "=" in word]))
        elif not line.startswith(("#", "    ")):
            sys.exit(f"invalid exemption: {line}")
    return rules


RULES = read_rules()


@functools.cache
def list_rules(subject, field):
    """Return the rules for a field, or else those for a whole subject."""
    found = []
    for rule in RULES:
        if not fnmatch.fnmatchcase(subject, rule.subject):
            continue
        if rule.test in ("skip", "counts"):
            if field is None:
                found.append(rule)
        elif field is not None and any(
                fnmatch.fnmatchcase(field, each) for each in rule.fields):
            found.append(rule)
    return found


def find_rule(subject, field=None, row=None):
    """Return the first matching rule, checking conditions if row is given."""
    for rule in list_rules(subject, field):
        if row is None or applies(rule, row):
            return rule
    return Rule("equal", subject, [], [])


def applies(rule, row):
    return not rule.conditions or any(
        all(fnmatch.fnmatchcase(str(row.get(name)), pattern)
            for name, pattern in terms)
        for terms in rule.conditions)


def check_reply(subject, reply):
    """Reject an error, because two equal errors do not show agreement."""
    if reply["number"] >= FIRST_ERROR and not any(
            rule.test == "refuses" and rule.subject == subject and
            applies(rule, reply) for rule in RULES):
        raise ValueError(f"error {reply['number']}: {reply['text']}")


def reduce_value(test, value):
    """Return the part of an exempt value that must still agree."""
    if test == "known":
        return "unknown" if value is None else "known"
    if test == "set":
        return "unset" if value in BLANK else "set"
    if test == "recent":
        return "recent" if abs(value / 1e9 - time.time()) < RECENT_S else value
    sys.exit(f"unknown test in settle-exemptions: {test}")


def run(*command, check=True):
    return subprocess.run(command, check=check, capture_output=True, text=True,
                          timeout=60).stdout


class Schema:
    """The tables of all segments, as droverstat describes them."""

    def __init__(self, programs, segments):
        self.tables = {}
        for segment in segments:
            schema = json.loads(run(f"{programs}/droverstat", "-S", segment,
                                    "-j", "--schema"))
            for name, table in (
                    schema["properties"]["tables"]["properties"].items()):
                self.tables[name] = table["items"]["properties"]
        self.by_columns = {frozenset(columns): name
                           for name, columns in self.tables.items()}

    def check_rules(self):
        for rule in RULES:
            for field in rule.fields if rule.subject in self.tables else ():
                columns = [*self.tables[rule.subject]]
                if rule.subject == "model":
                    columns += self.tables["offload"]
                if not fnmatch.filter(columns, field):
                    sys.exit(f"unused exemption: {rule.subject} {field}")

    def find_table(self, row):
        """The API adds the columns of the offload table to a model's row."""
        columns = frozenset(row)
        if columns >= self.tables["model"].keys():
            return "model"
        return self.by_columns.get(columns)

    def name_fields(self, table):
        return [name for name, column in self.tables[table].items()
                if column["x-semantics"] == "id"]

    @functools.cache
    def find_column(self, metric):
        """Return the table and column that a metric's name starts with."""
        return max(((table, column) for table in self.tables
                    for column in ("", *self.tables[table])
                    if f"{metric}_".startswith(
                        f"drover_{table}_{column}".rstrip("_") + "_")),
                   key=lambda found: len("".join(found)), default=("", ""))


class Facts:
    """The facts of one view, as lines of the form "PATH = VALUE"."""

    def __init__(self, schema, existing):
        self.schema = schema
        self.existing = existing
        self.lines = collections.Counter()

    def add(self, path, value):
        self.lines[f"{path} = {json.dumps(value)}"] += 1

    def add_document(self, subject, path, value):
        if isinstance(value, dict):
            self.add_fields(subject, path, value)
        elif isinstance(value, list):
            for element in value:
                self.add_element(subject, path, element)
        else:
            self.add(path, value)

    def add_fields(self, subject, path, fields):
        for name, value in fields.items():
            test = find_rule(subject, name, fields).test
            if test == "equal":
                self.add_document(f"{subject}.{name}", f"{path}.{name}", value)
            elif test != "any":
                self.add(f"{path}.{name}", reduce_value(test, value))

    def add_element(self, subject, path, row):
        if not isinstance(row, dict):
            self.add_document(subject, f"{path}[]", row)
            return
        table = self.schema.find_table(row)
        subject = table or subject
        if find_rule(subject, row=row).test == "skip":
            return
        names = self.schema.name_fields(table) if table else NAME_FIELDS
        path += "[" + " ".join(
            str(row[name]) for name in names if name in row and
            find_rule(subject, name).test == "equal") + "]"
        if find_rule(subject).test == "counts" and all(
                row[kind] in existing for kind, existing in
                self.existing.items() if row.get(kind)):
            row = {name: value for name, value in row.items()
                   if name not in names and value not in BLANK}
        self.add_fields(subject, path, row)

    def add_metrics(self, text):
        """Apply the exemptions of each column to the series that show it."""
        for metric, labels, value in re.findall(
                r"^(\w+)(\{.*\})? (\S+)$", text, re.MULTILINE):
            table, column = self.schema.find_column(metric)
            if find_rule(table).test != "equal":
                continue
            if not column or metric == f"drover_{table}_info":
                labels = ",".join(
                    f"{name}={label}" for name, label in
                    re.findall(r'(\w+)=("(?:\\.|[^"\\])*")', labels)
                    if find_rule(table, name).test == "equal")
            rule = (find_rule(table, column) if column else
                    find_rule("metrics", metric))
            if rule.test == "equal":
                self.add(f"{metric} {labels}", value)
            elif rule.test == "known":
                self.add(f"{metric} {labels}", "known")


class Cluster:
    def __init__(self, programs, directory):
        self.programs = programs
        self.directory = os.path.realpath(directory)

    def segments(self, node):
        return sorted(pathlib.Path(self.directory, node, "run").glob("*.seg"))

    def read_segment(self, node, name):
        return run(f"{self.programs}/droverstat", "-j", "-S",
                   f"{self.directory}/{node}/run/{name}.seg")

    def read_api(self, node, name):
        connection = http.client.HTTPConnection("drover")
        with socket.socket(socket.AF_UNIX) as connection.sock:
            connection.sock.settimeout(30)
            connection.sock.connect(f"{self.directory}/{node}/run/core.sock")
            connection.request("GET", f"/api/v1/{name}")
            return connection.getresponse().read().decode()

    def run_on(self, node, *command, check=True):
        holder = pathlib.Path(self.directory, node, "place").read_text()
        return run("nsenter", "--target", holder.strip(), "--net", *command,
                   check=check)

    def read_router(self, node, name):
        return self.run_on(node, "curl", "-sS", f"127.0.0.1:11435/{name}")

    def read_host(self, node, name):
        if name == "ports":
            lines = self.run_on(node, "ss", "-Hltn").splitlines()
            return json.dumps(sorted({line.split()[3] for line in lines}))
        directory = f"{self.directory}/{node}"
        return self.run_on(
            node, f"{self.programs}/droverctl", "-j", "-d", f"{directory}/run",
            "doctor", "--file", f"{directory}/drover.conf",
            "--state-directory", f"{directory}/state", check=False)

    def read_facts(self, schema, existing, view):
        node, source, name = view
        text = getattr(self, f"read_{source}")(node, name)
        text = text.replace(self.directory, "WORK")
        facts = Facts(schema, existing)
        if (source, name) == ("router", "metrics"):
            facts.add_metrics(text)
            if not facts.lines:
                raise ValueError(f"no metrics in {text[:80]!r}")
            return facts.lines
        document = json.loads(text)
        if source == "api":
            check_reply(f"api/{name}", document["reply"])
        if source == "router" and "error" in document:
            raise ValueError(f"error: {document['error']}")
        if name == "config":
            document["text"] = document["text"].splitlines()
        facts.add_document(f"{source}/{name}", "", document)
        return facts.lines


def list_views(clusters, nodes):
    resources = re.findall(r'^RESOURCE\(GET, "/api/v1/([^":]+)"',
                           RESOURCES.read_text(), re.MULTILINE)
    views = []
    for node in nodes:
        segments = {path.stem for cluster in clusters
                    for path in cluster.segments(node)}
        views += [(node, "segment", name) for name in sorted(segments)]
        views += [(node, "api", name) for name in resources]
        views += [(node, "router", path[1:]) for path in ROUTER_PATHS]
        views += [(node, "host", "doctor"), (node, "host", "ports")]
    return [view for view in views
            if find_rule(f"{view[1]}/{view[2]}").test != "skip"]


def compare(clusters, schema, nodes, view):
    """Return the lines that only one of the clusters shows in a view."""
    try:
        backends = json.loads(clusters[1].read_api(view[0], "backends"))
        existing = {"node": nodes,
                    "backend": [row["name"] for row in backends["backends"]]}
        used, fresh = (cluster.read_facts(schema, existing, view)
                       for cluster in clusters)
    except (OSError, ValueError, http.client.HTTPException,
            subprocess.SubprocessError) as error:
        return [f"cannot read the view: {error}"]
    rows = collections.defaultdict(list)
    for side, lines in ("used", used - fresh), ("fresh", fresh - used):
        for line in lines:
            row, bracket, fact = line.partition("].")
            rows[row + bracket[:1], side].append(fact)
    return [f"{side:5} {row} {', '.join(facts)}"
            for (row, side), facts in sorted(rows.items())]


def print_differences(differences, views):
    """Print each difference once, with the first view that shows it."""
    printed = set()
    for view in views:
        lines = [line for line in differences(view)
                 if line not in printed]
        printed.update(lines)
        if lines:
            print(*view)
            print("".join(f"    {line}\n" for line in lines), end="")


def main(programs, used, fresh, *nodes):
    clusters = Cluster(programs, used), Cluster(programs, fresh)
    schema = Schema(programs, clusters[1].segments(nodes[0]))
    schema.check_rules()
    views = list_views(clusters, nodes)
    differences = functools.partial(compare, clusters, schema, nodes)
    deadline = time.monotonic() + TIMEOUT_S
    # The second pass catches state that returns after it has agreed once.
    for view in views * 2:
        view_deadline = max(deadline, time.monotonic() + VIEW_TIMEOUT_S)
        while lines := differences(view):
            if time.monotonic() > view_deadline:
                print(f"no agreement in {TIMEOUT_S} s:", *view, lines[0])
                print_differences(differences, views)
                sys.exit(1)
            time.sleep(1)


main(*sys.argv[1:])
