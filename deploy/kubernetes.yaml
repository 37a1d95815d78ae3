# Three registrars, three servers of the pool "orders", and a client. docs/operations/deployment.md#kubernetes has the steps.
apiVersion: v1
kind: Service
metadata:
  name: registrar
  labels: { app: registrar }
spec:
  clusterIP: None # its name stands for all registrars
  publishNotReadyAddresses: true # they have to find each other before they are ready
  selector: { app: registrar }
  ports:
    - { name: asap, port: 3864, appProtocol: tcp }
    - { name: enrp, port: 9902, appProtocol: tcp }
    - { name: http, port: 9090 }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: registrar
spec:
  replicas: 3
  minReadySeconds: 10 # DNS caches their addresses for 30 seconds, so replacing all three must take longer
  strategy:
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 }
  selector:
    matchLabels: { app: registrar }
  template:
    metadata:
      labels: { app: registrar }
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints: # on different machines, if there are enough
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels: { app: registrar }
      volumes:
        - { name: credential, secret: { secretName: rserpool-registrar } }
      containers:
        - name: registrar
          image: orders:1
          command: # [::] is every address, of IPv4 and IPv6; on a kernel without IPv6, write 0.0.0.0
            - rserpool
            - registrar
            - --asap=[::]
            - --enrp=[::]
            - --http=[::]:9090
            - --peer=registrar
          env:
            - { name: RSERPOOL_CREDENTIAL, value: /credential }
            - { name: RSERPOOL_SCOPE, value: production }
          volumeMounts: # without subPath, which would get no updates
            - { name: credential, mountPath: /credential, readOnly: true }
          ports:
            - { name: asap, containerPort: 3864 }
            - { name: enrp, containerPort: 9902 }
            - { name: http, containerPort: 9090 }
          startupProbe: # allows five minutes until it listens
            httpGet: { path: /healthz, port: http }
            periodSeconds: 2
            failureThreshold: 150
          readinessProbe: # passes when it has loaded the pools from its peers
            httpGet: { path: /readyz, port: http }
            periodSeconds: 2
            timeoutSeconds: 5
          livenessProbe:
            httpGet: { path: /healthz, port: http }
            timeoutSeconds: 5
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          resources:
            requests: { cpu: 100m, memory: 128Mi }
            limits: { memory: 512Mi }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: registrar
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow # a broken pod must not block the drain of its node
  selector:
    matchLabels: { app: registrar }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: registrar
spec:
  podSelector:
    matchLabels: { app: registrar }
  ingress:
    - from: [podSelector: {}] # the pods of this namespace
      ports: [port: 3864, port: 9902]
    - from: [namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } }]
      ports: [port: 9090]
---
apiVersion: v1
kind: Service
metadata:
  name: servers # for Prometheus; clients find servers through the registrars
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { rserpool: server }
  ports:
    - { name: users, port: 7000, appProtocol: tcp }
    - { name: asap, port: 7001, appProtocol: tcp }
    - { name: http, port: 9090 }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: orders
spec:
  replicas: 3
  minReadySeconds: 5 # a release that crashes at its first calls does not count as available
  strategy:
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } # first a new server, then an old one leaves
  selector:
    matchLabels: { app: orders }
  template:
    metadata:
      labels: { app: orders, rserpool: server }
    spec:
      terminationGracePeriodSeconds: 20 # it takes up to 10 seconds to leave in order
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints: # on different machines, if there are enough
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          matchLabelKeys: [pod-template-hash]
          labelSelector:
            matchLabels: { app: orders }
      volumes:
        - { name: credential, secret: { secretName: rserpool-server } }
      containers:
        - name: orders
          image: orders:1
          command: [node, server.mjs]
          env:
            - { name: RSERPOOL_REGISTRAR, value: registrar }
            - { name: RSERPOOL_CREDENTIAL, value: /credential }
            - { name: RSERPOOL_SCOPE, value: production }
            - { name: RSERPOOL_LABEL, value: version=1 }
            - { name: RSERPOOL_LISTEN_PORT, value: '7000' }
            - { name: RSERPOOL_ASAP_LISTEN_PORT, value: '7001' }
            - { name: RSERPOOL_PROBES, value: '[::]:9090' }
          volumeMounts:
            - { name: credential, mountPath: /credential, readOnly: true }
          ports:
            - { name: users, containerPort: 7000 }
            - { name: asap, containerPort: 7001 }
            - { name: http, containerPort: 9090 }
          startupProbe: # allows five minutes until it listens
            httpGet: { path: /healthz, port: http }
            periodSeconds: 2
            failureThreshold: 150
          readinessProbe: # passes when it has joined its pool, so a release that cannot join replaces no server
            httpGet: { path: /readyz, port: http }
            periodSeconds: 2
            timeoutSeconds: 5
          livenessProbe:
            httpGet: { path: /healthz, port: http }
            timeoutSeconds: 5
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          resources:
            requests: { cpu: 100m, memory: 128Mi }
            limits: { memory: 512Mi }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: orders
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow # a broken pod must not block the drain of its node
  selector:
    matchLabels: { app: orders }
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: servers
spec:
  podSelector:
    matchLabels: { rserpool: server }
  ingress:
    - from: [podSelector: {}]
      ports: [port: 7000]
    - from: [podSelector: { matchLabels: { app: registrar } }]
      ports: [port: 7001]
    - from: [namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } }]
      ports: [port: 9090]
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
spec:
  selector:
    matchLabels: { app: shop }
  template:
    metadata:
      labels: { app: shop }
    spec:
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        seccompProfile: { type: RuntimeDefault }
      volumes:
        - { name: credential, secret: { secretName: rserpool-client } }
      containers:
        - name: shop
          image: orders:1
          command: [node, client.mjs]
          env:
            - { name: RSERPOOL_REGISTRAR, value: registrar }
            - { name: RSERPOOL_CREDENTIAL, value: /credential }
            - { name: RSERPOOL_SCOPE, value: production }
          volumeMounts:
            - { name: credential, mountPath: /credential, readOnly: true }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          resources:
            requests: { cpu: 100m, memory: 128Mi }
            limits: { memory: 512Mi }
