import socket
from collections.abc import Iterator
from pathlib import Path
from threading import Thread

import pytest
from harness import Site
from packages import conda_package, index


@pytest.fixture
def site(tmp_path: Path) -> Iterator[Site]:
    with Site(tmp_path) as server:
        conda_package(server.main, "lib-1.0-0")
        conda_package(server.main, "lib-2.0-0")
        conda_package(server.main, "app-1.0-0", depends=["lib <2"])
        index(server.main)
        Thread(target=server.serve_forever, args=[0.01]).start()
        yield server
        server.shutdown()


@pytest.fixture
def closed_url() -> Iterator[str]:
    """A port that is reserved and refuses connections."""
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield f"http://127.0.0.1:{reserved.getsockname()[1]}"
