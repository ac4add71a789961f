"""A real kube-apiserver with its etcd and the StatefulSet controller, and a stand-in for cert-manager."""
import json
import secrets
import subprocess
from pathlib import Path

from commands import run, until

USAGES = {'server auth': 'serverAuth', 'client auth': 'clientAuth'}


class ControlPlane:
    def __init__(self, work):
        self.work, self.token = work, secrets.token_hex()
        (work / 'tokens').write_text(f'{self.token},admin,1,system:masters\n')
        run('openssl', 'genrsa', '-out', work / 'accounts.key')
        log = (work / 'control-plane.txt').open('w')
        subprocess.Popen(['etcd', '--data-dir', work / 'etcd'], stdout=log, stderr=log)
        subprocess.Popen([
            'kube-apiserver', '--etcd-servers=http://127.0.0.1:2379', f'--cert-dir={work}/api', '--advertise-address=10.9.0.1',
            f'--token-auth-file={work}/tokens', '--service-cluster-ip-range=10.8.0.0/24', '--service-account-issuer=test',
            f'--service-account-key-file={work}/accounts.key', f'--service-account-signing-key-file={work}/accounts.key',
        ], stdout=log, stderr=log)
        until(lambda: self.kubectl('get', '--raw=/readyz'))
        for kind in ('Issuer', 'Certificate'):
            self.declare(kind)

    def start_controller(self) -> None:
        config = self.work / 'kubeconfig'
        cluster = {'server': 'https://10.9.0.1:6443', 'certificate-authority': f'{self.work}/api/apiserver.crt'}
        config.write_text(json.dumps({
            'apiVersion': 'v1', 'kind': 'Config', 'current-context': 'test', 'users': [{'name': 'admin', 'user': {'token': self.token}}],
            'clusters': [{'name': 'test', 'cluster': cluster}],
            'contexts': [{'name': 'test', 'context': {'cluster': 'test', 'user': 'admin'}}]}))
        log = (self.work / 'controller.txt').open('w')
        subprocess.Popen([
            'kube-controller-manager', f'--kubeconfig={config}', '--controllers=statefulset', '--leader-elect=false', '--secure-port=0',
        ], stdout=log, stderr=log)

    def kubectl(self, *arguments, text=None):
        return run(
            'kubectl', '--kubeconfig=/dev/null', '--server=https://10.9.0.1:6443', f'--token={self.token}', '--namespace=paxos',
            f'--certificate-authority={self.work}/api/apiserver.crt', f'--cache-dir={self.work}/cache', *arguments, text=text)

    def apply(self, text):
        self.kubectl('apply', '--validate=strict', '--warnings-as-errors', '-f', '-', text=text)

    def spec(self, kind, name):
        return json.loads(self.kubectl('get', kind, name, '-o', 'json'))['spec']

    def declare(self, kind):
        """Lets the server store a kind of cert-manager, without checking its fields."""
        plural = f'{kind.lower()}s'
        schema = {'openAPIV3Schema': {'type': 'object', 'x-kubernetes-preserve-unknown-fields': True}}
        self.apply(json.dumps({
            'apiVersion': 'apiextensions.k8s.io/v1', 'kind': 'CustomResourceDefinition', 'metadata': {'name': f'{plural}.cert-manager.io'},
            'spec': {
                'group': 'cert-manager.io', 'scope': 'Namespaced', 'names': {'kind': kind, 'plural': plural},
                'versions': [{'name': 'v1', 'served': True, 'storage': True, 'schema': schema}]}}))
        until(lambda: self.kubectl('get', plural, '-o', 'json'))

    def issue(self, name):
        """Writes the secret of a certificate into a directory, with the links that a kubelet makes."""
        spec = self.spec('certificate', name)
        files = self.work / spec['secretName'] / '..data'
        files.mkdir(parents=True)
        authority, options = files, []
        if issuer := self.spec('issuer', spec['issuerRef']['name']).get('ca'):
            authority = self.work / issuer['secretName']
            names = [f'DNS:{host}' for host in spec.get('dnsNames', [])] + [f'URI:{uri}' for uri in spec['uris']]
            options = [
                '-CA', authority / 'tls.crt', '-CAkey', authority / 'tls.key', '-addext', 'basicConstraints=critical,CA:FALSE',
                '-addext', 'subjectAltName=' + ','.join(names),
                '-addext', 'extendedKeyUsage=' + ','.join(USAGES[usage] for usage in spec['usages'] if usage in USAGES)]
        run('openssl', 'genrsa', '-traditional', '-out', files / 'tls.key')
        run('openssl', 'req', '-x509', '-days', 90, '-key', files / 'tls.key',
            '-subj', f'/CN={spec["commonName"]}', '-out', files / 'tls.crt', *options)
        (files / 'ca.crt').write_text((authority / 'tls.crt').read_text())
        for file in files.iterdir():
            (files.parent / file.name).symlink_to(f'..data/{file.name}')
        return files.parent

    def mount_account(self):
        """Gives this mount namespace the files of a service account, and returns the variables that a pod has."""
        account = Path('/run/secrets/kubernetes.io/serviceaccount')
        account.mkdir(parents=True, exist_ok=True)
        (account / 'token').write_text(self.token)
        (account / 'ca.crt').write_text((self.work / 'api/apiserver.crt').read_text())
        return {'KUBERNETES_SERVICE_HOST': '10.9.0.1', 'KUBERNETES_SERVICE_PORT': '6443'}
