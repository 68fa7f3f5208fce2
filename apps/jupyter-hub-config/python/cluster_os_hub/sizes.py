"""Checks the size that a user chose against the limits of the profile."""

import re
from collections.abc import Callable, Mapping
from dataclasses import dataclass

from .backend import SpawnFailure
from .config import Profile

#: In less, the server could be larger than its kernel, and would be killed in its place.
LEAST_MEMORY_MIB = 512
YEAR_SECONDS = 365 * 86400
NUMBER = r"([0-9]{0,9}\.?[0-9]{1,9})"


def _parse_count(text: str) -> int | None:
    return int(text) if re.fullmatch(r"[0-9]{1,9}", text) else None


def _parse_mib(text: str) -> int | None:
    match = re.fullmatch(f"{NUMBER}([MGT])i", text)
    return round(float(match[1]) * {"M": 1, "G": 2**10, "T": 2**20}[match[2]]) if match else None


def _parse_seconds(text: str) -> int | None:
    match = re.fullmatch(f"(?:{NUMBER}h)?(?:{NUMBER}m)?(?:{NUMBER}s)?", text)
    if not match:
        return None
    hours, minutes, seconds = map(float, match.groups("0"))
    return round(hours * 3600 + minutes * 60 + seconds)


@dataclass(frozen=True)
class Dimension:
    #: The name in the hub's API.
    option: str
    #: The attribute of Profile and of Maximum.
    field: str
    label: str
    least: int
    parse: Callable[[str], int | None]
    #: The form's unit: its suffix in the API, and its size in the field's unit.
    suffix: str = ""
    unit: int = 1

    def number(self, value: int) -> str:
        """The value in the form's unit, precise enough to be parsed back."""
        return f"{value / self.unit:.4f}".rstrip("0").rstrip(".")


CPUS = Dimension("cpus", "cpus", "CPUs", 1, _parse_count)
MEMORY = Dimension("memory", "memory_mib", "Memory in GiB", LEAST_MEMORY_MIB, _parse_mib, "Gi", 1024)
GPUS = Dimension("gpus", "gpus", "GPUs", 0, _parse_count)
TIME = Dimension("timeLimit", "time_limit_seconds", "Hours", 360, _parse_seconds, "h", 3600)
DIMENSIONS = (CPUS, MEMORY, GPUS, TIME)


def allowed_range(profile: Profile, dimension: Dimension) -> tuple[int, int] | None:
    """The least and the most that the administrator allows. None if the profile's size is fixed."""
    if profile.max is None:
        return None
    default = getattr(profile, dimension.field)
    if default is None:
        default = YEAR_SECONDS
    most = getattr(profile.max, dimension.field)
    return min(dimension.least, default), default if most is None else most


def sized_profile(profile: Profile, options: Mapping[str, object]) -> Profile:
    """The profile with the size in `options`. Raises SpawnFailure if that is not allowed."""
    chosen = {
        dimension.field: _checked(profile, dimension, str(options[dimension.option]))
        for dimension in DIMENSIONS
        if options.get(dimension.option) is not None
    }
    return profile.model_copy(update=chosen)


def _checked(profile: Profile, dimension: Dimension, text: str) -> int:
    value, allowed = dimension.parse(text), allowed_range(profile, dimension)
    if value is not None and value == getattr(profile, dimension.field):
        return value
    problem = f'The profile {profile.name} does not allow "{text[:32]}" as {dimension.option}.'
    if allowed is None:
        raise SpawnFailure(f"{problem} Its size is fixed. Omit the option, or choose another profile.")
    if value is None or not allowed[0] <= value <= allowed[1]:
        least, most = (dimension.number(bound) + dimension.suffix for bound in allowed)
        raise SpawnFailure(f"{problem} Choose from {least} to {most}.")
    return value
