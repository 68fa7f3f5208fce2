"""The shape of a notebook pod. The chart's admission policy must admit it."""

from typing import Any

from .backend import Launch
from .cluster import Cluster
from .config import Profile

PORT = 8888
MIB = 2**20
#: The request of a notebook that shares its CPU. Notebooks are idle most of the time.
SHARED_CPU = 0.05


def account_annotations(name: str, launch: Launch) -> dict[str, str]:
    """The pod's /etc/passwd and /etc/group, which give its IDs names in any image."""
    uid = launch.uid
    groups = "".join(f"{group}:x:{gid}:{name}\n" for group, gid in launch.groups.items())
    return {
        "cluster-os.dev/passwd": (
            "root:x:0:0::/root:/bin/sh\nnobody:x:65534:65534::/nonexistent:/usr/sbin/nologin\n"
            f"{name}:x:{uid}:{uid}::{launch.home}:/bin/bash\n"
        ),
        "cluster-os.dev/group": f"root:x:0:\nnogroup:x:65534:\n{name}:x:{uid}:\n{groups}",
    }


def pod_requests(profile: Profile, is_pooled: bool) -> tuple[float, int]:
    """The CPUs and bytes of memory to request. A fixed split leaves pods little room, so they overbook it."""
    if not is_pooled:
        return profile.cpus / 4, profile.memory_mib * MIB // 2
    return SHARED_CPU if profile.cpus == 1 else float(profile.cpus), profile.memory_mib * MIB


def pod_settings(cluster: Cluster, launch: Launch) -> dict[str, Any]:
    """Values for KubeSpawner's settings."""
    profile, tree = launch.profile, str(cluster.runtime.tree)
    environments = str(cluster.runtime.environments)
    identity = {"runAsUser": launch.uid, "runAsGroup": launch.uid, "runAsNonRoot": True}
    groups = {"supplementalGroups": sorted(launch.groups.values())} if launch.groups else {}
    files = ("passwd", "group")
    items = [
        {"path": file, "fieldRef": {"fieldPath": f"metadata.annotations['cluster-os.dev/{file}']"}}
        for file in files
    ]
    volumes: list[dict[str, Any]] = [
        {"name": "home", "hostPath": {"path": "/home", "type": "Directory"}},
        {"name": "shared", "hostPath": {"path": "/shared", "type": "Directory"}},
        # A node without cluster-os-environments lacks the directory.
        {"name": "environments", "hostPath": {"path": environments, "type": "DirectoryOrCreate"}},
        {"name": "shm", "emptyDir": {"medium": "Memory"}},
        {"name": "account", "downwardAPI": {"items": items}},
    ]
    mounts: list[dict[str, Any]] = [
        {"name": "home", "mountPath": "/home", "mountPropagation": "HostToContainer"},
        {"name": "shared", "mountPath": "/shared", "mountPropagation": "HostToContainer"},
        {
            "name": "environments",
            "mountPath": environments,
            "readOnly": True,
            # The node mounts new environments while the server runs.
            "mountPropagation": "HostToContainer",
        },
        {"name": "shm", "mountPath": "/dev/shm"},
        *(
            {"name": "account", "mountPath": f"/etc/{file}", "subPath": file, "readOnly": True}
            for file in files
        ),
    ]
    if cluster.config.mounts_nas:
        volumes.append({"name": "nas", "hostPath": {"path": "/nas", "type": "DirectoryOrCreate"}})
        mounts.append({"name": "nas", "mountPath": "/nas", "mountPropagation": "HostToContainer"})
    container: dict[str, Any] = {"terminationMessagePolicy": "FallbackToLogsOnError"}
    if profile.image is None:
        volumes.append({"name": "server", "hostPath": {"path": tree, "type": "Directory"}})
        mounts.append({"name": "server", "mountPath": tree, "readOnly": True})
        container["command"] = [f"{tree}/bin/python", "-I", "-m", "cluster_os_hub.server"]
    gpus = {"nvidia.com/gpu": str(profile.gpus)} if profile.gpus else {}
    deadline = {"activeDeadlineSeconds": profile.time_limit_seconds} if profile.time_limit_seconds else {}
    cpu_request, memory_request = pod_requests(profile, cluster.config.is_pooled)
    return {
        "image": profile.image or cluster.config.notebook_image,
        "image_pull_policy": "IfNotPresent",
        "cmd": ["jupyterhub-singleuser"] if profile.image else None,
        "port": PORT,
        # The runtime would create a missing working directory as root.
        "working_dir": "/",
        "node_selector": cluster.config.node_selector,
        "automount_service_account_token": False,
        "allow_privilege_escalation": False,
        "pod_security_context": identity | groups | {"seccompProfile": {"type": "RuntimeDefault"}},
        "container_security_context": identity | {"capabilities": {"drop": ["ALL"]}},
        "cpu_limit": float(profile.cpus),
        "cpu_guarantee": cpu_request,
        "mem_limit": profile.memory_mib * MIB,
        "mem_guarantee": memory_request,
        "extra_resource_limits": gpus,
        "volumes": volumes,
        "volume_mounts": mounts,
        "extra_container_config": container,
        "extra_pod_config": {
            "restartPolicy": "Never",
            "enableServiceLinks": False,
            "terminationGracePeriodSeconds": 5,
            **deadline,
        },
    }
