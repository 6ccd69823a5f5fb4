#!/bin/bash
# Before a get ends, it asks the peers and servers that it has missed, and takes what they add.
here=$(dirname "$(realpath "$0")")
# shellcheck source=tests/integration/helpers/lib.sh
source "$here/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/signed.sh
source "$here/../helpers/signed.sh"

# The long RFC of `slow` keeps a get going until `end_get`. With so few documents nobody is asked for an index meanwhile.
offering ben 8602
spare=$rs ben=$at
start_rs main
main=$rs
document slow.rfcs 8601 60000
start_peer slow --compress never
offer slow 1

# begin_get SERVERS WORD...: it has begun to download afterwards.
begin_get() {
    rm -rf got/rfc8601.txt get.log get.err
    say slow 'limit up 20k' status
    event slow status
    start get get "${@:2}" --json --rs "$1" --listen 127.0.0.1:0 --share got --state "$work/get.state"
    event get start
}
# download_for SECONDS: the length of an absence is part of each step, so that the search ends without that machine.
download_for() {
    say slow "sleep $1" status
    event slow status
}
# end_get STATUS
end_get() {
    say slow 'limit up off'
    ended get "$1"
}
has_all_of_ben() {
    cmp {ben.rfcs,got}/rfc8602.txt
    has_not get.err 'may be incomplete' 'may be missing' 'may be missed' 'may have more'
    rm got/rfc8602.txt
}
# ben_returns_during WORDS OPTION...: ben is down as that get begins, and comes back with these options.
ben_returns_during() {
    kill -KILL "${pid[ben]}"
    ended ben 137
    begin_get "$main,$spare" "$1"
    download_for 1
    rs=$spare start_peer ben "${@:2}"
    offer ben 1
    end_get 0
    has_all_of_ben
}

echo 'a peer is back at its port, or at another one'
ben_returns_during all --listen "$ben"
ben_returns_during 8600-8610

echo 'a peer is back that has no new RFC, but a whole copy and an index'
head -c 3000 ben.rfcs/rfc8602.txt >got/rfc8602.txt
touch -d '1 hour ago' got/rfc8602.txt
index 01/02/2020 Walrus >ben.rfcs/rfc-index.txt
ben_returns_during all
cmp {ben.rfcs,got/.p2pdi}/rfc-index.txt

echo 'one of two servers hangs for longer than the search waits'
freeze "${pid[rs]}"
with_factor 1 begin_get "$main,$spare" all
download_for 5
kill -CONT "${pid[rs]}"
download_for 2
end_get 0
has_all_of_ben

echo 'the only server responds late, and its list is reported although it equals the remembered one'
expect 0 remember get 8601 --rs "$main" --listen 127.0.0.1:0 --share got --state "$work/get.state"
freeze "${pid[main]}"
with_factor 2 begin_get "$main" all
has get.err 'the last known peers'
kill -CONT "${pid[main]}"
end_get 0
has get.log '"event":"peers"'

echo 'the only server is down, so the get begins with the remembered peers'
kill -TERM "${pid[main]}"
ended main 143
begin_get "$main" all
has get.err 'the last known peers'
start_rs main --listen "$main"
cp -r ben.rfcs carl.rfcs
start_peer carl
offer carl 1
end_get 0
has_all_of_ben
