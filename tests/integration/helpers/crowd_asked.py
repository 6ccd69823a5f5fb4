"""Commands that ask a thousand peers."""
import contextlib
import json
import resource
import socket

from crowd import HEADER, asked, seats, server_of, with_factor
from stand_ins import PORT, StandIn, ask, eventually, library, page, peer, reply, run_steps, same, step
from tunnel_wire import running

LIMIT = 1024
HOLDER = f"127.0.0.1:{PORT}"
resource.setrlimit(resource.RLIMIT_NOFILE, (1024, 1024))


def empty_peers():
    return StandIn({"GET RFC-Index": reply(HEADER.encode()),
                    "GET /holdings.json": page(json.dumps({"rfcs": "", "indexing": False, "successors": []})),
                    "GET /": reply(status=404, version="HTTP/1.1")})


@contextlib.contextmanager
def real_holder():
    share = library()
    (share / "rfc7.txt").write_text("Request for Comments: 7\n\n        Pigeon Post\n\nAbstract\n\n   A pigeon coos.\n")
    with running(*peer(share)):
        eventually(lambda: b'"indexing":false,"rfcs":"7"' in ask("/holdings.json").body)
        yield


@step
def the_only_holder_is_found_at_the_end_of_a_full_list():
    crowd = empty_peers()
    server = server_of([*seats(crowd.port, LIMIT - 1), HOLDER])
    with real_holder():
        for words in "ls", "read 7", "info 7", "search pigeon":
            printed, said = asked(server, words, patience_factor=5)  # one thread answers up to 3,000 requests
            assert "Pigeon Post" in printed and "incomplete" not in said, (words, printed, said)
    same([r.first for r in crowd.requests if "pigeon" in r.first], [], "peers without texts got the words")


@step
def beyond_the_limit_a_search_warns():
    _, said = asked(server_of(seats(empty_peers().port, LIMIT + 1)), "search pigeon")
    assert "only 1024 of 1025 peers were queried" in said, said


@step
def silent_peers_do_not_hide_the_holder():
    with socket.create_server(("0.0.0.0", 0), backlog=LIMIT) as silent, real_holder(), with_factor(2):
        printed, said = asked(server_of([*seats(silent.getsockname()[1], 200), HOLDER]), "search pigeon")
    assert "Pigeon Post" in printed and "200 peers did not respond in time" in said, (printed, said)


@step
def a_full_list_is_remembered_for_the_time_without_a_server():
    server, state = server_of([*seats(1, LIMIT - 1), HOLDER]), library()
    with real_holder():
        for answer in server.answers["PQUERY"], reply(status=500):
            server.answers["PQUERY"] = answer
            printed, said = asked(server, "read 7", state=state)
            assert "Pigeon Post" in printed, said
    assert "trying the last known peers" in said, said


run_steps()
