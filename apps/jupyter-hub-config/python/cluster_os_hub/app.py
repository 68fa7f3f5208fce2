"""Configures and runs JupyterHub."""

import asyncio
import os
import signal
import socket
import sys
import time
from collections.abc import Mapping
from functools import partial
from pathlib import Path
from urllib.parse import urlsplit

from jupyterhub.app import JupyterHub
from jupyterhub.dbutil import upgrade_if_needed
from sqlalchemy.pool import StaticPool
from traitlets.config import Config

from .accounts import Accounts
from .authenticator import PasswordAuthenticator
from .cluster import Cluster
from .config import Oidc, Runtime, read_config
from .database import keep_journal_open, open_database
from .job_api import JobReportHandler
from .lock import hold_lock
from .own_pod import is_current_pod
from .progress_api import PROGRESS_ROUTES, ProgressHandler
from .sessions import ADMINISTRATORS, REFRESH_SECONDS, adopt_sessions
from .spawner import START_SECONDS, ClusterSpawner
from .web_client import TIMEOUT_SCALE

OPERATOR = "cluster-os-operator"
CULLER = "idle-culler"
#: The period of the checks of the proxy's routes and of each server.
POLL_SECONDS = round(max(10, 3 * TIMEOUT_SCALE))


class Hub(JupyterHub):
    def init_db(self) -> None:
        # The migration runs in another process, so it comes before the exclusive lock.
        upgrade_if_needed(self.db_url, log=self.log)
        connection = open_database(Path(self.db_url.removeprefix("sqlite:///")))
        # A connection that was opened after an eviction could write beside the next hub.
        self.db_kwargs = {"creator": lambda: connection, "poolclass": StaticPool}
        super().init_db()
        # Only now, because a new database gets its schema version through another connection.
        keep_journal_open(connection)

    def init_handlers(self) -> None:
        super().init_handlers()
        self.handlers.insert(0, (f"{self.hub_prefix}api/cluster-os/job", JobReportHandler))
        self.handlers[:0] = [(self.hub_prefix + route, ProgressHandler) for route in PROGRESS_ROUTES]

    async def start(self) -> None:
        await super().start()
        self._adoption = asyncio.create_task(adopt_sessions(self.db, self.authenticator.cluster.accounts))


def hub_settings(cluster: Cluster, environ: Mapping[str, str]) -> Config:
    config, runtime = cluster.config, cluster.runtime
    c = Config()
    c.JupyterHub.hub_bind_url = f"http://{runtime.host}:{runtime.port}"
    c.JupyterHub.hub_connect_url = config.hub_connect_url
    c.JupyterHub.db_url = f"sqlite:///{runtime.state_directory}/jupyterhub.sqlite"
    c.JupyterHub.cleanup_servers = False
    c.JupyterHub.template_paths = [str(Path(__file__).parent / "templates")]
    c.JupyterHub.tornado_settings = {
        "slow_spawn_timeout": 0,
        "cookie_options": {"secure": True},
        # Otherwise a user's page could open the login page in a window and read what is typed there.
        "headers": {"Cross-Origin-Opener-Policy": "noopener-allow-popups"},
    }
    c.JupyterHub.token_expires_in_max_seconds = 365 * 86400
    if config.subdomain_host:
        c.JupyterHub.subdomain_host = config.subdomain_host
        c.JupyterHub.cookie_host_prefix_enabled = True
    # A restarted proxy has no routes until the hub's next check.
    c.JupyterHub.last_activity_interval = POLL_SECONDS
    c.JupyterHub.allow_named_servers = True
    c.JupyterHub.named_server_limit_per_user = 2
    c.ConfigurableHTTPProxy.should_start = False
    c.ConfigurableHTTPProxy.api_url = runtime.proxy_api_url

    c.JupyterHub.authenticator_class = PasswordAuthenticator
    c.ClusterUserAuthenticator.cluster = cluster
    # The accounts service decides who may log in.
    c.Authenticator.allow_all = True
    c.Authenticator.manage_groups = True
    c.Authenticator.auth_refresh_age = REFRESH_SECONDS
    c.Authenticator.auth_refresh_strict = True
    if config.oidc:
        _add_oidc(c, config.oidc, environ)

    c.JupyterHub.spawner_class = ClusterSpawner
    c.ClusterSpawner.cluster = cluster
    c.Spawner.default_url = "/lab"
    c.Spawner.env_keep = []
    c.Spawner.environment = {"JUPYTERHUB_ACTIVITY_INTERVAL": "30"}
    # ClusterSpawner times out first, and reports the reason.
    c.Spawner.start_timeout = START_SECONDS + 60
    # After a restart, the hub stops every server that does not respond within this time.
    c.Spawner.http_timeout = round(120 * TIMEOUT_SCALE)
    c.Spawner.poll_interval = POLL_SECONDS

    _add_services(c, cluster, environ)
    return c


