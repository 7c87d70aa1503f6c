"""libmuster by ctypes: the structures and functions of muster.h."""

from __future__ import annotations

import atexit
import ctypes
import functools
import operator
import os
import sys
from ctypes import POINTER, c_char, c_char_p, c_int32, c_int64, c_size_t, c_uint32, c_uint64
from typing import Any, Optional, Union

from . import _green
from ._errors import Code, MusterError


class Struct(ctypes.Structure):
    """A structure that begins with its size."""

    def __init__(self, **values: Any) -> None:
        super().__init__(ctypes.sizeof(self), **values)

    def text(self, name: str) -> str:
        value: bytes = getattr(self, name)
        return value.decode()


class Error(Struct):
    _fields_ = [("struct_size", c_uint32), ("code", c_int32), ("item", c_char * 128), ("text_", c_char * 1024), ("remedy", c_char * 256)]


class Options(Struct):
    _fields_ = [
        ("struct_size", c_uint32), ("version", c_uint32), ("directory", c_char_p), ("license_key", c_char_p),
        ("vendor_key", c_char_p), ("product", c_char_p), ("edition", c_char_p), ("deployment", c_char_p),
        ("modules", c_char_p), ("charge_way", c_char_p), ("validation", c_char_p), ("client_uuid", c_char_p),
        ("instances", c_uint32), ("copied", c_uint32), ("label", c_char_p), ("no_label", c_uint32), ("quiet", c_uint32),
        ("start_timeout_ms", c_int64), ("released", c_char_p), ("wait_for_seat_ms", c_int64), ("portal", c_char_p),
        ("user", c_char_p), ("keep_seat", c_uint32), ("reserved", c_uint32),
    ]


class Grant(Struct):
    _fields_ = [
        ("struct_size", c_uint32), ("modules", c_uint32), ("issued", c_int64), ("active_until", c_int64),
        ("instances", c_uint32), ("in_grace", c_uint32), ("project", c_char * 256), ("license_id", c_char * 256),
        ("item_id", c_char * 256), ("charge_way", c_char * 64), ("expires", c_int64), ("grace_until", c_int64),
        ("quota", c_uint64), ("edition", c_char * 256), ("every", c_char * 8), ("updates_until", c_int64),
        ("borrow_seconds", c_int64), ("values", c_uint32), ("borrowed", c_uint32), ("device_license", c_uint32),
        ("reserved", c_uint32),
    ]


class Value(Struct):
    _fields_ = [("struct_size", c_uint32), ("reserved", c_uint32), ("name", c_char * 256), ("text_", c_char * 256)]


class Progress(Struct):
    _fields_ = [
        ("struct_size", c_uint32), ("position", c_uint32), ("granted", c_uint32), ("reserved", c_uint32),
        ("client", c_uint64),
    ]


class DeviceCode(Struct):
    _fields_ = [
        ("struct_size", c_uint32), ("reserved", c_uint32), ("text_", c_char * 64), ("content", c_char * 512),
        ("svg", c_char * 32768), ("terminal", c_char * 12288),
    ]


class State(Struct):
    _fields_ = [
        ("struct_size", c_uint32), ("reserved", c_uint32), ("now_ms", c_int64), ("renew_at_ms", c_int64),
        ("unsent", c_uint64), ("reserved2", c_uint64), ("client_uuid", c_char * 40), ("damaged", c_char * 1024),
        ("limited", c_uint64), ("left", c_uint64),
    ]


class Event(Struct):
    _fields_ = [
        ("struct_size", c_uint32), ("kind", c_int32), ("name", c_char * 16), ("text_", c_char * 256),
        ("position", c_uint32), ("reserved", c_uint32),
    ]


class Diagnosis(Struct):
    _fields_ = [
        ("struct_size", c_uint32), ("ok", c_uint32), ("code", c_int32), ("step", c_char * 20), ("remedy", c_char * 512),
        ("summary", c_char * 1024), ("report", c_char * 16384),
    ]


