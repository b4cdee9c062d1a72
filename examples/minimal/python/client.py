"""A minimal client of the session protocol. examples/minimal/README.md shows how to run it."""
import asyncio, socket, sys, time
from raft_pb2 import Message, MsgApp, MsgHeartbeat, MsgProp, MessageType
from session_pb2 import FromNode, Goodbye, ToNode

port, member, peer = map(int, sys.argv[1:])
session, logged = None, 0

def lost(to, reason):  # A real node also calls ReportUnreachable(to), every time.
    global logged
    if time.monotonic() - logged > 1:
        logged = time.monotonic()
        print(f"lost a message to {to}: {reason}", flush=True)

def send(message):
    queue = session and (session.bulk if message.type in (MsgApp, MsgProp) else session.urgent)
    if not session or len(queue) >= 4096:
        return lost(message.to, "queue_full" if session else "no_session")
    queue.append(FromNode(message={"member": message.to, "raftpb": message.SerializeToString()}))
    session.recipients.add(message.to)
    session.writable.set()

def uptime():  # Unlike time.monotonic, CLOCK_BOOTTIME advances while the machine sleeps.
    return time.clock_gettime(time.CLOCK_BOOTTIME) if sys.platform == "linux" else time.monotonic()

def varint(n):
    return bytes([n]) if n < 128 else bytes([n & 127 | 128]) + varint(n >> 7)

class Session:
    def __init__(self):
        self.urgent, self.bulk, self.recipients = [FromNode(hello={"member": member, "cluster": 1})], [], set()
        self.writable, self.pinged = asyncio.Event(), uptime()

    async def run(self):
        self.reader, self.writer = await asyncio.open_connection("127.0.0.1", port)
        try:
            for option in socket.SO_SNDBUF, socket.SO_RCVBUF:
                self.writer.get_extra_info("socket").setsockopt(socket.SOL_SOCKET, option, 128 << 10)
            self.writer.write(b"GET /v1/session HTTP/1.1\r\nHost: localhost\r\n"
                              b"Connection: Upgrade\r\nUpgrade: rafthttp-session\r\n\r\n")
            response = await asyncio.wait_for(self.reader.readuntil(b"\r\n\r\n"), 4)
            if not response.startswith(b"HTTP/1.1 101"):
                raise ConnectionError(response.decode())
            async with asyncio.TaskGroup() as tasks:
                for loop in self.ping, self.write, self.read:
                    tasks.create_task(loop())
        finally:
            self.writer.transport.abort()

    def check_suspension(self):
        if uptime() - self.pinged > 4:
            raise ConnectionError("the process was suspended")

    async def ping(self):
        while True:
            self.check_suspension()
            self.pinged = uptime()
            self.urgent.append(FromNode(ping={}))
            self.writable.set()
            await asyncio.sleep(1)

    async def write(self):
        while await self.writable.wait():
            self.writable.clear()
            while queue := self.urgent or self.bulk:
                frame = queue.pop(0).SerializeToString()
                self.writer.write(varint(len(frame)) + frame)
                await self.writer.drain()

    async def read_bytes(self, size):
        data = bytearray()
        while len(data) < size:
            if not (part := await asyncio.wait_for(self.reader.read(size - len(data)), 4)):
                raise EOFError("connection closed")
            data += part
        return bytes(data)

    async def read_varint(self):
        byte, = await self.read_bytes(1)
        return byte if byte < 128 else byte & 127 | await self.read_varint() << 7

    async def read(self):
        while True:
            frame = ToNode.FromString(await self.read_bytes(await self.read_varint()))
            self.check_suspension()
            if frame.HasField("message"):  # A real node passes the message to Raft.
                message = Message.FromString(frame.message.raftpb)
                print(MessageType.Name(message.type), "from", frame.message.member, flush=True)
            elif frame.HasField("loss"):
                lost(frame.loss.member, f"{frame.loss.reason} {frame.loss.detail}")
            elif frame.goodbye.reason in (Goodbye.REASON_WRONG_MEMBER, Goodbye.REASON_REMOVED):
                sys.exit(frame.goodbye.detail)

async def connect():
    global session
    while True:
        session = Session()
        try:
            await session.run()
        except* (OSError, EOFError) as errors:
            print(f"no session: {errors.exceptions[0]!r}", flush=True)
        ended, session = session, None
        for to in ended.recipients:
            lost(to, "the session ended")
        await asyncio.sleep(1)

async def main():
    async with asyncio.TaskGroup() as tasks:
        tasks.create_task(connect())
        while True:
            send(Message(type=MsgHeartbeat, to=peer, term=1, **{"from": member}))
            await asyncio.sleep(0.5)

asyncio.run(main())
