import asyncio
import contextlib
from collections.abc import AsyncIterator


class SnapshotMemory:
    """Limits the total size of the received snapshots that are in memory."""

    def __init__(self, limit: int) -> None:
        self._limit, self._reserved = limit, 0
        self._turn = asyncio.Lock()  # Fair, so that small snapshots cannot starve a large one.
        self._released = asyncio.Event()

    @contextlib.asynccontextmanager
    async def reserve(self, size: int) -> AsyncIterator[None]:
        """Waits in order of arrival. A size above the limit is granted when nothing else is reserved."""
        if size:
            async with self._turn:
                while self._reserved and self._reserved + size > self._limit:
                    self._released.clear()
                    await self._released.wait()
                self._reserved += size
        try:
            yield
        finally:
            self._reserved -= size
            self._released.set()
