"""Runs a notebook server in a SLURM job."""

import math
import secrets
import shlex
import time
from contextlib import suppress
from typing import Any

from .accounts import Denied
from .backend import Launch, Progress, SpawnFailure
from .cluster import Cluster
from .profiles import summary
from .server import JOB_LOG
from .slurm_rest import Job, Rejected, SlurmRest
from .web_client import Unavailable

#: The script's exit status on a node without the server tree.
NO_PACKAGE = 97
#: A failover can lose a job that was just submitted.
MOST_SUBMISSIONS = 3

#: Reasons for which a pending job will not start without intervention.
HOPELESS = {
    "PartitionDown": "its partition is down",
    "PartitionInactive": "its partition is inactive",
    "PartitionConfig": "no node of its partition is large enough",
    "PartitionNodeLimit": "its partition has no usable node",
    "PartitionTimeLimit": "its time limit is longer than the partition allows",
    "BadConstraints": "no node is large enough",
    "MaxMemPerLimit": "it requests more memory than the partition allows",
    "InvalidAccount": "you have no valid SLURM account",
    "InvalidQOS": "its QOS is not valid",
    "JobHeldAdmin": "it is held",
    "JobHeldUser": "it is held",
}


def job_description(cluster: Cluster, launch: Launch, marker: str) -> dict[str, Any]:
    """Every job has the same script. All values, above all the API token, are in the environment."""
    profile, python = launch.profile, shlex.quote(f"{cluster.runtime.tree}/bin/python")
    api = f"{cluster.runtime.hub_url_for_nodes}/hub/api"
    environment = launch.environment | {
        "PATH": "/usr/local/bin:/usr/bin:/bin",
        "JUPYTERHUB_API_URL": api,
        "JUPYTERHUB_ACTIVITY_URL": f"{api}/users/{launch.environment['USER']}/activity",
    }
    script = f"#!/bin/sh\n[ -x {python} ] || exit {NO_PACKAGE}\nexec {python} -I -m cluster_os_hub.server\n"
    job: dict[str, Any] = {
        "name": "jupyter",
        "comment": marker,
        "script": script,
        "environment": [f"{name}={value}" for name, value in environment.items()],
        # SLURM would fail the job without a reason if it could not write to the home.
        "current_working_directory": "/",
        "standard_output": "/dev/null",
        "standard_error": "/dev/null",
        "requeue": False,
        "minimum_nodes": 1,
        "maximum_nodes": 1,
        "tasks": 1,
        "cpus_per_task": profile.cpus,
        "memory_per_node": {"set": True, "number": profile.memory_mib},
    }
    if profile.partition:
        job["partition"] = profile.partition
    if profile.gpus:
        job["tres_per_node"] = f"gres/gpu:{profile.gpus}"
    if profile.gpu_shards:
        job["tres_per_node"] = f"gres/shard:{profile.gpu_shards}"
    if profile.time_limit_seconds:
        job["time_limit"] = {"set": True, "number": math.ceil(profile.time_limit_seconds / 60)}
    return job


def job_progress(job: Job) -> str:
    """Raises SpawnFailure if the job will not start its server."""
    if job.state == "PENDING":
        if job.reason in HOPELESS:
            raise SpawnFailure(
                f"The SLURM job cannot start, because {HOPELESS[job.reason]} ({job.reason}). "
                "Choose another size or profile, or ask an administrator."
            )
        return f"Job {job.id} is waiting in the queue{'' if job.reason == 'None' else f' ({job.reason})'}."
    if job.is_alive:
        return f"Starting the server in job {job.id} on {job.node}."
    if job.exit_status == NO_PACKAGE:
        raise SpawnFailure(
            f"The node {job.node} lacks the package cluster-os-jupyter. Ask an administrator to install it."
        )
    advice = f"See ~/{JOB_LOG}." if job.state in ("FAILED", "COMPLETED") else "Try again."
    raise SpawnFailure(f"Job {job.id} ended as {job.state} before its server started. {advice}")


class SlurmSpawner:
    def __init__(self, cluster: Cluster, user: str, state: dict[str, Any]) -> None:
        self._cluster = cluster
        self._user = user
        self._slurm = SlurmRest(cluster.config.slurm_rest_url, cluster.accounts, user)
        #: The job's comment. It finds a job whose ID was lost, and exposes an ID that was reused.
        self._marker: str = state.get("marker", f"jupyterhub-{secrets.token_hex(8)}")
        self._job_id: int | None = state.get("job")
        self._may_exist = "marker" in state
        self._submissions = 0
        self._next_check = 0.0
        self._message = ""
        self._url: str | None = None
        self._failure: str | None = None

    def saved(self) -> dict[str, Any]:
        return {"spawner": "slurm", "marker": self._marker, "job": self._job_id}

    async def advance(self, launch: Launch) -> Progress:
        if self._failure is not None:
            raise SpawnFailure(self._failure)
        if time.monotonic() >= self._next_check:
            try:
                job = await self._find()
                self._message = await self._submit(launch) if job is None else self._progress(job)
            except Denied as denial:
                raise SpawnFailure(f"You cannot submit SLURM jobs: {denial}") from None
            except Unavailable:
                # A job that has reported its port needs no controller.
                if self._url is None:
                    raise
            self._next_check = time.monotonic() + 1
        return Progress(self._message, self._url)

    async def report_port(self, job_id: int, port: int) -> str | None:
        """The address on which the job is to listen, or None if it is not this server's job.

        The address comes from SLURM, so that a job cannot direct the proxy to another host."""
        job = await self._find()
        if job is None or job.id != job_id or not job.node:
            return None
        address = await self._slurm.node_address(job.node)
        self._url, self._next_check = f"http://{address}:{port}", 0
        return address

    def report_failure(self, message: str) -> None:
        self._failure = message

    async def is_alive(self) -> bool:
        try:
            job = await self._find()
        except Denied:
            # The user is disabled. The server exits once the hub has revoked its token.
            return False
        return job is not None and job.is_alive

    async def remove(self) -> None:
        with suppress(Denied):
            job = await self._find()
            if job is not None and job.is_alive:
                await self._slurm.cancel(job.id)

    def _progress(self, job: Job) -> str:
        # The job may have reported its failure and ended during the SLURM query.
        if self._failure is not None:
            raise SpawnFailure(self._failure)
        return job_progress(job)

    async def _submit(self, launch: Launch) -> str:
        if self._submissions == MOST_SUBMISSIONS:
            raise SpawnFailure("SLURM lost the job several times. Ask an administrator to check it.")
        self._may_exist, self._job_id, self._url = True, None, None
        try:
            self._job_id = await self._slurm.submit(job_description(self._cluster, launch, self._marker))
        except Rejected as error:
            raise SpawnFailure(
                f"SLURM rejected the job: {error}. It requested: {summary(launch.profile)}. "
                "Choose another size or profile, or ask an administrator."
            ) from None
        self._submissions += 1
        return f"Submitted job {self._job_id}."

    async def _find(self) -> Job | None:
        if self._job_id is not None:
            job = await self._slurm.job(self._job_id)
            return job if job is not None and job.comment == self._marker else None
        if not self._may_exist:
            return None
        # Other users can read a comment and copy it.
        jobs = await self._slurm.jobs()
        job = next((job for job in jobs if job.comment == self._marker and job.user == self._user), None)
        if job is not None:
            self._job_id = job.id
        return job
