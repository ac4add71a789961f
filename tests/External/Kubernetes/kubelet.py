"""Stands in for the scheduler and the kubelet while the real StatefulSet controller creates the pods."""
import contextlib
import json
import select
import shutil
import socket
import socketserver
import threading
from pathlib import Path
from typing import Any

from control_plane import ControlPlane
from pods import Pods

MISSING_IMAGE, CRASHING_IMAGE = 'paxos:missing', 'paxos:crashing'


class Kubelet:
    def __init__(self, api: ControlPlane, pods: Pods) -> None:
        self.api, self.pods = api, pods
        self.deleted: list[str] = []
        self.forced_readiness: dict[str, bool] = {}
        self.detours: dict[str, tuple[str, int]] = {}
        self.statuses: dict[str, dict[str, Any]] = {}
        self.ready: set[str] = set()
        self.failed_probes: dict[str, int] = {}

    def items(self) -> list[dict[str, Any]]:
        return json.loads(self.api.kubectl('get', 'pods', '-o', 'json'))['items']

    def sync(self) -> None:
        """Starts, stops and probes the processes once."""
        ready = set()
        for pod in self.items():
            name, uid, image = pod['metadata']['name'], pod['metadata']['uid'], pod['spec']['containers'][0]['image']
            if 'deletionTimestamp' in pod['metadata']:
                self.deleted.append(name)
                if name in self.pods.processes:
                    self.pods.stop(name)
                self.api.kubectl('delete', 'pod', name, '--force', '--wait=false')
                continue
            if 'nodeName' not in pod['spec']:
                binding = {'apiVersion': 'v1', 'kind': 'Binding', 'metadata': {'name': name}, 'target': {'name': 'machine'}}
                self.api.kubectl('create', '-f', '-', text=json.dumps(binding))
                if image not in (MISSING_IMAGE, CRASHING_IMAGE):
                    self.pods.launch(name)
            if self.is_ready(name):
                ready.add(name)
            phase = 'Pending' if image == MISSING_IMAGE else 'Running'
            status = {'phase': phase, 'conditions': [{'type': 'Ready', 'status': str(name in ready)}]}
            if self.statuses.get(uid) != status:
                self.api.kubectl('patch', 'pod', name, '--subresource=status', '-p', json.dumps({'status': status}))
                self.statuses[uid] = status
        self.ready = ready

    def is_ready(self, name: str) -> bool:
        if name in self.forced_readiness:
            return self.forced_readiness[name]
        if name not in self.pods.processes:
            return False
        self.failed_probes[name] = 0 if self.passes_probe(name) else self.failed_probes.get(name, 0) + 1
        # As in Kubernetes, one failed probe does not count. A leader fails it while it repeats phase 1 after a change of the members.
        threshold = self.pods.container['readinessProbe']['failureThreshold'] if name in self.ready else 1
        return self.failed_probes[name] < threshold

    def passes_probe(self, name: str) -> bool:
        try:
            return self.pods.probe(name, 'readinessProbe')
        except OSError:
            return False

    def wrap_kubectl(self, folder: Path, names: list[str]) -> None:
        """Writes a kubectl that is the real one except for port-forward, which needs a real kubelet."""
        cases = [
            f'*port-forward*pod/{name}" :8080") echo "Forwarding from 127.0.0.1:{self.forward(name)} -> 8080"; exec sleep 600 ;;'
            for name in names]
        folder.mkdir()
        real = f'exec "{shutil.which("kubectl")}" --cache-dir="{folder}/cache" "$@"'
        (folder / 'kubectl').write_text('\n'.join(['#!/bin/sh', 'case "$*" in', *cases, 'esac', real, '']))
        (folder / 'kubectl').chmod(0o755)

    def forward(self, name: str) -> int:
        def relay(client: socket.socket, *_: object) -> None:
            with contextlib.suppress(OSError, KeyError):
                with socket.create_connection(self.detours.get(name) or (self.pods.addresses[name][0], 8080)) as pod:
                    while data := (source := select.select([client, pod], [], [])[0][0]).recv(65536):
                        (pod if source is client else client).sendall(data)

        server = socketserver.ThreadingTCPServer(('127.0.0.1', 0), relay)
        server.daemon_threads = True
        threading.Thread(target=server.serve_forever, daemon=True).start()
        return server.server_address[1]
