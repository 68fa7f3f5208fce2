"""The start form: the profiles, the sizes that each allows, and what is free."""

from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime

from jinja2 import Environment, PackageLoader, StrictUndefined

from .capacity import Node, most_free, nodes_for
from .config import HubConfig, Profile
from .profiles import size_text, summary
from .sizes import DIMENSIONS, GPUS, MEMORY, TIME, Dimension, allowed_range

TEMPLATES = Environment(loader=PackageLoader("cluster_os_hub"), autoescape=True, undefined=StrictUndefined)


@dataclass(frozen=True)
class Field:
    name: str
    label: str
    value: str
    least: str
    most: str
    step: str


def start_form(config: HubConfig, nodes: Sequence[Node] | None, now: datetime) -> str:
    """`nodes` is None if SLURM did not respond."""
    choices = []
    for profile in config.profiles:
        uses_slurm = profile.spawner == "slurm" or config.pods_borrow
        usable = nodes_for(profile, nodes) if uses_slurm and nodes is not None else None
        fields = [field for one in DIMENSIONS if (field := _field(profile, one, usable or []))]
        free = _free_text(profile, usable, now) if uses_slurm else ""
        choices.append({"profile": profile, "summary": summary(profile), "fields": fields, "free": free})
    return TEMPLATES.get_template("start-form.html").render(choices=choices)


def form_options(form: Mapping[str, Sequence[str]]) -> dict[str, str]:
    """Converts a submitted form to the options of the hub's API."""
    if not form.get("profile"):
        return {}
    options = {"profile": form["profile"][0]}
    if form.get("safeMode"):
        options["safeMode"] = "true"
    for dimension in DIMENSIONS:
        if text := form.get(f"{options['profile']}.{dimension.option}", [""])[0].strip():
            options[dimension.option] = text + dimension.suffix
    return options


def _field(profile: Profile, dimension: Dimension, nodes: Sequence[Node]) -> Field | None:
    allowed = allowed_range(profile, dimension)
    if allowed is None:
        return None
    least, most = allowed
    default = getattr(profile, dimension.field)
    if nodes and dimension is not TIME and (dimension is not GPUS or profile.spawner == "slurm"):
        largest = max(getattr(node.total, dimension.field) for node in nodes)
        if dimension is MEMORY:
            largest = _round_down(largest)
        # A GPU profile must not start without its GPUs unnoticed.
        most = max(default if dimension is GPUS else least, min(most, largest))
    if most == 0:
        return None
    return Field(
        name=f"{profile.name}.{dimension.option}",
        label=dimension.label,
        value="" if default is None else dimension.number(min(default, most)),
        least=dimension.number(least),
        most=dimension.number(most),
        step="any" if dimension.suffix else "1",
    )


def _free_text(profile: Profile, nodes: Sequence[Node] | None, now: datetime) -> str:
    if nodes is None:
        return "SLURM does not report what is free. A start may have to wait."
    free = most_free(nodes)
    if free is None:
        return f"No node had room at {now:%H:%M %Z}. A start may have to wait."
    gpus, shards = (0, free.gpu_shards) if profile.gpu_shards else (free.gpus, 0)
    size = size_text(free.cpus, _round_down(free.memory_mib), gpus, shards)
    return f"Free on the emptiest node at {now:%H:%M %Z}: {size}."


def _round_down(mib: int) -> int:
    """To a quarter of a GiB."""
    return mib - mib % 256 or mib
