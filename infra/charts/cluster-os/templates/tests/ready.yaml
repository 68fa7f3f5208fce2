# helm test: checks through each operator's Service that its caches are synced.
apiVersion: v1
kind: Pod
metadata:
  name: operators-test
  namespace: {{ .Release.Namespace }}
  labels:
    app.kubernetes.io/part-of: cluster-os
    app.kubernetes.io/managed-by: cluster-os
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  restartPolicy: Never
  automountServiceAccountToken: false
  securityContext: {{- include "cluster-os.podSecurity" . | nindent 4 }}
  containers:
    - name: ready
      image: {{ include "cluster-os.image" . }}
      imagePullPolicy: {{ .Values.operators.image.pullPolicy }}
      command:
        - /usr/bin/node
        - --eval
        - |
          const [, ...urls] = process.argv;
          for (const url of urls) {
            const response = await fetch(url, { signal: AbortSignal.timeout(20_000) });
            console.log(url, response.status, await response.text());
            if (!response.ok) process.exitCode = 1;
          }
        - --input-type=module
        - --
        {{- range $name := splitList " " (include "cluster-os.operators" $) }}
        - http://{{ $name }}.{{ $.Release.Namespace }}:8080/readyz
        {{- end }}
      resources: {{- toYaml .Values.operators.resources | nindent 8 }}
      securityContext: {{- include "cluster-os.containerSecurity" . | nindent 8 }}
