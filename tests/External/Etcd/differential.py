"""Compares the results and the watch events of random operations with those of etcd.

usage: differential.py OUR_URL ETCD_URL OPERATIONS SEED

The revisions of the two stores differ, so each version is translated. docs/reference/differences.md lists the intended differences.
"""
import base64
import collections
import concurrent.futures
import http.client
import itertools
import json
import os
import random
import sys
import traceback

KEYS = [f"k/{folder}/{name}" for folder in ("a", "ab", "b", "\uff5e", "\U0001f600") for name in "01234"]
PREFIXES = ["k/a", "k/a/", "k/ab/", "k/b/1", "k/none", "k/"]
VALUES = [b"", b"0", b"00", b"1", b"\xff\x00"]
RELATIONS = {"=": "EQUAL", "!=": "NOT_EQUAL", "<": "LESS", ">": "GREATER"}
WATCHED = ["k/", "k/a"]
LAST_KEY = "k/a/last"
OUTCOMES = ["then", "else", "ended session", "prefix with several keys", "session with several keys"]


def b64(data):
    return base64.b64encode(data.encode() if isinstance(data, str) else data).decode()


def range_of(prefix):
    return {"key": b64(prefix), "range_end": b64(prefix.encode() + b"\xff")}


def connect(url):
    return http.client.HTTPConnection(url.removeprefix("http://"), timeout=120)


def call(connection, method, path, body=None):
    connection.request(method, path, None if body is None else json.dumps(body).encode())
    response = connection.getresponse()
    return response.status, json.loads(response.read())


def expect(ours, theirs, what):
    if ours != theirs:
        raise AssertionError(f"{what}\n  ours: {ours}\n  etcd: {theirs}")


def our_events(response):
    """Returns the changes of each revision."""
    revisions, changes, fields = [], [], {}
    for line in response:
        name, _, text = line.decode().strip().partition(": ")
        fields[name] = text
        # An empty line ends an event. Those of an idle stream have no data.
        if line.strip() or "data" not in fields:
            continue
        event = json.loads(fields["data"])
        changes.append((fields["event"], b64(event["key"]), event["value"] or ""))
        assert fields["id"] == event["position"], fields
        if "more" not in event:
            revisions.append(changes)
            changes = []
        fields = {}
        if event["key"] == LAST_KEY:
            return revisions
    raise AssertionError("our watch has ended")


def etcd_events(response):
    events = []
    while not events or events[-1]["kv"]["key"] != b64(LAST_KEY):
        events += json.loads(response.readline())["result"].get("events", [])
    return [[(each.get("type", "put").lower(), each["kv"]["key"], each["kv"].get("value", "")) for each in changes]
            for _, changes in itertools.groupby(events, lambda each: each["kv"]["mod_revision"])]


