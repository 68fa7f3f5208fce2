"""Settings for /user/NAME/proxy/PORT/, through which jupyter-server-proxy shows pages such as Dask's."""

import os
from contextlib import suppress
from itertools import islice, takewhile
from typing import Any

from tornado.web import HTTPError

LISTEN = "0A"


def link_variables(prefix: str) -> dict[str, str]:
    """Makes Dask and TensorBoard link to their pages through the hub."""
    return {
        "DASK_DISTRIBUTED__DASHBOARD__LINK": f"{prefix}proxy/{{port}}/status",
        "TENSORBOARD_PROXY_URL": f"{prefix}proxy/%PORT%/",
    }


def listening_uids(port: int) -> set[int]:
    uids: set[int] = set()
    for table in ("/proc/net/tcp", "/proc/net/tcp6"):
        with suppress(FileNotFoundError), open(table) as lines:
            # The kernel lists the listeners first.
            rows = takewhile(lambda row: row[3] == LISTEN, map(str.split, islice(lines, 1, None)))
            uids |= {int(row[7]) for row in rows if row[1].endswith(f":{port:04X}")}
    return uids


def allow_only_own_ports() -> None:
    """Jobs share their node's ports, and the proxy would send the user's cookies to any listener."""
    from jupyter_server_proxy.handlers import ProxyHandler

    # No setting covers /proxy/PORT/. Both requests and WebSockets call this method.
    client_uri = ProxyHandler.get_client_uri

    def checked_uri(handler: Any, protocol: str, host: str, port: str, path: str) -> Any:
        is_local_port = handler.unix_socket is None and host in ("localhost", "127.0.0.1")
        if is_local_port and listening_uids(int(port)) != {os.getuid()}:
            raise HTTPError(
                403,
                f"Port {port} is unused, or another user has it. "
                "Start your program from this server, and open the port that it reports.",
            )
        return client_uri(handler, protocol, host, port, path)

    ProxyHandler.get_client_uri = checked_uri
