#!/bin/bash
# A peer and a server have 64 descriptors, and 200 clients stay connected. Those who got a connection are served, the
# others are told to come back. Neither program wastes processor time, and both recover when the clients leave.
# A receiver with as few descriptors downloads hundreds of documents from many holders.
# Not tested here: clients on other machines.
# shellcheck source=tests/torture/lib.sh
source "$(dirname "$0")/lib.sh"

clients=200 descriptors=64 window=$(full 1 10)

# Clock ticks that a process has run.
ticks() {
    local stat
    read -r stat <"/proc/$1/stat"
    # shellcheck disable=SC2086 # fields
    set -- ${stat##*) }
    echo $((${12} + ${13}))
}

documents=$(full 100 600)
for ((i = 0; i < documents; i++)); do document b.rfcs $((91000 + i)) 40; done
cat >few <<END
#!/bin/bash
for fd in {10..99}; do exec {fd}>&-; done # the pipes to the other programs
ulimit -n $descriptors
exec '$P2PDI' "\$@"
END
chmod +x few
P2PDI=$work/few start_rs rs
P2PDI=$work/few start_peer b
offer b "$documents"

figures=''
for name in rs b; do
    address=$rs path=/peers.json
    [[ $name == rs ]] || address=$at path=/rfc/91007.txt
    start_crowd "${address##*:}"
    crowd hold "$clients" 0 0 /
    before=$(ticks "${pid[$name]}")
    sleep "$window"
    used=$(($(ticks "${pid[$name]}") - before))
    percent=$((used * 100 / ($(getconf CLK_TCK) * window)))
    crowd count
    connected=${answer% *} away=${answer#* }
    crowd ask "$path"
    served=${answer% *}
    ((served >= 8)) || fail "$name served only $served of $connected that were connected"
    crowd hold 0 0 0 /
    before=${EPOCHREALTIME/./}
    curl -fsS --retry 100 --retry-delay 0 --retry-max-time "$patience" --retry-all-errors -o /dev/null "http://$address$path"
    took=$((${EPOCHREALTIME/./} - before))
    end_crowd
    figures+="$name: $percent% CPU, $served served, $away sent away, back after $((took / 1000)) ms; "
    if [[ -n ${FULL-} ]]; then
        ((percent < 10)) || fail "$figures"
        ((took < 1000000)) || fail "$figures"
    fi
done

# The same few for one that downloads.
for name in c{1..19}; do
    cp -a b.rfcs "$name.rfcs"
    start_peer "$name" --search=no
    offer "$name" "$documents"
done
mkdir a.rfcs
P2PDI=$work/few expect 0 a get all --rs "$rs" --share a.rfcs --state a.state --listen 127.0.0.1:0
diff -r b.rfcs a.rfcs
row "$clients clients, $descriptors descriptors: ${figures}$documents documents downloaded with as few"
for name in b c{1..19}; do
    say "$name" quit
    ended "$name" 0
done
