"""gevent and eventlet make greenlets of threads. A greenlet that waits in the library stops all others."""

from __future__ import annotations

import sys
from typing import Any, Callable


def _patched_by_gevent() -> bool:
    monkey = sys.modules.get("gevent.monkey")
    return bool(monkey and monkey.is_module_patched("threading"))


def _patched_by_eventlet() -> bool:
    patcher = sys.modules.get("eventlet.patcher")
    return bool(patcher and patcher.is_monkey_patched("thread"))


def is_active() -> bool:
    """Whether `threading.Thread` is a greenlet."""
    return _patched_by_gevent() or _patched_by_eventlet()


def in_hub() -> bool:
    """Whether the caller runs in the event loop, as a signal handler may. It can't wait for a greenlet there."""
    if _patched_by_gevent():
        hub = sys.modules["gevent"].get_hub()
    elif _patched_by_eventlet():
        hub = sys.modules["eventlet.hubs"].get_hub().greenlet
    else:
        return False
    return sys.modules["greenlet"].getcurrent() is hub


def outside(function: Callable[..., int], *arguments: Any) -> int:
    """Call a function of the library that may take long. gevent's greenlets go on meanwhile."""
    if sys.is_finalizing() or not _patched_by_gevent() or in_hub():
        return function(*arguments)
    return int(sys.modules["gevent"].get_hub().threadpool.apply(function, arguments))
