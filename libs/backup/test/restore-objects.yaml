# What the lost cluster held. Objects named "dropped" must not reach the backup.
- {
    apiVersion: v1,
    kind: Namespace,
    metadata:
      {
        name: user-ada,
        labels: { app.kubernetes.io/managed-by: cluster-os, cluster-os.dev/user: ada },
        annotations: { cluster-os.dev/uid: "10000" },
      },
  }
- {
    apiVersion: cluster-os.dev/v1alpha1,
    kind: ClusterUser,
    metadata: { name: ada },
    spec: { homeQuota: 1Gi, groups: [lab] },
    status: { uid: 10000 },
  }
- { apiVersion: cluster-os.dev/v1alpha1, kind: ClusterGroup, metadata: { name: lab }, spec: { quota: 2Gi } }
- {
    apiVersion: cluster-os.dev/v1alpha1,
    kind: ClusterUser,
    metadata: { name: boss },
    spec: { disabled: true },
    status: { uid: 10001 },
  }
- {
    apiVersion: v1,
    kind: ConfigMap,
    metadata: { name: user-ids, namespace: cluster-os },
    data: { uids: "@lab:20000\n@old:20001\nada:10000\nboss:10001\ngone:10002\n" },
  }
- {
    apiVersion: v1,
    kind: Secret,
    metadata: { name: user-passwords, namespace: cluster-os },
    stringData: { ada: old, boss: old },
  }
- {
    apiVersion: v1,
    kind: Secret,
    metadata: { name: jupyter-ca, namespace: cluster-os },
    immutable: true,
    stringData: { key: old },
  }
- {
    apiVersion: v1,
    kind: Secret,
    metadata: { name: storage-state, namespace: cluster-os },
    stringData: { dropped: old },
  }
- {
    apiVersion: v1,
    kind: Secret,
    metadata: { name: dropped, namespace: kube-system },
    type: bootstrap.kubernetes.io/token,
  }
- {
    apiVersion: cluster-os.dev/v1alpha1,
    kind: SlurmCluster,
    metadata: { name: default },
    spec: { clusterName: old, partitions: [{ name: long }], controller: { candidates: [n-aaaaaaaaaa] } },
  }
- apiVersion: cluster-os.dev/v1alpha1
  kind: SoftwareEnvironment
  metadata: { name: science }
  spec: { file: "dependencies: [python]" }
  status:
    id: 0123456789abcdef
    conditions:
      [
        {
          type: Ready,
          status: "True",
          reason: Ready,
          message: "",
          observedGeneration: 1,
          lastTransitionTime: "2026-01-01T00:00:00Z",
        },
      ]
- apiVersion: apiextensions.k8s.io/v1
  kind: CustomResourceDefinition
  metadata: { name: nodes.example.org }
  spec:
    group: example.org
    scope: Namespaced
    names: { kind: Node, plural: nodes }
    versions: [{ name: v1, served: true, storage: true, schema: { openAPIV3Schema: { type: object } } }]
- apiVersion: v1
  kind: PersistentVolume
  metadata:
    {
      name: pvc-1,
      labels: { app.kubernetes.io/managed-by: cluster-os },
      finalizers: [cluster-os.dev/volume-directory],
    }
  spec:
    accessModes: [ReadWriteMany]
    capacity: { storage: 1Gi }
    hostPath: { path: /srv/cluster-os/volumes/pvc-1 }
    persistentVolumeReclaimPolicy: Delete
    claimRef: { namespace: user-ada, name: data, uid: "1" }
  status: { phase: Bound }
- apiVersion: v1
  kind: PersistentVolumeClaim
  metadata: { name: data, namespace: user-ada, annotations: { pv.kubernetes.io/bind-completed: "yes" } }
  spec: { accessModes: [ReadWriteMany], resources: { requests: { storage: 1Gi } }, volumeName: pvc-1 }
- {
    apiVersion: v1,
    kind: Service,
    metadata: { name: web, namespace: user-ada },
    spec: { type: NodePort, ports: [{ port: 80, nodePort: 30080 }] },
  }
- apiVersion: batch/v1
  kind: Job
  metadata: { name: unfinished, namespace: user-ada }
  spec:
    {
      template:
        { spec: &pod { restartPolicy: Never, nodeName: lost, containers: [{ name: main, image: app }] } },
    }
- { apiVersion: v1, kind: Pod, metadata: { name: bare, namespace: user-ada }, spec: *pod }
- {
    apiVersion: v1,
    kind: Pod,
    metadata: { name: dropped, namespace: user-ada },
    spec: *pod,
    status: { phase: Succeeded },
  }
- apiVersion: v1
  kind: Pod
  metadata:
    {
      name: dropped,
      namespace: default,
      ownerReferences: [{ apiVersion: batch/v1, kind: Job, name: x, uid: "2", controller: true }],
    }
  spec: *pod
