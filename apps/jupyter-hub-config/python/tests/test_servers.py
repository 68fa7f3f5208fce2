import json
import signal
import sys
import threading
import time

import pytest
from harness import HOSTILE, eventually
from mocks import end


def check_new_kernel(hub, browser, name):
    """The running server finds a kernel that was added after its start."""
    directory = hub.environments / "jupyter/kernels" / name
    directory.mkdir(parents=True)
    argv = ["env", f"KERNEL={name}", sys.executable, "-m", "ipykernel_launcher", "-f", "{connection_file}"]
    (directory / "kernel.json").write_text(json.dumps({"argv": argv, "display_name": name}))
    assert browser.run_cell("import os; print(os.environ['KERNEL'])", name) == f"{name}\n"


def test_a_job_reads_what_a_pod_wrote(hub):
    ada = hub.user("ada")
    # A user's module must not replace one that the server imports.
    (hub.homes / "ada/tornado.py").write_text("raise SystemExit")
    hub.accounts.time_zone = "Asia/Kolkata"
    assert "ready" in ada.start("pod")
    hub.accounts.time_zone = None
    assert ada.run_cell("import time; print(time.strftime('%z'))") == "+0530\n"
    (hub.homes / "ada/tornado.py").unlink()
    assert ada.run_cell("print(open('note', 'w').write('hello'))") == "5\n"
    check_new_kernel(hub, ada, "science")
    assert "new-server-name" not in ada.open("/hub/home").text
    hub.stop("ada")
    assert hub.kubernetes.pods == {}

    assert "ready" in ada.start("slurm")
    [id] = hub.slurm.alive()
    cell = "import os; print(open('note').read(), {k: v for k, v in os.environ.items() if 'SLURM' in k})"
    assert ada.run_cell(cell) == f"hello {{'SLURM_JOB_ID': '{id}'}}\n"
    assert (
        ada.run_in_terminal("echo $USER $NOTEBOOK_JOB_ID $SLURM_JOB_ID $JUPYTERHUB_API_TOKEN") == f"ada {id}"
    )
    check_new_kernel(hub, ada, "physics")
    # Other users of the node cannot connect to the kernel.
    cell = "import os; app = get_ipython().kernel.parent; mode = os.stat(os.path.dirname(app.ip)).st_mode"
    assert ada.run_cell(f"{cell}; print(app.transport, mode & 0o077)") == "ipc 0\n"
    job, log = hub.slurm.jobs[id], hub.homes / "ada/.jupyter/slurm-server.log"
    token = dict(entry.split("=", 1) for entry in job["environment"])["JUPYTERHUB_API_TOKEN"]
    assert token not in job["script"] + log.read_text() + hub.log.read_text()
    assert log.stat().st_mode & 0o077 == 0
    for other in (hub.user("eve"), hub.user("boss", admin=True)):
        assert other.open("/user/ada/lab").status_code == 403
    hub.stop("ada")
    assert hub.slurm.alive() == []


def test_profile_texts_stay_text(hub):
    page = hub.user("reader").open("/hub/spawn").text
    assert "<script>alert" not in page
    assert page.count("&lt;script&gt;alert(1)&lt;/script&gt;\n$(id) {{7*7}} {name} %s") == 2


@pytest.mark.parametrize(
    ("name", "profile", "reason"),
    [
        ("unknown", HOSTILE, f'There is no profile "{HOSTILE}". Choose one of: pod, slurm'),
        ("image", "no-image", "The image registry.invalid/missing cannot be pulled."),
        ("huge", "huge", "Requested node configuration is not available. It requested: SLURM job, 999 CPUs"),
        ("down", "down", "its partition is down"),
    ],
    ids=["unknown", "image", "huge", "down"],
)
def test_a_failed_start_shows_the_reason_and_leaves_nothing(hub, name, profile, reason):
    assert reason in hub.user(name).start(profile)
    assert (hub.servers(name), hub.kubernetes.pods, hub.slurm.alive()) == ({}, {}, [])


def test_a_failed_start_shows_the_reason_during_its_cleanup(hub, monkeypatch):
    deleting = threading.Event()
    monkeypatch.setattr(hub.kubernetes, "before_delete", lambda: (deleting.set(), time.sleep(2)))
    hub.user("early").submit("/hub/spawn", profile="no-image")
    eventually(deleting.is_set)
    assert "cannot be pulled" in hub.outcome("early")["message"]


def test_a_user_can_give_up_waiting_in_the_queue(hub):
    hub.user("queued").submit("/hub/spawn", profile="busy")
    eventually(hub.slurm.alive)
    hub.stop("queued")
    eventually(lambda: not hub.slurm.alive())


def test_a_failover_during_a_start_yields_one_job(hub):
    browser, before = hub.user("failover"), hub.slurm.last_id
    hub.slurm.faults = ("lost", "no-response")
    assert "ready" in browser.start("slurm")
    assert hub.slurm.alive() == [before + 2]

    hub.accounts.key += 1
    hub.slurm.down = True
    try:
        eventually(lambda: "Cannot check the server of failover" in hub.log.read_text())
        assert hub.servers("failover")[""]["ready"]
        assert hub.api("DELETE", "/users/failover/server").ok
    finally:
        hub.slurm.down = False
    eventually(lambda: not hub.slurm.alive())


