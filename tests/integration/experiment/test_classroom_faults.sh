#!/bin/bash
# An experiment on several hosts ends, and says why, when one leaves or is killed.
# shellcheck source=tests/integration/helpers/classroom.sh
source "$(dirname "$0")/../helpers/classroom.sh"

echo 'a host that another one cannot reach is carried by the leader'
on 3 ip route add prohibit 10.9.0.5
lead --machines 3 --peers 3 --files 2
close_input leader
come 3 5
ended leader 0
gone 0 3 5
clean 1 3 5
has leader.err 'pc5 (10.9.0.5) cannot be reached directly, so the leader will relay'

echo 'a user leaves before the start and during a run'
lead --machines 3 --peers 3 --up 10k
come 6
kill -INT "${pid[guest6]}"
gone 130 6
says leader.err 'pc6 (10.9.0.6) has left (1 of 3'
come 3 2
says guest3.err downloading
kill -INT "${pid[guest3]}"
gone 130 3
ended leader 1
gone 1 2
clean 1 2 3 6
has leader.err 'pc3 (10.9.0.3) has left: interrupted by the user'

echo 'the disk of a guest is full, and its holder is not blamed'
cat >p2pdi5 <<END
#!/bin/bash
TMPDIR=$work/tmp5 exec nsenter -t ${pid[host5]} -n -u unshare -m \\
    sh -c 'mount -t tmpfs -o size=1500k small "\$TMPDIR" && exec "\$@"' - ${P2PDI@Q} "\$@"
END
lead --machines 3 --peers 3 --task best --files 40
come 4 5
says leader.err 'Repeat the experiment without pc5'
has leader.err 'pc5 (10.9.0.5) failed: a download cannot be stored: no space left'
say leader n
ended leader 1
gone 1 4 5

echo 'a guest is killed'
lead --machines 2 --up 10k
come 4
says guest4.err downloading
kill -KILL "${pid[guest4]}"
ended leader 1
clean 1
has leader.err 'pc4 (10.9.0.4) has left: its p2pdi process was killed'

echo 'the leader is killed'
lead --machines 2 --up 10k
come 6
says guest6.err downloading
kill -KILL "${pid[leader]}"
gone 1 6
clean 6
has guest6.err 'lost the connection to the leader'
