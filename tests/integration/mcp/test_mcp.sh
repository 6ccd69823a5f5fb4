#!/bin/bash
# `p2pdi mcp` line by line: bad messages, cancelling, the ways to end, and a library that changes under it.
# shellcheck source=tests/integration/helpers/lib.sh
. "$(dirname "$0")/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/lib_mcp.sh
. "$(dirname "$0")/../helpers/lib_mcp.sh"

pigeons lib
start_rs rs
here=(--rs "$rs" --share lib)
ping='{"jsonrpc":"2.0","id":"still","method":"ping"}'
pong='{"jsonrpc":"2.0","id":"still","result":{}}'
pings() {
    say "$1" "$ping"
    reply "$1"
    [[ $line == "$pong" ]] || fail "$1 answers a ping with: $line"
}
cancel() { say "$1" '{"jsonrpc":"2.0","method":"notifications/cancelled","params":{"requestId":'"$2"'}}'; }

# Each bad message gets one error, and the server goes on. Neither --json nor --trace disturbs standard output.
start m mcp "${here[@]}" --state "$work/state" --json --trace
meta='"_meta":{"io.modelcontextprotocol/clientCapabilities":{},"io.modelcontextprotocol/protocolVersion"'
while IFS='|' read -r want message; do
    say m "$message"
    reply m
    has reply.log "{\"jsonrpc\":\"2.0\",$want"
    pings m
