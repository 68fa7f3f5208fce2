apiVersion: v2
name: jupyterhub
description: JupyterHub for Cluster-OS, with notebook servers in pods and in SLURM jobs.
type: application
version: 0.3.0
appVersion: 0.3.0
