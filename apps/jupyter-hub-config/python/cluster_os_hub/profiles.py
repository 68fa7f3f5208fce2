"""Describes profiles, and finds the one that a user chose."""

from collections.abc import Mapping, Sequence

from .backend import SpawnFailure
from .config import Profile
from .sizes import sized_profile


def size_text(cpus: int, mib: int, gpus: int, shards: int = 0) -> str:
    memory = f"{mib / 1024:g} GiB" if mib >= 1024 and mib % 256 == 0 else f"{mib} MiB"
    cards = [_count(number, noun) for number, noun in ((gpus, "GPU"), (shards, "GPU shard")) if number]
    return ", ".join([_count(cpus, "CPU"), memory, *cards])


def summary(profile: Profile) -> str:
    parts = [
        "SLURM job" if profile.spawner == "slurm" else "Kubernetes pod",
        size_text(profile.cpus, profile.memory_mib, profile.gpus, profile.gpu_shards),
    ]
    if profile.partition:
        parts.append(f"partition {profile.partition}")
    if profile.time_limit_seconds:
        minutes = profile.time_limit_seconds // 60
        limit = _count(minutes // 60, "hour") if minutes % 60 == 0 else _count(minutes, "minute")
        parts.append(f"stops after {limit}")
    return ", ".join(parts)


def chosen_profile(profiles: Sequence[Profile], options: Mapping[str, object]) -> Profile:
    """The profile that the options name, or else the first, with the size that they choose."""
    name = options.get("profile", profiles[0].name)
    for profile in profiles:
        if profile.name == name:
            return sized_profile(profile, options)
    names = ", ".join(profile.name for profile in profiles)
    raise SpawnFailure(f'There is no profile "{str(name)[:64]}". Choose one of: {names}.')


def _count(number: int, noun: str) -> str:
    return f"{number} {noun}{'' if number == 1 else 's'}"
