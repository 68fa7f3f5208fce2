"""The entries of JupyterLab's launcher: the terminal, and the environments' VS Code and other kernels."""

import json
from contextlib import suppress
from pathlib import Path

#: Without SLURM_JOB_ID, srun allocates nodes as it does after an SSH login.
AS_AFTER_LOGIN = [
    "/usr/bin/env",
    "--unset=JUPYTERHUB_API_TOKEN",
    "--unset=JPY_API_TOKEN",
    "--unset=SLURM_JOB_ID",
]
PLAIN_SHELL = "INPUTRC=/dev/null HISTFILE= exec /bin/bash --norc"


def terminal_command(in_job: bool, is_safe: bool, timeout_scale: float) -> list[str]:
    """JupyterLab closes a terminal with its shell, which would hide a startup file that exits."""
    # In a pod, /etc/profile would drop the tree from PATH.
    script = f"""/bin/bash {"--login" if in_job else ""}
        ((SECONDS < {round(3 * timeout_scale)})) || exit
        echo 'Your shell exited at once. Check ~/.bashrc, ~/.bash_profile and ~/.profile.'
        echo 'This shell ignores them.'
        {PLAIN_SHELL}"""
    return [*AS_AFTER_LOGIN, "/bin/bash", "-c", PLAIN_SHELL if is_safe else script]


def _find(environments: Path, pattern: str) -> list[tuple[str, Path]]:
    """The matching files of all environments, each with its environment's name. Skips damaged images."""
    found = []
    for prefix in sorted(environments.glob("defaults/*")):
        with suppress(OSError):
            found += [(prefix.name, file) for file in prefix.glob(pattern)]
    return found


def vscode_servers(environments: Path, scratch: Path, timeout_scale: float) -> dict[str, object]:
    """ServerProxy.servers. Each starts on first use, and needs no password because `scratch` is private."""
    return {
        f"vscode-{name}": {
            "command": [
                *AS_AFTER_LOGIN,
                *(str(environments / "run"), name, "code-server"),
                "--socket={unix_socket}",
                "--session-socket={unix_socket}.session",
                "--config={unix_socket}.yaml",
                # The package's default is inside the read-only environment.
                f"--extensions-dir={Path.home()}/.local/share/code-server/extensions",
                "--auth=none",
                "--disable-proxy",
                "--disable-telemetry",
                "--disable-update-check",
            ],
            "unix_socket": str(scratch / f"vscode-{number}"),
            "environment": {"VSCODE_PROXY_URI": "{base_url}proxy/{{{{port}}}}/"},
            "timeout": 60 * timeout_scale,
            "launcher_entry": {"title": f"VS Code ({name})", "category": "Other"},
        }
        for number, (name, _) in enumerate(_find(environments, "bin/code-server"))
    }


def write_kernels(environments: Path, out: Path) -> None:
    """Offers the kernels that packages such as r-irkernel install. Nodes publish only Python's."""
    for name, file in _find(environments, "share/jupyter/kernels/*/kernel.json"):
        if file.parent.name == "python3":
            continue
        with suppress(OSError, ValueError, KeyError, TypeError):
            spec = json.loads(file.read_bytes())
            spec["argv"] = [str(environments / "run"), name, *spec["argv"]]
            spec["display_name"] += f" ({name})"
            directory = out / f"{name}.{file.parent.name}"
            directory.mkdir(parents=True)
            (directory / "kernel.json").write_text(json.dumps(spec))
