{{/* Takes the component's name. */}}
{{- define "jupyterhub.labels" -}}
app.kubernetes.io/name: jupyterhub
app.kubernetes.io/component: {{ . }}
component: {{ . }}
{{- end }}

{{- define "jupyterhub.image" -}}
{{ .name }}:{{ required "set hub.image.tag and proxy.chp.image.tag to the tags in /usr/lib/cluster-os/jupyter-package.json" .tag }}
{{- end }}

{{/* The content of /etc/jupyterhub/cluster-os.json. It holds users' text, so it must never pass through tpl. */}}
{{- define "jupyterhub.config" -}}
{{- $config := deepCopy .Values.clusterOs.config }}
{{- $image := ternary .Values.hub.image .Values.singleuser.image (empty .Values.singleuser.image.tag) }}
{{- $_ := set $config "notebookImage" (include "jupyterhub.image" $image) }}
{{- if .Values.cull.enabled }}
{{- $_ := set $config "idleTimeoutSeconds" (int64 .Values.cull.timeout) }}
{{- end }}
{{- toJson $config }}
{{- end }}

{{/*
The kubelet protects only node-critical and Guaranteed pods from the OOM killer. Outside the pool, a node-critical pod could preempt
the operators on a small node.
*/}}
{{- define "jupyterhub.priorityClass" -}}
system-{{ if .Values.clusterOs.config.podsBorrow }}node{{ else }}cluster{{ end }}-critical
{{- end }}

{{/* What the pods of the hub and the proxy have in common. Takes the values of one of them, and `patience`. */}}
{{- define "jupyterhub.pod" -}}
securityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  seccompProfile:
    type: RuntimeDefault
nodeSelector: {{ toJson .nodeSelector }}
tolerations:
  - key: node-role.kubernetes.io/control-plane
    operator: Exists
    effect: NoSchedule
  {{- range list "not-ready" "unreachable" }}
  - key: node.kubernetes.io/{{ . }}
    operator: Exists
    effect: NoExecute
    tolerationSeconds: {{ mulf 10 $.patience | int }}
  {{- end }}
  {{- range .tolerations }}
  - {{ toJson . }}
  {{- end }}
{{- end }}

{{- define "jupyterhub.container" -}}
image: {{ include "jupyterhub.image" .image | quote }}
imagePullPolicy: {{ .image.pullPolicy }}
resources: {{ toJson .resources }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]
{{- end }}

{{/* An environment variable from the Secret hub. */}}
{{- define "jupyterhub.secretEnv" -}}
name: {{ . }}
valueFrom:
  secretKeyRef:
    name: hub
    key: {{ . }}
{{- end }}

{{- define "jupyterhub.secretKeys" -}}
CONFIGPROXY_AUTH_TOKEN JPY_COOKIE_SECRET JUPYTERHUB_CRYPT_KEY CLUSTER_OS_OPERATOR_TOKEN
{{- end }}
