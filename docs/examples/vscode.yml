# cluster-os env create vscode -f vscode.yml
# Then start a notebook server with at least 2 GiB, and choose "VS Code (vscode)" in the launcher.
name: vscode
channels:
  - conda-forge
dependencies:
  - code-server
