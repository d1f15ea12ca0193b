"""PostgreSQL and a replicated bank, as child processes that a test can kill."""

import os
import shutil
import signal
import socket
import subprocess
import time
from contextlib import ExitStack
from pathlib import Path

import psycopg
from raftbank import Bank

PROGRAM = os.environ.get("RAFTBANK_PROGRAM", "raftbank")
PATIENCE_SECONDS = 300


def wait_until(condition, what):
    deadline = time.monotonic() + PATIENCE_SECONDS
    while not (result := condition()):
        assert time.monotonic() < deadline, f"timed out waiting for {what}"
        time.sleep(0.02)
    return result


def reserve_port(stack):
    """On Linux, a socket that does not listen keeps its port from being assigned, but not from a server."""
    reservation = stack.enter_context(socket.socket())
    reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
    reservation.bind(("127.0.0.1", 0))
    return reservation.getsockname()[1]


class Process:
    def __init__(self, *command, kill_signal=signal.SIGKILL, **options):
        self.command = [str(word) for word in command]
        self.kill_signal = kill_signal
        self.options = options
        self.start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.kill()

    def start(self):
        self.child = subprocess.Popen(self.command, stdin=subprocess.DEVNULL, **self.options)

    def kill(self):
        self.child.send_signal(self.kill_signal)
        self.child.wait()

    def crash(self):
        self.kill()
        self.start()


class Postgres(Process):
    """Needs a password on its TCP port, but not on its socket. SIGQUIT ends all its processes as a crash would."""

    def __init__(self, directory, port):
        initdb = shutil.which("initdb") or max(Path("/usr/lib/postgresql").glob("*/bin/initdb"), default=None)
        assert initdb, "these tests need PostgreSQL: apt install postgresql"
        options = {"cwd": directory}
        if os.geteuid() == 0:  # PostgreSQL refuses to run as root
            shutil.chown(directory, "nobody")
            options["user"] = "nobody"
        flags = ["--username=test", "--auth-local=trust", "--auth-host=scram-sha-256"]
        flags += ["--encoding=UTF8", "--locale=C", "--no-sync"]
        subprocess.run([initdb, "data", *flags], check=True, stdout=subprocess.DEVNULL, **options)
        self.directory = directory
        self.port = port
        program = Path(initdb).with_name("postgres")
        addresses = ["-h", "127.0.0.1", "-p", port, "-k", directory]
        super().__init__(program, "-D", "data", *addresses, kill_signal=signal.SIGQUIT, **options)

    def url(self, database="postgres"):
        return f"host={self.directory} port={self.port} user=test dbname={database}"

    def start(self):
        super().start()
        wait_until(self.is_ready, "PostgreSQL")

    def is_ready(self):
        assert self.child.poll() is None, "PostgreSQL has exited"
        return psycopg.pq.PGconn.ping(self.url().encode()) == psycopg.pq.Ping.OK


class ReplicatedBank(ExitStack):
    """Starts as one cluster of three servers. Its URL stays the same after a restore."""

    def __init__(self, directory):
        super().__init__()
        self.directory = directory
        self.data = directory / "founded"
        self.ports = [reserve_port(self) for _ in range(7)]  # for HTTP, and then by server
        self.client = self.enter_context(Bank(f"http://127.0.0.1:{self.ports[0]}"))
        self.processes = {}
        self.data.mkdir()
        config = 'opening_balance = 10\n[[cluster]]\nshard = 1\naccounts = "1-10"\n'
        for server in (1, 2, 3):
            config += f'[[cluster.server]]\nid = {server}\naddr = "127.0.0.1:{self.ports[server]}"\n'
        (self.data / "bank.toml").write_text(config)

    def command(self, *arguments):
        return [PROGRAM, *arguments, "--config", self.data / "bank.toml"]

    def run(self, *arguments):
        subprocess.run(self.command(*arguments), cwd=self.directory, check=True, timeout=PATIENCE_SECONDS)

    def spawn(self, name, *arguments):
        command = self.command(*arguments, "--request-log=off")
        self.processes[name] = self.enter_context(Process(*command, cwd=self.directory))

    def start_servers(self, *servers):
        for server in servers:
            self.spawn(server, "server", server, "--data-dir", self.data / str(server), "--log-level=error")

    def start(self):
        self.start_servers(1, 2, 3)
        self.run("status", "--wait")
        self.spawn("http", "client", "--serve", "--port", self.ports[0])

    def crash_leader(self, cluster):
        leader = wait_until(lambda: self.client.get_status()["shards"][cluster - 1]["leader"], "a leader")
        self.processes[leader].crash()

    def split(self):
        self.run("grow", "C1", "--prepare", "--hosts", ",".join(f"127.0.0.1:{port}" for port in self.ports[4:]))
        self.start_servers(4, 5, 6)
        self.run("grow", "C1", "--yes")

    def restore(self, backups):
        for process in self.processes.values():
            process.kill()
        self.data = self.directory / "restored"
        subprocess.run([PROGRAM, "restore", backups, "--to", self.data], cwd=self.directory, check=True)
        self.start()
