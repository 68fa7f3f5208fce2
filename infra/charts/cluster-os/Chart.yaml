apiVersion: v2
name: cluster-os
description: The in-cluster components of Cluster-OS - clusternode-operator, slurm-operator and their admission policies.
type: application
version: 0.3.0
appVersion: 0.3.0
kubeVersion: ">=1.30.0-0"
home: https://cluster-os.dev
keywords: [hpc, cluster, operator]
