"""The real hub and the real proxy on loopback, and a client that behaves like a browser."""

import html
import json
import os
import re
import socket
import subprocess
import sys
import time
import uuid
from contextlib import closing, suppress
from pathlib import Path

import mocks
import psutil
import requests
import websocket

PROJECT = Path(__file__).parents[2]
PROXY = PROJECT / "../../node_modules/configurable-http-proxy/bin/configurable-http-proxy"
DEFAULT_CONFIG = json.loads((PROJECT / "test/golden/default.json").read_text())
OPERATOR_TOKEN = "0123456789abcdef" * 2
HOSTILE = "\"'><script>alert(1)</script>\n$(id) {{7*7}} {name} %s"

RUN = """
import json, sys
from pathlib import Path
from cluster_os_hub import app
from cluster_os_hub.config import Runtime
addresses, paths = json.loads(sys.argv[1])
app.REFRESH_SECONDS = 1
app.run(Runtime(**addresses, **{name: Path(path) for name, path in paths.items()}))
"""


def eventually(check):
    deadline = time.monotonic() + 300
    while time.monotonic() < deadline:
        with suppress(requests.ConnectionError):
            if result := check():
                return result
        time.sleep(0.1)
    raise AssertionError("the condition never held")


def free_ports(count):
    sockets = [socket.create_server(("127.0.0.1", 0)) for _ in range(count)]
    ports = [one.getsockname()[1] for one in sockets]
    for one in sockets:
        one.close()
    return ports


class Hub:
    def __init__(self, directory, **config):
        self.directory = directory
        self.accounts, self.kubernetes = mocks.Accounts(), mocks.Kubernetes()
        self.slurm = mocks.Slurm(self.accounts)
        self.port, public, api = free_ports(3)
        self.url, direct = f"http://127.0.0.1:{public}", f"http://127.0.0.1:{self.port}"
        self.direct = direct
        self.homes, self.log = directory / "home", directory / "hub.log"
        self.environments = directory / "environments"
        urls = {"accountsUrl": self.accounts.url, "slurmRestUrl": self.slurm.url, "hubConnectUrl": direct}
        (directory / "config.json").write_text(json.dumps(DEFAULT_CONFIG | urls | config))
        (directory / "token").write_text(mocks.HUB_TOKEN)
        kubeconfig = {
            "current-context": "test",
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
            "clusters": [{"name": "test", "cluster": {"server": self.kubernetes.url}}],
            "users": [{"name": "test", "user": {"token": "test"}}],
        }
        (directory / "kubeconfig").write_text(json.dumps(kubeconfig))
        self.environment = {
            "PATH": os.environ["PATH"],
            "CLUSTER_OS_PATIENCE": "5",
            "TMPDIR": str(directory),
            "KUBECONFIG": str(directory / "kubeconfig"),
            "CONFIGPROXY_AUTH_TOKEN": "proxy-token",
            "JPY_COOKIE_SECRET": "ab" * 32,
            "CLUSTER_OS_OPERATOR_TOKEN": OPERATOR_TOKEN,
            "CLUSTER_OS_OIDC_CLIENT_SECRET": "client-secret",
        }
        addresses = {"namespace": "jupyterhub", "hub_url_for_nodes": direct, "host": "127.0.0.1"}
        addresses |= {"port": self.port, "proxy_api_url": f"http://127.0.0.1:{api}"}
        paths = {"config_file": directory / "config.json", "token_file": directory / "token"}
        paths |= {"state_directory": directory, "homes": self.homes, "environments": self.environments}
        self.command = [sys.executable, "-c", RUN, json.dumps([addresses, paths], default=str)]
        options = ["--ip=127.0.0.1", f"--port={public}", "--api-ip=127.0.0.1", f"--api-port={api}"]
        options.append(f"--default-target={direct}")
        options += ["--host-routing"] if "subdomainHost" in config else []
        self.proxy = mocks.start(["node", PROXY, *options, "--log-level=error"], self.environment)
        self.process = self.launch()

    def launch(self):
        with self.log.open("a") as log:
            return subprocess.Popen(self.command, env=self.environment, stderr=log, start_new_session=True)

    def wait(self):
        def is_up():
            assert self.process.poll() is None, self.log.read_text()
            return all(requests.get(f"{url}/hub/health").ok for url in (self.direct, self.url))

        eventually(is_up)
        return self

    def close(self):
        mocks.end(self.process)
        mocks.end(self.proxy)
        for mock in (self.slurm, self.kubernetes, self.accounts):
            mock.close()
        culler = f"--url={self.direct}/hub/api"
        eventually(
            lambda: not any(culler in (one.info["cmdline"] or ()) for one in psutil.process_iter(["cmdline"]))
        )

    def api(self, method, path, body=None, **options):
        headers = {"Authorization": f"token {OPERATOR_TOKEN}"}
        return requests.request(method, f"{self.url}/hub/api{path}", json=body, headers=headers, **options)

    def outcome(self, name, server="server"):
        """The last progress event of a start."""
        lines = self.api("GET", f"/users/{name}/{server}/progress").text.splitlines()
        return json.loads([line for line in lines if line.startswith("data: ")][-1][6:])

    def servers(self, name):
        return self.api("GET", f"/users/{name}").json()["servers"]

    def stop(self, name):
        assert self.api("DELETE", f"/users/{name}/server").ok
        eventually(lambda: not self.servers(name))

    def user(self, name, admin=False):
        self.accounts.add(name, admin)
        (self.homes / name).mkdir(parents=True)
        browser = Browser(self, name)
        page = browser.submit("/hub/login?existing=1", username=name, password=mocks.PASSWORD)
        assert page.url.endswith("/hub/spawn"), page.text
        return browser


