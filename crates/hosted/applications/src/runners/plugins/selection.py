"""Runs only the tests that Squall lists, in its order, and varies `random`.

The plugin for unittest uses this module too, so it must not import pytest.
"""

from __future__ import annotations

import functools
import importlib
import os
import random
import re
from collections.abc import Callable, Generator
from typing import Any

# A test may replace these with mocks.
SEED, URANDOM = random.seed, os.urandom

is_seeded = False
# A test may run pytest in its own process.
configs: list[Any] = []


def select(tests: list[Any], name_of: Callable[[Any], str]) -> list[Any]:
    wanted, skipped = os.environ.get("SQUALL_TESTS"), os.environ.get("SQUALL_SKIPPED")
    if not wanted and not skipped:
        return list(tests)
    names = [" ".join(name_of(test).split()) for test in tests]
    order = listed(wanted, names) if wanted else range(len(tests))
    left_out = set(listed(skipped, names) if skipped else [])
    return [tests[index] for index in order if index not in left_out]


def listed(path: str, names: list[str]) -> list[int]:
    """Returns the index of each name that the file selects, in the file's order."""
    by_name: dict[str, list[int]] = {}
    by_words: dict[tuple[str, ...], list[int]] = {}
    for index, name in enumerate(names):
        by_name.setdefault(name, []).append(index)
        by_words.setdefault(words(name), []).append(index)
        # A parameter may be random, and then no two runs have the same names.
        by_name.setdefault(name.partition("[")[0] + "[", []).append(index)
    by_words.pop((), None)
    with open(path, encoding="utf-8", errors="replace") as file:
        lines = dict.fromkeys(" ".join(line.split()) for line in file)
    found = (
        by_name.get(line)
        or by_words.pop(words(line), None)
        or by_name.get("".join(line.partition("[")[:2]), [])
        for line in lines
    )
    return list(dict.fromkeys(index for indexes in found for index in indexes))


def words(name: str) -> tuple[str, ...]:
    # A JUnit report has other separators, no file extension, and the method last.
    name = re.sub(r"^(\w+) \(([\w.]+?)(\.\1)?\)$", r"\2.\1", name)
    return tuple(word for word in re.findall(r"\w+", name) if word != "py")


def reseed() -> None:
    """Runs resume from one snapshot, so they would all draw the same values.

    NumPy is left alone: its generator does not show who has set its state.
    """
    if not is_seeded:
        SEED(URANDOM(16))


def watch(name: str) -> None:
    original = getattr(random, name)

    @functools.wraps(original)
    def watched(*args: Any, **options: Any) -> Any:
        global is_seeded
        value = args[0] if args else options.get("a", options.get("state"))
        is_seeded = is_seeded or value is not None
        return original(*args, **options)

    setattr(random, name, watched)


watch("seed")
watch("setstate")


def is_outermost(config: Any) -> bool:
    if config is not configs[0]:
        return False
    if hasattr(config, "workerinput"):
        return bool(config.workerinput.get("squall_selects"))
    return importlib.import_module("squall_tap").STREAM is not None


def pytest_configure(config: Any) -> None:
    configs.append(config)


def pytest_unconfigure(config: Any) -> None:
    if config in configs:
        configs.remove(config)


def pytest_configure_node(node: Any) -> None:
    # By its environment, a worker of xdist looks like a nested pytest.
    node.workerinput["squall_selects"] = is_outermost(node.config)


def pytest_collectstart(collector: Any) -> None:
    """Imports no module without a listed test, which saves most of the start."""
    wanted, config = os.environ.get("SQUALL_TESTS"), collector.config
    module = re.search(r"(\w+)\.py$", collector.nodeid)
    # pytest must find each test that its arguments name.
    if not wanted or not module or any("::" in word for word in config.args):
        return
    if is_outermost(config) and module[1] not in words_in(wanted) | {"__init__"}:
        collector.collect = list


@functools.lru_cache(maxsize=1)
def words_in(path: str) -> set[str]:
    with open(path, encoding="utf-8", errors="replace") as file:
        return set(words(file.read()))


def pytest_collection_modifyitems(
    config: Any, items: list[Any]
) -> Generator[None, Any, None]:
    yield
    if is_outermost(config):
        chosen = select(items, lambda item: item.nodeid)
        kept = set(map(id, chosen))
        others = [item for item in items if id(item) not in kept]
        items[:] = chosen
        if others:
            config.hook.pytest_deselected(items=others)


# This is what `pytest.hookimpl` sets. The wrapper that begins first ends last.
vars(pytest_configure_node)["pytest_impl"] = {"optionalhook": True}
vars(pytest_collection_modifyitems)["pytest_impl"] = {
    "hookwrapper": True,
    "tryfirst": True,
}