def _add_oidc(c: Config, oidc: Oidc, environ: Mapping[str, str]) -> None:
    from .oidc import EmailAuthenticator, OidcAuthenticator

    if not (secret := environ.get("CLUSTER_OS_OIDC_CLIENT_SECRET", "").strip()):
        raise SystemExit("The OIDC client secret is empty. Put it into the Secret's key client-secret.")
    c.JupyterHub.authenticator_class = EmailAuthenticator if oidc.match_email else OidcAuthenticator
    c.OidcAuthenticator.login_service = oidc.display_name
    c.OidcAuthenticator.client_id = oidc.client_id
    c.OidcAuthenticator.client_secret = secret
    c.OidcAuthenticator.authorize_url = oidc.authorize_url
    c.OidcAuthenticator.token_url = oidc.token_url
    c.OidcAuthenticator.userdata_url = oidc.user_info_url
    c.OidcAuthenticator.oauth_callback_url = oidc.callback_url
    c.OidcAuthenticator.username_claim = oidc.username_claim
    c.OidcAuthenticator.scope = oidc.scopes


def _add_services(c: Config, cluster: Cluster, environ: Mapping[str, str]) -> None:
    servers = ["list:users", "read:users", "read:servers", "delete:servers"]
    services: list[dict[str, object]] = []
    roles = [{"name": ADMINISTRATORS, "groups": [ADMINISTRATORS], "scopes": ["admin-ui", *servers]}]
    if token := environ.get("CLUSTER_OS_OPERATOR_TOKEN"):
        services.append({"name": OPERATOR, "api_token": token})
        scopes = ["admin:users", "admin:servers", "read:hub", *servers]
        roles.append({"name": OPERATOR, "services": [OPERATOR], "scopes": scopes})
    if timeout := cluster.config.idle_timeout_seconds:
        arguments = [
            f"--url=http://127.0.0.1:{cluster.runtime.port}/hub/api",
            f"--timeout={timeout}",
            f"--cull-every={min(60, max(1, timeout // 4))}",
        ]
        services.append(
            {"name": CULLER, "command": [sys.executable, "-m", "jupyterhub_idle_culler", *arguments]}
        )
        roles.append({"name": CULLER, "services": [CULLER], "scopes": servers})
    c.JupyterHub.services = services
    c.JupyterHub.load_roles = roles


def wait_for_proxy(api_url: str) -> None:
    """JupyterHub exits if the proxy is late, and on a slow node a restart costs minutes."""
    url = urlsplit(api_url)
    while True:
        try:
            socket.create_connection((url.hostname, url.port or 80), timeout=3 * TIMEOUT_SCALE).close()
            return
        except OSError as error:
            print(f"Waiting for the proxy at {api_url}: {error}", file=sys.stderr)
            time.sleep(TIMEOUT_SCALE)


def run(runtime: Runtime) -> None:
    # Process 1 of a container ignores signals that have no handler. JupyterHub installs its own later.
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(0))
    os.umask(0o077)
    config = read_config(runtime.config_file)
    cluster = Cluster(config, runtime, Accounts(config.accounts_url, runtime.token_file))
    settings = hub_settings(cluster, os.environ)
    wait_for_proxy(runtime.proxy_api_url)
    hold_lock(runtime.state_directory / "hub.lock", partial(is_current_pod, runtime.namespace), TIMEOUT_SCALE)
    os.chdir(runtime.state_directory)
    Hub.instance(config=settings)
    Hub.launch_instance([])
