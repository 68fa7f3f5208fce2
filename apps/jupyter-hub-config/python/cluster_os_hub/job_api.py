"""POST /hub/api/cluster-os/job, by which a starting SLURM job reports its port or why it cannot start."""

import json

from jupyterhub.apihandlers import APIHandler
from pydantic import Field, ValidationError
from tornado.web import HTTPError

from .accounts import Denied
from .config import Model
from .slurm_spawner import SlurmSpawner
from .web_client import Unavailable


class Report(Model):
    server: str
    job: int
    port: int | None = Field(default=None, ge=1024, le=65535)
    failure: str = Field(default="", max_length=2000)


class JobReportHandler(APIHandler):
    async def post(self) -> None:
        user = self.current_user
        if user is None or not hasattr(user, "spawners"):
            raise HTTPError(403)
        try:
            report = Report.model_validate_json(self.request.body)
        except ValidationError:
            raise HTTPError(400, "The body needs server, job, and either port or failure.") from None
        spawner = user.spawners.get(report.server)
        is_starting = spawner is not None and spawner.pending == "spawn"
        if not is_starting or self.get_auth_token() != spawner.api_token:
            raise HTTPError(409, "No server with this token is starting.")
        backend = spawner.backend
        if not isinstance(backend, SlurmSpawner):
            raise HTTPError(409, "This server does not run in a SLURM job.")
        if report.port is None:
            backend.report_failure(report.failure)
            self.finish("{}")
            return
        try:
            address = await backend.report_port(report.job, report.port)
        except (Unavailable, Denied) as error:
            raise HTTPError(503, "%s", str(error)) from None
        if address is None:
            raise HTTPError(409, "The server runs in another job.")
        self.finish(json.dumps({"address": address}))
