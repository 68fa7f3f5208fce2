"""Asks Kubernetes whether this hub is the one that should run."""

import asyncio
import socket
import sys

from kubernetes_asyncio.client import ApiClient, Configuration, CoreV1Api
from kubernetes_asyncio.config import load_incluster_config

from .web_client import TIMEOUT_SCALE


def is_current_pod(namespace: str) -> bool:
    """False if the pod was replaced, or the API is down. An old hub must never evict its successor."""

    async def query() -> bool:
        configuration = Configuration()
        load_incluster_config(client_configuration=configuration)
        async with asyncio.timeout(5 * TIMEOUT_SCALE), ApiClient(configuration) as client:
            pod = await CoreV1Api(client).read_namespaced_pod(socket.gethostname(), namespace)
        return pod.metadata.deletion_timestamp is None

    try:
        return asyncio.run(query())
    except Exception as error:
        print(f"Cannot read this hub's pod, so no eviction is requested: {error!r}", file=sys.stderr)
        return False
