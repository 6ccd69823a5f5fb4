"""Lists of many peers, and commands that ask them. One stand-in can play many peers, each at an address of its own."""
import os
from pathlib import Path
from unittest import mock

from stand_ins import StandIn, command, library, reply

HEADER = "RFC\tTitle\tHostname\tPort\tTTL\tSize\tSHA-256\n"


def seats(port, count):
    return [f"10.8.{1 + n // 250}.{1 + n % 250}:{port}" for n in range(count)]


def server_of(addresses, holds=None):
    """The peers have the ids 1, 2 and so on. `holds` has what some addresses have told the server."""
    def answer(request):
        table = "Hostname\tPeer\tActive\tTTL\tPort\tRegistrations\tLast-Registered\tReachable\t"
        table += "Version\tName\tDead\tHolds\n"
        told = holds if holds and request.fields.get("Holds") == "all" else {}
        for n, address in enumerate(addresses):
            host, port = address.split(":")
            table += f"{host}\t{n + 1}\t1\t7200\t{port}\t1\t2026-01-02T03:04:05Z\tyes\t\t\t0\t{told.get(address, '')}\n"
        return reply(table.encode())

    return StandIn({"PQUERY": answer})


def asked(server, words, **options):
    """Returns what the command prints, and what it says on standard error."""
    done = command(*words.split(), "--rs", server.address, "--share", library(), **options)
    return done.stdout, Path("command.err").read_text()


def with_factor(factor):
    """For a step that tests silence. A run with the real waits keeps them."""
    name = "P2PDI_TIMEOUT_FACTOR"
    return mock.patch.dict(os.environ, {name: str(factor)} if name in os.environ else {})
