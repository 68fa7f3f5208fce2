# Generated from libs/api by tools/generate/main.ts; a change here is lost.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-node-agents
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups:
          - cluster-os.dev
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
          - DELETE
        resources:
          - clusternodes
          - clusternodes/status
      - apiGroups:
          - coordination.k8s.io
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
          - DELETE
        resources:
          - leases
  matchConditions:
    - name: who
      expression: '"cluster-os:node-agents" in request.userInfo.groups'
  validations:
    - expression: request.resource.resource != "clusternodes" || (request.name == request.userInfo.username.replace("cluster-os:node:", "", 1))
      message: a node-agent may write only its own ClusterNode
    - expression: request.resource.resource != "leases" || (request.namespace == "cluster-os" && (request.name == request.userInfo.username.replace("cluster-os:node:", "node-", 1) || request.name == "slurm-default-controller" && request.operation == "UPDATE" && oldObject.?spec.?holderIdentity.orValue("") == request.userInfo.username.replace("cluster-os:node:", "", 1) && object.?spec.?holderIdentity.orValue("") in [request.userInfo.username.replace("cluster-os:node:", "", 1), ""] && object.?spec.?leaseTransitions == oldObject.?spec.?leaseTransitions && object.?spec.?leaseDurationSeconds.orValue(0) <= 60 && object.metadata.?annotations == oldObject.metadata.?annotations))
      message: a node-agent may write only its own Lease, and the SLURM controller's Lease while it holds that
    - expression: request.resource.resource != "clusternodes" || request.?subResource.orValue("") == "status"
      message: a node-agent may write only the status of its ClusterNode
    - expression: request.resource.resource != "clusternodes" || object.?status.?conditions.orValue([]).filter(c, c.type == "Ready") == oldObject.?status.?conditions.orValue([]).filter(c, c.type == "Ready")
      message: node-agent may not write the condition Ready
    - expression: request.resource.resource != "clusternodes" || object.?status.?conditions.orValue([]).filter(c, c.type == "SpecApplied") == oldObject.?status.?conditions.orValue([]).filter(c, c.type == "SpecApplied")
      message: node-agent may not write the condition SpecApplied
    - expression: request.resource.resource != "clusternodes" || object.?status.?conditions.orValue([]).filter(c, c.type == "Member") == oldObject.?status.?conditions.orValue([]).filter(c, c.type == "Member")
      message: node-agent may not write the condition Member
    - expression: request.resource.resource != "clusternodes" || object.?status.?conditions.orValue([]).filter(c, c.type == "IdentityVerified") == oldObject.?status.?conditions.orValue([]).filter(c, c.type == "IdentityVerified")
      message: node-agent may not write the condition IdentityVerified
    - expression: request.resource.resource != "clusternodes" || object.?status.?conditions.orValue([]).filter(c, c.type == "RootKeysExposed") == oldObject.?status.?conditions.orValue([]).filter(c, c.type == "RootKeysExposed")
      message: node-agent may not write the condition RootKeysExposed
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-node-agents
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-node-agents
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-clusternode-operator
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups:
          - rbac.authorization.k8s.io
        apiVersions:
          - "*"
        operations:
          - DELETE
        resources:
          - clusterroles
          - clusterrolebindings
          - roles
          - rolebindings
      - apiGroups:
          - coordination.k8s.io
        apiVersions:
          - "*"
        operations:
          - DELETE
        resources:
          - leases
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - UPDATE
        resources:
          - configmaps
      - apiGroups:
          - cluster-os.dev
        apiVersions:
          - "*"
        operations:
          - UPDATE
        resources:
          - clusternodes
          - clusternodes/status
      - apiGroups:
          - apps
        apiVersions:
          - "*"
        operations:
          - UPDATE
        resources:
          - deployments
  matchConditions:
    - name: who
      expression: request.userInfo.username == "system:serviceaccount:cluster-os:clusternode-operator"
  validations:
    - expression: request.resource.resource != "deployments" || dyn(object).spec.template == dyn(oldObject).spec.template
      message: clusternode-operator may not change the pods of a Deployment
    - expression: request.resource.group != "rbac.authorization.k8s.io" || request.name.startsWith("cluster-os:node:")
      message: clusternode-operator may delete only the RBAC objects of node-agents
    - expression: request.resource.resource != "leases" || request.name.startsWith("node-")
      message: clusternode-operator may delete only the Leases of node-agents
    - expression: request.resource.resource != "configmaps" || request.name.matches("^node-index-[0-9]+$") || request.name == "ingress-routes"
      message: clusternode-operator may update only the ConfigMaps of node indexes and Ingress routes
    - expression: request.resource.resource != "clusternodes" || object.?spec == oldObject.?spec
      message: clusternode-operator may not change a ClusterNode's spec
    - expression: request.?subResource.orValue("") != "status" || (object.?status.?conditions.orValue([]).filter(c, !(c.type in ["Ready","SpecApplied"])) == oldObject.?status.?conditions.orValue([]).filter(c, !(c.type in ["Ready","SpecApplied"])) && object.?status.?nodeID == oldObject.?status.?nodeID && object.?status.?roles == oldObject.?status.?roles)
      message: in a ClusterNode's status, clusternode-operator may write only the conditions Ready and SpecApplied
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-clusternode-operator
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-clusternode-operator
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-revoked-nodes
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
      - apiGroups:
          - "*"
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
          - DELETE
        resources:
          - "*/*"
  matchConditions:
    - name: who
      expression: '["system:nodes","cluster-os:node-agents","cluster-os:servers"].exists(group, group in request.userInfo.groups)'
  validations:
    - expression: '!(request.userInfo.username in ["system:node:" + params.metadata.labels["cluster-os.dev/revoked"], "cluster-os:node:" + params.metadata.labels["cluster-os.dev/revoked"], "cluster-os:server:" + params.metadata.labels["cluster-os.dev/revoked"]])'
      message: this node is revoked
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-revoked-nodes
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-revoked-nodes
  validationActions:
    - Deny
  paramRef:
    namespace: cluster-os
    selector:
      matchExpressions:
        - key: cluster-os.dev/revoked
          operator: Exists
    parameterNotFoundAction: Allow
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-records
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - DELETE
        resources:
          - configmaps
  matchConditions:
    - name: who
      expression: request.namespace == "cluster-os"
  validations:
    - expression: '!["audit-", "node-revoked-"].exists(prefix, oldObject.metadata.name.startsWith(prefix))'
      message: audit log entries and revocations are permanent
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-records
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-records
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-dissolving
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    resourceRules:
      - apiGroups:
          - "*"
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          - "*"
  matchConditions:
    - name: who
      expression: '!(request.userInfo.username in ["system:apiserver","system:kube-controller-manager","system:kube-scheduler"]) && !request.userInfo.groups.exists(group, group in ["system:nodes","system:bootstrappers","cluster-os:servers","cluster-os:node-agents","system:serviceaccounts:kube-system","system:serviceaccounts:kube-public","system:serviceaccounts:kube-node-lease","system:serviceaccounts:cluster-os"]) && !(request.?namespace.orValue("") in ["kube-system","kube-public","kube-node-lease","cluster-os"])'
  validations:
    - expression: "false"
      message: "this cluster was empty and is dissolving into another one with the same join key; its nodes join that cluster in a few minutes: repeat the request there"
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-dissolving
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-dissolving
  validationActions:
    - Deny
  paramRef:
    namespace: cluster-os
    selector:
      matchExpressions:
        - key: cluster-os.dev/frozen
          operator: Exists
    parameterNotFoundAction: Allow
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-reserved-ports
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - UPDATE
        resources:
          - services
  matchConditions:
    - name: who
      expression: object.spec.type == "LoadBalancer" && oldObject.?status.?conditions.orValue([]).exists(c, c.type == "LanPortsAssigned" && c.status == "True")
  validations:
    - expression: '!object.spec.ports.exists(p, p.protocol == "TCP" && p.port >= 22 && p.port <= 22) || oldObject.spec.ports.exists(p, p.protocol == "TCP" && p.port >= 22 && p.port <= 22)'
      message: port 22/tcp is reserved for SSH; choose another port
    - expression: '!object.spec.ports.exists(p, p.protocol == "UDP" && p.port >= 68 && p.port <= 68) || oldObject.spec.ports.exists(p, p.protocol == "UDP" && p.port >= 68 && p.port <= 68)'
      message: port 68/udp is reserved for DHCP; choose another port
    - expression: '!object.spec.ports.exists(p, p.protocol == "UDP" && p.port >= 5353 && p.port <= 5353) || oldObject.spec.ports.exists(p, p.protocol == "UDP" && p.port >= 5353 && p.port <= 5353)'
      message: port 5353/udp is reserved for mDNS; choose another port
    - expression: '!object.spec.ports.exists(p, p.protocol == "TCP" && p.port >= 8686 && p.port <= 8686) || oldObject.spec.ports.exists(p, p.protocol == "TCP" && p.port >= 8686 && p.port <= 8686)'
      message: port 8686/tcp is reserved for gossip; choose another port
    - expression: '!object.spec.ports.exists(p, p.protocol == "UDP" && p.port >= 8686 && p.port <= 8686) || oldObject.spec.ports.exists(p, p.protocol == "UDP" && p.port >= 8686 && p.port <= 8686)'
      message: port 8686/udp is reserved for gossip; choose another port
    - expression: '!object.spec.ports.exists(p, p.protocol == "UDP" && p.port >= 51820 && p.port <= 51820) || oldObject.spec.ports.exists(p, p.protocol == "UDP" && p.port >= 51820 && p.port <= 51820)'
      message: port 51820/udp is reserved for WireGuard; choose another port
    - expression: '!object.spec.ports.exists(p, p.protocol == "TCP" && p.port >= 16443 && p.port <= 16443) || oldObject.spec.ports.exists(p, p.protocol == "TCP" && p.port >= 16443 && p.port <= 16443)'
      message: port 16443/tcp is reserved for the Kubernetes API; choose another port
    - expression: '!object.spec.ports.exists(p, p.protocol == "TCP" && p.port >= 61000 && p.port <= 61999) || oldObject.spec.ports.exists(p, p.protocol == "TCP" && p.port >= 61000 && p.port <= 61999)'
      message: port 61000-61999/tcp is reserved for MPI; choose another port
    - expression: '!object.spec.ports.exists(p, p.protocol == "TCP" && p.port >= 296 && p.port <= 296) || oldObject.spec.ports.exists(p, p.protocol == "TCP" && p.port >= 296 && p.port <= 296)'
      message: port 296/tcp is reserved for network boot; choose another port
    - expression: '!object.spec.ports.exists(p, p.protocol == "UDP" && p.port >= 67 && p.port <= 67) || oldObject.spec.ports.exists(p, p.protocol == "UDP" && p.port >= 67 && p.port <= 67)'
      message: port 67/udp is reserved for network boot; choose another port
    - expression: '!object.spec.ports.exists(p, p.protocol == "UDP" && p.port >= 69 && p.port <= 69) || oldObject.spec.ports.exists(p, p.protocol == "UDP" && p.port >= 69 && p.port <= 69)'
      message: port 69/udp is reserved for network boot; choose another port
    - expression: '!object.spec.ports.exists(p, p.protocol == "UDP" && p.port >= 4011 && p.port <= 4011) || oldObject.spec.ports.exists(p, p.protocol == "UDP" && p.port >= 4011 && p.port <= 4011)'
      message: port 4011/udp is reserved for network boot; choose another port
    - expression: '!object.spec.ports.exists(p, p.protocol == "TCP" && p.port >= 80 && p.port <= 80) || oldObject.spec.ports.exists(p, p.protocol == "TCP" && p.port >= 80 && p.port <= 80)'
      message: port 80/tcp is reserved for JupyterHub; choose another port, or recreate the Service if no node has JupyterHub
    - expression: '!object.spec.ports.exists(p, p.protocol == "TCP" && p.port >= 443 && p.port <= 443) || oldObject.spec.ports.exists(p, p.protocol == "TCP" && p.port >= 443 && p.port <= 443)'
      message: port 443/tcp is reserved for JupyterHub; choose another port, or recreate the Service if no node has JupyterHub
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-reserved-ports
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-reserved-ports
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-workspace-operator
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups:
          - coordination.k8s.io
        apiVersions:
          - "*"
        operations:
          - CREATE
        resources:
          - leases
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
          - DELETE
        resources:
          - secrets
          - configmaps
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - CREATE
          - DELETE
        resources:
          - persistentvolumes
  matchConditions:
    - name: who
      expression: request.userInfo.username == "system:serviceaccount:cluster-os:workspace-operator"
  validations:
    - expression: request.resource.resource != "leases" || (request.name in ["workspace-operator"])
      message: workspace-operator creates only its own Lease
    - expression: request.resource.resource != "secrets" || (request.name in ["user-accounts","user-passwords","user-seed","storage-state"] || request.name.startsWith("storage-node-") || request.name.startsWith("storage-recovery-"))
      message: workspace-operator writes only the Secrets of users and storage
    - expression: request.resource.resource != "secrets" || (object == null || object.type == "Opaque")
      message: workspace-operator writes only Secrets of type Opaque
    - expression: request.resource.resource != "configmaps" || (request.name in ["user-ids","storage-directories","software-environments"])
      message: workspace-operator writes only the ConfigMaps of users, storage and environments
    - expression: 'request.resource.resource != "persistentvolumes" || ((object == null ? oldObject : object).?spec.?hostPath.?path.orValue("").matches("^(/srv/cluster-os/volumes/|/run/cluster-os-environments/volumes/[0-9a-f]{16}/root$)"))'
      message: workspace-operator creates and deletes only volumes in the shared file system or of environments
    - expression: object == null || !object.metadata.?labels.orValue({}).exists(label, label in ["cluster-os.dev/join-key","cluster-os.dev/revoked","cluster-os.dev/audit","cluster-os.dev/frozen"])
      message: workspace-operator does not set the labels of the servers' objects
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-workspace-operator
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-workspace-operator
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-slurm-operator
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups:
          - coordination.k8s.io
        apiVersions:
          - "*"
        operations:
          - CREATE
        resources:
          - leases
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          - secrets
      - apiGroups:
          - discovery.k8s.io
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          - endpointslices
      - apiGroups:
          - cluster-os.dev
        apiVersions:
          - "*"
        operations:
          - CREATE
        resources:
          - slurmclusters
  matchConditions:
    - name: who
      expression: request.userInfo.username == "system:serviceaccount:cluster-os:slurm-operator"
  validations:
    - expression: request.resource.resource != "leases" || (request.namespace == "cluster-os" && request.name in ["slurm-operator","slurm-default-controller"])
      message: slurm-operator may create only its own Lease and the controller's
    - expression: 'request.resource.resource != "secrets" || (request.namespace == "cluster-os" && request.name == "slurm-default-munge" && object.type == "Opaque" || object.type == "cluster-os.dev/slurm-token" && object.metadata.?ownerReferences.orValue([]).exists(owner, owner.apiVersion == "cluster-os.dev/v1alpha1" && owner.kind == "SlurmToken" && owner.name == request.name) && object.?data.orValue({}).all(entry, entry in ["SLURM_JWT","SLURM_USER_NAME","SLURMRESTD_URL"]) && object.metadata.?labels.orValue({}).all(mark, mark in ["app.kubernetes.io/managed-by"] || mark in (oldObject == null ? {} : oldObject.metadata.?labels.orValue({}))) && object.metadata.?annotations.orValue({}).all(mark, mark in [] || mark in (oldObject == null ? {} : oldObject.metadata.?annotations.orValue({}))))'
      message: slurm-operator may write only the Secrets of SLURM's keys and of SlurmTokens
    - expression: request.resource.resource != "endpointslices" || (object.metadata.?labels.orValue({}).exists(label, label == "kubernetes.io/service-name") && object.metadata.labels["kubernetes.io/service-name"] == "slurmrestd" && object.?ports.orValue([]).all(port, port.?port.orValue(0) == 6820))
      message: slurm-operator may write only the EndpointSlice of its own Service
    - expression: request.resource.resource != "slurmclusters" || (object.?spec.?users.orValue([]).size() == 0 && object.?spec.?extraConfiguration.orValue([]).size() == 0)
      message: slurm-operator may create only the default SlurmCluster
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-slurm-operator
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-slurm-operator
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-placeholders
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
          - DELETE
        resources:
          - pods
          - pods/resize
  matchConditions:
    - name: who
      expression: request.userInfo.username == "system:serviceaccount:cluster-os:slurm-operator" || (request.operation == "CREATE" && object.spec.?priorityClassName.orValue("") == "cluster-os-placeholder")
  validations:
    - expression: request.userInfo.username == "system:serviceaccount:cluster-os:slurm-operator"
      message: the priority class cluster-os-placeholder is reserved for slurm-operator; remove priorityClassName
    - expression: (request.namespace == "cluster-os" && request.name.startsWith("slurm-share-") && (object == null || (!has(object.spec.volumes) && !has(object.spec.initContainers) && !has(object.spec.hostNetwork) && !has(object.spec.hostPID) && !has(object.spec.hostIPC) && !has(object.spec.resourceClaims) && object.spec.containers.all(c, c.image == "registry.local/pause:3.10.1" && !has(c.command) && !has(c.args) && !has(c.env) && !has(c.envFrom) && !has(c.ports) && !has(c.lifecycle) && !has(c.securityContext) && !has(c.livenessProbe) && !has(c.readinessProbe) && !has(c.startupProbe)) && object.metadata.?labels.orValue({}).all(label, label in ["app.kubernetes.io/managed-by","cluster-os.dev/placeholder"] || label.startsWith("topology.") || (oldObject != null && label in oldObject.metadata.?labels.orValue({})))))) || (request.operation == "UPDATE" && oldObject.spec.?schedulingGates.orValue([]).map(gate, gate.name) == ["cluster-os.dev/loan"] && dyn(object.spec).all(key, key in ["schedulingGates"] || (key in dyn(object.spec) && key in dyn(oldObject.spec) && dyn(object.spec)[key] == dyn(oldObject.spec)[key])) && dyn(oldObject.spec).all(key, key in ["schedulingGates"] || (key in dyn(object.spec) && key in dyn(oldObject.spec) && dyn(object.spec)[key] == dyn(oldObject.spec)[key])) && dyn(object.metadata).all(key, key in ["managedFields","generation"] || (key in dyn(object.metadata) && key in dyn(oldObject.metadata) && dyn(object.metadata)[key] == dyn(oldObject.metadata)[key])) && dyn(oldObject.metadata).all(key, key in ["managedFields","generation"] || (key in dyn(object.metadata) && key in dyn(oldObject.metadata) && dyn(object.metadata)[key] == dyn(oldObject.metadata)[key])))
      message: slurm-operator may write only placeholder pods, and remove its scheduling gate from others
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-placeholders
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-placeholders
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-user-services
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: cluster-os.dev/user
          operator: Exists
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          - services
  matchConditions:
    - name: who
      expression: "true"
  validations:
    - expression: "!has(object.spec.externalIPs) || size(object.spec.externalIPs) == 0"
      message: externalIPs are not allowed in a user's namespace, because they divert other traffic; use type LoadBalancer
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-user-services
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-user-services
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-user-pods
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: cluster-os.dev/user
          operator: Exists
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - CREATE
        resources:
          - pods
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - UPDATE
        resources:
          - pods/ephemeralcontainers
  matchConditions:
    - name: who
      expression: "true"
  validations:
    - expression: "!has(object.spec.volumes) || object.spec.volumes.all(v, has(v.configMap) || has(v.downwardAPI) || has(v.emptyDir) || has(v.ephemeral) || has(v.persistentVolumeClaim) || has(v.projected) || has(v.secret))"
      message: "a user's namespace allows only these volume types: configMap, downwardAPI, emptyDir, ephemeral, persistentVolumeClaim, projected, secret"
    - expression: '!object.spec.?priorityClassName.orValue("").startsWith("system-")'
      message: system priority classes are not allowed in a user's namespace, because they evict other pods; remove priorityClassName
    - expression: int(namespaceObject.metadata.?annotations[?"cluster-os.dev/uid"].orValue("0")) >= 1000 && int(namespaceObject.metadata.?annotations[?"cluster-os.dev/uid"].orValue("0")) <= 59999
      message: this namespace has no valid annotation cluster-os.dev/uid yet; try again in a minute, or ask an administrator to check that its ClusterUser exists and workspace-operator runs
    - expression: '!(request.operation == "CREATE") || (object.spec.?securityContext.?runAsUser.orValue(0) == int(namespaceObject.metadata.?annotations[?"cluster-os.dev/uid"].orValue("0")) && object.spec.?securityContext.?runAsGroup.orValue(0) == int(namespaceObject.metadata.?annotations[?"cluster-os.dev/uid"].orValue("0")))'
      message: a pod in a user's namespace must run as that user; set runAsUser and runAsGroup in spec.securityContext to the owner's UID
      messageExpression: "\"a pod in a user's namespace must run as that user; set runAsUser and runAsGroup in spec.securityContext to \" + string(int(namespaceObject.metadata.?annotations[?\"cluster-os.dev/uid\"].orValue(\"0\"))) + \"\""
    - expression: object.spec.?containers.orValue([]).all(c, !(request.operation == "CREATE" || !oldObject.spec.?containers.orValue([]).exists(old, old.name == c.name)) || (c.?securityContext.?runAsUser.orValue(object.spec.?securityContext.?runAsUser.orValue(0)) == int(namespaceObject.metadata.?annotations[?"cluster-os.dev/uid"].orValue("0")) && c.?securityContext.?runAsGroup.orValue(object.spec.?securityContext.?runAsGroup.orValue(0)) == int(namespaceObject.metadata.?annotations[?"cluster-os.dev/uid"].orValue("0")))) && object.spec.?initContainers.orValue([]).all(c, !(request.operation == "CREATE" || !oldObject.spec.?initContainers.orValue([]).exists(old, old.name == c.name)) || (c.?securityContext.?runAsUser.orValue(object.spec.?securityContext.?runAsUser.orValue(0)) == int(namespaceObject.metadata.?annotations[?"cluster-os.dev/uid"].orValue("0")) && c.?securityContext.?runAsGroup.orValue(object.spec.?securityContext.?runAsGroup.orValue(0)) == int(namespaceObject.metadata.?annotations[?"cluster-os.dev/uid"].orValue("0")))) && object.spec.?ephemeralContainers.orValue([]).all(c, !(request.operation == "CREATE" || !oldObject.spec.?ephemeralContainers.orValue([]).exists(old, old.name == c.name)) || (c.?securityContext.?runAsUser.orValue(object.spec.?securityContext.?runAsUser.orValue(0)) == int(namespaceObject.metadata.?annotations[?"cluster-os.dev/uid"].orValue("0")) && c.?securityContext.?runAsGroup.orValue(object.spec.?securityContext.?runAsGroup.orValue(0)) == int(namespaceObject.metadata.?annotations[?"cluster-os.dev/uid"].orValue("0"))))
      message: a container in a user's namespace must run as that user; set runAsUser and runAsGroup in its securityContext to the owner's UID
      messageExpression: "\"a container in a user's namespace must run as that user; set runAsUser and runAsGroup in its securityContext to \" + string(int(namespaceObject.metadata.?annotations[?\"cluster-os.dev/uid\"].orValue(\"0\"))) + \"\""
    - expression: object.spec.?securityContext.?fsGroup.orValue(int(namespaceObject.metadata.?annotations[?"cluster-os.dev/uid"].orValue("0"))) == int(namespaceObject.metadata.?annotations[?"cluster-os.dev/uid"].orValue("0")) && object.spec.?securityContext.?supplementalGroups.orValue([]).all(gid, gid == int(namespaceObject.metadata.?annotations[?"cluster-os.dev/uid"].orValue("0")) || gid == 60999)
      message: a pod in a user's namespace may have only that user's group; remove fsGroup or set it to the owner's UID, and set supplementalGroups to [60999]
      messageExpression: "\"a pod in a user's namespace may have only that user's group; remove fsGroup or set it to \" + string(int(namespaceObject.metadata.?annotations[?\"cluster-os.dev/uid\"].orValue(\"0\"))) + \", and set supplementalGroups to [60999]\""
    - expression: '!(request.operation == "CREATE" && !(60999 in object.spec.?securityContext.?supplementalGroups.orValue([])))'
      message: a pod in a user's namespace may not take groups from its image; set spec.securityContext.supplementalGroups to [60999], which removes them
    - expression: object.spec.?containers.orValue([]).all(c, !(request.operation == "CREATE" || !oldObject.spec.?containers.orValue([]).exists(old, old.name == c.name)) || ("ALL" in c.?securityContext.?capabilities.?drop.orValue([]) && size(c.?securityContext.?capabilities.?add.orValue([])) == 0)) && object.spec.?initContainers.orValue([]).all(c, !(request.operation == "CREATE" || !oldObject.spec.?initContainers.orValue([]).exists(old, old.name == c.name)) || ("ALL" in c.?securityContext.?capabilities.?drop.orValue([]) && size(c.?securityContext.?capabilities.?add.orValue([])) == 0)) && object.spec.?ephemeralContainers.orValue([]).all(c, !(request.operation == "CREATE" || !oldObject.spec.?ephemeralContainers.orValue([]).exists(old, old.name == c.name)) || ("ALL" in c.?securityContext.?capabilities.?drop.orValue([]) && size(c.?securityContext.?capabilities.?add.orValue([])) == 0))
      message: a container in a user's namespace may have no capabilities; set securityContext.capabilities.drop to [ALL], and remove capabilities.add
    - expression: object.spec.?containers.orValue([]).all(c, !(request.operation == "CREATE" || !oldObject.spec.?containers.orValue([]).exists(old, old.name == c.name)) || (!c.?securityContext.?allowPrivilegeEscalation.orValue(true))) && object.spec.?initContainers.orValue([]).all(c, !(request.operation == "CREATE" || !oldObject.spec.?initContainers.orValue([]).exists(old, old.name == c.name)) || (!c.?securityContext.?allowPrivilegeEscalation.orValue(true))) && object.spec.?ephemeralContainers.orValue([]).all(c, !(request.operation == "CREATE" || !oldObject.spec.?ephemeralContainers.orValue([]).exists(old, old.name == c.name)) || (!c.?securityContext.?allowPrivilegeEscalation.orValue(true)))
      message: a container in a user's namespace may not gain privileges; set securityContext.allowPrivilegeEscalation to false
    - expression: object.spec.?containers.orValue([]).all(c, !(request.operation == "CREATE" || !oldObject.spec.?containers.orValue([]).exists(old, old.name == c.name)) || (!c.?securityContext.?readOnlyRootFilesystem.orValue(false))) && object.spec.?initContainers.orValue([]).all(c, !(request.operation == "CREATE" || !oldObject.spec.?initContainers.orValue([]).exists(old, old.name == c.name)) || (!c.?securityContext.?readOnlyRootFilesystem.orValue(false))) && object.spec.?ephemeralContainers.orValue([]).all(c, !(request.operation == "CREATE" || !oldObject.spec.?ephemeralContainers.orValue([]).exists(old, old.name == c.name)) || (!c.?securityContext.?readOnlyRootFilesystem.orValue(false)))
      message: a container in a user's namespace may not have a read-only root; remove securityContext.readOnlyRootFilesystem
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-user-pods
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-user-pods
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-user-jobs
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: cluster-os.dev/user
          operator: Exists
    resourceRules:
      - apiGroups:
          - batch
        apiVersions:
          - "*"
        operations:
          - CREATE
        resources:
          - jobs
  matchConditions:
    - name: who
      expression: "true"
  validations:
    - expression: namespaceObject.metadata.?annotations[?"cluster-os.dev/user-disabled"].orValue("") != "true"
      message: the user of this namespace is disabled or removed, so no new Job starts; enable the user, or use another namespace
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-user-jobs
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-user-jobs
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-user-access
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - CREATE
          - DELETE
        resources:
          - namespaces
          - serviceaccounts
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - UPDATE
        resources:
          - namespaces
      - apiGroups:
          - rbac.authorization.k8s.io
        apiVersions:
          - "*"
        operations:
          - CREATE
          - DELETE
        resources:
          - rolebindings
          - clusterrolebindings
  matchConditions:
    - name: who
      expression: request.userInfo.username == "system:serviceaccount:cluster-os:workspace-operator"
  validations:
    - expression: '"cluster-os.dev/user" in (object == null ? oldObject : object).metadata.?labels.orValue({})'
      message: workspace-operator manages only the access of users
    - expression: request.resource.resource != "namespaces" || request.operation == "UPDATE" || (request.name.startsWith("user-") && object.metadata.labels["pod-security.kubernetes.io/enforce"] == "baseline")
      message: workspace-operator creates only users' namespaces, at the baseline level
    - expression: request.operation != "UPDATE" || (object.metadata.?labels == oldObject.metadata.?labels && object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences && object.metadata.?finalizers == oldObject.metadata.?finalizers && object.metadata.?annotations.orValue({}).all(key, key in ["cluster-os.dev/uid", "cluster-os.dev/user-disabled", "cluster-os.dev/default-limits"] || oldObject.metadata.?annotations[?key] == object.metadata.?annotations[?key]) && oldObject.metadata.?annotations.orValue({}).all(key, key in ["cluster-os.dev/uid", "cluster-os.dev/user-disabled", "cluster-os.dev/default-limits"] || object.metadata.?annotations[?key] == oldObject.metadata.?annotations[?key]))
      message: workspace-operator changes only the UID, the lock and the default limits of a user's namespace
    - expression: object == null || !has(dyn(object).subjects) || dyn(object).subjects.all(s, s.kind == "ServiceAccount" && s.namespace == "cluster-os-users")
      message: workspace-operator grants roles only to users
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-user-access
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-user-access
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-user-limits
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
          - DELETE
        resources:
          - resourcequotas
          - limitranges
  matchConditions:
    - name: who
      expression: request.userInfo.username == "system:serviceaccount:cluster-os:workspace-operator"
  validations:
    - expression: request.name == "cluster-os" && "cluster-os.dev/user" in namespaceObject.metadata.?labels.orValue({})
      message: workspace-operator manages only the default limits of users' namespaces
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-user-limits
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-user-limits
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-storage-recovery
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - UPDATE
        resources:
          - secrets
  matchConditions:
    - name: who
      expression: '"cluster-os:node-agents" in request.userInfo.groups'
  validations:
    - expression: object.metadata.?labels == oldObject.metadata.?labels && object.metadata.?annotations == oldObject.metadata.?annotations && object.metadata.?ownerReferences == oldObject.metadata.?ownerReferences && object.metadata.?finalizers == oldObject.metadata.?finalizers && object.?data.orValue({}).all(entry, entry == "data.json")
      message: a node-agent may write only the entry data.json of its storage recovery Secret
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-storage-recovery
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-storage-recovery
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-notebook-pods
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: cluster-os.dev/notebooks
          operator: Exists
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - CREATE
        resources:
          - pods
  matchConditions:
    - name: who
      expression: request.userInfo.username == "system:serviceaccount:jupyterhub:hub"
  validations:
    - expression: object.spec.?securityContext.?runAsUser.orValue(0) >= 1000 && object.spec.?securityContext.?runAsUser.orValue(0) <= 59999 && object.spec.securityContext.?runAsGroup.orValue(0) == object.spec.?securityContext.?runAsUser.orValue(0) && !object.spec.securityContext.?fsGroup.hasValue() && object.spec.containers.all(c, c.?securityContext.?runAsUser.orValue(object.spec.?securityContext.?runAsUser.orValue(0)) == object.spec.?securityContext.?runAsUser.orValue(0) && c.?securityContext.?runAsGroup.orValue(object.spec.?securityContext.?runAsUser.orValue(0)) == object.spec.?securityContext.?runAsUser.orValue(0))
      message: a notebook pod must run with one user's UID and GID, and no fsGroup
    - expression: object.spec.containers.all(c, !c.?securityContext.?allowPrivilegeEscalation.orValue(true) && !c.securityContext.?privileged.orValue(false) && "ALL" in c.securityContext.?capabilities.?drop.orValue([]) && !c.securityContext.capabilities.?add.hasValue())
      message: a notebook pod must drop all capabilities and forbid privilege escalation
    - expression: object.spec.?securityContext.?seccompProfile.?type.orValue("") == "RuntimeDefault" && !object.spec.securityContext.?appArmorProfile.hasValue() && !object.spec.securityContext.?seLinuxOptions.hasValue() && !object.spec.securityContext.?sysctls.hasValue() && object.spec.containers.all(c, !c.?securityContext.?seccompProfile.hasValue() && !c.?securityContext.?appArmorProfile.hasValue() && !c.?securityContext.?seLinuxOptions.hasValue() && !c.?securityContext.?procMount.hasValue()) && !object.metadata.?annotations.orValue({}).exists(name, name.startsWith("container.apparmor."))
      message: a notebook pod must keep the runtime's default confinement
    - expression: '!object.spec.?hostNetwork.orValue(false) && !object.spec.?hostPID.orValue(false) && !object.spec.?hostIPC.orValue(false) && !object.spec.?initContainers.hasValue() && !object.spec.?nodeName.hasValue() && !object.spec.?resourceClaims.hasValue() && !object.spec.?priorityClassName.orValue("").startsWith("system-") && object.spec.containers.all(c, c.?ports.orValue([]).all(port, port.?hostPort.orValue(0) == 0))'
      message: a notebook pod must not use the host's namespaces or ports, init containers, a node name, resource claims or a system priority
    - expression: object.spec.containers.all(c, !c.?livenessProbe.hasValue() && !c.?readinessProbe.hasValue() && !c.?startupProbe.hasValue() && !c.?lifecycle.?postStart.hasValue() && !c.?lifecycle.?preStop.hasValue())
      message: a notebook pod must not have probes or lifecycle hooks
    - expression: "!object.spec.?automountServiceAccountToken.orValue(true) && object.spec.containers.all(c, !c.?envFrom.hasValue() && c.?env.orValue([]).all(variable, !variable.?valueFrom.?secretKeyRef.hasValue() && !variable.?valueFrom.?configMapKeyRef.hasValue()))"
      message: a notebook pod must not get a service account token, Secrets or ConfigMaps
    - expression: object.spec.?volumes.orValue([]).all(v, has(v.emptyDir) || has(v.downwardAPI) || v.?hostPath.?path.orValue("") in ["/home","/shared","/nas","/opt/cluster-os","/usr/lib/cluster-os/jupyter"])
      message: a notebook pod may mount only emptyDir, downwardAPI and the host paths /home, /shared, /nas, /opt/cluster-os, /usr/lib/cluster-os/jupyter
    - expression: object.spec.containers.all(c, !c.?securityContext.?readOnlyRootFilesystem.orValue(false))
      message: a notebook pod must not have a read-only root
    - expression: object.spec.containers.all(c, c.?volumeMounts.orValue([]).exists(m, m.name == "account" && m.mountPath == "/etc/group" && m.?subPath.orValue("") == "group")) && object.spec.?volumes.orValue([]).exists(v, v.name == "account" && v.?downwardAPI.?items.orValue([]).map(item, item.path + " " + item.?fieldRef.?fieldPath.orValue("")) == ["passwd metadata.annotations['cluster-os.dev/passwd']","group metadata.annotations['cluster-os.dev/group']"]) && object.metadata.?annotations[?"cluster-os.dev/group"].orValue("").startsWith("root:x:0:\nnogroup:x:65534:\n") && object.metadata.?annotations[?"cluster-os.dev/group"].orValue("").substring(27).split("\n").all(line, line == "" || (line.matches("^[^:]+:x:[0-9]+:[^:]*$") && line.split(":")[2] in ([object.spec.?securityContext.?runAsUser.orValue(0)] + object.spec.?securityContext.?supplementalGroups.orValue([])).map(gid, string(gid))))
      message: a notebook pod must mount the hub's /etc/group, with only the pod's own groups
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-notebook-pods
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-notebook-pods
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-notebook-users
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  paramKind:
    apiVersion: v1
    kind: ConfigMap
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: cluster-os.dev/notebooks
          operator: Exists
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - CREATE
        resources:
          - pods
  matchConditions:
    - name: who
      expression: request.userInfo.username == "system:serviceaccount:jupyterhub:hub"
  validations:
    - expression: string(object.spec.?securityContext.?runAsUser.orValue(0)) in params.?data.?uids.orValue("").split(" ")
      message: a notebook pod must run with the UID of an enabled ClusterUser
    - expression: object.spec.?securityContext.?supplementalGroups.orValue([]).all(gid, string(gid) in params.?data[?("groups." + string(object.spec.?securityContext.?runAsUser.orValue(0)))].orValue("").split(" "))
      message: a notebook pod may have only the groups that its user is a member of
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-notebook-users
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-notebook-users
  validationActions:
    - Deny
  paramRef:
    namespace: cluster-os
    selector:
      matchExpressions:
        - key: cluster-os.dev/jupyterhub-users
          operator: Exists
    parameterNotFoundAction: Allow
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-jupyterhub-operator
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups:
          - ""
        apiVersions:
          - "*"
        operations:
          - CREATE
        resources:
          - namespaces
          - secrets
      - apiGroups:
          - coordination.k8s.io
        apiVersions:
          - "*"
        operations:
          - CREATE
        resources:
          - leases
      - apiGroups:
          - rbac.authorization.k8s.io
        apiVersions:
          - "*"
        operations:
          - CREATE
        resources:
          - rolebindings
  matchConditions:
    - name: who
      expression: request.userInfo.username == "system:serviceaccount:cluster-os:jupyterhub-operator"
  validations:
    - expression: request.resource.resource != "namespaces" || (request.name == "jupyterhub")
      message: jupyterhub-operator creates only the namespace jupyterhub
    - expression: request.resource.resource != "rolebindings" || (request.namespace == "jupyterhub")
      message: jupyterhub-operator binds roles only in the namespace jupyterhub
    - expression: request.resource.resource != "leases" || (request.name == "jupyterhub-operator")
      message: jupyterhub-operator creates only its own Lease
    - expression: request.resource.resource != "secrets" || (request.namespace == "jupyterhub" || (request.name in ["user-passwords","password-links","jupyterhub-setup","jupyter-ca","jupyter-front-door"] && object.type in ["Opaque", "kubernetes.io/tls"]))
      message: jupyterhub-operator creates only the Secrets of passwords and certificates
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-jupyterhub-operator
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-jupyterhub-operator
  validationActions:
    - Deny
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: cluster-os-user-ingresses
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector:
      matchExpressions:
        - key: cluster-os.dev/user
          operator: Exists
    resourceRules:
      - apiGroups:
          - networking.k8s.io
        apiVersions:
          - "*"
        operations:
          - CREATE
          - UPDATE
        resources:
          - ingresses
  matchConditions:
    - name: who
      expression: object.metadata.?labels[?"cluster-os.dev/ingress"].orValue("") != ""
  validations:
    - expression: namespaceObject.metadata.?labels[?"cluster-os.dev/ingress"].orValue("") == "allowed" || authorizer.group("").resource("namespaces").check("patch").allowed()
      message: the label cluster-os.dev/ingress needs an administrator's permission for this namespace; remove the label
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: cluster-os-user-ingresses
  labels:
    app.kubernetes.io/managed-by: cluster-os
spec:
  policyName: cluster-os-user-ingresses
  validationActions:
    - Deny
