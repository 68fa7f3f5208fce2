# cluster-os env create apptainer -f apptainer.yml
# In a job or over SSH: module load apptainer; apptainer exec IMAGE.sif COMMAND
name: apptainer
channels:
  - conda-forge
dependencies:
  - apptainer
