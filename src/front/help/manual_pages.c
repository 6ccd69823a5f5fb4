/* The running text of the manual pages. Main thread. */
#include "manual_text.h"

const struct manual_section manual_sections[] = {
    {"DESCRIPTION",
     "With p2pdi, computers get RFCs from each other. You can read them offline. A "
     "registration server knows which peers are there, and each peer downloads from all others at "
     "once. `p2pdi demo --try` shows that on one machine.\n"
     "The library takes you from a question to the section that answers it, and knows which RFC is "
     "in force. Fill it once, then ask in any directory:\n"
     "\tp2pdi update --share ~/rfcs"
     "\tp2pdi search how long can a line in an email be"
     "\tp2pdi 5322#2.1.1",
     MANUAL_NO_LIST},
    {"SEARCHING",
     "`p2pdi search` prints the sections that answer best. Any word may be missing, unless it is "
     "in double quotes. Nothing is a syntax error. Obsolete RFCs rank lower and are marked.\n"
     "\tp2pdi search '\"must not\" cach*'   # a phrase; a word's beginning"
     "\tp2pdi search rfc 5280 key usage   # only in that RFC"
     "\tp2pdi search 550 5.7.1            # where a code is defined"
     "\tp2pdi ls 'http*' --since 2022     # only in titles",
     MANUAL_NO_LIST},
    {"READING",
     "\tp2pdi                   # the library, where f searches"
     "\tp2pdi 9110#8.3          # a section, with its errata"
     "\tp2pdi open 9110#8.3     # the same in the browser"
     "\tp2pdi info 2616         # is it in force?"
     "\tp2pdi diff 7231#6.5.1   # what changed in the section in force\n"
     "The reader has the keys of less(1). `t` shows the contents, `C` copies a citation, Tab and "
     "Enter follow a link, and "
     "`?` lists all keys. In bash, zsh and fish, Tab completes the numbers and sections of this "
     "machine's RFCs. zsh with `extendedglob` needs quotes around `9110#8.3`.",
     MANUAL_NO_LIST},
    {"COMMANDS",
     "`p2pdi help COMMAND` prints the options of a command, `p2pdi man` this page, and `p2pdi "
     "completion SHELL` the completions for bash, zsh or fish. `demo` and `experiment` are in "
     "p2pdi-experiment(7).",
     MANUAL_COMMANDS},
    {"THE LIBRARY",
     "p2pdi remembers the first library that `update` or `mirror` fills, and another one only if "
     "that is gone, or was filled only by numbers. A command that only reads takes the first of "
     "these: `--share`, the library of "
     "your running peer, the configuration, a `./rfcs` with RFCs, the remembered library. What "
     "`./rfcs` lacks, it takes from the remembered one.\n"
     "`update`, `get`, `peer`, `mirror`, `sign` and `verify --repair` write, and their default is "
     "always `./rfcs`. The line `share = DIR` in the configuration gives all commands one "
     "library. `p2pdi status` tells which library counts.\n"
     "The search index is in the state directory, and takes a third of the size of the texts. A "
     "peer keeps it up to date; without one, `update` and the look-ups do. "
     "If a library is not found any more, its search index is removed from the state directory "
     "after 90 days without use. Until then `status` and `doctor` name it.",
     MANUAL_NO_LIST},
    {"UPDATING",
     "With numbers or ranges, as in `p2pdi update 9110 8600-8650`, `update` fetches only those "
     "RFCs, with `rfc-index.txt`, `errata.json` and the signed list. A range means the RFCs in it "
     "that the source has. A single number that is missing at the end gives status 1.\n"
     "`p2pdi update` runs `rsync` for `rsync.rfc-editor.org::rfcs-text-only`, and `curl` for "
     "`errata.json` at `https://www.rfc-editor.org/`. If rsync cannot connect, `curl` gets "
     "`rfc-index.txt` and the missing texts from that site, through the proxy in `https_proxy`. "
     "These addresses were looked up, but not tried: the tests have no way to the Internet. With "
     "`--from` it contacts only that source: a directory, an address for `rsync`, or an "
     "`https://` site that is laid out like the RFC Editor's. Another port for ssh goes into "
     "`RSYNC_RSH` or `~/.ssh/config`.\n"
     "If something is lacking at its end, it names that and ends with 1. A file that it replaces "
     "moves to `.p2pdi/replaced` in the library. A peer may run meanwhile.",
     MANUAL_NO_LIST},
    {"A TEAM",
     "A registration server knows which peers are active. Each peer serves its library, and "
     "downloads from all others at once. With `--tunnel`, a peer behind NAT or a firewall serves "
     "through the server.\n"
     "A look-up asks the peers for the RFCs that this machine lacks. It checks their texts, and "
     "does not store them; `get` does. Your search words go only to the peers of a server that "
     "runs here, has your key, or that you have named or agreed to.",
     MANUAL_NO_LIST},
    {"IN A BROWSER",
     "The address of a peer is a web site: `/` has a search box and lists, `/read/9110` is that "
     "RFC with its status, errata and links, and `/rfc/` lists the files. A peer also shows what "
     "only other peers hold, without storing it.\n"
     "The address of the server shows the peers. Its `/library` leads to the peer with the most "
     "documents, and is the address to bookmark. `--web` says who gets pages.",
     MANUAL_NO_LIST},
    {"SHARED FILES",
     "A peer offers only the RFCs in its library and the directories below, such as `rfc8609.txt` "
     "or `RFC 8609.pdf`. A name like `8609.txt` counts only if the heading or your `rfc-index.txt` "
     "confirms it. `p2pdi library` lists the other files, each with the reason. LIBRARY.md has the "
     "rules.\n"
     "Every `mirror` and `get all` also takes the newest `rfc-index.txt` and `errata.json`. "
     "Without `--trust`, any peer can forge both, and so the titles and errata that you see.",
     MANUAL_NO_LIST},
    {"MIRRORS AND EDITIONS",
     "`p2pdi mirror`, or `p2pdi sync`, gets every RFC that others have and goes on getting new "
     "ones. It waits for its server, and leaves out the generated samples from 90001 on. `mirror "
     "= yes` in a configuration file makes a peer without commands a mirror. A peer takes the "
     "port that it had last time, if that is free.\n"
     "If the holders of an RFC differ, a copy that is cut off or has CRLF line ends loses. Among "
     "the rest the one with the most holders wins, with a warning. MIRROR.md has the limits.\n"
     "`get` and `mirror` replace a copy in the library that is cut off or has CRLF. If it merely "
     "differs, they say so. `p2pdi verify` reads all files again and lists what differs, is "
     "damaged or is "
     "missing. `--repair` takes the others' edition. Replaced files are kept in `.p2pdi/replaced`.",
     MANUAL_NO_LIST},
    {"A NETWORK WITH A KEY",
     "Without a key anybody can join, and nothing is encrypted. `p2pdi key new` makes a key, and "
     "`p2pdi key add` asks for it on each other machine, the server's too. From then on all "
     "connections are TLS 1.3 with that key, and programs without it are refused. `p2pdi key` "
     "prints the names of the keys, which are no secret. `p2pdi key show` prints the keys.\n"
     "The keys are in `$XDG_CONFIG_HOME/p2pdi/key`, or in the systemd credential `p2pdi.key`. "
     "`--key` names another file, and `--key none` uses no key. A program does not start if that "
     "file is damaged, or if every user can read it. `experiment` and `demo` use no key.\n"
     "To change the key, make a new one and add it everywhere. Then run `p2pdi key drop NAME` "
     "everywhere with the name of the old one. Running programs follow the file within a second. "
     "It holds at most four keys.\n"
     "Browsers cannot use a key. So with a key, pages and `/metrics` open only on their own "
     "machine, as `localhost` or by a loopback address: that is `--web local`. A proxy on that "
     "machine makes all its visitors local. With `--web all`, the default without a key, anybody "
     "can read pages, lists and documents. With `--web off` nobody can.\n"
     "A program with a key uses a server of its network that has the key, without asking its user. "
     "A peer with a key serves through tunnels, unless it has `--tunnel=no`.",
     MANUAL_NO_LIST},
    {"A SIGNED LIST",
     "Without a list, the holders of an RFC decide which text is right. `p2pdi sign --with KEY` "
     "writes the SHA-256 of each RFC, of `rfc-index.txt` and of `errata.json` into `SHA256SUMS`, "
     "and has ssh-keygen(1) sign that with an Ed25519 key. It asks before it signs changed or "
     "doubtful texts, drops many texts, or uses another key than the last list. It prints the "
     "fingerprint of the key. Use one key for one library.\n"
     "With `--trust FINGERPRINT` a program gets the newest list of that signer from its peers, "
     "and takes only the listed bytes. Several fingerprints stand between commas, and `none` "
     "trusts nobody. Without a list nothing is downloaded. An RFC that the list lacks is refused, "
     "unless `--unlisted` is given. A file that differs from the list is not offered; `get`, "
     "`mirror` and `verify --repair` replace it and keep the old file. A list that is older than "
     "one that was seen is refused.\n"
     "`p2pdi verify --trust FINGERPRINT` needs no network. `update` takes only listed files, too, "
     "and the source's newer list; so the signer updates with `--trust none`. `experiment` and "
     "`demo` trust nobody.",
     MANUAL_NO_LIST},
    {"OPTIONS", "", MANUAL_OPTIONS},
    {"VALUES",
     "An address is `HOST`, `HOST:PORT`, `:PORT` or `PORT`. An IPv6 address stands in brackets if "
     "a port follows. A link-local one ends with the interface that leads there: `fe80::1%eth0`. "
     "Without a host, `--rs` means this machine, and `--listen` all its addresses, as `*:PORT` "
     "does. An address may be copied from a browser: `http://HOST:PORT/`. `127.0.0.010` is "
     "refused, since it may mean octal.\n"
     "A rate is in bytes a second: `500k`, `2.5m`, `2MB` or `2MB/s`. k, m and g are powers of "
     "1000; Ki, Mi and Gi are powers of 1024. A rate in bits is `16Mbit` or `16Mbps`. People mean "
     "either by `2mb`, so it is refused.\n"
     "The name of a directory or file may begin with `~/` or `~USER/`, also where no shell "
     "replaces that.\n"
     "An option without a value is undone by `=no`: `--quiet=no`. Yes, on, true and 1 mean the "
     "same, and so do no, off, false and 0. Capital letters make no difference.\n"
     "`bcp14`, `std97` and `fyi36` stand for the RFCs of that series. "
     "`get -` reads numbers and ranges from standard input. There `#` starts a comment.",
     MANUAL_NO_LIST},
    {"DASHBOARDS",
     "On a terminal `p2pdi rs` and `p2pdi peer` without batch commands fill the screen. A server, "
     "or a "
     "peer that runs without a terminal, such as a system service, is shown by `p2pdi top`. The "
     "same keys work there, and `q` ends only the screen. This is for the user who started it, "
     "and for root: `sudo p2pdi top`. If several run, `p2pdi top` lists them, and `p2pdi top "
     "PORT` shows one.\n"
     "`p2pdi top HOST:PORT` shows what a peer or server answers anyone: the active peers, or the "
     "index. Documents can be read there, but nothing can be changed.\n"
     "Pasted text goes into the open prompt, with blanks for its line ends. Without a prompt it "
     "is ignored. This needs a terminal with bracketed paste.\n"
     "In this list of the keys, RS is the registration server, and `^B` is Ctrl-B.",
     MANUAL_KEYS},
    {"ENVIRONMENT",
     "An option can also be set by `P2PDI_NAME`, such as `P2PDI_RS`, unless it is for the command "
     "line alone. A server ignores `P2PDI_TUNNEL` and `P2PDI_UP`. "
     "`XDG_CONFIG_HOME`, `XDG_STATE_HOME` and `HOME` say where configuration and "
     "state are found. A look-up without them uses the places of earlier commands. "
     "If `HOME` is not set or belongs to another user, as it may after sudo, the user's own "
     "home counts. With `P2PDI_REMEMBERED=yes`, commands that write take the remembered library "
     "in place of `./rfcs`. `P2PDI_SYSTEM_ROOT` names a directory below which p2pdi looks for "
     "`/etc/p2pdi.conf`, running programs and the battery. `P2PDI_DEFAULT_RS` "
     "replaces the address `127.0.0.1:65423`. These two keep tests apart from a real "
     "installation.\n"
     "`P2PDI_TIMEOUT_FACTOR` is a whole number from 1 to 100. p2pdi waits that many times as long "
     "for an answer, which helps on a slow or emulated machine. TTLs, pauses and the limits that "
     "protect a server stay as they are.",
     MANUAL_NO_LIST},
    {"FILES",
     "The first of these that sets an option wins: command line, environment, the user's file "
     "`$XDG_CONFIG_HOME/p2pdi/config`, the system's file `/etc/p2pdi.conf`. Lines are `key = "
     "value`, where key is the name of an option, or `COMMAND.name` for one command. `#` or `;` "
     "starts a comment, at the beginning of a line or behind a blank. A value that contains that "
     "stands in single or double quotes.\n"
     "`$XDG_STATE_HOME/p2pdi` has cookies, hashes and the registry. The file `log` in the "
     "directory of each peer and server keeps what its dashboard logs. The file `screen` keeps "
     "how the user left the dashboards.",
     MANUAL_NO_LIST},
    {"EXIT STATUS", "If several apply, the first of these counts: 130 or 143, 2, 6, 3, 5, 4, 1.",
     MANUAL_EXITS},
    {"SEE ALSO",
     "p2pdi-batch(7) has the language for scripts, p2pdi-events(7) the output of `--json`, and "
     "p2pdi-experiment(7) the experiment. `p2pdi man batch` prints the first, and so on.\n"
     "`share/doc/p2pdi/docs/GUIDE.md` below `/usr` or `/usr/local` leads through the common "
     "tasks. LIBRARY.md and the other references are beside it.",
     MANUAL_NO_LIST},
};
const size_t manual_section_count = sizeof(manual_sections) / sizeof(manual_sections[0]);

