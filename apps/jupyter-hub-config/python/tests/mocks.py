"""Loopback stand-ins for the accounts service, an OIDC provider, slurmrestd and the Kubernetes API.

Jobs and pods run their real command as a local process."""

import json
import os
import random
import signal
import subprocess
import threading
from contextlib import suppress
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path
from urllib.parse import urlsplit

import jwt
import psutil

HUB_TOKEN = "service-account-token"
CODE = "7K2M-Q9XD-04TB-HW5E"
PASSWORD = " correct 'horse' $(id) "
#: From slurmrestd 24.11.5: a node with a running and a suspended job, and a drained one.
NODES = json.loads(Path(__file__).with_name("slurm-nodes.json").read_text())


def start(command, environment):
    # Servers run as the caller here, who may be root. jupyter_server_config.json allows that.
    environment = environment | {"JUPYTER_CONFIG_PATH": os.path.dirname(__file__)}
    return subprocess.Popen(command, env=environment, cwd="/", start_new_session=True)


def end(process, how=signal.SIGTERM):
    """As in a container, also ends the children in other sessions, such as the idle culler."""
    if process and process.poll() is None:
        children = []
        with suppress(psutil.NoSuchProcess):
            children = psutil.Process(process.pid).children(recursive=True)
        with suppress(ProcessLookupError):
            os.killpg(process.pid, how)
        process.wait()
        for child in children:
            with suppress(psutil.NoSuchProcess):
                child.kill()


