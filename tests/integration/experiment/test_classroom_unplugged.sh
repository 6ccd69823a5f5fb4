#!/bin/bash
# Enter starts an experiment with three hosts. One is unplugged in the middle, and the others repeat it.
# shellcheck source=tests/integration/helpers/classroom.sh
source "$(dirname "$0")/../helpers/classroom.sh"

with_factor 1 lead --machines 6 --files 5 --task best,swarm --up 100k --out unplugged
come 3
with_factor 1 come 4
say leader ''
says guest4.err '[2/2] Task 3, swarm: downloading'
ip link set port4 down
says leader.err 'Repeat the experiment without pc4 (10.9.0.4)?'
has leader.err 'pc4 (10.9.0.4) has not responded for'
said unplugged/incomplete-1/report.txt 'incomplete: pc4' 'pc4 (10.9.0.4) P2 P5' 'Distributed (best case)' \
    'swarm: interrupted after'
say leader y
ended leader 0
gone 0 3
gone 1 4
clean 1 3 4
has guest4.err 'the leader is not responding'
said unplugged/report.txt 'pc1, leader P0 P2 P4' 'pc3 (10.9.0.3) P1 P3 P5' 'The swarm'
has_not unplugged/report.txt pc4
