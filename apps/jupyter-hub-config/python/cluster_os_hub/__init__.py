"""JupyterHub for Cluster-OS. Notebook servers import this package too, so it imports nothing here."""
