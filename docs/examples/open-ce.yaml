# PyTorch and XGBoost from Open-CE. Replace the first channel with an x86-64 channel from Open-CE's README.
# Tested only with a local channel of the same layout, not with Open-CE's own packages.
apiVersion: cluster-os.dev/v1alpha1
kind: SoftwareEnvironment
metadata:
  name: open-ce
spec:
  # For GPU packages, give the CUDA version that the nodes' drivers support:
  # cuda: "12.2"
  file: |
    channels:
      # Earlier channels have priority.
      - https://conda.example.org/pub/open-ce/current/
      # conda-forge, unless the ClusterConfiguration sets environments.defaultChannels.
      - defaults
    dependencies:
      - python 3.11.*
      - pytorch-cpu 2.1.*
      - xgboost
      - ipykernel
