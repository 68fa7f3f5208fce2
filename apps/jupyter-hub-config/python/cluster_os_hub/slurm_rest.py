"""Client of slurmrestd, acting as one user."""

import time
from dataclasses import dataclass
from typing import Any
from urllib.parse import quote

from .accounts import Accounts
from .capacity import Node
from .web_client import Unavailable, request

API = "/slurm/v0.0.42"
#: A token lasts ten minutes.
TOKEN_SECONDS = 300

# From slurm_errno.h. slurmctld's errors for a rejected request are numbered from 2000.
REJECTIONS = range(2000, 3000)
INVALID_JOB_ID = 2017
ALREADY_DONE = 2021
#: The job is changing its state, or the controller is in standby mode.
TRY_AGAIN = (2020, 2027)


class Rejected(Exception):
    def __init__(self, number: int, message: str) -> None:
        super().__init__(message)
        self.number = number


@dataclass(frozen=True)
class Job:
    id: int
    user: str
    comment: str
    state: str
    reason: str
    node: str
    exit_status: int

    @property
    def is_alive(self) -> bool:
        return self.state in ("PENDING", "RUNNING", "SUSPENDED")

    @staticmethod
    def parse(job: dict[str, Any]) -> "Job":
        return Job(
            id=job["job_id"],
            user=job.get("user_name") or "",
            comment=job.get("comment") or "",
            # The base state comes first, and flags such as COMPLETING follow.
            state=job["job_state"][0],
            reason=job.get("state_reason") or "None",
            node=job.get("batch_host") or "",
            exit_status=job.get("exit_code", {}).get("return_code", {}).get("number", 0),
        )


class SlurmRest:
    """Every method raises Unavailable if the outcome is unknown, and Denied if the user gets no token."""

    def __init__(self, url: str, accounts: Accounts, user: str) -> None:
        self._url = url.rstrip("/") + API
        self._accounts = accounts
        self._user = user
        self._token = ""
        self._renew_at = 0.0

    async def submit(self, job: dict[str, Any]) -> int:
        return int((await self._call("POST", "/job/submit", {"job": job}))["job_id"])

    async def job(self, job_id: int) -> Job | None:
        jobs = (await self._about_job("GET", job_id)).get("jobs")
        return Job.parse(jobs[0]) if jobs else None

    async def jobs(self) -> list[Job]:
        return [Job.parse(job) for job in (await self._read("/jobs/"))["jobs"]]

    async def cancel(self, job_id: int) -> None:
        # The response has status 200 even if the job could not be signalled.
        for result in (await self._about_job("DELETE", job_id)).get("status") or []:
            if result["error"]["code"] not in (0, INVALID_JOB_ID, ALREADY_DONE):
                raise Unavailable(result["error"]["message"])

    async def nodes(self) -> list[Node]:
        return [Node.parse(node) for node in (await self._read("/nodes/"))["nodes"]]

    async def node_address(self, name: str) -> str:
        return str((await self._read(f"/node/{quote(name, safe='')}"))["nodes"][0]["address"])

    async def _read(self, path: str) -> dict[str, Any]:
        try:
            return await self._call("GET", path)
        except Rejected as error:
            raise Unavailable(str(error)) from None

    async def _about_job(self, method: str, job_id: int) -> dict[str, Any]:
        try:
            return await self._call(method, f"/job/{job_id}")
        except Rejected as error:
            if error.number in (INVALID_JOB_ID, ALREADY_DONE):
                return {}
            raise Unavailable(str(error)) from None

    async def _call(self, method: str, path: str, body: object = None) -> dict[str, Any]:
        if time.monotonic() >= self._renew_at:
            self._token = await self._accounts.slurm_token(self._user)
            self._renew_at = time.monotonic() + TOKEN_SECONDS
        headers = {"X-SLURM-USER-NAME": self._user, "X-SLURM-USER-TOKEN": self._token}
        response = await request(method, self._url + path, headers, body)
        result = response.json()
        errors = result.get("errors") or []
        if response.status == 200 and result and not errors:
            return result
        for error in errors:
            if (number := error.get("error_number")) in REJECTIONS and number not in TRY_AGAIN:
                raise Rejected(number, error["error"])
        # A key rotation invalidates every token.
        self._renew_at = 0
        raise Unavailable(errors[0].get("error") if errors else f"HTTP status {response.status}")
