"""What SLURM's nodes have, and what is free on them."""

import re
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Any

from .config import Profile

#: A node with any other state or flag, such as DRAIN, starts no job now.
USABLE_STATES = {"IDLE", "MIXED", "ALLOCATED", "COMPLETING", "PLANNED", "DYNAMIC_NORM"}


@dataclass(frozen=True)
class Resources:
    cpus: int = 0
    memory_mib: int = 0
    gpus: int = 0
    gpu_shards: int = 0


@dataclass(frozen=True)
class Node:
    partitions: Sequence[str]
    total: Resources
    free: Resources

    @staticmethod
    def parse(node: dict[str, Any]) -> "Node":
        memory = node["real_memory"] - node["specialized_memory"]
        total = Resources(node["effective_cpus"], memory, _count_gpus(node["gres"]))
        # For each GPU with shards, how many of them are in use, and how many it has.
        shards = [
            (int(used), int(count)) for used, count in re.findall(r"([0-9]+)/([0-9]+)", node["gres_used"])
        ]
        shared = [count - used for used, count in shards if used]
        whole = max(0, total.gpus - _count_gpus(node["gres_used"]) - len(shared))
        free = Resources(
            max(0, total.cpus - node["alloc_cpus"]),
            max(0, total.memory_mib - node["alloc_memory"]),
            whole,
            shards[0][1] if shards and whole else max(shared, default=0),
        )
        return Node(node["partitions"], total, free if set(node["state"]) <= USABLE_STATES else Resources())


def nodes_for(profile: Profile, nodes: Sequence[Node]) -> list[Node]:
    """The nodes as a server of this profile can use them."""
    if profile.spawner == "slurm":
        return [node for node in nodes if profile.partition in (None, *node.partitions)]
    return [_for_pods(node) for node in nodes]


def _for_pods(node: Node) -> Node:
    """System pods request a part of one CPU, and SLURM lends no GPUs."""
    cpus = max(1, node.total.cpus - 1)
    free = Resources(min(cpus, node.free.cpus), node.free.memory_mib)
    return replace(node, total=Resources(cpus, node.total.memory_mib), free=free)


def most_free(nodes: Sequence[Node]) -> Resources | None:
    """What is free on the emptiest node, because a server cannot span nodes. None if all are full."""
    usable = [node.free for node in nodes if node.free.cpus and node.free.memory_mib]
    return max(
        usable, key=lambda free: (free.gpus, free.gpu_shards, free.memory_mib, free.cpus), default=None
    )


def _count_gpus(gres: str) -> int:
    """Counts the GPUs in a text such as gpu:a100:2(IDX:0,2),gpu:t4:1(IDX:1)."""
    entries = re.sub(r"\([^)]*\)", "", gres).split(",")
    return sum(int(match[1]) for entry in entries if (match := re.fullmatch(r"gpu:(?:.*:)?([0-9]+)", entry)))
