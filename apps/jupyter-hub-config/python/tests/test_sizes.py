import re
from datetime import UTC, datetime
from types import SimpleNamespace

import pytest
from harness import DEFAULT_CONFIG, HOSTILE, eventually
from mocks import NODES

from cluster_os_hub.backend import SpawnFailure
from cluster_os_hub.capacity import Node, Resources
from cluster_os_hub.config import HubConfig, Maximum, Runtime
from cluster_os_hub.form import form_options, start_form
from cluster_os_hub.pod_settings import pod_requests
from cluster_os_hub.sizes import sized_profile
from cluster_os_hub.slurm_spawner import job_description

CONFIG = HubConfig.model_validate(DEFAULT_CONFIG)
POD, JOB = CONFIG.profiles
NOON = datetime(2026, 1, 1, 12, tzinfo=UTC)


def fields(page, attribute):
    return dict(re.findall(rf'type="number"\s+name="([^"]+)"[^>]*\s{attribute}="([^"]*)"', page))


def form_of(*profiles):
    nodes = [Node.parse(node) for node in NODES["nodes"]]
    return start_form(CONFIG.model_copy(update={"profiles": profiles}), nodes, NOON)


@pytest.mark.parametrize(
    ("option", "values", "advice"),
    [
        ("cpus", [0, -1, 257, 1.5, True, [2], "9" * 5000, HOSTILE], "from 1 to 256"),
        ("memory", ["0Gi", "100Mi", "2Ti", "nanGi", 4096, ""], "from 0.5Gi to 1024Gi"),
        ("gpus", [9, -1], "from 0 to 8"),
        ("timeLimit", ["0h", "24h1s", "", "infh", 60], "from 0.1h to 24h"),
    ],
)
def test_a_size_outside_the_limits_is_rejected(option, values, advice):
    for value in values:
        with pytest.raises(SpawnFailure, match=f"as {option}. Choose {advice}"):
            sized_profile(JOB, {option: value})


@pytest.mark.parametrize("maximum", [None, Maximum()])
@pytest.mark.parametrize("options", [{"cpus": 2}, {"memory": "1Gi"}, {"gpus": 1}, {"timeLimit": "9h"}])
def test_only_a_maximum_allows_more_than_the_profile(maximum, options):
    with pytest.raises(SpawnFailure, match="does not allow"):
        sized_profile(JOB.model_copy(update={"max": maximum}), options)


def test_a_fixed_pod_outside_the_pool_shows_no_fields_and_no_figures():
    page = form_of(POD.model_copy(update={"max": None}))
    assert (fields(page, "max"), "Free on" in page) == ({}, False)


def test_the_figures_are_those_of_the_partition():
    assert "No node had room at 12:00 UTC" in form_of(JOB.model_copy(update={"partition": "other"}))


def test_an_untouched_form_starts_the_profile_as_it_is():
    odd = JOB.model_copy(update={"memory_mib": 333, "time_limit_seconds": 100, "max": Maximum()})
    for profile in (POD, JOB, odd):
        form = {name: [value] for name, value in fields(form_of(profile), "value").items()}
        assert len(form) >= 3
        assert sized_profile(profile, form_options(form | {"profile": [profile.name]})) == profile


def test_gpus_of_several_types_are_counted():
    gres = {
        "gres": "gpu:a100:4(S:0,1),gpu:1,shard:8",
        "gres_used": "gpu:a100:2(IDX:0,2),gpu:(null):0(IDX:N/A)",
    }
    assert Node.parse(NODES["nodes"][0] | gres).free == Resources(6, 11000, 3)


def test_a_gpu_with_shards_in_use_is_not_free():
    def free(used):
        gres = {"gres": "gpu:t4:2,shard:t4:8", "gres_used": used}
        resources = Node.parse(NODES["nodes"][0] | gres).free
        return resources.gpus, resources.gpu_shards

    assert free("gpu:t4:0(IDX:N/A),shard:t4:3(3/4,0/4)") == (1, 4)
    assert free("gpu:t4:1(IDX:1),shard:t4:3(3/4,0/4)") == (0, 1)
    assert free("gpu:t4:2(IDX:0-1),shard:t4:0(0/4,0/4)") == (0, 0)