/* The pages p2pdi-NAME(7), which the Makefile names, too. */
const struct manual_topic manual_topics[] = {
    {"batch",
     "the language in which scripts drive a peer",
     {"DESCRIPTION",
      "Commands stand one a line, or several with `;` between them. `#` starts a comment. A "
      "command that fails ends the script with its exit code, unless `-` stands before it. A "
      "`wait` that times out fails with 1.\n"
      "A `#` before a number is no comment behind the word RFC: `get RFC #8609`. `get` and "
      "`cancel` also take it if their first number has one: `get #8609 #8610`. In `get 8609 #8610` "
      "it is a comment, and the peer says so. `sync` and `tunnel` take yes and no as options do.\n"
      "Give the commands with `-c`, or in a file: `p2pdi peer FILE` or `--batch FILE`. `--batch` "
      "alone reads standard input, and runs each line as soon as it has arrived. If you type the "
      "commands at a terminal, a failure does not end them. A file may have the encoding and the "
      "line ends of any system.\n"
      "A peer without commands is a daemon if it has no terminal or runs in the background. It "
      "does not read standard input. It registers, unless `--manual` is given, and serves until a "
      "signal comes.",
      MANUAL_BATCH}},
    {"events",
     "what p2pdi prints as JSON",
     {"DESCRIPTION",
      "With `--json` each line of standard output is an object. Its members are `v` (1), `event`, "
      "`t` (seconds since the start) and those of the event:",
      MANUAL_EVENTS}},
    {"experiment",
     "compare one server with peers",
     {"DESCRIPTION",
      "`p2pdi experiment` times four ways to bring documents to all peers. `--task` chooses among "
      "them, with commas: `centralised` (1), `best` (2), `worst` (2worst) and `swarm` (3). The "
      "report compares each time with the least that the links allowed. `--repeat` gives medians "
      "and ranges. `--up` limits what each peer sends.\n"
      "With `--machines` this computer leads. It prints a command with `--join` for the others, "
      "and starts when all are there, or on Enter. A computer that joins works in a temporary "
      "directory, offers none of its own files, and ignores all other options of the experiment. "
      "If one leaves or cannot be reached, the leader keeps what was measured and offers to repeat "
      "without it.\n"
      "Only the leader needs an open port, which `--listen` chooses. By joining, a computer lets "
      "the others reach the experiment's peers through the leader. If the leader's link then "
      "limits the peers, the report names no winner, and proposes a fair `--up`.",
      MANUAL_LAB}},
};
const size_t manual_topic_count = sizeof(manual_topics) / sizeof(manual_topics[0]);
