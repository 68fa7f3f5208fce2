"""Runs the builder as a process, against a web server on loopback."""

import json
import os
import subprocess
import sys
from base64 import b64encode
from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

PROJECT = Path(__file__).parent.parent
# Faster than ./run, because the libraries of the checks are compiled.
BUILDER = [sys.executable, "-c", "import sys; from cluster_os_builder.main import main; main(sys.argv[1:])"]


class Handler(SimpleHTTPRequestHandler):
    """Serves files. As a proxy, it serves the same files for every host."""

    server: "Site"

    def send_head(self) -> Any:
        self.server.requests.append(f"{self.command} {self.path}")
        credentials = self.headers["Authorization" if self.path.startswith("/") else "Proxy-Authorization"]
        self.path = urlsplit(self.path).path
        if self.server.login and credentials != f"Basic {b64encode(self.server.login.encode()).decode()}":
            return self.send_error(401)
        if self.path in self.server.fail_once:
            self.server.fail_once.remove(self.path)
            return self.send_error(503)
        return super().send_head()

    def log_message(self, format: str, *args: object) -> None:
        pass


@dataclass
class Result:
    process: subprocess.CompletedProcess[str]
    out: Path

    @property
    def events(self) -> list[Any]:
        return [json.loads(line) for line in self.process.stdout.splitlines()]

    def document(self, name: str) -> Any:
        assert self.process.returncode == 0, self.process.stderr
        return json.loads((self.out / f"{name}.json").read_text())

    def versions(self, kind: str = "conda") -> dict[str, str]:
        return {package["name"]: package["version"] for package in self.document("lock")[kind]}

    def unpack(self) -> Path:
        assert self.process.returncode == 0, self.process.stderr
        tree = self.out.with_name("unpacked")
        subprocess.run(["unsquashfs", "-quiet", "-dest", tree, self.out / "image.sqfs"], check=True)
        return tree

    def failure(self, reason: str) -> str:
        event = self.events[-1]
        assert (self.process.returncode, event.get("reason")) == (1, reason), self.process.stderr
        assert json.loads((self.out / "failure.json").read_text()) == event
        assert {path.name for path in self.out.iterdir()} <= {"failure.json", "lock.json", "lock.txt"}
        return str(event["message"])

    def reveals(self, secret: str) -> bool:
        texts = [path.read_text() for path in self.out.iterdir() if path.suffix != ".sqfs"]
        return secret in "".join([self.process.stdout, self.process.stderr, *texts])


class Site(ThreadingHTTPServer):
    """A server with the channel /main and the pip index /simple."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.root = directory / "site"
        self.main, self.simple = self.root / "main", self.root / "simple"
        super().__init__(("127.0.0.1", 0), partial(Handler, directory=str(self.root)))
        self.url = f"http://127.0.0.1:{self.server_port}"
        self.requests: list[str] = []
        self.fail_once: set[str] = set()
        self.login = ""

    def require_login(self) -> str:
        """Returns the URL with the credentials."""
        self.login = "ada:s3cret@1"
        return self.url.replace("://", "://ada:s3cret%401@")

    def downloads(self) -> list[str]:
        return [
            line for line in self.requests if line.startswith("GET") and line.endswith((".conda", ".whl"))
        ]

    def run(
        self,
        command: str,
        *dependencies: str,
        settings: dict[str, object] | None = None,
        lock: Result | None = None,
        name: str = "run",
        program: Sequence[str] = BUILDER,
        **request: object,
    ) -> Result:
        directory = self.directory / name
        (directory / "work").mkdir(parents=True, exist_ok=True)
        (directory / "request").write_text(
            json.dumps({"channels": [f"{self.url}/main"], "dependencies": dependencies, **request})
        )
        (directory / "settings").write_text(
            json.dumps({"pipIndexUrl": f"{self.url}/simple", **(settings or {})})
        )
        options = [f"--{key}={directory / key}" for key in ("request", "settings", "work", "out", "progress")]
        if lock:
            options.append(f"--lock={lock.out / 'lock.json'}")
        environment = {**os.environ, "no_proxy": "127.0.0.1", "NO_PROXY": "127.0.0.1"}
        process = subprocess.run(
            [*program, command, *options], cwd=PROJECT, env=environment, capture_output=True, text=True
        )
        assert not (directory / "work/scratch").exists()
        return Result(process, directory / "out")