def test_a_second_hub_waits_for_the_first_and_adopts_its_servers(hub):
    browsers = {"pod": hub.user("in_pod"), "slurm": hub.user("in-job")}
    for profile, browser in browsers.items():
        assert "ready" in browser.start(profile)
    running = (list(hub.kubernetes.pods), hub.slurm.alive())
    first, hub.process = hub.process, hub.launch()
    try:
        eventually(lambda: "Waiting for another hub" in hub.log.read_text())
    finally:
        end(first, signal.SIGKILL)
    hub.wait()
    for browser in browsers.values():
        eventually(lambda name=browser.name: hub.servers(name)[""]["ready"])
        assert "JupyterLab" in browser.open(f"/user/{browser.name}/lab").text
    assert (list(hub.kubernetes.pods), hub.slurm.alive()) == running

    hub.stop("in-job")
    assert hub.slurm.alive() == []
    hub.kubernetes.pods[running[0][0]]["process"].kill()
    eventually(lambda: not hub.servers("in_pod") and not hub.kubernetes.pods)


def test_a_trial_leaves_nothing_in_the_home(hub):
    hub.accounts.add("tried")
    (hub.homes / "tried").mkdir(parents=True)
    assert hub.api("POST", "/users/tried").ok
    server = "servers/cluster-os-trial"
    assert hub.api("POST", f"/users/tried/{server}", {"profile": "slurm"}).ok
    assert hub.outcome("tried", server).get("ready")
    # Ten minutes, times the harness's timeout multiplier.
    assert hub.slurm.jobs[hub.slurm.last_id]["time_limit"]["number"] == 50
    assert hub.slurm.jobs[hub.slurm.last_id]["memory_per_node"]["number"] == 384
    assert hub.api("DELETE", f"/users/tried/{server}", {"remove": True}).ok
    eventually(lambda: not hub.servers("tried"))
    assert (hub.slurm.alive(), list((hub.homes / "tried").iterdir())) == ([], [])

    hub.api("POST", "/users/tried/servers/second", {"profile": "slurm"})
    assert "one server" in hub.outcome("tried", "servers/second")["message"]


def test_a_pod_has_the_users_uid_and_no_privileges(hub):
    browser, created = hub.user("shape"), []
    hub.accounts.users["shape"]["groups"] = {"lab": 20000}
    create = hub.kubernetes.create
    hub.kubernetes.create = lambda pod: created.append(pod) or create(pod)
    try:
        browser.start("no-image")
    finally:
        del hub.kubernetes.create
    uid, spec = hub.accounts.users["shape"]["uid"], created[0]["spec"]
    [container] = spec["containers"]
    identity = {"runAsUser": uid, "runAsGroup": uid, "runAsNonRoot": True}
    assert spec["securityContext"].pop("supplementalGroups") == [20000]
    assert "\nlab:x:20000:shape\n" in created[0]["metadata"]["annotations"]["cluster-os.dev/group"]
    assert spec["securityContext"] == identity | {"seccompProfile": {"type": "RuntimeDefault"}}
    unprivileged = {"allowPrivilegeEscalation": False, "capabilities": {"drop": ["ALL"]}}
    assert container["securityContext"] == identity | unprivileged
    assert (spec["automountServiceAccountToken"], spec["activeDeadlineSeconds"]) == (False, 60)
    paths = {one["hostPath"]["path"]: one["hostPath"]["type"] for one in spec["volumes"] if "hostPath" in one}
    assert paths.pop("/nas") == "DirectoryOrCreate"
    assert paths == {"/home": "Directory", "/shared": "Directory", str(hub.environments): "DirectoryOrCreate"}
    [mount] = [one for one in container["volumeMounts"] if one["name"] == "environments"]
    assert (mount["readOnly"], mount["mountPropagation"]) == (True, "HostToContainer")
    # The admission policy and the runc wrapper rely on this volume.
    [account] = [one for one in spec["volumes"] if one["name"] == "account"]
    assert [(item["path"], item["fieldRef"]["fieldPath"]) for item in account["downwardAPI"]["items"]] == [
        (file, f"metadata.annotations['cluster-os.dev/{file}']") for file in ("passwd", "group")
    ]
    [mount] = [one for one in container["volumeMounts"] if one["mountPath"] == "/etc/group"]
    assert (mount["name"], mount["subPath"]) == ("account", "group")
    assert (spec["restartPolicy"], spec["enableServiceLinks"]) == ("Never", False)
    assert container["resources"]["limits"]["nvidia.com/gpu"] == "1"
    assert container["args"] == ["jupyterhub-singleuser"]
    assert f"shape:x:{uid}:{uid}:" in created[0]["metadata"]["annotations"]["cluster-os.dev/passwd"]
