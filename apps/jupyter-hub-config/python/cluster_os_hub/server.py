"""Starts a user's notebook server inside its pod or SLURM job: python -I -m cluster_os_hub.server."""

import json
import os
import signal
import socket
import sys
import tempfile
import threading
import time
import urllib.error
import urllib.request
from collections.abc import Mapping
from contextlib import suppress
from datetime import UTC, datetime
from http.client import HTTPException
from pathlib import Path
from typing import Any

from .durable import await_majority
from .home import (
    SETTINGS,
    CannotStart,
    add_examples,
    await_home,
    link_folders,
    project_folders,
    restore_access,
    unusable_settings,
)
from .launcher import terminal_command, vscode_servers, write_kernels
from .port_proxy import allow_only_own_ports, link_variables
from .safe_mode import FAILURE, SAFE_MODE, SAFE_MODE_NOTICE, logged_errors, retry_in_safe_mode, show_notices

JOB_LOG = ".jupyter/slurm-server.log"
#: The hub's timeout multiplier.
TIMEOUT_SCALE = float(os.environ.get("CLUSTER_OS_PATIENCE", "1"))
#: A new user's home appears a few seconds after the account.
HOME_SECONDS = 60 * TIMEOUT_SCALE
REPORT_SECONDS = 300 * TIMEOUT_SCALE
#: After this time, a start with the user's settings counts as hung. The hub waits long enough for another.
SETTINGS_SECONDS = 120 * TIMEOUT_SCALE
WATCH_SECONDS = 30
SHARED = Path("/shared")


def user_environment(environ: Mapping[str, str]) -> dict[str, str]:
    """sbatch and srun take SLURM_ variables as options, so the notebook's own would leak into new jobs."""
    kept = {
        name: value
        for name, value in environ.items()
        if not name.startswith(("SLURM_", "SLURMD_")) or name in ("SLURM_JOB_ID", "SLURM_CONF")
    }
    if "SLURM_JOB_ID" in kept:
        kept["NOTEBOOK_JOB_ID"] = kept["SLURM_JOB_ID"]
    # python and pip are the default kernel's. /etc/profile.d restores this in login shells.
    kernel = f"{sys.prefix}/kernel/bin"
    if "HOME" in environ and SAFE_MODE not in environ:
        machine = os.uname().machine
        version = f"3.{sys.version_info.minor}" + ("" if machine == "x86_64" else f"-{machine}")
        kernel += f":{environ['HOME']}/.local/share/cluster-os/python/_default/{version}/bin"
    kept["NOTEBOOK_KERNEL_PATH"] = kernel
    path = f"{kernel}:{environ.get('PATH', '/usr/local/bin:/usr/bin:/bin')}:{sys.prefix}/bin"
    return {"LANG": "C.UTF-8", **kept, "SHELL": "/bin/bash", "PATH": path}


def call_hub(path: str, body: object = None) -> tuple[int, Any]:
    """Returns the response's status and JSON body. The status is 503 if there is no response."""
    request = urllib.request.Request(
        os.environ["JUPYTERHUB_API_URL"] + path,
        data=None if body is None else json.dumps(body).encode(),
        headers={"Authorization": f"token {os.environ['JUPYTERHUB_API_TOKEN']}"},
    )
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(request, timeout=30 * TIMEOUT_SCALE) as response:
            return response.status, json.load(response)
    except urllib.error.HTTPError as error:
        return error.code, None
    except (OSError, HTTPException, ValueError):
        return 503, None


def report(**fields: object) -> Any:
    """Stops the job if the hub does not want it, for example a second one after a SLURM failover."""
    body = {"server": os.environ["JUPYTERHUB_SERVER_NAME"], "job": int(os.environ["SLURM_JOB_ID"]), **fields}
    deadline = time.monotonic() + REPORT_SECONDS
    while True:
        status, response = call_hub("/cluster-os/job", body)
        if status == 200:
            return response
        if status < 500 or time.monotonic() > deadline:
            raise SystemExit(
                f"The hub at {os.environ['JUPYTERHUB_API_URL']} did not accept the job ({status})."
            )
        time.sleep(1)


def claim_port() -> None:
    """Jobs share their node's ports, so the job chooses one. It listens on the mesh only."""
    with socket.socket() as probe:
        probe.bind(("", 0))
        port = probe.getsockname()[1]
        address = report(port=port)["address"]
    os.environ["JUPYTERHUB_SERVICE_URL"] = f"http://{address}:{port}{os.environ['JUPYTERHUB_SERVICE_PREFIX']}"


def log_to(path: Path) -> None:
    path.parent.mkdir(mode=0o700, exist_ok=True)
    # The user may have put a pipe or a link there.
    path.unlink(missing_ok=True)
    log = os.open(path, os.O_WRONLY | os.O_CREAT | os.O_EXCL | os.O_APPEND, 0o600)
    os.dup2(log, 1)
    os.dup2(log, 2)
    os.close(log)