class Browser(requests.Session):
    def __init__(self, hub, name=""):
        super().__init__()
        self.hub, self.name = hub, name
        self.headers.update({"Sec-Fetch-Mode": "navigate", "X-Forwarded-For": "192.0.2.7"})

    def rebuild_auth(self, request, response):
        request.headers.pop("Cookie", None)
        self.trust_loopback()
        request.prepare_cookies(self.cookies)

    def trust_loopback(self):
        """The test has no TLS in front of the proxy."""
        for cookie in self.cookies:
            cookie.secure = False

    def open(self, path, **options):
        self.trust_loopback()
        return self.get(self.hub.url + path, **options)

    def submit(self, path, files=None, **fields):
        page = self.open(path)
        xsrf = re.search(r'name="_xsrf" value="([^"]+)"|_xsrf=([^"&]+)', page.text)
        token = requests.utils.unquote(html.unescape(xsrf[1] or xsrf[2]))
        self.trust_loopback()
        return self.post(page.url, data={"_xsrf": token, **fields}, files=files)

    def start(self, profile):
        """The message that the user sees last."""
        page = self.submit("/hub/spawn", profile=profile)
        error = re.search(r"spawn-error-msg[^>]*>([^<]*)</p>", page.text)
        return html.unescape(error[1]) if error else self.hub.outcome(self.name)["message"]

    def connect(self, kind, body, path):
        """Opens JupyterLab, creates a kernel or a terminal, and connects to it."""
        base = f"/user/{self.name}/"
        assert "JupyterLab" in self.open(f"{base}lab").text
        self.trust_loopback()
        headers = {"X-XSRFToken": self.cookies.get("_xsrf", path=base)}
        created = self.post(f"{self.hub.url}{base}api/{kind}", json=body, headers=headers).json()
        cookie = "; ".join(f"{one.name}={one.value}" for one in self.cookies if base.startswith(one.path))
        url = self.hub.url.replace("http", "ws") + base + path.format(**created)
        return closing(websocket.create_connection(url, cookie=cookie, timeout=300))

    def run_cell(self, code, kernel="python3"):
        with self.connect("kernels", {"name": kernel}, "api/kernels/{id}/channels") as channel:
            header = {"msg_id": uuid.uuid4().hex, "msg_type": "execute_request", "version": "5.3"}
            message = {"header": header, "parent_header": {}, "metadata": {}, "channel": "shell"}
            channel.send(json.dumps(message | {"content": {"code": code, "silent": False}}))
            output = ""
            while True:
                reply = json.loads(channel.recv())
                if reply["parent_header"].get("msg_id") == header["msg_id"]:
                    content = reply["content"]
                    output += content.get("text", "") + content.get("evalue", "")
                    if content.get("execution_state") == "idle":
                        return output

    def run_in_terminal(self, command):
        with self.connect("terminals", {}, "terminals/websocket/{name}") as channel:
            channel.send(json.dumps(["stdin", f"echo BEGIN$((1))$({command})END$((1))\r"]))
            output = ""
            while "END1" not in output:
                kind, *data = json.loads(channel.recv())
                output += data[0] if kind == "stdout" else ""
            return output.split("BEGIN1")[1].split("END1")[0]
