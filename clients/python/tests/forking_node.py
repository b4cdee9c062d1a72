"""A node that forks after its first message. The child keeps the socket open until standard input ends."""

import asyncio
import os
import sys

from sidecars import Node, until


async def main(url: str, member: str) -> None:
    node = Node(url, int(member))
    await until(lambda: node.messages)
    if os.fork() == 0:
        sys.stdin.read()
        os._exit(0)
    print("forked", flush=True)
    await node.running


if __name__ == "__main__":
    asyncio.run(main(*sys.argv[1:]))
