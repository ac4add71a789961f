"""The checks of rollout.sh, with the real StatefulSet controller and real nodes."""
import http.server
import json
import os
import ssl
import subprocess
import threading
from collections.abc import Callable, Iterator
from pathlib import Path

from commands import until
from control_plane import ControlPlane
from kubelet import CRASHING_IMAGE, MISSING_IMAGE, Kubelet
from pods import Pods

NAMES = ['paxos-0', 'paxos-1', 'paxos-2']


class Rollout:
    """One run of the script."""

    def __init__(self, work: Path, kubelet: Kubelet, timeout_seconds: int = 150) -> None:
        self.kubelet, self.log, self.fewest_ready = kubelet, work / 'paxos-rollout.log', len(NAMES)
        kubelet.deleted.clear()
        env = {'PATH': f'{work}/bin:{os.environ["PATH"]}', 'KUBECONFIG': f'{work}/kubeconfig', 'TIMEOUT_SECONDS': str(timeout_seconds)}
        with self.log.open('w') as log:
            self.process = subprocess.Popen(['docs/operations/deploy/rollout.sh'], env=env, stdout=log, stderr=log)

    def wait_for(self, condition: Callable[[], object]) -> None:
        def step() -> object:
            holds = condition()
            self.kubelet.sync()
            self.fewest_ready = min(self.fewest_ready, len(self.kubelet.ready))
            return holds
        until(step)

    def expect(self, code: int, text: str, deleted: list[str], ready: int = 2) -> None:
        self.wait_for(lambda: self.process.poll() is not None)
        assert (self.process.returncode, self.kubelet.deleted) == (code, deleted), (self.process.returncode, self.kubelet.deleted)
        assert text in self.log.read_text().splitlines()[-1]
        assert self.fewest_ready >= ready, self.fewest_ready


def serve(status: dict[str, object], secret: Path) -> tuple[str, int]:
    """Stands in for a ready node with this status."""
    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            body = json.dumps(status).encode()
            self.wfile.write(b'HTTP/1.0 200 OK\r\nContent-Length: %d\r\n\r\n%s' % (len(body), body))

    server, tls = http.server.HTTPServer(('127.0.0.1', 0), Handler), ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    tls.load_cert_chain(secret / 'tls.crt', secret / 'tls.key')
    server.socket = tls.wrap_socket(server.socket, server_side=True)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    return '127.0.0.1', server.server_port


def check_rollouts(work: Path, api: ControlPlane, pods: Pods, paxos: Callable[..., str]) -> Iterator[str]:
    def set_image(image: str) -> None:
        api.kubectl('set', 'image', 'statefulset/paxos', f'paxos={image}')

    def images() -> list[str]:
        return [pod['spec']['containers'][0]['image'] for pod in kubelet.items()]

    kubelet = Kubelet(api, pods)
    kubelet.wrap_kubectl(work / 'bin', NAMES)
    api.kubectl('create', 'secret', 'generic', 'paxos-admin', f'--from-file={work}/paxos-admin/..data')
    set_image(MISSING_IMAGE)
    api.start_controller()
    until(lambda: images() == [MISSING_IMAGE] * 3)
    kubelet.sync()
    set_image('paxos:1')
    rollout = Rollout(work, kubelet)
    rollout.wait_for(lambda: sorted(pods.addresses) == NAMES and all(pods.probe(name, 'startupProbe') for name in NAMES))
    assert paxos('init', host=f'paxos-0.{pods.domain}') == 'founded'
    rollout.expect(0, 'has settled', NAMES[::-1], ready=0)
    paxos('set', 'lamp', 'kept')
    yield 'rollout.sh repairs an installation with a missing image'

    set_image('paxos:2')
    status = json.loads(paxos('status', '--json'))[0]['status']
    assert status.pop('settled')
    # Real nodes are ready and unsettled only for a moment.
    kubelet.detours['paxos-1'] = serve(status, work / 'paxos-nodes')
    Rollout(work, kubelet, 6).expect(1, 'Timed out after 6 s: paxos-1 says that the cluster has not settled', [], ready=3)
    kubelet.detours.clear()
    yield 'it deletes no pod while one says that the cluster has not settled'

    kubelet.forced_readiness = {'paxos-0': False, 'paxos-1': False}
    kubelet.sync()
    Rollout(work, kubelet, 4).expect(1, 'not ready: paxos-0 paxos-1', [], ready=1)
    yield 'it deletes no pod while two running pods are not ready'

    kubelet.forced_readiness = {'paxos-0': True, 'paxos-1': True}
    kubelet.sync()
    for name, text in (('paxos-0', 'paxos-0 does not confirm'), ('paxos-1', 'paxos-0 does not reach all members')):
        pods.stop(name)
        Rollout(work, kubelet, 8).expect(1, text, [])
        pods.launch(name)
        until(lambda: pods.probe(name, 'readinessProbe'))
    kubelet.forced_readiness.clear()
    until(lambda: kubelet.sync() or len(kubelet.ready) == 3)
    yield 'it deletes no pod while Kubernetes calls a dead pod ready'

    set_image(CRASHING_IMAGE)
    Rollout(work, kubelet, 12).expect(1, 'not ready: paxos-2', ['paxos-2'])
    assert images() == ['paxos:1', 'paxos:1', CRASHING_IMAGE]
    assert paxos('get', 'lamp') == 'kept'
    yield 'a bad image takes one pod, the script times out, and the cluster serves'

    set_image('paxos:2')
    rollout = Rollout(work, kubelet)
    rollout.wait_for(lambda: len(kubelet.deleted) == 2)
    rollout.process.terminate()
    rollout.expect(143, '', ['paxos-2', 'paxos-1'])
    Rollout(work, kubelet).expect(0, 'has settled', ['paxos-0'])
    assert images() == ['paxos:2'] * 3
    yield 'it replaces the bad pod, is interrupted, and completes the rollout in a second run'

    api.kubectl('rollout', 'restart', 'statefulset/paxos')
    pods.kill('paxos-0', keeps_volume=False)
    until(lambda: api.kubectl('get', 'statefulset', 'paxos', '-o', 'go-template={{eq .metadata.generation .status.observedGeneration}}')
          == 'true')
    api.kubectl('delete', 'pod', 'paxos-0', '--wait=false')
    rollout = Rollout(work, kubelet)
    rollout.expect(0, 'has settled', ['paxos-0', 'paxos-2', 'paxos-1'])
    assert 'Waiting: not ready: paxos-0' in rollout.log.read_text()
    assert paxos('get', 'lamp') == 'kept'
    yield 'it waits while a pod replaces its lost volume, and then restarts the others with two pods always ready'
