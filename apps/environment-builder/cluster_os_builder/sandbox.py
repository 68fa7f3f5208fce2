"""Runs packages' code in bubblewrap: at the final prefix, without network, privileges or users' files."""

import os
import shutil
import subprocess
import tempfile
from dataclasses import dataclass
from functools import cache
from pathlib import Path

from .failure import BuildError, Reason

TIMEOUT_MINUTES = 60
OUTPUT_BYTES = 3000
SYSTEM_PATHS = [
    *("/usr", "/bin", "/sbin", "/lib", "/lib64", "/sys/devices/system"),
    *("/etc/alternatives", "/etc/group", "/etc/hosts", "/etc/ld.so.cache", "/etc/os-release", "/etc/passwd"),
]
ACTIVATE = """
for script in "$PREFIX"/etc/conda/activate.d/*.sh; do
  if [ -f "$script" ]; then . "$script"; fi
done
"""


@cache
def find_bubblewrap() -> list[str]:
    """Returns the start of a bwrap command that works on this host."""
    command = [
        require_program("bwrap", "bubblewrap"),
        *("--unshare-user", "--unshare-net", "--unshare-pid", "--unshare-ipc", "--unshare-uts"),
        *("--uid", "65534", "--gid", "65534", "--cap-drop", "ALL", "--hostname", "localhost"),
        *("--die-with-parent", "--new-session", "--dev", "/dev"),
        *(argument for path in SYSTEM_PATHS for argument in ("--ro-bind-try", path, path)),
    ]
    # The kernel denies a new /proc if parts of the current one are masked, as in a container.
    for proc in (["--proc", "/proc"], ["--ro-bind", "/proc", "/proc"]):
        result = subprocess.run([*command, *proc, "/bin/true"], capture_output=True, text=True)
        if result.returncode == 0:
            return [*command, *proc]
    raise BuildError(
        "SandboxUnavailable",
        f"The build's sandbox cannot start: {result.stderr.strip()}\n"
        "Allow bwrap to create user namespaces. On Ubuntu, that takes an AppArmor profile for it.",
    )


def require_program(name: str, package: str) -> str:
    path = shutil.which(name)
    if path is None:
        raise BuildError("SandboxUnavailable", f"The build needs {name}. Install the package {package}.")
    return path


@dataclass(frozen=True)
class Sandbox:
    tree: Path
    prefix: str
    tmp: Path
    inputs: Path | None = None  # read-only at /inputs

    def run(
        self,
        script: str,
        *arguments: str,
        reason: Reason,
        message: str,
        variables: dict[str, str] | None = None,
        writable: bool = True,
    ) -> None:
        """Runs a bash script. If it fails, the error has the message and the end of the script's output."""
        environment = {
            "HOME": "/tmp",
            "LANG": "C.UTF-8",
            "PYTHONDONTWRITEBYTECODE": "1",
            "PYTHONHASHSEED": "0",
            "PYTHONNOUSERSITE": "1",
            **(variables or {}),
            "CONDA_PREFIX": self.prefix,
            "PATH": f"{self.prefix}/bin:/usr/bin:/bin",
            "PREFIX": self.prefix,
        }
        # bwrap would take the text after a NUL for options of its own.
        texts = [*environment.items(), *((repr(word), word) for word in (*environment, *arguments))]
        for name, text in texts:
            if "\0" in text:
                raise BuildError(reason, f"{message}\n{name} contains a NUL character, which is not allowed.")
        # Variables such as LD_PRELOAD must not apply to bwrap itself, and values stay out of arguments.
        options = "".join(f"--setenv\0{name}\0{value}\0" for name, value in environment.items())
        with tempfile.TemporaryFile(dir=self.tmp) as file, tempfile.TemporaryFile(dir=self.tmp) as log:
            file.write(options.encode())
            file.seek(0)
            command = [
                *find_bubblewrap(),
                *("--bind" if writable else "--ro-bind", str(self.tree), self.prefix),
                *(("--ro-bind", str(self.inputs), "/inputs") if self.inputs else ()),
                *("--bind", str(self.tmp), "/tmp", "--chdir", "/", "--args", str(file.fileno())),
                *("/bin/bash", "-c", script, "bash", *arguments),
            ]
            try:
                subprocess.run(
                    command,
                    env={},
                    stdin=subprocess.DEVNULL,
                    stdout=log,
                    stderr=log,
                    pass_fds=[file.fileno()],
                    timeout=TIMEOUT_MINUTES * 60,
                    check=True,
                )
                return
            except subprocess.CalledProcessError as error:
                outcome = f"It exited with status {error.returncode}."
            except subprocess.TimeoutExpired:
                outcome = f"It was stopped after {TIMEOUT_MINUTES} minutes."
            log.seek(max(log.seek(0, os.SEEK_END) - OUTPUT_BYTES, 0))
            raise BuildError(reason, f"{message}\n{log.read().decode(errors='replace')}{outcome}")
