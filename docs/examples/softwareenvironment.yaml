# Python with NumPy on every node: `module load science`, or the kernel "science" in a notebook.
apiVersion: cluster-os.dev/v1alpha1
kind: SoftwareEnvironment
metadata:
  name: science
spec:
  file: |
    channels:
      - conda-forge
    dependencies:
      - python=3.12
      - numpy
      - ipykernel
