{{- $it := dict "name" "cluster-os-network-policy" "root" $ }}
{{ include "cluster-os.addonAccount" $it }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: cluster-os:network-policy
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
rules:
  - apiGroups: [""]
    resources: [namespaces, pods]
    verbs: [list, watch]
  - apiGroups: [""]
    resources: [nodes]
    verbs: [get]
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [list, watch]
  - apiGroups: [networking.k8s.io]
    resources: [servicecidrs]
    verbs: [get]
  - apiGroups: [cluster-os.dev]
    resources: [clusterconfigurations]
    verbs: [list, watch]
---
# It is idle unless spec.networkPolicies of the ClusterConfiguration is Enabled.
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: {{ $it.name }}
  namespace: kube-system
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
spec:
  revisionHistoryLimit: 3
  # The program exits on a kernel that cannot enforce policies, so its pod never counts as available.
  minReadySeconds: 15
  selector:
    matchLabels: {{- include "cluster-os.selector" $it | nindent 6 }}
  template:
    metadata:
      labels: {{- include "cluster-os.labels" $it | nindent 8 }}
    spec:
      serviceAccountName: {{ $it.name }}
      priorityClassName: system-node-critical
      terminationGracePeriodSeconds: 5
      hostNetwork: true
      tolerations:
        - operator: Exists
      containers:
        - name: controller
          image: {{ .Values.addons.image }}
          imagePullPolicy: IfNotPresent
          args: [network-policy]
          terminationMessagePolicy: FallbackToLogsOnError
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
            # The node's own balancer, as for the operators.
            - { name: KUBERNETES_SERVICE_HOST, value: 127.0.0.1 }
            - { name: KUBERNETES_SERVICE_PORT, value: "7443" }
            - { name: CLUSTER_OS_PATIENCE, value: {{ .Values.operators.patience | quote }} }
          # No requests: at this priority they could evict a user's pod from a full node.
          resources:
            requests: { memory: "0" }
            limits: { memory: 512Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            seccompProfile: { type: RuntimeDefault }
            capabilities:
              drop: [ALL]
              add: [NET_ADMIN, NET_RAW]
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: {{ $it.name }}
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
spec:
  failurePolicy: Ignore
  paramKind: { apiVersion: cluster-os.dev/v1alpha1, kind: ClusterConfiguration }
  matchConstraints:
    resourceRules:
      - apiGroups: [networking.k8s.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [networkpolicies]
  variables:
    - name: conditions
      expression: params.?status.?conditions.orValue([]).filter(c, c.type == "NetworkPoliciesEnforced")
  validations:
    - expression: variables.conditions.exists(c, c.status == "True")
      messageExpression: string(variables.conditions[0].message)
      message: NetworkPolicies are not enforced yet, because the cluster is starting.
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: {{ $it.name }}
  labels: {{- include "cluster-os.labels" $it | nindent 4 }}
spec:
  policyName: {{ $it.name }}
  validationActions: [Warn]
  paramRef: { name: cluster, parameterNotFoundAction: Allow }
