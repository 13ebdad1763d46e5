"""Keys with their values."""

from __future__ import annotations

import json
from dataclasses import dataclass
from typing import Any


@dataclass(frozen=True, slots=True)
class Entry:
    """A key and its value.

    `revision` is that of the commit. It is provisional or 0 if this call has not committed
    it yet. Keys are bytes. Bytes in `key` that are not UTF-8 are represented as surrogates, so that
    the text can be converted back to the same key.
    """

    key: str
    value: bytes
    revision: int

    def text(self) -> str:
        """Returns the value as text."""
        return self.value.decode()

    def json(self) -> Any:
        """Parses the value as JSON. Raises ValueError if it is not JSON."""
        return json.loads(self.value)


def key_text(key: bytes) -> str:
    """Converts a key to text in a reversible way."""
    return key.decode("utf-8", "surrogateescape")
