{{- $it := dict "name" "cluster-os-traefik" "root" $ }}
{{ include "cluster-os.addonAccount" $it }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cluster-os:traefik
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
rules:
  # An Ingress names a Secret with its certificate, and Traefik watches them all.
  - apiGroups: [""]
    resources: [nodes, secrets, services]
    verbs: [list, watch]
  - apiGroups: [discovery.k8s.io]
    resources: [endpointslices]
    verbs: [list, watch]
  - apiGroups: [networking.k8s.io]
    resources: [ingressclasses, ingresses]
    verbs: [list, watch]
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $it.name }}
  namespace: kube-system
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
data:
  # With HTTP/2, a browser would send JupyterHub's requests over an Ingress's connection if one certificate covers both names.
  # Clients that offer only HTTP/2, such as gRPC's, still get it.
  tls.yaml: |
    tls:
      options:
        default:
          alpnProtocols: [http/1.1, h2]
---
# Every node's haproxy connects here, with the PROXY protocol.
apiVersion: v1
kind: Service
metadata:
  name: {{ $it.name }}
  namespace: kube-system
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
spec:
  selector: {{- include "cluster-os.selector" $it | nindent 4 }}
  ports:
    - { name: web, port: 80, targetPort: web }
    - { name: websecure, port: 443, targetPort: websecure }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $it.name }}
  namespace: kube-system
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
spec:
  # clusternode-operator sets `replicas` and resumes it, so that no pod starts without an Ingress.
  paused: true
  revisionHistoryLimit: 3
  strategy:
    rollingUpdate: { maxSurge: 0, maxUnavailable: 1 }
  selector:
    matchLabels: {{- include "cluster-os.selector" $it | nindent 6 }}
  template:
    metadata:
      labels: {{- include "cluster-os.labels" $it | nindent 8 }}
    spec:
      serviceAccountName: {{ $it.name }}
      priorityClassName: system-cluster-critical
      terminationGracePeriodSeconds: 15
      securityContext: {{- include "cluster-os.podSecurity" $ | nindent 8 }}
      nodeSelector: { cluster-os.dev/traefik: installed }
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "cluster-os.selector" $it | nindent 18 }}
      tolerations:
        - { key: node-role.kubernetes.io/control-plane, operator: Exists, effect: NoSchedule }
        - { key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 60 }
      volumes:
        - { name: program, hostPath: { path: /usr/lib/cluster-os/bin/traefik, type: File } }
        - { name: config, configMap: { name: {{ $it.name }} } }
      containers:
        - name: traefik
          # The program needs only this image's dynamic loader.
          image: {{ .Values.addons.image }}
          imagePullPolicy: IfNotPresent
          command: [/traefik]
          args:
            - --global.checknewversion=false
            - --global.sendanonymoususage=false
            - --ping=true
            - --entrypoints.traefik.address=:8080
            - --entrypoints.web.address=:8000
            - --entrypoints.websecure.address=:8443
            - --entrypoints.websecure.http.tls=true
            {{- range list "web" "websecure" }}
            # Only the cluster's nodes and pods can connect.
            - --entrypoints.{{ . }}.proxyprotocol.insecure=true
            # The default of one minute would end a large upload.
            - --entrypoints.{{ . }}.transport.respondingtimeouts.readtimeout=1h
            {{- end }}
            - --providers.file.filename=/config/tls.yaml
            - --providers.file.watch=false
            - --providers.kubernetesingress.labelselector=cluster-os.dev/ingress=accepted
            - --providers.kubernetesingress.allowemptyservices=true
            - --providers.kubernetesingress.strictprefixmatching=true
          env:
            # Gives up a connection to a dead API server after 15 s instead of 45 s.
            - { name: HTTP2_READ_IDLE_TIMEOUT_SECONDS, value: "5" }
            - { name: HTTP2_PING_TIMEOUT_SECONDS, value: "10" }
          ports:
            - { name: web, containerPort: 8000 }
            - { name: websecure, containerPort: 8443 }
            - { name: ping, containerPort: 8080 }
          volumeMounts:
            - { name: program, mountPath: /traefik, readOnly: true }
            - { name: config, mountPath: /config, readOnly: true }
          readinessProbe:
            httpGet: { path: /ping, port: ping }
            # It responds before it has read the Ingresses.
            successThreshold: 2
            periodSeconds: 5
            timeoutSeconds: 5
          # No requests: at this priority they could evict a user's pod from a full node.
          resources:
            requests: { memory: "0" }
            limits: { memory: 1Gi }
          securityContext: {{- include "cluster-os.containerSecurity" $ | nindent 12 }}
