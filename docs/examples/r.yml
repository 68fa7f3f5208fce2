# cluster-os env create r -f r.yml
# module load r; Rscript -e 'summary(cars)'
name: r
channels:
  - conda-forge
dependencies:
  - r-base
  - r-irkernel # adds the notebook kernel "R (r)"
