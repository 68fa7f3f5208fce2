"""Chooses the conda packages with rattler."""

import asyncio
import re
from dataclasses import replace
from datetime import timedelta
from pathlib import Path
from urllib.parse import urlsplit

from rattler import (
    ChannelPriority,
    Client,
    Gateway,
    GenericVirtualPackage,
    MatchSpec,
    PackageName,
    RepoDataRecord,
    Version,
    solve,
)
from rattler.exceptions import GatewayError, SolverError
from rattler.networking.middleware import AddHeadersMiddleware, RetryMiddleware
from rattler.package.build_string import BuildString

from . import target
from .failure import BuildError
from .lock import Package
from .network import Network, describe
from .request import Request
from .sources import Sources

SOLVER_TIMEOUT = timedelta(minutes=10)
INDEX_TIMEOUT_SECONDS = 600
ADVICE = (
    "Check the channel's name and the cluster's mirror and proxy settings. Without internet access, "
    "use `cluster-os env build` on a connected computer, then `cluster-os env import`."
)


def solve_conda(request: Request, network: Network, cache: Path) -> list[Package]:
    """Returns the packages in dependency order, with the URLs of their channels, not of the mirrors."""
    listed = [channel for channel in request.channels if channel not in request.added_channels]
    try:
        return _solve_in_channels(request, network, cache)
    except BuildError as error:
        if error.reason != "ChannelUnreachable" or listed in ([], request.channels):
            raise
        unreachable = error
    # A cluster without internet may not need the default channel.
    try:
        return _solve_in_channels(replace(request, channels=listed, replacement_channel=""), network, cache)
    except BuildError as second:
        if second.reason != "Unsolvable":
            raise
        raise BuildError(
            "ChannelUnreachable",
            f"{unreachable}\nThat channel is added unless the file lists `nodefaults`. Without it:\n{second}",
        ) from second


def _solve_in_channels(request: Request, network: Network, cache: Path) -> list[Package]:
    sources = network.sources
    origins: dict[str, str] = {}
    for channel in request.channels + [spec.channel.base_url for spec in request.specs if spec.channel]:
        url = sources.channel_url(channel)
        origins.setdefault(sources.mirrored(url), url)
        _require_reachable(channel, sources.mirrored(url), network)
    records = _solve(request, list(origins), sources, cache)
    # sort_topologically returns records without their URLs.
    by_name = {record.name.normalized: record for record in records}
    ordered = RepoDataRecord.sort_topologically([by_name[name] for name in sorted(by_name)])
    return [_package(by_name[record.name.normalized], origins) for record in ordered]


def _require_reachable(channel: str, url: str, network: Network) -> None:
    # rattler has only a timeout for a whole transfer, which must be long enough for a large index.
    try:
        network.probe(f"{url}noarch/repodata.json")
    except OSError as error:
        where = "" if url.startswith(channel) else f" at {url}"
        raise BuildError(
            "ChannelUnreachable",
            f"The channel {channel} does not respond{where}: {describe(error)}. {ADVICE}",
        ) from error


def _solve(request: Request, channels: list[str], sources: Sources, cache: Path) -> list[RepoDataRecord]:
    specs = [_through_mirror(spec, sources) for spec in request.specs]
    if request.pip.requirements:
        specs += [MatchSpec("python"), MatchSpec("pip")]
    gateway = Gateway(cache_dir=cache, client=_client(channels, sources), max_concurrent_requests=16)
    try:
        return asyncio.run(
            solve(
                channels,
                specs,
                gateway=gateway,
                platforms=target.SUBDIRS,
                virtual_packages=_virtual_packages(request.cuda),
                channel_priority=ChannelPriority.Flexible,
                # Otherwise a channel could add others, which would bypass the mirrors.
                channel_relations="disabled",
                timeout=SOLVER_TIMEOUT,
            )
        )
    except GatewayError as error:
        raise BuildError(
            "ChannelUnreachable", f"A channel cannot be read: {str(error).strip()}\n{ADVICE}"
        ) from error
    except SolverError as error:
        if request.replacement_channel and (pins := _missing_pins(specs, channels, gateway)):
            raise BuildError(
                "Unsolvable",
                f"{request.replacement_channel} replaces Anaconda's `defaults` channel here, and lacks these "
                f"exact versions or builds: {', '.join(pins)}. Remove or loosen those pins, or set "
                f"spec.environments.defaultChannels in the ClusterConfiguration.\n{str(error).strip()}",
            ) from error
        advice = "Check the names and the channels, or loosen the versions."
        if target.PLATFORM != "linux-64":
            advice += f" Many packages do not exist for {target.PLATFORM}."
        if "__cuda" in str(error):
            advice += " For GPU packages, set `cuda` to the version that the nodes' driver supports."
        raise BuildError("Unsolvable", f"{str(error).strip()}\n{advice}") from error


def _missing_pins(specs: list[MatchSpec], channels: list[str], gateway: Gateway) -> list[str]:
    """Returns all missing pins, because the solver stops at the first."""
    pins = [spec for spec in specs if spec.build or re.fullmatch(r"(==)?\d[^,|]*", spec.version or "")]
    query = gateway.query(channels, target.SUBDIRS, pins, recursive=False, channel_relations="disabled")
    records = [record for found in asyncio.run(query) for record in found]
    return [str(pin).rpartition("::")[2] for pin in pins if not any(map(pin.matches, records))]


def _client(channels: list[str], sources: Sources) -> Client:
    def headers(host: str, path: str) -> dict[str, str] | None:
        for channel in sorted(channels, key=len, reverse=True):
            parts = urlsplit(channel)
            if parts.hostname == host.strip("[]") and path.startswith(parts.path):
                return sources.headers(channel)
        return None

    return Client([RetryMiddleware(2), AddHeadersMiddleware(headers)], timeout=INDEX_TIMEOUT_SECONDS)


def _through_mirror(spec: MatchSpec, sources: Sources) -> MatchSpec:
    """Points `channel::package` at the channel's mirror. rattler's own mirrors cannot be directories."""
    if spec.channel is None:
        return spec
    url = sources.mirrored(sources.channel_url(spec.channel.base_url))
    return MatchSpec(re.sub('channel="[^"]*"', lambda _: f'channel="{url}"', spec.to_canonical_string()))


def _virtual_packages(cuda: str) -> list[GenericVirtualPackage]:
    packages = [
        ("__unix", "0", "0"),
        ("__linux", target.LINUX, "0"),
        ("__glibc", f"2.{target.GLIBC_MINOR}", "0"),
        ("__archspec", "1", target.MICROARCHITECTURE),
        *([("__cuda", cuda, "0")] if cuda else []),
    ]
    return [
        GenericVirtualPackage(PackageName(name), Version(version), BuildString(build))
        for name, version, build in packages
    ]


def _package(record: RepoDataRecord, origins: dict[str, str]) -> Package:
    mirror = max(filter(record.url.startswith, origins), key=len, default="")
    return Package(
        name=record.name.normalized,
        version=str(record.version),
        build=str(record.build),
        url=origins.get(mirror, "") + record.url.removeprefix(mirror),
        sha256=(record.sha256 or b"").hex(),
        size=record.size or 0,
    )
