import json
import os
import socket

import pytest

from cluster_os_hub.port_proxy import listening_uids


@pytest.mark.skipif(os.getuid() != 0, reason="needs root")
def test_the_launcher_and_the_proxy_in_safe_mode(hub):
    prefix = hub.environments / "defaults/tools"
    spec = json.dumps({"argv": ["R"], "display_name": "R"})
    kernels = "share/jupyter/kernels/{}/kernel.json".format
    for name, text in {"bin/code-server": "", kernels("ir"): spec, kernels("broken"): "[]"}.items():
        (prefix / name).parent.mkdir(parents=True)
        (prefix / name).write_text(text)
    browser = hub.user("coder")
    browser.submit("/hub/spawn", profile="pod", safeMode="on")
    assert hub.outcome("coder").get("ready")
    assert "Safe mode ignores" in browser.open("/user/coder/lab").text

    [server] = browser.open("/user/coder/server-proxy/servers-info").json()["server_processes"]
    assert server["launcher_entry"]["title"] == "VS Code (tools)"
    kernel = browser.open("/user/coder/api/kernelspecs/tools.ir").json()["spec"]
    assert kernel["argv"] == [str(hub.environments / "run"), "tools", "R"]

    # The hub runs under the same UID as the server here.
    assert "version" in browser.open(f"/user/coder/proxy/{hub.port}/hub/api").json()
    with socket.socket() as foreign:
        os.fchown(foreign.fileno(), 65534, 65534)
        foreign.bind(("127.0.0.1", 0))
        foreign.listen()
        port = foreign.getsockname()[1]
        assert listening_uids(port) == {65534}
        assert "another user has it" in browser.open(f"/user/coder/proxy/{port}/").text
    hub.stop("coder")
