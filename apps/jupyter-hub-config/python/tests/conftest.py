from contextlib import closing

import pytest
from harness import DEFAULT_CONFIG, HOSTILE, Hub

POD, JOB = DEFAULT_CONFIG["profiles"]
PROFILES = [
    POD,
    JOB | {"displayName": HOSTILE, "description": HOSTILE},
    POD | {"name": "no-image", "image": "registry.invalid/missing", "gpus": 1, "timeLimitSeconds": 60},
    JOB | {"name": "huge", "cpus": 999},
    JOB | {"name": "down", "partition": "down"},
    JOB | {"name": "busy", "partition": "busy"},
]


@pytest.fixture(scope="session")
def hub(tmp_path_factory):
    """Shared by the tests, each of which has its own users."""
    with closing(
        Hub(tmp_path_factory.mktemp("hub"), profiles=PROFILES, isPooled=True, podsBorrow=True, mountsNas=True)
    ) as running:
        yield running.wait()
