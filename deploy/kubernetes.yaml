# Three registrars, and three servers of the pool "orders".
#   npx --no-install rserpool keys
#   for role in registrar server; do # the same lines renew them
#     kubectl create secret generic rserpool-$role --from-file=keys/$role --dry-run=client -o yaml | kubectl apply -f -
#   done
#   kubectl apply -f kubernetes.yaml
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
    - { name: asap, port: 3864 }
    - { name: enrp, port: 9902 }
    - { name: http, port: 9090 }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: registrar
spec:
  serviceName: registrar
  replicas: 3
  podManagementPolicy: Parallel
  minReadySeconds: 10 # gives its peers time to know the new one before the next one leaves
  selector:
    matchLabels: { app: registrar }
  template:
    metadata:
      labels: { app: registrar }
    spec:
      topologySpreadConstraints: # on different machines, if there are enough
        - topologyKey: kubernetes.io/hostname
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: { app: registrar }
      volumes:
        - { name: credential, secret: { secretName: rserpool-registrar } }
      containers:
        - name: registrar
          image: orders:1
          command:
            - rserpool
            - registrar
            - --asap=0.0.0.0
            - --enrp=0.0.0.0
            - --http=0.0.0.0
            - --peer=registrar-0.registrar
            - --peer=registrar-1.registrar
            - --peer=registrar-2.registrar
          env:
            - { name: RSERPOOL_CREDENTIAL, value: /credential }
            - { name: RSERPOOL_SCOPE, value: production }
          volumeMounts: # without subPath, which would get no updates
            - { name: credential, mountPath: /credential, readOnly: true }
          ports:
            - { name: asap, containerPort: 3864 }
            - { name: enrp, containerPort: 9902 }
            - { name: http, containerPort: 9090 }
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 2
          livenessProbe:
            httpGet: { path: /healthz, port: http }
            periodSeconds: 10
          resources:
            requests: { cpu: 100m, memory: 128Mi }
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: registrar
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app: registrar }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: orders
spec:
  replicas: 3
  minReadySeconds: 10 # a server that finds no registrar ends before that
  strategy:
    rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } # first a new server, then an old one leaves
  selector:
    matchLabels: { app: orders }
  template:
    metadata:
      labels: { app: orders }
    spec:
      terminationGracePeriodSeconds: 20 # it takes up to 10 seconds to leave in order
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
          volumeMounts:
            - { name: credential, mountPath: /credential, readOnly: true }
          resources:
            requests: { cpu: 100m, memory: 128Mi }
