"""The form that offers the profiles, and the user's choice."""

from collections.abc import Mapping, Sequence

from markupsafe import Markup

from .backend import SpawnFailure
from .config import Profile

CHOICE = Markup(
    '<label class="list-group-item d-flex gap-3">'
    '<input class="form-check-input flex-shrink-0" type="radio" name="profile"'
    ' id="profile-{name}" value="{name}"{checked}>'
    "<span><strong>{title}</strong>"
    '<span class="d-block">{description}</span>'
    '<small class="text-body-secondary">{summary}</small></span></label>'
)


def profile_form(profiles: Sequence[Profile]) -> str:
    choices = (
        CHOICE.format(
            name=profile.name,
            checked=" checked" if index == 0 else "",
            title=profile.display_name,
            description=profile.description,
            summary=summary(profile),
        )
        for index, profile in enumerate(profiles)
    )
    return str(Markup('<div class="list-group">{}</div>').format(Markup().join(choices)))


def summary(profile: Profile) -> str:
    mib = profile.memory_mib
    parts = [
        "SLURM job" if profile.spawner == "slurm" else "Kubernetes pod",
        _count(profile.cpus, "CPU"),
        f"{mib // 1024} GiB" if mib % 1024 == 0 else f"{mib} MiB",
    ]
    if profile.gpus:
        parts.append(_count(profile.gpus, "GPU"))
    if profile.partition:
        parts.append(f"partition {profile.partition}")
    if profile.time_limit_seconds:
        minutes = profile.time_limit_seconds // 60
        limit = _count(minutes // 60, "hour") if minutes % 60 == 0 else _count(minutes, "minute")
        parts.append(f"stops after {limit}")
    return ", ".join(parts)


def chosen_profile(profiles: Sequence[Profile], options: Mapping[str, object]) -> Profile:
    """The profile that the options name, or else the first."""
    name = options.get("profile", profiles[0].name)
    for profile in profiles:
        if profile.name == name:
            return profile
    names = ", ".join(profile.name for profile in profiles)
    raise SpawnFailure(f'There is no profile "{str(name)[:64]}". Choose one of: {names}.')


def _count(number: int, noun: str) -> str:
    return f"{number} {noun}{'' if number == 1 else 's'}"
