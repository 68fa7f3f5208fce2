"""HTTP requests that distinguish a response from an unknown outcome."""

import json
import os
from collections.abc import Mapping
from contextlib import closing
from dataclasses import dataclass
from typing import Any

from tornado.httpclient import HTTPClientError
from tornado.simple_httpclient import SimpleAsyncHTTPClient

#: Multiplies timeouts on slow hardware, as in the operators.
TIMEOUT_SCALE = max(1.0, float(os.environ.get("CLUSTER_OS_PATIENCE", "1")))


class Unavailable(Exception):
    """A service gave no usable response. The request may or may not have taken effect."""


@dataclass(frozen=True)
class Response:
    status: int
    body: bytes

    def json(self) -> dict[str, Any]:
        """The body as an object, or an empty one if it is anything else."""
        try:
            value = json.loads(self.body)
        except ValueError:
            return {}
        return value if isinstance(value, dict) else {}


async def request(
    method: str, url: str, headers: Mapping[str, str], body: object = None, timeout: float = 10
) -> Response:
    # The shared client has ten slots. Requests to a dead node would delay the hub's own behind them.
    with closing(SimpleAsyncHTTPClient(force_instance=True)) as client:
        try:
            response = await client.fetch(
                url,
                method=method,
                headers={**headers, **({} if body is None else {"Content-Type": "application/json"})},
                body=None if body is None else json.dumps(body),
                connect_timeout=min(timeout, 3) * TIMEOUT_SCALE,
                request_timeout=timeout * TIMEOUT_SCALE,
                follow_redirects=False,
                raise_error=False,
            )
        except (OSError, HTTPClientError) as error:
            raise Unavailable(str(error)) from None
    return Response(response.code, response.body)
