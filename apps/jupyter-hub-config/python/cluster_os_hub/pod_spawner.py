"""Runs a notebook server in a pod."""

import asyncio
import json
import secrets
import time
from collections.abc import Awaitable
from typing import Any

from aiohttp import ClientError
from kubernetes_asyncio.client import ApiException
from kubespawner import KubeSpawner
from kubespawner.slugs import safe_slug

from .backend import Launch, Progress, SpawnFailure
from .cluster import Cluster
from .pod_settings import PORT, account_annotations, pod_settings
from .web_client import TIMEOUT_SCALE, Unavailable

#: The admission policy learns a new user's UID a moment after the hub does.
ADMISSION_SECONDS = 10 * TIMEOUT_SCALE
#: A pod that was just stopped may still hold the room that this one needs.
SCHEDULING_SECONDS = 20 * TIMEOUT_SCALE
#: How long slurm-operator may take to report on a pod's loan, including its own failover.
LOAN_REPORT_SECONDS = 120 * TIMEOUT_SCALE
WAITING_FOR_LOAN, NO_NODE_FOR_LOAN = "WaitingForLoan", "NoNodeForLoan"
IMAGE_ERRORS = ("ErrImagePull", "ImagePullBackOff", "InvalidImageName", "ErrImageNeverPull")


class PodSpawner(KubeSpawner):
    """KubeSpawner builds the pod. Its state is read from the API server instead of KubeSpawner's cache,
    which stops updating permanently after an outage of a minute."""

    def __init__(self, cluster: Cluster, owner: Any, state: dict[str, Any]) -> None:
        super().__init__(
            user=owner.user,
            hub=owner.hub,
            orm_spawner=owner.orm_spawner,
            namespace=cluster.runtime.namespace,
        )
        self._cluster = cluster
        # A pod that is stuck on a dead node must not block the user's next one.
        fresh = f"jupyter-{safe_slug(owner.user.name)}-{secrets.token_hex(3)}"
        self.pod_name: str = state.get("pod", fresh)
        self._environment: dict[str, str] = {}
        self._created = False
        self._loan_event: Any = None
        self._started_at = time.monotonic()

    def saved(self) -> dict[str, Any]:
        return {"spawner": "kubernetes", "pod": self.pod_name}

    def get_env(self) -> dict[str, str]:
        return dict(self._environment)

    async def advance(self, launch: Launch) -> Progress:
        if not self._created:
            return await self._create(launch)
        pod = await self._read()
        if pod is None or pod.metadata.deletion_timestamp:
            raise SpawnFailure("The pod was deleted while it started. Try again.")
        for condition in pod.status.conditions or []:
            if condition.type == "PodScheduled" and condition.status == "False":
                return await self._wait_for_room(condition.message)
        progress = pod_progress(pod)
        return progress if progress.url or not pod.spec.node_name else await self._with_warning(progress)

    async def is_alive(self) -> bool:
        pod = await self._read()
        if pod is None or pod.metadata.deletion_timestamp:
            return False
        return pod.status.phase not in ("Succeeded", "Failed")

    async def remove(self) -> None:
        await _unless_missing(self.api.delete_namespaced_pod(self.pod_name, self.namespace))
        for _ in range(40):
            if await self._read() is None:
                return
            await asyncio.sleep(0.25 * TIMEOUT_SCALE)

    async def _create(self, launch: Launch) -> Progress:
        self._environment = launch.environment | {
            "JUPYTERHUB_SERVICE_URL": f"http://0.0.0.0:{PORT}{launch.environment['JUPYTERHUB_SERVICE_PREFIX']}",
        }
        # Not a mount on /etc/localtime: that is a link, so the mount would replace the image's zone UTC.
        if zone := await self._cluster.accounts.time_zone():
            self._environment["TZ"] = zone
        for name, value in pod_settings(self._cluster, launch).items():
            if not self.has_trait(name):
                raise AttributeError(f"KubeSpawner has no setting {name}")
            setattr(self, name, value)
        pod = await self.get_pod_manifest()
        pod.metadata.annotations |= account_annotations(self.user.name, launch)
        try:
            await _call(self.api.create_namespaced_pod(self.namespace, pod))
        except ApiException as error:
            # 409: an earlier request whose response was lost created it.
            if error.status != 409:
                if time.monotonic() - self._started_at > ADMISSION_SECONDS:
                    raise SpawnFailure(f"Kubernetes rejected the pod: {_message(error)}") from None
                await asyncio.sleep(1)
                return Progress("Waiting for Kubernetes to admit the pod.")
        self._created, self._started_at = True, time.monotonic()
        return Progress("The pod was created.")

    async def _read(self) -> Any:
        return await _unless_missing(self.api.read_namespaced_pod(self.pod_name, self.namespace))

    async def _events(self, *filters: str) -> list[Any]:
        selector = ",".join([f"involvedObject.name={self.pod_name}", "reason!=FailedScheduling", *filters])
        found = await _unless_missing(self.api.list_namespaced_event(self.namespace, field_selector=selector))
        return sorted(found.items, key=_last_seen) if found else []

    async def _wait_for_room(self, reason: str) -> Progress:
        # The last event is remembered, because events expire.
        for event in await self._events():
            if event.reason in (WAITING_FOR_LOAN, NO_NODE_FOR_LOAN):
                self._loan_event = event
        limit = LOAN_REPORT_SECONDS if self._cluster.config.pods_borrow else SCHEDULING_SECONDS
        progress = unscheduled_progress(reason, self._loan_event, time.monotonic() - self._started_at > limit)
        await asyncio.sleep(1)
        return progress

    async def _with_warning(self, progress: Progress) -> Progress:
        """Only events show why a scheduled pod does not start, for example a failed mount."""
        if time.monotonic() - self._started_at < SCHEDULING_SECONDS:
            return progress
        await asyncio.sleep(1)
        warnings = await self._events("type=Warning", f"reason!={NO_NODE_FOR_LOAN}")
        return Progress(f"{progress.message} {warnings[-1].message}") if warnings else progress


