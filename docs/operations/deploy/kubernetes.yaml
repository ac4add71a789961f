# Three nodes that heal their cluster after one "paxos init". docs/operations/kubernetes.md explains this file. It needs cert-manager.
apiVersion: v1
kind: Namespace
metadata:
  name: paxos
  labels:
    pod-security.kubernetes.io/enforce: restricted
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: paxos, namespace: paxos}
spec:
  replicas: 3
  serviceName: paxos-nodes
  # No founder is ready until all of them run.
  podManagementPolicy: Parallel
  # With Parallel, a rolling update deletes a ready pod while another one is not ready. rollout.sh replaces the pods instead.
  # The null removes the defaults of an existing StatefulSet, which OnDelete does not allow.
  updateStrategy: {type: OnDelete, rollingUpdate: null}
  selector:
    matchLabels: {app: paxos}
  template:
    metadata:
      labels: {app: paxos}
    spec:
      automountServiceAccountToken: false
      # Kubernetes would set variables such as PAXOS_PORT, which look like settings.
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1654
        runAsGroup: 1654
        fsGroup: 1654
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {app: paxos}
      containers:
        - name: paxos
          # Build it with the Dockerfile in this folder, and write its name in your registry here.
          image: paxos:0.7.0
          args:
            - --auto-join
            - --heal
            - --founders=paxos-0,paxos-1,paxos-2
            - --discover=paxos-nodes.paxos.svc:4053
            - --address=$(POD_NAME).paxos-nodes.paxos.svc:4053
            # [::] accepts both IPv4 and IPv6.
            - --bind=[::]:4053
            - --http=https://[::]:8080
            - --users
            - --certificate=/etc/paxos
            - --authority=/etc/paxos/ca.crt
            # A subdirectory leaves room on the volume for the result of "paxos recover".
            - --data=/data/node
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef: {fieldPath: metadata.name}
            - name: PAXOS__HTTP_HOSTS
              value: paxos.paxos.svc
          ports:
            - {name: nodes, containerPort: 4053}
            - {name: https, containerPort: 8080}
          startupProbe:
            httpGet: {path: /health/live, port: https, scheme: HTTPS}
            periodSeconds: 2
            failureThreshold: 300
          livenessProbe:
            httpGet: {path: /health/live, port: https, scheme: HTTPS}
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /health/ready, port: https, scheme: HTTPS}
            periodSeconds: 2
            timeoutSeconds: 2
          resources:
            requests: {cpu: 500m, memory: 2Gi}
            limits: {memory: 2Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /data}
            - {name: tls, mountPath: /etc/paxos, readOnly: true}
            - {name: tmp, mountPath: /tmp}
      volumes:
        - name: tls
          secret: {secretName: paxos-nodes, defaultMode: 0440}
        - name: tmp
          emptyDir: {}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
---
# The nodes find each other with this service, also before they are ready.
apiVersion: v1
kind: Service
metadata: {name: paxos-nodes, namespace: paxos}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app: paxos}
  ports:
    - {name: nodes, port: 4053, targetPort: nodes}
---
# HTTP clients reach the ready nodes with this service.
apiVersion: v1
kind: Service
metadata: {name: paxos, namespace: paxos}
spec:
  ipFamilyPolicy: PreferDualStack
  selector: {app: paxos}
  ports:
    - {name: https, port: 8080, targetPort: https}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: paxos, namespace: paxos}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app: paxos}
---
# The cluster has a CA of its own, because every certificate from that CA can connect.
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: self-signed, namespace: paxos}
spec:
  selfSigned: {}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: paxos-ca, namespace: paxos}
spec:
  secretName: paxos-ca
  issuerRef: {name: self-signed}
  commonName: paxos-ca
  isCA: true
  duration: 87600h
  privateKey: {rotationPolicy: Never}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata: {name: paxos-ca, namespace: paxos}
spec:
  ca: {secretName: paxos-ca}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: paxos-nodes, namespace: paxos}
spec:
  secretName: paxos-nodes
  issuerRef: {name: paxos-ca}
  commonName: paxos-nodes
  usages: [digital signature, key encipherment, server auth, client auth]
  dnsNames: ["*.paxos-nodes.paxos.svc", paxos.paxos.svc, localhost]
  # One for each pod that may ever run.
  uris:
    - paxos://node/paxos-0
    - paxos://node/paxos-1
    - paxos://node/paxos-2
    - paxos://node/paxos-3
    - paxos://node/paxos-4
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {name: paxos-admin, namespace: paxos}
spec:
  secretName: paxos-admin
  issuerRef: {name: paxos-ca}
  commonName: admin
  usages: [digital signature, key encipherment, client auth]
  uris: ["paxos://client/admin"]
