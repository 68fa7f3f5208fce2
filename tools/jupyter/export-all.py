"""For tests: starts a server with the options of a user's, and exports report.ipynb in each format that it offers."""

import json
import subprocess
import sys
import time
from pathlib import Path
from urllib.request import urlopen

from cluster_os_hub.server import arguments

options = [*arguments(False, Path("/none"), Path("/tmp")), "--port=8888", "--IdentityProvider.token=t"]
with subprocess.Popen([sys.executable, "-I", "-m", "jupyter_server", *options]) as server:
    try:
        while server.poll() is None and not list(Path.home().glob(".local/share/jupyter/runtime/*.html")):
            time.sleep(0.2)
        # JupyterLab's menu leaves these out.
        formats = set(json.load(urlopen("http://127.0.0.1:8888/api/nbconvert?token=t"))) - {
            "custom",
            "notebook",
            "python",
        }
        for name in sorted(formats):
            Path(f"report.{name}").write_bytes(
                urlopen(f"http://127.0.0.1:8888/nbconvert/{name}/report.ipynb?token=t").read()
            )
            print(name)
    finally:
        server.terminate()