def watch(app: Any) -> None:
    """Keeps a computing kernel from being culled, and stops a server that the hub has abandoned."""
    denials = 0
    while denials < 2:
        time.sleep(WATCH_SECONDS)
        denials = denials + 1 if call_hub("/user")[0] == 403 else 0
        # The server's thread may be changing these.
        with suppress(AttributeError, KeyError, RuntimeError):
            if any(kernel["execution_state"] == "busy" for kernel in app.kernel_manager.list_kernels()):
                app.web_app.settings["busy_kernel_last_activity"] = datetime.now(UTC)
    with suppress(OSError):
        print("The hub has revoked this server's token, so the server stops.", file=sys.stderr)
    os.kill(os.getpid(), signal.SIGTERM)


def prepare(in_job: bool, scratch: Path) -> list[str]:
    """Sets up the home, the environment and the log. Returns notices for the user."""
    home = Path(os.environ["HOME"])
    await_home(home, HOME_SECONDS)
    if os.environ["JUPYTERHUB_SERVER_NAME"] != "":
        # A trial borrows a user's account, and must neither change nor depend on that user's files.
        home = Path(tempfile.mkdtemp(dir=scratch))
    notices, unusable = restore_access(home), unusable_settings(home)
    notices += unusable.values()
    os.environ.update(HOME=str(home), JUPYTERHUB_ROOT_DIR=str(home), JUPYTER_RUNTIME_DIR=str(scratch))
    environment = user_environment(os.environ) | link_variables(os.environ["JUPYTERHUB_SERVICE_PREFIX"])
    if failure := environment.pop(FAILURE, None):
        notices.append(failure)
    if SAFE_MODE in environment:
        notices.append(SAFE_MODE_NOTICE)
        environment["PYTHONNOUSERSITE"] = "1"
    for variable in SETTINGS if SAFE_MODE in environment else unusable:
        environment[variable] = tempfile.mkdtemp(dir=scratch)
    os.environ.clear()
    os.environ.update(environment)
    os.chdir(home)
    # A second attempt inherits the log.
    if in_job and not failure:
        log_to(scratch / "server.log")
        if "JUPYTER_CONFIG_DIR" not in unusable:
            with suppress(OSError):
                log_to(home / JOB_LOG)
    if not unusable:
        add_examples(home)
    link_folders(home, SHARED, project_folders(SHARED, os.getgroups()))
    return notices


def arguments(in_job: bool, environments: Path, scratch: Path) -> list[str]:
    terminal = terminal_command(in_job, SAFE_MODE in os.environ, TIMEOUT_SCALE)
    return [
        "--ServerApp.port_retries=0",
        # Every user of a node could read a kernel's output from a TCP port on loopback.
        "--KernelManager.transport=ipc",
        f"--MappingKernelManager.kernel_info_timeout={60 * TIMEOUT_SCALE}",
        f"--ServerApp.terminado_settings={ {'shell_command': terminal}!r}",
        f"--ServerProxy.servers={vscode_servers(environments, scratch, TIMEOUT_SCALE)!r}",
        "--ServerApp.contents_manager_class=cluster_os_hub.contents.Contents",
        "--ContentsManager.allow_hidden=True",
        "--FileContentsManager.always_delete_dir=True",
        # These need a browser, Qt or Inkscape.
        *(f"--{name}Exporter.enabled=False" for name in ("WebPDF", "WebHTML", "QtPDF", "QtPNG")),
        "--SVG2PDFPreprocessor.enabled=False",
        # The tree is read-only, and many clusters have no route to the internet.
        "--LabApp.extension_manager=readonly",
        "--LabApp.check_for_updates_class=jupyterlab.NeverCheckForUpdate",
        "--LabApp.news_url=None",
    ]


def main() -> None:
    original, in_job = dict(os.environ), "SLURM_JOB_ID" in os.environ
    environments = Path(os.environ["JUPYTER_PATH"]).parent
    try:
        scratch = Path(tempfile.mkdtemp(prefix="jupyter-"))
        notices = prepare(in_job, scratch)
    except (CannotStart, OSError) as error:
        if in_job:
            report(failure=str(error))
        raise SystemExit(str(error)) from None

    from jupyterhub.singleuser.extension import JupyterHubSingleUser

    allow_only_own_ports()
    write_kernels(environments, scratch / "kernels")
    sys.argv[1:] = arguments(in_job, environments, scratch)
    if in_job:
        if not await_majority(int(os.environ["SLURM_JOB_ID"]), TIMEOUT_SCALE):
            message = "SLURM could not store the job on a majority of its replicas. Ask an administrator."
            report(failure=message)
            raise SystemExit(message)
        claim_port()
    with logged_errors() as errors, retry_in_safe_mode(original, SETTINGS_SECONDS, errors):
        app = JupyterHubSingleUser.initialize_server(argv=sys.argv[1:])
        app.kernel_spec_manager.kernel_dirs.append(str(scratch / "kernels"))
        show_notices(app, notices + errors)
    threading.Thread(target=watch, args=(app,), daemon=True).start()
    app.start()


if __name__ == "__main__":
    main()
