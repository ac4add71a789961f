"""What the cluster has acknowledged, and the checks that it still has it."""
import collections
import json
import threading
import zlib

from small_nodes import Broken


class Acknowledged:
    def __init__(self):
        self.lock = threading.Lock()
        self.counts = collections.Counter()
        self.bytes = 0
        # The newest version of each register and znode, and the checksum of its value.
        self.newest = {}
        # Written once, so no later write can hide their loss.
        self.receipts = set()
        self.decisions = {}

    def count(self, kind, has_happened=True, written=0):
        with self.lock:
            self.counts[kind] += has_happened
            self.bytes += written

    def on_written(self, key, version, value):
        with self.lock:
            self.newest[key] = max(self.newest.get(key, (-1, 0)), (version, zlib.crc32(value)))
            self.bytes += len(value)

    def read(self, key, read):
        """Calls read(), which returns a version and a value, and checks them. The version of an absent key is -1."""
        known = self.newest.get(key)
        version, value = read()
        # A write without an answer may have raised the version.
        if known and (version < known[0] or (version == known[0] and zlib.crc32(value) != known[1])):
            raise Broken(f'A write is lost: version {known[0]} of {key} was acknowledged, but a read gets version {version} or other data.')
        return version

    def read_register(self, node, key):
        def read():
            answer = node.call('GET', f'/v1/registers/{key}', expected=(200, 404))
            return answer.version if answer.status == 200 else -1, answer.body

        return self.read(key, read)

    def check_receipts(self, node):
        missing, after = set(self.receipts), ''
        while after is not None:
            page = json.loads(node.call('GET', f'/v1/registers?prefix=receipt-&limit=1000{after and "&after=" + after}').body)
            missing -= {item['key'] for item in page['items']}
            after = page.get('next')
        if missing:
            raise Broken(f'{len(missing)} acknowledged writes are lost at {node.name}, such as {min(missing)}.')

    def check_decision(self, node, name):
        if zlib.crc32(node.call('GET', f'/v1/decisions/{name}', expected=(200, 404)).body) != self.decisions[name]:
            raise Broken(f'The decision {name} is lost or has changed at {node.name}.')
