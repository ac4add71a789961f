"""The checks of the manifest. run.sh starts them in namespaces of their own. Each one needs those before it."""
import json
import os
import re
import sys
import time
import traceback
from pathlib import Path

from commands import run, until
from control_plane import ControlPlane
from pods import IPV4, IPV6, PROGRAM, Pods, prepare_network
from rollouts import check_rollouts

MANIFEST = Path('docs/operations/deploy/kubernetes.yaml').read_text()


def validate(api):
    api.apply(re.sub('  updateStrategy:.*', '', MANIFEST))
    assert api.spec('statefulset', 'paxos')['updateStrategy']['type'] == 'RollingUpdate'
    api.apply(MANIFEST)
    assert api.spec('statefulset', 'paxos')['updateStrategy'] == {'type': 'OnDelete'}
    api.kubectl('delete', 'statefulset', 'paxos')
    api.apply(MANIFEST)
    api.kubectl('create', 'serviceaccount', 'default')
    service, stateful_set = api.spec('service', 'paxos-nodes'), api.spec('statefulset', 'paxos')
    assert (service['clusterIP'], service['publishNotReadyAddresses'], stateful_set['podManagementPolicy']) == ('None', True, 'Parallel')
    assert service['selector'] == api.spec('pdb', 'paxos')['selector']['matchLabels'] == stateful_set['template']['metadata']['labels']
    try:
        api.apply(MANIFEST.replace('maxUnavailable', 'maxUnavailible'))
    except OSError as error:
        assert 'unknown field' in str(error), error
    else:
        raise AssertionError('The server has accepted an unknown field.')


def checks(work):
    prepare_network(work)
    api = ControlPlane(work)
    validate(api)
    yield 'kube-apiserver accepts the manifest, and refuses a misspelled one'
    *_, admin = [api.issue(name) for name in ('paxos-ca', 'paxos-nodes', 'paxos-admin')]
    api.apply(re.search('```yaml\n(.*?)```', Path('docs/operations/kubernetes.md').read_text(), re.S)[1])
    shop = api.issue('paxos-shop')
    pods = Pods(work, api)
    env = {name: value for name, value in os.environ.items() if not name.lower().endswith('_proxy')}

    def paxos(*arguments, host='paxos.paxos.svc'):
        connection = ['--endpoints', f'https://{host}:8080', '--certificate', admin, '--authority', admin / 'ca.crt']
        return run(PROGRAM / 'paxos', *arguments, *connection, env=env).strip()

    def healed():
        for name in pods.addresses:
            until(lambda: all(pods.probe(name, kind) for kind in ('startupProbe', 'livenessProbe', 'readinessProbe')))
        until(lambda: (members := paxos('members')).count(' voter ') == 3 and 'is done' in members)

    def found():
        for name in founders:
            pods.start(name)
        for name in founders:
            until(lambda: 'nobody has ordered' in paxos('status', host=f'{name}.{pods.domain}'))
        assert paxos('init', host=f'paxos-0.{pods.domain}') == 'founded'
        healed()

    def app(host: str) -> str:
        paxos('users', 'add', 'shop', '--read', 'lamp', '--save', work / f'{host}.token')
        return run('dotnet', work / 'app/bin/Debug/net11.0/app.dll', host, shop, env={**env, **api.mount_account()})

    founders = [f'paxos-{number}' for number in range(pods.set['replicas'])]
    found()
    paxos('set', 'lamp', 'on')
    yield 'IPv4-only pods found a cluster, and pass their probes'

    for name in founders:
        began = time.monotonic()
        pods.kill(name, keeps_volume=False)
        pods.start(name)
        healed()
        yield f'{name} loses its volume and its address, and votes again after {time.monotonic() - began:.1f} s'

    for name in founders:
        pods.kill(name, keeps_volume=True)
    for name in founders:
        pods.start(name)
    healed()
    assert paxos('get', 'lamp') == 'on'
    yield 'all pods get other addresses at once, and the data are there'

    pods.start('paxos-3')
    healed()
    assert [learner['id'] for learner in json.loads(paxos('members', '--json'))['learners']] == ['paxos-3']
    yield 'a fourth replica becomes a learner'

    assert 'lamp=on' in app(f'{IPV4}1')
    yield 'an app with the certificate of kubernetes.md finds the pods with Akka.Discovery.KubernetesApi'

    for name in founders:
        pods.kill(name, keeps_volume=False)
    for name in founders:
        pods.start(name)
    for name in founders:
        until(lambda: "run 'paxos recover'" in paxos('status', host=f'{name}.{pods.domain}'))
    assert paxos('init', host=f'paxos-0.{pods.domain}') == 'the cluster exists already'
    yield 'all founders lose their volumes, hear the learner, and despite an order found no second cluster'

    for kind, pods.networks in (('dual-stack', [IPV4, IPV6]), ('IPv6-only', [IPV6])):
        pods.clear()
        found()
        paxos('set', 'lamp', kind)
        pods.kill('paxos-0', keeps_volume=False)
        pods.start('paxos-0')
        healed()
        assert paxos('get', 'lamp') == kind
        yield f'{kind} pods found a cluster, pass their probes at each address, and replace a lost volume'
    assert 'lamp=IPv6-only' in app(f'{IPV6}1')
    yield 'an app finds IPv6-only pods'

    pods.clear()
    pods.networks = [IPV4]
    yield from check_rollouts(work, api, pods, paxos)


def main(work):
    passed = failed = 0
    try:
        for check in checks(work):
            print(f'ok: {check}', flush=True)
            passed += 1
    except Exception:
        for log in sorted(work.glob('paxos-*.log')):
            print(f'== {log.name}', *log.read_text().splitlines()[-30:], sep='\n')
        traceback.print_exc(file=sys.stdout)
        failed = 1
    print(f'{passed} passed, {failed} failed')
    return failed


if __name__ == '__main__':
    assert os.getpid() == 1, 'Use run.sh. These checks change mounts and the network.'
    sys.exit(main(Path(sys.argv[1])))
