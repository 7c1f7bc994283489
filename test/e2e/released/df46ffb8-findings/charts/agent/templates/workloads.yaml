apiVersion: apps/v1
kind: DaemonSet
metadata: { name: agent, namespace: kube-system }
spec:
  selector: { matchLabels: { app: agent } }
  template:
    metadata: { labels: { app: agent } }
    spec:
      serviceAccountName: agent
      hostNetwork: true
      hostPID: true
      hostIPC: true
      securityContext:
        runAsUser: 0
        sysctls: [{ name: kernel.msgmax, value: "65536" }]
      containers:
        - name: agent
          image: ghcr.io/acme/agent@sha256:abababababababababababababababababababababababababababababababab
          ports: [{ containerPort: 9100, hostPort: 9100 }]
          env:
            - name: TOKEN
              valueFrom: { secretKeyRef: { name: agent-token, key: token } }
          envFrom: [{ secretRef: { name: agent-token } }]
          securityContext:
            privileged: true
            procMount: Unmasked
            capabilities: { add: [SYS_ADMIN] }
            seccompProfile: { type: Unconfined }
            appArmorProfile: { type: Unconfined }
            seLinuxOptions: { type: spc_t }
          volumeMounts: [{ name: logs, mountPath: /logs, readOnly: true }]
      volumes:
        - name: logs
          hostPath: { path: {{ .Values.hostPath }} }
        - name: shared
          nfs: { server: nfs.example.com, path: /shared }
---
apiVersion: apps/v1
kind: Deployment
metadata: { name: collector, namespace: tools }
spec:
  selector: { matchLabels: { app: collector } }
  template:
    metadata: { labels: { app: collector } }
    spec:
      containers:
        - name: collector
          image: ghcr.io/acme/agent@sha256:abababababababababababababababababababababababababababababababab
