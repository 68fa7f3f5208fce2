"""The hub's settings: the JSON that src/hub-config.ts renders, and the facts of the hub's own pod."""

import sys
from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path
from typing import Literal

from pydantic import BaseModel, ConfigDict, Field, ValidationError
from pydantic.alias_generators import to_camel

#: The only named server. The operator starts it to test a spawner.
TRIAL_SERVER = "cluster-os-trial"


class Model(BaseModel):
    model_config = ConfigDict(alias_generator=to_camel, frozen=True)


class Maximum(Model):
    """The most that a user may choose. None means the profile's own value."""

    cpus: int | None = None
    memory_mib: int | None = Field(default=None, alias="memoryMiB")
    gpus: int | None = None
    time_limit_seconds: int | None = None


class Profile(Model):
    name: str
    display_name: str
    description: str
    spawner: Literal["kubernetes", "slurm"]
    cpus: int = Field(ge=1)
    memory_mib: int = Field(ge=1, alias="memoryMiB")
    gpus: int = Field(ge=0)
    gpu_shards: int = Field(default=0, ge=0)
    partition: str | None = None
    time_limit_seconds: int | None = None
    image: str | None = None
    #: None if the size is fixed.
    max: Maximum | None = None


class Oidc(Model):
    display_name: str
    client_id: str
    authorize_url: str
    token_url: str
    user_info_url: str
    callback_url: str
    username_claim: str
    match_email: bool = False
    scopes: list[str]


class HubConfig(Model):
    version: Literal[1]
    notebook_image: str
    accounts_url: str
    hub_connect_url: str
    slurm_rest_url: str
    node_selector: dict[str, str]
    profiles: list[Profile] = Field(min_length=1)
    idle_timeout_seconds: int | None = None
    oidc: Oidc | None = None
    subdomain_host: str | None = None
    is_pooled: bool = False
    pods_borrow: bool = False
    mounts_nas: bool = False


def read_config(path: Path) -> HubConfig:
    try:
        return HubConfig.model_validate_json(path.read_bytes())
    except (OSError, ValidationError) as error:
        raise SystemExit(f"Cannot use {path}. Correct the chart's values. {error}") from None


@dataclass(frozen=True)
class Runtime:
    """Addresses and paths. The defaults are those of the chart."""

    namespace: str
    #: The hub's address for SLURM jobs, which cannot resolve the names of Services.
    hub_url_for_nodes: str
    host: str = "0.0.0.0"
    port: int = 8081
    proxy_api_url: str = "http://proxy-api:8001"
    config_file: Path = Path("/etc/jupyterhub/cluster-os.json")
    state_directory: Path = Path("/srv/jupyterhub")
    token_file: Path = Path("/var/run/secrets/cluster-os/token")
    homes: Path = Path("/home")
    #: Software environments and their kernels, on nodes and in notebook pods.
    environments: Path = Path("/opt/cluster-os")
    #: The server tree. It has the same path in the hub, in notebook pods and on nodes.
    tree: Path = Path(sys.prefix)

    @staticmethod
    def in_pod(environ: Mapping[str, str]) -> "Runtime":
        for name in ("POD_NAMESPACE", "HUB_SERVICE_HOST"):
            if not environ.get(name):
                raise SystemExit(f"{name} is not set. Run the hub from its chart, with service links on.")
        return Runtime(environ["POD_NAMESPACE"], f"http://{environ['HUB_SERVICE_HOST']}:8081")