#: The functions, with the types of their arguments before the error.
FUNCTIONS: dict[str, list[Any]] = {
    "muster_open": [POINTER(Options), POINTER(c_uint64)],
    "muster_start_client": [c_char_p, c_char_p, c_char_p, POINTER(Options), POINTER(c_uint64)],
    "muster_check": [c_char_p, POINTER(Options), c_int64, POINTER(Diagnosis)],
    "muster_check_in": [c_uint64, c_int64],
    "muster_valid": [c_uint64],
    "muster_add": [c_uint64, c_char_p, c_int64],
    "muster_send": [c_uint64, c_int64],
    "muster_start": [c_uint64],
    "muster_problem": [c_uint64],
    "muster_release": [c_uint64, c_int64],
    "muster_close": [c_uint64, c_int64],
    "muster_get_grant": [c_uint64, POINTER(Grant)],
    "muster_module": [c_uint64, c_uint32, c_char_p, c_size_t],
    "muster_get_state": [c_uint64, POINTER(State)],
    "muster_next_event": [c_uint64, c_int64, POINTER(Event)],
    "muster_add_code": [c_uint64, c_char_p, c_char_p, c_size_t, POINTER(c_uint32)],
    "muster_adder_open": [c_uint64, c_int64, POINTER(c_uint64)],
    "muster_adder_add": [c_uint64, c_char_p, c_int64],
    "muster_adder_add_code": [c_uint64, c_char_p, c_char_p, c_size_t, POINTER(c_uint32)],
    "muster_adder_flush": [c_uint64],
    "muster_adder_close": [c_uint64],
    "muster_wait_check_in": [c_uint64, c_int64, c_int64, POINTER(c_uint64)],
    "muster_wait_start": [c_char_p, c_char_p, c_char_p, POINTER(Options), POINTER(c_uint64)],
    "muster_feature_open": [c_uint64, c_char_p, POINTER(c_uint64)],
    "muster_feature_valid": [c_uint64],
    "muster_feature_add": [c_uint64, c_int64],
    "muster_feature_close": [c_uint64],
    "muster_wait_feature": [c_uint64, c_char_p, POINTER(c_uint64)],
    "muster_wait_next": [c_uint64, c_int64, POINTER(Progress)],
    "muster_wait_close": [c_uint64],
    "muster_borrow": [c_uint64, c_int64, c_int64],
    "muster_make_device_code": [c_char_p, POINTER(Options), c_char_p, POINTER(DeviceCode)],
    "muster_get_device_code": [c_uint64, c_char_p, POINTER(DeviceCode)],
    "muster_get_value": [c_uint64, c_uint32, POINTER(Value)],
    "muster_get_remaining": [c_uint64, POINTER(c_int64)],
}


def load(path: str) -> ctypes.CDLL:
    try:
        return ctypes.CDLL(path)
    except OSError as error:
        if "initial-exec TLS" not in str(error):
            raise
        raise OSError(f"musl can't load muster into a running program: start Python with LD_PRELOAD={path}") from error


@functools.lru_cache(maxsize=None)
def library() -> ctypes.CDLL:
    """Load the library, once. It lies in this package; MUSTER_LIBRARY names another one."""
    name = {"win32": "muster.dll", "darwin": "libmuster.1.dylib"}.get(sys.platform, "libmuster.so.1")
    loaded = load(os.environ.get("MUSTER_LIBRARY") or os.path.join(os.path.dirname(__file__), name))
    for function, arguments in FUNCTIONS.items():
        getattr(loaded, function).argtypes = [*arguments, POINTER(Error)]
    loaded.muster_version.restype = c_char_p
    loaded.muster_code_name.restype = c_char_p
    loaded.muster_finish.restype = None
    loaded.muster_finish_at_signals.restype = None
    atexit.register(loaded.muster_finish)
    return loaded


#: Functions that wait for a server or another process.
_SLOW = {
    "muster_open", "muster_check", "muster_check_in", "muster_send", "muster_release", "muster_close", "muster_borrow",
}


def problem(function: str, *arguments: Any) -> MusterError | None:
    """Call a function; return what it says is wrong. Other threads run meanwhile."""
    error = Error()
    run = getattr(library(), function)
    if (_green.outside(run, *arguments, error) if function in _SLOW else run(*arguments, error)) == Code.OK:
        return None
    return MusterError(Code(error.code), error.text("text_"), error.text("remedy"), error.text("item"))


def call(function: str, *arguments: Any) -> None:
    """Call a function; raise what is wrong."""
    error = problem(function, *arguments)
    if error is not None:
        raise error


def add_code(function: str, owner: int, module: str, code: Union[str, bytes]) -> bool:
    """Count a code for a client or an adder."""
    data = code.encode(errors="surrogatepass") if isinstance(code, str) else memoryview(code).tobytes()
    counted = c_uint32()
    call(function, owner, text(module), data, len(data), counted)
    return bool(counted.value)


def text(value: str) -> bytes:
    if not isinstance(value, str):
        raise TypeError(f"expected a text (str), got {type(value).__name__}")
    if "\0" in value:
        raise ValueError("a text for muster holds a zero character")
    return value.encode()


def count(value: int) -> int:
    """A count that is out of range stays so: ctypes would cut it to 64 bits."""
    value = operator.index(value)
    return value if -1 <= value <= 2**62 else -1 if value < 0 else 2**62


def milliseconds(seconds: Optional[float]) -> int:
    if seconds is None:
        return 0
    return max(-1, min(round(seconds * 1000) or 1, 2**62))
