"""Starts programs on the hosts of a far_network.Network. Each has a new home below the current directory."""
import contextlib
import os
import shutil
import subprocess
import tempfile
import time
from pathlib import Path

import far_network

P2PDI = os.environ["P2PDI"]
PATIENCE_S = 300


class Team(contextlib.ExitStack):
    """At its end, its programs, files and network go."""

    def __init__(self, has_key):
        super().__init__()
        self.top = Path(tempfile.mkdtemp(dir=".")).absolute()
        self.callback(shutil.rmtree, self.top)
        self.env = {name: value for name, value in os.environ.items() if not name.startswith(("XDG_", "P2PDI_KEY"))}
        self.env["XDG_CONFIG_HOME"] = str(self.top / "config")
        if has_key:
            subprocess.run([P2PDI, "key", "new"], env=dict(self.env, HOME=str(self.top)), check=True,
                           capture_output=True)
        self.network = far_network.Network()
        self.callback(self.network.close)

    def new_home(self):
        return Path(tempfile.mkdtemp(dir=self.top))

    def start(self, host, home, command):
        """What it prints goes to the files out and err of that home."""
        with open(home / "out", "wb") as out, open(home / "err", "wb") as err:
            process = subprocess.Popen([*host.enter, *command], cwd=home, env=dict(self.env, HOME=str(home)),
                                       stdin=subprocess.DEVNULL, stdout=out, stderr=err)
        self.callback(process.wait)
        self.callback(process.kill)
        return process

    def serve(self, host, command, ready):
        """Returns the process once it has printed that."""
        home, deadline = self.new_home(), time.monotonic() + PATIENCE_S
        process = self.start(host, home, command)
        while ready not in (said := (home / "out").read_text() + (home / "err").read_text()):
            if process.poll() is not None or time.monotonic() > deadline:
                raise RuntimeError(f"{command} did not start: {said}")
            time.sleep(0.02)
        return process