def test_a_profile_with_shards_shows_and_requests_them():
    profile = POD.model_copy(update={"spawner": "slurm", "gpu_shards": 2})
    gres = {"gres": "gpu:1,shard:4", "gres_used": "gpu:0(IDX:N/A),shard:1(1/4)"}
    nodes = [Node.parse(NODES["nodes"][0] | gres)]
    page = start_form(CONFIG.model_copy(update={"profiles": [profile]}), nodes, datetime.now(UTC))
    assert "1 GiB, 2 GPU shards" in page and "10.5 GiB, 3 GPU shards." in page
    cluster = SimpleNamespace(runtime=Runtime("hub", "http://hub"))
    launch = SimpleNamespace(profile=profile, environment={"USER": "ada"})
    assert job_description(cluster, launch, "marker")["tres_per_node"] == "gres/shard:2"


def test_only_a_pooled_pod_requests_all_its_memory():
    assert pod_requests(POD, is_pooled=False) == (0.25, 2**29)
    assert pod_requests(POD, is_pooled=True) == (0.05, 2**30)
    assert pod_requests(sized_profile(POD, {"cpus": 3}), is_pooled=True) == (3, 2**30)


def test_the_form_shows_what_is_free_only_while_slurm_responds(hub, monkeypatch):
    browser = hub.user("viewer")
    page = browser.open("/hub/spawn").text
    assert "UTC: 6 CPUs, 10.5 GiB, 1 GPU." in page
    most = {"slurm.cpus": "8", "slurm.memory": "31.25", "slurm.gpus": "2", "slurm.timeLimit": "24"}
    assert fields(page, "max").items() >= (most | {"pod.cpus": "7"}).items()
    monkeypatch.setattr(hub.slurm, "down", True)
    page = browser.open("/hub/spawn").text
    assert "Free on" not in page and "SLURM does not report" in page
    assert fields(page, "max")["slurm.cpus"] == "256"


@pytest.mark.parametrize("way", ["form", "api"])
def test_a_job_has_the_chosen_size(hub, way):
    browser = hub.user(way)
    if way == "form":
        size = {"busy.cpus": "3", "busy.memory": "2.5", "busy.gpus": "1", "busy.timeLimit": "1.5"}
        browser.submit("/hub/spawn", profile="busy", **size, **{"pod.cpus": "7"})
    else:
        size = {"cpus": 3, "memory": "2560Mi", "gpus": 1, "timeLimit": "1h30m"}
        assert hub.api("POST", "/users/api/server", {"profile": "busy", **size}).ok
    job = hub.slurm.jobs[eventually(hub.slurm.alive)[0]]
    hub.stop(way)
    eventually(lambda: not hub.slurm.alive())
    assert (job["cpus_per_task"], job["tres_per_node"]) == (3, "gres/gpu:1")
    assert (job["memory_per_node"]["number"], job["time_limit"]["number"]) == (2560, 90)


def test_the_api_enforces_the_limits(hub):
    hub.user("greedy")
    hub.api("POST", "/users/greedy/server", {"profile": "pod", "cpus": 300})
    assert "Choose from 1 to 256" in hub.outcome("greedy")["message"]
    assert hub.kubernetes.pods == {}


def test_a_pod_shows_the_latest_report_on_its_loan(hub, monkeypatch):
    def event(reason, message, minute):
        time = f"2026-01-01T00:0{minute}:00.000000Z"
        return {"metadata": {}, "involvedObject": {}, "reason": reason, "message": message, "eventTime": time}

    events = [event("WaitingForLoan", "Job 7 is queued.", 2), event("NoNodeForLoan", "Outdated.", 1)]
    monkeypatch.setattr(hub.kubernetes, "loan_events", events)
    hub.user("borrower").submit("/hub/spawn", profile="no-image", **{"no-image.memory": "3"})
    with hub.api("GET", "/users/borrower/server/progress", stream=True) as progress:
        assert any(b"Job 7 is queued." in line for line in progress.iter_lines())
    [created] = hub.kubernetes.pods.values()
    resources = created["pod"]["spec"]["containers"][0]["resources"]
    events.append(event("NoNodeForLoan", "The node has left.", 3))
    assert "Choose a smaller size. The node has left." in hub.outcome("borrower")["message"]
    assert int(resources["requests"]["memory"]) == int(resources["limits"]["memory"]) == 3 * 2**30
    assert created["pod"]["metadata"]["labels"]["component"] == "singleuser-server"