def _last_seen(event: Any) -> Any:
    repeated = event.series and event.series.last_observed_time
    return repeated or event.last_timestamp or event.event_time or event.metadata.creation_timestamp


def unscheduled_progress(reason: str, loan_event: Any, is_overdue: bool) -> Progress:
    """A pod waits for its loan as a job waits in the queue. Raises SpawnFailure if it gets none."""
    if loan_event is not None and loan_event.reason == WAITING_FOR_LOAN:
        return Progress(loan_event.message)
    if loan_event is not None:
        raise SpawnFailure(
            f"No node has enough CPUs and memory for this server. Choose a smaller size. {loan_event.message}"
        )
    if is_overdue:
        raise SpawnFailure(
            "No node has room for this server. Choose a smaller size, or try again later. "
            f"Kubernetes says: {reason}"
        )
    return Progress("Waiting for a node with enough room.")


def pod_progress(pod: Any) -> Progress:
    """Raises SpawnFailure if the pod will not start."""
    status = pod.status
    for container in status.container_statuses or []:
        waiting, ended = container.state.waiting, container.state.terminated
        if waiting and waiting.reason in IMAGE_ERRORS:
            raise SpawnFailure(
                f"The image {pod.spec.containers[0].image} cannot be pulled. Choose another profile, or ask "
                f"an administrator to correct this one. Kubernetes says: {waiting.message or waiting.reason}"
            )
        if waiting and waiting.reason in ("CreateContainerConfigError", "RunContainerError"):
            raise SpawnFailure(f"The container cannot start: {waiting.message or waiting.reason}")
        if ended and ended.reason == "OOMKilled":
            raise SpawnFailure("The server ran out of memory while it started. Choose a larger size.")
        if ended:
            detail = (ended.message or "").strip()[-1000:] or f"It exited with status {ended.exit_code}."
            raise SpawnFailure(f"The server exited while it started. {detail}")
    if status.phase in ("Succeeded", "Failed"):
        raise SpawnFailure(f"The pod stopped while it started: {status.message or status.reason}")
    if not pod.spec.node_name:
        return Progress("The pod was created.")
    url = f"http://{status.pod_ip}:{PORT}" if status.pod_ip and status.phase == "Running" else None
    return Progress(f"Starting the server on {pod.spec.node_name}.", url)


async def _call(request: Awaitable[Any]) -> Any:
    """Raises ApiException only for a definite rejection."""
    try:
        return await asyncio.wait_for(request, 10 * TIMEOUT_SCALE)
    except (ClientError, OSError) as error:
        raise Unavailable(str(error) or "no response") from None
    except ApiException as error:
        if error.status in (400, 403, 404, 409, 422):
            raise
        raise Unavailable(_message(error)) from None


async def _unless_missing(request: Awaitable[Any]) -> Any:
    try:
        return await _call(request)
    except ApiException as error:
        if error.status == 404:
            return None
        raise Unavailable(_message(error)) from None


def _message(error: Any) -> str:
    try:
        return str(json.loads(error.body)["message"])
    except (ValueError, KeyError, TypeError):
        return f"{error.status} {error.reason}"
