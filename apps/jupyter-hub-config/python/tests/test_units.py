import re
from types import SimpleNamespace

import nbformat
import pytest
from harness import PROJECT

from cluster_os_hub.backend import SpawnFailure
from cluster_os_hub.config import read_config
from cluster_os_hub.pod_spawner import unscheduled_progress
from cluster_os_hub.profiles import summary
from cluster_os_hub.slurm_rest import Job
from cluster_os_hub.slurm_spawner import NO_PACKAGE, job_progress
from cluster_os_hub.spawner import pause_seconds


def test_the_module_reads_what_typescript_renders():
    config = read_config(PROJECT / "test/golden/full.json")
    assert config.oidc.callback_url == "https://hub.example.org/hub/oauth_callback"
    assert config.idle_timeout_seconds is None
    expected = "SLURM job, 8 CPUs, 1 GiB, 2 GPUs, partition gpu, stops after 90 minutes"
    assert summary(config.profiles[1]) == expected


def test_a_slow_start_is_checked_less_often():
    assert [pause_seconds(waited) for waited in (0, 2, 10, 20, 3600)] == [0.1, 0.1, 0.5, 1, 1]


def test_a_broken_config_file_is_named(tmp_path):
    (tmp_path / "config.json").write_text('{"version": 2}')
    with pytest.raises(SystemExit, match=r"config\.json"):
        read_config(tmp_path / "config.json")


def test_a_pod_that_fits_nowhere_waits_briefly_and_then_fails():
    assert unscheduled_progress("3 Insufficient memory", None, is_overdue=False).url is None
    with pytest.raises(SpawnFailure, match=r"No node has room.*3 Insufficient memory"):
        unscheduled_progress("3 Insufficient memory", None, is_overdue=True)


def test_a_pod_keeps_waiting_for_its_loan():
    event = SimpleNamespace(reason="WaitingForLoan", message="Job 7 is queued.")
    assert unscheduled_progress("3 Insufficient memory", event, is_overdue=True).message == event.message


@pytest.mark.parametrize(
    ("state", "status", "reason"),
    [
        ("FAILED", NO_PACKAGE, "n1 lacks the package"),
        ("FAILED", 1, "slurm-server.log"),
        ("NODE_FAIL", 0, "NODE_FAIL"),
    ],
)
def test_a_job_that_ended_early(state, status, reason):
    with pytest.raises(SpawnFailure, match=reason):
        job_progress(Job(1, "ada", "", state, "None", "n1", status))


def test_the_checks_use_the_versions_that_ship():
    def pins(name):
        return set(re.findall(r"^\S+==\S+", (PROJECT / "python" / name).read_text(), re.MULTILINE))

    assert pins("requirements.in") < pins("requirements.txt")
    # The shipped releases of these two need a newer Python than Debian 12 has.
    differing = {pin.split("==")[0] for pin in pins("requirements.txt") - pins("requirements-dev.txt")}
    checked = {pin.split("==")[0] for pin in pins("requirements-dev.txt")}
    assert pins("requirements.in") < pins("requirements-dev.txt")
    assert differing & checked <= {"rpds-py", "soupsieve"}


def test_the_example_notebook_is_valid():
    notebook = nbformat.read(PROJECT / "../../docs/examples/cluster.ipynb", as_version=4)
    nbformat.validate(notebook)
    for cell in notebook.cells:
        if cell.cell_type == "code":
            compile(cell.source, cell.id, "exec")