class Mock:
    #: Connections are closed without a response.
    down = False

    def __init__(self):
        mock = self

        class Handler(BaseHTTPRequestHandler):
            def respond(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                value = json.loads(body) if body.startswith(b"{") else None
                path = urlsplit(self.path).path
                reply = None if mock.down else mock.respond(self.command, path, value, self.headers)
                if reply is None:
                    return
                data = reply[1] if isinstance(reply[1], bytes) else json.dumps(reply[1]).encode()
                self.send_response(reply[0])
                self.send_header("Content-Type", "application/json")
                self.send_header("Content-Length", str(len(data)))
                self.end_headers()
                self.wfile.write(data)

            do_GET = do_POST = do_DELETE = respond

            def log_message(self, *args):
                pass

        self.server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.url = f"http://127.0.0.1:{self.server.server_port}"
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def close(self):
        self.server.shutdown()
        self.server.server_close()


class Accounts(Mock):
    def __init__(self):
        super().__init__()
        self.users = {}
        self.addresses = {}
        self.links = {}
        self.forms = []
        self.key = 1
        self.time_zone = None

    def add(self, name, admin=False):
        self.users[name] = {"name": name, "uid": 10000 + len(self.users), "admin": admin, "ready": True}
        return self.reset(name)

    def reset(self, name):
        self.users[name] |= {"stamp": os.urandom(8).hex(), "hasPassword": True}
        return self.users[name]

    def slurm_token(self, name):
        return f"{name}:{self.key}"

    def respond(self, method, path, body, headers):
        if headers["Authorization"] != f"Bearer {HUB_TOKEN}":
            return 403, {"message": "wrong service account"}
        if body and "client" in body:
            self.forms.append(body)
        match method, path.split("/")[2:]:
            case "GET", ["setup"]:
                return 200, {"needed": not any(user["admin"] for user in self.users.values())}
            case "POST", ["setup"] if body["code"] == CODE:
                return 200, self.add(body["name"], admin=True)
            case "POST", ["login"] if body["name"] == "limited":
                return 429, {"message": "Too many attempts: 100% <b>blocked</b>."}
            case "POST", ["login"] if body["name"] in self.users and body["password"] == PASSWORD:
                return 200, self.users[body["name"]]
            case "POST", ["password"] if body["token"] in self.links:
                return 200, self.reset(self.links.pop(body["token"]))
            case "POST", ["users", name, "password" | "ssh-keys" as what] if body["password"] == PASSWORD:
                return 200, self.reset(name) if what == "password" else {}
            case "POST", [*_, "setup" | "login" | "password" | "ssh-keys"]:
                return 401, {"message": "That is wrong."}
            case "GET", ["users", name] if name in self.users:
                return 200, self.users[name]
            case "POST", ["users", name, "slurm-token"] if name in self.users:
                return 200, {"token": self.slurm_token(name)}
            case "POST", ["find-by-email"] if body["email"] in self.addresses:
                return 200, self.users[self.addresses[body["email"]]]
            case "GET", ["time-zone"] if self.time_zone:
                return 200, {"name": self.time_zone}
            case "GET", ["ca.crt"]:
                return 200, b"-----BEGIN CERTIFICATE-----\n"
        return 404, {"message": "There is no such user."}


class Provider(Mock):
    user_info = id_claims = None

    def settings(self):
        urls = {"authorizeUrl": "authorize", "tokenUrl": "token", "userInfoUrl": "user"}
        return {name: f"{self.url}/{path}" for name, path in urls.items()} | {
            "displayName": "University",
            "clientId": "hub",
            "usernameClaim": "preferred_username",
            "scopes": ["openid"],
            "callbackUrl": "https://cluster-os.local/hub/oauth_callback",
        }

    def respond(self, method, path, body, headers):
        if path == "/token":
            id_token = self.id_claims and jwt.encode(
                {"aud": "hub"} | self.id_claims, jwt.Key.load("key" * 12, "HS256")
            )
            return 200, {"access_token": "access", "token_type": "Bearer", "id_token": id_token}
        return 200, self.user_info


class Slurm(Mock):
    #: What happens to the next submissions: "no-response" or "lost".
    faults = ()

    def __init__(self, accounts):
        super().__init__()
        self.accounts = accounts
        self.jobs = {}
        self.last_id = 0

    def alive(self):
        return [id for id in self.jobs if self.view(id)["job_state"][0] in ("PENDING", "RUNNING")]

    def view(self, id):
        job = self.jobs[id]
        status = job["process"].poll() if job["process"] else None
        state = "PENDING" if not job["process"] else "RUNNING" if status is None else "FAILED"
        return {
            "job_id": id,
            "user_name": job["user"],
            "comment": job["comment"],
            "job_state": ["CANCELLED" if job.get("cancelled") else state],
            "state_reason": {"down": "PartitionDown", "busy": "Resources"}.get(job.get("partition"), "None"),
            "batch_host": "node-a" if job["process"] else "",
            "exit_code": {"return_code": {"set": True, "number": status or 0}},
        }

    def submit(self, user, job):
        if job["cpus_per_task"] > 8:
            return 500, {
                "errors": [{"error_number": 2014, "error": "Requested node configuration is not available"}]
            }
        fault, self.faults = self.faults[:1], self.faults[1:]
        self.last_id += 1
        if fault != ("lost",):
            environment = dict(entry.split("=", 1) for entry in job["environment"])
            environment |= {"SLURM_JOB_ID": str(self.last_id), "SLURM_MEM_PER_NODE": "512"}
            process = None if "partition" in job else start(["sh", "-c", job["script"]], environment)
            self.jobs[self.last_id] = {**job, "user": user, "process": process}
        return None if fault == ("no-response",) else (200, {"job_id": self.last_id, "errors": []})

    def respond(self, method, path, body, headers):
        user = headers["X-SLURM-USER-NAME"]
        if headers["X-SLURM-USER-TOKEN"] != self.accounts.slurm_token(user):
            return 511, {"errors": [{"error_number": 1007, "error": "Protocol authentication error"}]}
        match method, path.split("/")[3:]:
            case "POST", ["job", "submit"]:
                return self.submit(user, body["job"])
            case "GET", ["jobs", ""]:
                return 200, {"jobs": [self.view(id) for id in self.jobs]}
            case "GET", ["nodes", ""]:
                return 200, NODES
            case "GET", ["node", "node-a"]:
                return 200, {"nodes": [{"address": "127.0.0.1"}]}
            case "GET", ["job", id] if int(id) in self.jobs:
                return 200, {"jobs": [self.view(int(id))]}
            case "DELETE", ["job", id] if int(id) in self.jobs:
                self.jobs[int(id)]["cancelled"] = True
                end(self.jobs[int(id)]["process"])
                return 200, {"errors": []}
        return 404, {"errors": [{"error_number": 2017, "error": "Invalid job id specified"}]}

    def close(self):
        for job in self.jobs.values():
            end(job["process"])
        super().close()


class Kubernetes(Mock):
    #: While there are any, pods are unschedulable.
    loan_events = ()

    def __init__(self):
        super().__init__()
        self.pods = {}
        self.before_delete = lambda: None

    def create(self, pod):
        container = pod["spec"]["containers"][0]
        address = f"127.{random.randrange(1, 255)}.{random.randrange(255)}.{random.randrange(1, 255)}"
        environment = {
            entry["name"]: entry.get("value", "").replace("0.0.0.0", address) for entry in container["env"]
        }
        process = start(container["command"], environment) if "command" in container else None
        self.pods[pod["metadata"]["name"]] = {"pod": pod, "address": address, "process": process}
        return 201, pod

    def view(self, name):
        pod, address, process = self.pods[name].values()
        if self.loan_events:
            return {**pod, "status": {"conditions": [{"type": "PodScheduled", "status": "False"}]}}
        if process is None:
            phase, state = "Pending", {"waiting": {"reason": "ErrImagePull", "message": "<i>not found</i>"}}
        elif process.poll() is None:
            phase, state = "Running", {"running": {}}
        else:
            phase, state = "Failed", {"terminated": {"exitCode": process.poll()}}
        container = {"name": "notebook", "image": "", "imageID": "", "ready": True, "restartCount": 0}
        status = {"phase": phase, "podIP": address, "containerStatuses": [{**container, "state": state}]}
        return {**pod, "spec": {**pod["spec"], "nodeName": "node-a"}, "status": status}

    def respond(self, method, path, body, headers):
        match method, path.split("/")[4:]:
            case "POST", ["jupyterhub", "pods"]:
                return self.create(body)
            case "GET", ["jupyterhub", "events"]:
                return 200, {"items": self.loan_events}
            case "GET", ["jupyterhub", "pods", name] if name in self.pods:
                return 200, self.view(name)
            case "DELETE", ["jupyterhub", "pods", name] if name in self.pods:
                self.before_delete()
                end(self.pods[name]["process"])
                return 200, self.pods.pop(name)["pod"]
        return 404, {"message": "not found"}

    def close(self):
        for pod in self.pods.values():
            end(pod["process"])
        super().close()