class Stores:
    def __init__(self, our_url, etcd_url, seed):
        self.ours, self.etcd, self.random = connect(our_url), connect(etcd_url), random.Random(seed)
        self.etcd_version = {0: 0}
        self.versions = {key: [0] for key in KEYS}
        self.sessions = []
        self.seen = collections.Counter()

    def comparison(self):
        key, relation = self.random.choice(KEYS), self.random.choice(list(RELATIONS))
        ours, theirs = {"key": key, "relation": relation}, {"key": b64(key), "result": RELATIONS[relation]}
        kind = self.random.randrange(3)
        if kind == 0:
            version = self.random.choice(self.versions[key][-2:])
            return ours | {"version": version}, theirs | {"target": "MOD", "mod_revision": self.etcd_version[version]}
        if kind == 1:
            value = b64(self.random.choice(VALUES))
            return ours | {"base64": value}, theirs | {"target": "VALUE", "value": value}
        exists = self.random.random() < 0.5
        return {"key": key, "exists": exists}, theirs | {"target": "VERSION", "version": 0, "result": "GREATER" if exists else "EQUAL"}

    def step(self, key):
        op = self.random.choice(["get", "put", "put", "delete"])
        ours, theirs = {"op": op, "key": key}, {"key": b64(key)}
        if op == "put":
            ours["base64"] = theirs["value"] = b64(self.random.choice(VALUES))
            if self.sessions and self.random.random() < 0.4:
                ours["session"] = theirs["lease"] = self.random.choice(self.sessions[-2:])
        if op == "get":
            return ours, {"request_range": theirs}
        return ours, {"request_put" if op == "put" else "request_delete_range": theirs | {"prev_kv": True}}

    def transact(self):
        lists = [[self.comparison() for _ in range(self.random.randrange(3))]]
        lists += [[self.step(key) for key in self.random.sample(KEYS, self.random.randrange(least, 6))] for least in (1, 0)]
        request = {name: [pair[0] for pair in pairs] for name, pairs in zip(("if", "then", "else"), lists)}
        for_etcd = {name: [pair[1] for pair in pairs] for name, pairs in zip(("compare", "success", "failure"), lists)}
        status, ours = call(self.ours, "POST", "/v1/transactions", request)
        _, theirs = call(self.etcd, "POST", "/v3/kv/txn", for_etcd)
        expect(status, 410 if "lease not found" in theirs.get("error", "") else 200, request)
        if status == 410:
            return "ended session"
        branch = "then" if ours["succeeded"] else "else"
        found = [(self.etcd_version[each["version"]], each["value"] or "") for each in ours["results"]]
        expect((ours["succeeded"], found), (theirs.get("succeeded", False), list(map(self.found, theirs.get("responses", [])))), request)
        self.etcd_version[ours["revision"]] = int(theirs["header"]["revision"])
        for step in request[branch]:
            if step["op"] == "put":
                self.versions[step["key"]].append(ours["revision"])
        return branch

    @staticmethod
    def found(response):
        (body,) = response.values()
        (before,) = body.get("kvs") or body.get("prev_kvs") or [body.get("prev_kv", {})]
        return int(before.get("mod_revision", 0)), before.get("value", "") if "kvs" in body else ""

    def delete_prefix(self):
        prefix = self.random.choice(PREFIXES)
        count = call(self.ours, "DELETE", f"/v1/registers?prefix={prefix}")[1]["deleted"]
        expect(count, int(call(self.etcd, "POST", "/v3/kv/deleterange", range_of(prefix))[1].get("deleted", 0)), prefix)
        return "prefix with several keys" if count > 1 else None

    def open_session(self):
        self.sessions.append(call(self.ours, "POST", "/v1/sessions?timeout=1d")[1]["id"])
        expect(200, call(self.etcd, "POST", "/v3/lease/grant", {"ID": self.sessions[-1], "TTL": 86400})[0], "a grant")

    def close_session(self):
        session = self.random.choice(self.sessions[-3:] or [1])
        keys = call(self.etcd, "POST", "/v3/lease/timetolive", {"ID": session, "keys": True})[1].get("keys", [])
        existed = call(self.etcd, "POST", "/v3/lease/revoke", {"ID": session})[0] == 200
        status, ours = call(self.ours, "DELETE", f"/v1/sessions/{session}")
        expect((status, ours.get("deleted", 0)), (200 if existed else 410, len(keys)), f"the end of session {session}")
        return "session with several keys" if len(keys) > 1 else None

    def read_all(self):
        ours = call(self.ours, "GET", "/v1/registers")[1]["items"]
        theirs = call(self.etcd, "POST", "/v3/kv/range", range_of("k/"))[1].get("kvs", [])
        expect([(b64(each["key"]), self.etcd_version[each["version"]], each["value"]) for each in ours],
               [(each["key"], int(each["mod_revision"]), each.get("value", "")) for each in theirs], "all keys")

    def run(self, count):
        kinds = {self.transact: 86, self.delete_prefix: 4, self.open_session: 4, self.close_session: 4, self.read_all: 2}
        self.seen.update(operation() for operation in self.random.choices(list(kinds), kinds.values(), k=count))
        call(self.ours, "POST", "/v1/transactions", {"then": [{"op": "put", "key": LAST_KEY, "text": ""}]})
        call(self.etcd, "POST", "/v3/kv/put", {"key": b64(LAST_KEY)})


def main(our_url, etcd_url, count, seed):
    threads, watches = concurrent.futures.ThreadPoolExecutor(2 * len(WATCHED)), {}
    for prefix in WATCHED:
        ours, theirs = connect(our_url), connect(etcd_url)
        ours.request("GET", f"/v1/registers?watch=true&prefix={prefix}", headers={"Last-Event-ID": "0"})
        theirs.request("POST", "/v3/watch", json.dumps({"create_request": range_of(prefix)}))
        watches[prefix] = threads.submit(our_events, ours.getresponse()), threads.submit(etcd_events, theirs.getresponse())
    stores = Stores(our_url, etcd_url, int(seed))
    stores.run(int(count))
    print(f"{count} operations with equal results:", ", ".join(f"{stores.seen[outcome]} {outcome}" for outcome in OUTCOMES))
    assert all(stores.seen[outcome] for outcome in OUTCOMES), "an outcome never happened"
    for prefix, (ours, theirs) in watches.items():
        for number, pair in enumerate(itertools.zip_longest(ours.result(120), theirs.result(120))):
            expect(*pair, f"revision {number} of the watch of {prefix}")
        print(f"watch of {prefix}: {sum(map(len, ours.result()))} equal events in {len(ours.result())} revisions")


try:
    main(*sys.argv[1:])
    print("1 passed, 0 failed")
except Exception:
    traceback.print_exc()
    print("0 passed, 1 failed", flush=True)
    os._exit(1)  # A normal exit would wait for the watches.
