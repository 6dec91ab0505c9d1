"""Reads plants.toml, whose header describes the format."""

import re
import tomllib
from dataclasses import dataclass
from pathlib import Path
from string import Template
from typing import Any

# One short trial. A plant's own value of a key replaces the one here.
DEFAULTS = {
    "warmup": "500ms",
    "measure": "2s",
    "server-warmup": "0s",
    "trials": "1",
    "controls": "false",
    "gates": "[]",
}

# `$sale`: the workload for parts/shop.py.
SALE = """http-sale: {
    request: "POST /orders?item={{item}}&user={{user}}",
    sold: { status: 201 },
    refused: { status: 410 },
    busy: { status: 429 },
    each-item: { redis: "SET stock:{{item}} {{stock}}" },
    remaining: { redis: "GET stock:{{item}}" },
    orders: { redis: "LRANGE orders:{{item}} 0 -1" },
    hot-item: true }"""

KEYS = {"cause", "planted", "removed", "scenario", "commands", "redis", "proxy", "preload", "loops-per-core", "files"}


@dataclass(frozen=True)
class Setup:
    """What to run for one value of a plant's knob. The scenario still contains `$port`."""

    scenario: str
    redis: str
    proxy: list[str]
    preload: str
    loops_per_core: int
    files: dict[str, str]


@dataclass(frozen=True)
class Plant:
    name: str
    cause: str
    is_search: bool
    planted: Setup
    removed: Setup


def with_defaults(name: str, scenario: str) -> str:
    own_keys = re.findall(r"^([\w-]+):", scenario, re.MULTILINE)
    defaults = "".join(f"{key}: {value}\n" for key, value in DEFAULTS.items() if key not in own_keys)
    return f"name: {name}\n{scenario}{defaults}"


def setup(name: str, entry: dict[str, Any], knob: str) -> Setup:
    def fill(text: str) -> str:
        return Template(text).substitute(knob=knob, sale=SALE, port="$port")

    return Setup(
        scenario=with_defaults(name, fill(entry["scenario"])),
        redis=fill(entry.get("redis", "")),
        proxy=fill(entry.get("proxy", "")).split(),
        preload=fill(entry.get("preload", "")),
        loops_per_core=int(fill(entry.get("loops-per-core", "0"))),
        files={path: fill(text) for path, text in entry.get("files", {}).items()},
    )


def load() -> list[Plant]:
    """All plants, with the searches last because they take longest."""
    entries = tomllib.loads(Path(__file__).with_name("plants.toml").read_text())
    plants = []
    for name, entry in entries.items():
        if unknown := entry.keys() - KEYS:
            raise SystemExit(f"plants.toml: {name} has the unknown keys {sorted(unknown)}: use {sorted(KEYS)}")

        planted = setup(name, entry, entry["planted"])
        removed = setup(name, entry, entry["removed"])
        for command in entry.get("commands", ["run"]):
            is_search = {"run": False, "capacity": True}[command]
            plants.append(Plant(f"{name}-search" if is_search else name, entry["cause"], is_search, planted, removed))
    return sorted(plants, key=lambda plant: plant.is_search)
