"""The members of each answer in "Searching" of docs/PROTOCOL.md. Peers of other versions read them by these names."""
import itertools
import json

from stand_ins import ask, eventually, library, peer, run_steps, same, step
from tunnel_wire import running

INDEX = """
   (CREATED ON: 01/05/2020.)

0001 Old. A. Author. May 1991. (Format: TXT) (Obsoleted by RFC0002) (Status: HISTORIC)

0002 New. A. Author. May 1992. (Format: TXT) (Obsoletes RFC0001) (Updated by RFC0003) (Also BCP0014)
     (Status: BEST CURRENT PRACTICE)

0003 More. A. Author. May 1993. (Format: TXT) (Updates RFC0002) (Status: PROPOSED STANDARD)

0004 Not Issued.

0005 Drawn. A. Author. May 1995. (Format: PDF) (Status: INFORMATIONAL)

0006 Sixth. A. Author. May 1996. (Format: TXT) (Status: INTERNET STANDARD)

0007 Seventh. A. Author. May 1997. (Format: TXT) (Status: DRAFT STANDARD)

0008 Eighth. A. Author. May 1998. (Format: TXT) (Status: EXPERIMENTAL)

0009 Ninth. A. Author. May 1999. (Format: TXT) (Status: UNKNOWN)

"""
ERRATA = [{"errata_id": n, "doc-id": "RFC2", "errata_status_code": state, "errata_type_code": "Technical",
           "section": "1", "orig_text": "coos", "correct_text": "sings", "notes": "Why", "submit_date": "2001-02-03",
           "submitter_name": "Ann"} for n, state in (("7", "Verified"), ("8", "Rejected"))]

DATE = "2020-01-05T00:00:00Z"
CARDS = [[1, 1991, "Hist"], [2, 1992, "BCP"], [3, 1993, "PS"], [5, 1995, "Info"], [6, 1996, "STD"], [7, 1997, "DS"],
         [8, 1998, "Exp"], [9, 1999, ""]]
MEMBERS = {
    "/holdings.json": {"rfcs": "1-3", "successors": [[1, 2]], "index_date": DATE},
    "/cards.json?from=1&to=9": {"cards": CARDS, "successors": [[1, 2]], "updated": "2", "index_date": DATE},
    "/cards.json?from=2&to=3": {"cards": CARDS[1:3], "successors": []},
    "/cards.json?rfcs=1,9": {"cards": [CARDS[0], CARDS[-1]], "successors": [[1, 2]]},
    "/cards.json?series=BCP14": {"cards": [CARDS[1]], "successors": []},
    "/notes/1.json": {"year": 1991, "status": "Historic", "current": [2], "errata": []},
    "/notes/2.json": {"updated_by": [3], "index_date": DATE, "index_known": True, "errata_known": True, "errata": [
        {"id": 7, "state": "verified", "type": "technical", "section": "1", "original": "coos", "corrected": "sings",
         "notes": "Why", "submitted": "2001-02-03", "submitter": "Ann"}]},
    "/notes/6.json": {"year": 1996},
    "/info/2.json?own=1": {"title": "New", "changes": None, "not_issued": None, "no_text": None},
    "/info/4.json?own=1": {"not_issued": True, "no_text": None},
    "/info/5.json?own=1": {"not_issued": None, "no_text": True},
    "/search.json?q=pigeon&own=1": {"query": "pigeon", "corrected": None, "all_words": True, "indexing": False},
    "/search.json?q=pigeom&own=1": {"query": "pigeom", "corrected": "pigeon"},
    "/search.json?q=pigeon+-zebra&own=1": {
        "corrected": "pigeon", "remark": "cannot exclude words; left out '-zebra' (use quotes to search for it)"},
    "/search.json?q=pigeon+zebra&own=1": {"all_words": False},
    "/scores.json?q=pigeon": {"all_words": True, "terms": [{"weight": 1000, "texts": 3, "meant": ""}]},
    "/scores.json?q=pigeom&propose=1": {"terms": [{"weight": 1000, "texts": 3, "meant": "pigeon"}], "scores": []},
}
addresses = (f"10.8.{1 + n // 250}.{1 + n % 250}" for n in itertools.count())


def get(path):
    """Asks from a new address each time, so that no budget runs out."""
    answer = ask(path, next(addresses))
    return json.loads(answer.body) if answer.status == 200 else {"status": answer.status}


def is_ready():
    holdings = get("/holdings.json")
    return (holdings.get("indexing") is False and holdings["rfcs"] == "1-3" and
            ask("GET RFC-Index").fields.get("Companions", "").count(",") == 1)


@step
def each_answer_has_its_members():
    share = library()
    (share / "rfc-index.txt").write_text(INDEX)
    (share / "errata.json").write_text(json.dumps(ERRATA))
    for n in 1, 2, 3:
        (share / f"rfc{n}.txt").write_text(f"Request for Comments: {n}\n\n1.  Birds\n\n   A pigeon coos.\n")
    with running(*peer(share)):
        eventually(is_ready)
        for path, members in MEMBERS.items():
            answer = get(path)
            same({name: answer.get(name) for name in members}, members, path)
        same(get("/info/4.json"), {"status": 404})
        for more, updaters in (("own=1", {1: None, 2: [3], 3: None}), ("own=1&current=1", {2: [3], 3: None}),
                               ("rfcs=1,3&limit=1", {1: None, 3: None})):
            hits = get(f"/search.json?q=pigeon&{more}")["hits"]
            same({hit["rfc"]: hit.get("updaters") for hit in hits}, updaters, more)
        same(len(get("/search.json?q=pigeon&own=1&limit=2")["hits"]), 2)
        scores = get("/scores.json?q=pigeon")["scores"]
        same(sorted(rfc for rfc, *_ in scores), [1, 2, 3])
        assert all(best > 0 and abs(tenth - min(best / 10, 5000)) <= 1 for _, tenth, _, _, best in scores), scores


run_steps()
