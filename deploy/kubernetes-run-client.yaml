# A pod to start `rserpool run` in, since it has to reach the pods of kubernetes-run.yaml. docs/tools/jobs.md#machines-from-kubernetes has the steps.
apiVersion: v1
kind: Pod
metadata:
  name: run
spec:
  shareProcessNamespace: true # so that `sleep` is not the first process, which would ignore SIGTERM
  automountServiceAccountToken: false
  securityContext:
    runAsNonRoot: true
    seccompProfile: { type: RuntimeDefault }
  volumes:
    - { name: sign, secret: { secretName: run-sign } }
    - { name: credential, secret: { secretName: rserpool-client } }
  containers:
    - name: run
      image: machine:1
      command: [sleep, infinity]
      workingDir: /tmp
      env:
        - { name: RSERPOOL_REGISTRAR, value: registrar }
        - { name: RSERPOOL_CREDENTIAL, value: /credential }
        - { name: RSERPOOL_SCOPE, value: production }
        - { name: RSERPOOL_SIGN, value: /sign/key }
      volumeMounts:
        - { name: sign, mountPath: /sign, readOnly: true }
        - { name: credential, mountPath: /credential, readOnly: true }
      securityContext:
        allowPrivilegeEscalation: false
        capabilities: { drop: [ALL] }
