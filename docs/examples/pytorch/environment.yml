# cluster-os env create pytorch -f environment.yml
name: pytorch
channels:
  - conda-forge
dependencies:
  - python=3.12
  - pytorch-cpu
  - nomkl # OpenBLAS instead of MKL, which is 700 MiB larger
  - numpy
  - mpi4py
  - openmpi=5
  - ipykernel # makes the environment a notebook kernel