done <<END
"error":{"code":-32700|hello
"error":{"code":-32700|{"jsonrpc":"2.0","id":1,"method":"ping"
"error":{"code":-32700|{"jsonrpc":"2.0","id":1,"method":"$(printf '\xff')"}
"error":{"code":-32700|$(printf '[%.0s' {1..5000})
"error":{"code":-32600|7
"error":{"code":-32600|[]
"error":{"code":-32600|[$ping,true]
"error":{"code":-32600|{"jsonrpc":"2.0","id":null,"method":"ping"}
"error":{"code":-32600|{"jsonrpc":"2.0","id":1.5,"method":"ping"}
"id":1,"error":{"code":-32600|{"id":1,"method":"ping"}
"id":-2,"error":{"code":-32600|{"jsonrpc":"2.0","id":-2,"method":7}
"id":"\"","error":{"code":-32601|{"jsonrpc":"2.0","id":"\"","method":"ping\u0000"}
"id":1,"error":{"code":-32601|{"jsonrpc":"2.0","id":1,"method":"ping","params":{$meta:"2026-07-28"}}}
"id":1,"error":{"code":-32602|{"jsonrpc":"2.0","id":1,"method":"server/discover"}
"id":1,"error":{"code":-32602|{"jsonrpc":"2.0","id":1,"method":"tools/list","params":[]}
"id":1,"error":{"code":-32602|{"jsonrpc":"2.0","id":1,"method":"tools/call"}
"id":1,"error":{"code":-32602|$(request 1 read '[20]')
"id":1,"error":{"code":-32022|{"jsonrpc":"2.0","id":1,"method":"tools/list","params":{$meta:"1900-01-01"}}}
END
say m "$(request 1 search "{\"query\":\"$(head -c 3000000 /dev/zero | tr '\0' x)\"}")"
reply m
has reply.log '"code":-32600' 'too large'
say m '' $'\r' '{"jsonrpc":"2.0","method":"notifications/unknown"}' '{"jsonrpc":"2.0","method":"notifications/cancelled"}'
pings m

# A client gets the revision that it asks for, or else the latest one that has `initialize`.
for pair in 2025-06-18:2025-06-18 2025-03-26:2025-03-26 2024-11-05:2024-11-05 2024-01-01:2025-11-25 2026-07-28:2025-11-25; do
    say m '{"jsonrpc":"2.0","id":1,"method":"initialize","params":{"protocolVersion":"'"${pair%:*}"'"}}'
    reply m
    has reply.log "\"protocolVersion\":\"${pair#*:}\""
done

# A batch gets one array, without its notifications and cancelled calls.
stop='{"jsonrpc":"2.0","method":"notifications/cancelled","params":{"requestId":3}}'
say m "[$stop]" "[$(request 2 info '{"rfc":10}'),$ping,$stop,$(request 3 info '{"rfc":20}'),$(request 4 info null),{}]"
reply m
python3 - <<'END'
import json
answers = json.load(open("reply.log"))
assert [a.get("id") for a in answers] == [2, "still", 4, None], answers
assert "OBSOLETE" in answers[0]["result"]["content"][0]["text"] and answers[2]["result"]["isError"]
END
pings m

# If the meaning is plain, the call is answered, and the answer says what was ignored.
while IFS='|' read -r tool arguments want note; do
    call m "$tool" "$arguments" '"isError":false' "$want" "$note"
    [[ -n $note ]] || has_not reply.log 'Notes on this call'
done <<'END'
read|{"rfc":20.0,"section":2.0,"page":"1.0"}|They are dry|
read|{"rfc":"20#2","section":"","page":""}|20#2 Lofts|page was ignored because it is empty or 0
read|{"rfc":"20#1","section":"2"}|20#2 Lofts|section 1 in the argument rfc was ignored
read|{"rfc":20,"section":"2-9"}|20#2 Lofts|Ranges of sections are not supported
read|{"rfc":10,"section":0,"page":0}|Birds fly home|section was ignored because it is empty or 0
read|{"rfc":10,"section":[],"page":false}|Birds fly home|section was ignored because it is empty or 0
read|{"rfc":10,"share":".","\u001bid":1}|unknown argument \" id\"|only these arguments: rfc section page
search|{"query":"capsule","limit":0,"current":""}|# RFC 10|limit was ignored because it is empty or 0
search|{"query":"capsule","limit":5e1,"current":1}|# RFC 20|reduced to the maximum of 20
search|{"query":"capsule","current":false}|# RFC 10|
END

# An assistant learns what is wrong with its call. No argument is a path.
while IFS='|' read -r tool arguments want; do
    call m "$tool" "$arguments" '"isError":true' "$want"
done <<END
search|{}|query is missing
search|{"query":"?!"}|query is invalid
search|{"query":"$(printf 'bird %.0s' {1..60})"}|at most 256 bytes
search|{"query":"bird","limit":-1}|limit is invalid
read|{"rfc":"lib/rfc-index.txt"}|rfc is invalid
read|{"rfc":"10-20"}|rfc is invalid
read|{"rfc":-20}|rfc is invalid
read|{"rfc":20.5}|rfc is invalid
read|{"number":20}|only these arguments: rfc section page
read|{"rfc":20,"section":3.10}|If you meant 3.10, pass it as a string
read|{"rfc":20,"section":["3"]}|section is invalid
read|{"rfc":20,"section":"2-3"}|Ranges of sections are not supported
requirements|{"rfc":20,"section":"section 2-3"}|'section 2-3' is not a single section
read|{"rfc":20,"section":"0"}|has no section 0
read|{"rfc":20,"section":"../\u001b"}|RFC 20 has no section ../;
read|{"rfc":20,"page":1.5}|page is invalid
read|{"rfc":20,"section":"3","page":2}|the last page is 1
requirements|{"rfc":30}|cannot read RFC 30
END
call m read '{"rfc":"RFC 20#3","page":null}' '"isError":false' 'Not obsolete' '20#3 Capsules' 'Erratum 7'
has_not reply.log '\u001b' 'Routes'
call m search '{"query":"albatross"}' '"isError":false' 'nothing found'
call m requirements '{"rfc":20,"section":"Lofts"}' '20#2 Lofts' 'No sentences with uppercase BCP 14 keywords'

# It notices new texts, and errata that go.
memo 30 'Seeds' '1.  Food' '' '   An albatross MUST NOT eat them.' >lib/rfc30.txt
call m search '{"query":"albatross"}' '30#1 Food' 'It may be obsolete'
rm lib/errata.json
call m read '{"rfc":20,"section":"3"}' 'Verified errata: unknown'
has_not reply.log 'Erratum'
ended m 0
[[ ! -s m.log ]] || fail 'the server has said more than its answers'
has m.err PQUERY

# A call that has to index tells how far it is, if the client asks for that.
request 1 search '{"query":"capsule"},"_meta":{"progressToken":"t"}' |
    timeout "$patience" "$P2PDI" mcp "${here[@]}" --state "$work/progress.state" >progress.log
python3 - <<'END'
import json
*notes, answer = map(json.loads, open("progress.log"))
done = [n["params"]["progress"] for n in notes if n["params"]["progressToken"] == "t" and n["params"]["total"] == 3]
assert done and done == sorted(set(done)) and len(done) == len(notes) and answer["id"] == 1, notes
END

# It finds a library that is filled after its start.
start late mcp --rs "$rs" --state "$work/late.state"
call late read '{"rfc":30}' '"isError":true'
expect 0 update update --from lib --share filled --state "$work/late.state"
call late read '{"rfc":30}' 'An albatross'
ended late 0

# It answers all that came before the end of the input, also more than its queue holds, and a last line without its end.
{
    for id in {1..200}; do request "$id" info '{"rfc":0}' && printf '%400s\n' ''; done
    request 201 read '{"rfc":30}'
} >many
timeout "$patience" "$P2PDI" mcp "${here[@]}" --state "$work/state" <many >many.log
[[ $(grep -o '"id":[0-9]*' many.log | cut -d: -f2) == "$(seq 201)" ]] || fail 'not each call has one answer, in order'
has many.log 'An albatross'

# A cancelled call gets no answer, whether it runs or waits. Other requests are answered meanwhile.
stall_searches --share lib
start s mcp "${here[@]}" --state "$work/stalled"
say s "$(request 5 search '{"query":"capsule"}')" "$(request '"5"' read '{"rfc":10}')" "$(request 6 read '{"rfc":20}')"
pings s
cancel s 6
cancel s 5
reply s
has reply.log '"id":"5"' 'OBSOLETE'
pings s

# A signal ends a call. So does a client that has gone.
say s "$(request 7 search '{"query":"capsule"}')"
pings s
kill -TERM "${pid[s]}"
ended s 143
[[ ! -s s.log ]] || fail 'a call that did not finish has an answer'
printf '%s\n' "$(request 8 search '{"query":"capsule"}')" "$ping" |
    timeout "$patience" "$P2PDI" mcp "${here[@]}" --state "$work/stalled" | head -n 1 >gone.log
has gone.log "$pong"
