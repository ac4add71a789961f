"""Stands in for the kubelet and the DNS of Kubernetes. Each pod is a process with its own root, user, host name and network."""
import json
import re
import shutil
import ssl
import subprocess
import urllib.request
from pathlib import Path

from commands import run

PROGRAM = Path('src/Paxos.Node/bin/Debug/net11.0').resolve()
DOCKERFILE = Path('docs/operations/deploy/Dockerfile').read_text()
IPV4, IPV6 = '10.9.0.', 'fd09::'


def prepare_network(work):
    run('mount', '-t', 'tmpfs', 'tmpfs', '/run')
    (work / 'hosts').write_text('127.0.0.1 localhost\n')
    run('mount', '--bind', work / 'hosts', '/etc/hosts')
    run('ip', '-batch', '-', text='link set lo up\nlink add pods address 02:00:00:00:00:01 type bridge\n'
                                  'addr add 10.9.0.1/24 dev pods\naddr add fd09::1/64 dev pods nodad\nlink set pods up\n')


def bind(source, target):
    target.mkdir(parents=True, exist_ok=True)
    run('mount', '--rbind', source, target)


class Pods:
    def __init__(self, work, api):
        self.work, self.api, self.last = work, api, 1
        self.set = api.spec('statefulset', 'paxos')
        self.spec = self.set['template']['spec']
        self.container = self.spec['containers'][0]
        self.domain = f'{self.set["serviceName"]}.paxos.svc'
        self.addresses, self.processes, self.volumes = {}, {}, {}
        self.networks = [IPV4]

    def start(self, name):
        self.launch(name)
        self.register(name)

    def launch(self, name: str) -> None:
        """The pod gets an address that no pod has had."""
        self.last += 1
        link, self.addresses[name] = f'pod{self.last}', [f'{network}{self.last}' for network in self.networks]
        run('ip', '-batch', '-', text=f'netns add {link}\nlink add {link} up master pods type veth peer name eth0 netns {link}\n')
        if IPV6 not in self.networks:
            run('nsenter', f'--net=/run/netns/{link}', 'tee', '/proc/sys/net/ipv6/conf/all/disable_ipv6', text='1')
        for address in self.addresses[name]:
            run('ip', '-n', link, 'addr', 'add', 'dev', 'eth0', *([f'{address}/64', 'nodad'] if ':' in address else [f'{address}/24']))
        run('ip', '-n', link, '-batch', '-', text='link set eth0 up\nlink set lo up\n')
        self.publish(name)
        user = '{runAsUser}:{runAsGroup}'.format(**self.spec['securityContext'])
        log = (self.work / f'{name}.log').open('a')
        self.processes[name] = link, subprocess.Popen([
            'nsenter', f'--net=/run/netns/{link}', 'unshare', '--uts', 'sh', '-c', 'hostname "$0" && exec "$@"', name,
            'chroot', f'--userspec={user}', self.make_root(name, Path('/run') / link), *self.command(name)], stdout=log, stderr=log)

    def stop(self, name: str) -> None:
        _, process = self.processes[name]
        process.terminate()
        assert process.wait(30) == 0, f'{name} has not stopped cleanly.'
        self.kill(name, keeps_volume=True)

    def clear(self) -> None:
        for name in list(self.processes):
            self.kill(name, keeps_volume=False)
        self.api.kubectl('delete', 'pods', '--all')

    def kill(self, name, keeps_volume):
        """The machine is gone, so nobody closes the pod's connections."""
        link, process = self.processes.pop(name)
        run('ip', 'link', 'delete', link)
        process.kill()
        process.wait()
        del self.addresses[name]
        if not keeps_volume:
            del self.volumes[name]

    def probe(self, name, kind):
        assert self.processes[name][1].poll() is None, f'{name} has exited.'
        get = self.container[kind]['httpGet']
        port = next(port['containerPort'] for port in self.container['ports'] if port['name'] == get['port'])
        # A kubelet does not verify certificates either.
        https = urllib.request.HTTPSHandler(context=ssl._create_unverified_context())
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), https)
        hosts = [f'[{address}]' if ':' in address else address for address in self.addresses[name]]
        return all(opener.open(f'{get["scheme"]}://{host}:{port}{get["path"]}', timeout=10).status == 200 for host in hosts)

    def command(self, name):
        fields = {'metadata.name': name}
        own = {each['name']: each.get('value') or fields[each['valueFrom']['fieldRef']['fieldPath']] for each in self.container['env']}
        return [
            'env', '-i', *re.search('^ENV (.*)', DOCKERFILE, re.M)[1].split(), *(f'{key}={value}' for key, value in own.items()),
            *json.loads(re.search('^ENTRYPOINT (.*)', DOCKERFILE, re.M)[1]),
            *(re.sub(r'\$\((\w+)\)', lambda found: own[found[1]], argument) for argument in self.container['args'])]

    def publish(self, name):
        lines = [
            f'{address} {host}\n' for pod, addresses in self.addresses.items() for address in addresses
            for host in (f'{pod}.{self.domain}', self.domain)]
        (self.work / 'hosts').write_text(''.join(['127.0.0.1 localhost\n', f'{self.addresses[name][0]} paxos.paxos.svc\n', *lines]))

    def register(self, name: str) -> None:
        claims = [
            {'name': claim['metadata']['name'], 'persistentVolumeClaim': {'claimName': name}} for claim in self.set['volumeClaimTemplates']]
        self.api.kubectl('delete', 'pod', name, '--ignore-not-found')
        self.api.apply(json.dumps({
            'apiVersion': 'v1', 'kind': 'Pod', 'metadata': {**self.set['template']['metadata'], 'name': name},
            'spec': {**self.spec, 'volumes': self.spec['volumes'] + claims}}))
        status = {'status': {'phase': 'Running', 'podIP': self.addresses[name][0]}}
        self.api.kubectl('patch', 'pod', name, '--subresource=status', '-p', json.dumps(status))

    def make_root(self, name, root):
        """The pod's user can write only to the volumes."""
        for shared in ('usr', 'bin', 'lib', 'lib64', 'dev', 'proc', 'etc/ssl'):
            if Path('/', shared).exists():
                bind(Path('/', shared), root / shared)
        bind(PROGRAM, root / 'app')
        bind(Path(shutil.which('dotnet')).resolve().parent, root / 'dotnet')
        (root / 'etc/dotnet').mkdir()
        files = {
            'dotnet/install_location': '/dotnet', 'host.conf': 'multi on', 'nsswitch.conf': 'hosts: files', 'hosts': '',
            'passwd': 'app:x:1654:1654::/home/app:/bin/sh'}
        for file, line in files.items():
            (root / 'etc' / file).write_text(line + '\n')
        run('mount', '--bind', self.work / 'hosts', root / 'etc/hosts')
        for mount in self.container['volumeMounts']:
            bind(self.volume(name, mount['name']), root / mount['mountPath'].lstrip('/'))
        return root

    def volume(self, pod, name):
        volume = next((volume for volume in self.spec['volumes'] if volume['name'] == name), {})
        path = self.work / f'{name}-{self.last}'
        if secret := volume.get('secret'):
            path = self.work / secret['secretName']
            run('chmod', f'{secret["defaultMode"]:o}', *(path / '..data').iterdir())
        else:
            path = path if volume else self.volumes.setdefault(pod, path)
            (path / 'lost+found').mkdir(mode=0o700, parents=True, exist_ok=True)
            path.chmod(0o2775)
        run('chgrp', '-R', self.spec['securityContext']['fsGroup'], path)
        return path
