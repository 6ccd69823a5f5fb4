#!/usr/bin/python3
"""Fits the weights with which `p2pdi search` chooses sentences, and cross-validates them.

    make build/release/tests/bench/tool_answers
    tests/bench/fit_answers.py [--write] LIBRARY TABLE...

A TABLE has a heading, and the columns kind, query, rfcs, sections, source and answer_pattern, with tabs between them.
Only rows of the kind "question" count. A sentence answers if it is in one of the RFCs and matches the pattern.

The model gives each sentence of the best hits a probability in proportion to exp(score). The fit maximises the
probability of the sentences that answer. For the cross-validation, each question is asked with weights that were fitted
without it, and is answered if the pattern is on the first screen of a terminal.

The script needs NumPy, and uses the search index of the current user. --write puts the weights into cues.h.
"""
import argparse
import contextlib
import os
import re
import subprocess
import sys
import tempfile
import termios
from dataclasses import dataclass
from pathlib import Path

import numpy as np
from numpy.typing import NDArray

ROOT = Path(__file__).resolve().parents[2]
TOOL = ROOT / "build/release/tests/bench/tool_answers"
HEADER = ROOT / "src/lookup/fulltext/cues.h"
CUE = re.compile(r"X\(([A-Z_]+), (-?[0-9.]+)\)")
HITS = 5  # later hits are hardly ever on the first screen
FOLDS = 5
PENALTY = 0.5  # times the square of each weight, which keeps rare cues from being overrated
STEPS = 200
ROWS, COLUMNS = 24, 80

Vector = NDArray[np.float64]


@dataclass
class Question:
    words: str
    rfcs: list[str]
    pattern: re.Pattern[str]


@dataclass
class Candidates:
    """The sentences that compete for one question."""
    cues: Vector  # a row for each sentence
    answers: NDArray[np.bool_]


def read_questions(table: Path) -> list[Question]:
    questions = []
    for number, line in enumerate(table.read_text(encoding="utf-8").splitlines(), 1):
        row = line.split("\t")
        if row[0] != "question":
            continue
        try:
            questions.append(Question(row[1], row[2].split(), re.compile(row[5], re.IGNORECASE)))
        except (IndexError, re.error):
            sys.exit(f"{table}:{number}: the sixth column must be a regular expression")
    return questions


def start_search(library: Path, question: Question, output: int, **variables: str) -> subprocess.Popen[bytes]:
    return subprocess.Popen([TOOL, "search", "--share", library, "--", question.words], stdin=subprocess.DEVNULL,
                            stdout=output, stderr=output,
                            env=os.environ | variables | {"P2PDI_DISCOVER": "no", "NO_COLOR": "1"})


def find_candidates(library: Path, question: Question) -> Candidates:
    with tempfile.NamedTemporaryFile("r", encoding="utf-8") as log:
        start_search(library, question, subprocess.DEVNULL, CUES=log.name).wait()
        rows = [line.rstrip("\n").split("\t") for line in log]
    # "what is X" is searched for as X first, which yields hits without sentences.
    while rows and rows[0][0] == "hit":
        del rows[0]
    hits = {rfc: np.array(cues.split(), float) for _, rfc, cues, _ in [r for r in rows if r[0] == "hit"][:HITS]}
    sentences = [(rfc, cues, text) for kind, rfc, cues, text in rows if kind == "sentence" and rfc in hits]
    return Candidates(np.array([np.array(cues.split(), float) + hits[rfc] for rfc, cues, _ in sentences]),
                      np.array([rfc in question.rfcs and bool(question.pattern.search(text))
                                for rfc, _, text in sentences], bool))


def softmax(scores: Vector) -> Vector:
    odds: Vector = np.exp(scores - scores.max())
    return odds / odds.sum()


def fit(examples: list[Candidates]) -> Vector:
    """Takes Newton steps, each towards the answers that the current weights prefer."""
    examples = [e for e in examples if e.answers.any()]
    if not examples:
        sys.exit("no question is answered by any sentence; check the library and the tables")
    weights = np.zeros(examples[0].cues.shape[1])
    for _ in range(STEPS):
        gradient, curvature = -2 * PENALTY * weights, 2 * PENALTY * np.eye(len(weights))
        for e in examples:
            scores = e.cues @ weights
            chances = softmax(scores)
            centred = e.cues - chances @ e.cues
            gradient += softmax(scores[e.answers]) @ centred[e.answers]
            curvature += (centred.T * chances) @ centred
        step = np.linalg.solve(curvature, gradient)
        length = np.abs(step).max()
        weights += step / max(length, 1)  # a long step may overshoot
        if length < 0.002:
            break
    return weights


def read_screen(library: Path, question: Question, weights: Vector) -> list[str]:
    terminal, device = os.openpty()
    termios.tcsetwinsize(device, (ROWS, COLUMNS))
    child = start_search(library, question, device, WEIGHTS=" ".join(f"{w:.2f}" for w in weights))
    os.close(device)
    output = b""
    with contextlib.suppress(OSError):  # Linux reports the end of a terminal's output as an error
        while block := os.read(terminal, 4096):
            output += block
    child.wait()
    os.close(terminal)
    return output.decode(errors="replace").splitlines()[:ROWS]


def is_answered(question: Question, screen: list[str]) -> bool:
    """Does the text quoted from a right RFC match? Titles and headings do not count."""
    quoted, rfc = [], ""
    for line in screen:
        if line.startswith("RFC "):
            rfc = line.split()[1]
        elif rfc in question.rfcs and f"{rfc}#" not in line:
            quoted += line.split()
    return bool(question.pattern.search(" ".join(quoted)))


def cross_validate(library: Path, questions: list[Question], examples: list[Candidates]) -> int:
    answered = 0
    for fold in range(FOLDS):
        weights = fit([e for i, e in enumerate(examples) if i % FOLDS != fold])
        answered += sum(is_answered(q, read_screen(library, q, weights)) for q in questions[fold::FOLDS])
    return answered


def write_weights(weights: Vector) -> None:
    values = iter(weights)
    text = re.sub(CUE.pattern + " +", lambda cue: f"X({cue[1]}, {next(values):.2f}) ".ljust(len(cue[0])),
                  HEADER.read_text(encoding="utf-8"))
    HEADER.write_text(text, encoding="utf-8")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--write", action="store_true", help="put the weights into cues.h")
    parser.add_argument("library", type=Path)
    parser.add_argument("tables", type=Path, nargs="+")
    arguments = parser.parse_args()
    if not TOOL.exists() or TOOL.stat().st_mtime < HEADER.stat().st_mtime:
        sys.exit(f"the tool is missing or out of date; run `make {TOOL.relative_to(ROOT)}`")
    try:
        questions = [q for table in arguments.tables for q in read_questions(table)]
    except OSError as error:
        sys.exit(str(error))
    examples = [find_candidates(arguments.library, q) for q in questions]
    weights = fit(examples)
    for (name, old), new in zip(CUE.findall(HEADER.read_text(encoding="utf-8")), weights, strict=True):
        print(f"{name:12} {old:>5} -> {new:5.2f}")
    print(f"some candidate answers {sum(e.answers.any() for e in examples)} of {len(questions)} questions")
    answered = cross_validate(arguments.library, questions, examples)
    print(f"cross-validated, the first screen answers {answered} ({100 * answered / len(questions):.0f}%)")
    if arguments.write:
        write_weights(weights)


if __name__ == "__main__":
    main()
