#!/bin/bash
# Libraries as teams have them: with recycle bins, proofs and error pages; filled and used by several users.
TMPDIR=/tmp # other users must be able to reach it
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

# ---- what is offered
for n in 8601 8602 8603; do document good "$n"; done
for dir in '#recycle' "\$RECYCLE.BIN/S-1-5" in-notes/authors; do document "b.rfcs/$dir" 8610; done
mkdir -p b.rfcs/a/b b.rfcs/z
document b.rfcs/a/b 8601 7
cp good/rfc8601.txt b.rfcs/z
echo '<html>Not Found</html>' | tee b.rfcs/rfc8602.txt >b.rfcs/rfc8604.txt
cp good/rfc8602.txt b.rfcs/z
cp good/rfc8603.txt b.rfcs
touch -d '2019-07-01 12:00 UTC' b.rfcs/rfc8603.txt
expect 0 review library --share b.rfcs
has review.log '#recycle: it is a recycle bin' 'in-notes/authors: the RFC Editor uses this directory name for unpublished proofs' \
    'a/b/rfc8601.txt: z/rfc8601.txt is already shared' 'rfc8602.txt: it is a web page' 'rfc8604.txt: it is a web page'
start_rs rs
start_peer b
offer b 3
has b.err 'not sharing rfc8604.txt: it is a web page'

# ---- downloads have the folder's mode and the holder's date, and a page that was in their way is kept
mkdir -m 2775 team
cp b.rfcs/rfc8602.txt team
(umask 002 && expect 0 get get all --rs "$rs" --share team --state "$work/a.state")
diff -r -x .p2pdi good team
cmp b.rfcs/rfc8602.txt team/.p2pdi/replaced/rfc8602.txt.1
[[ $(stat -c '%a %Y' team/rfc8603.txt) == '664 1561982400' ]] || fail "$(stat -c '%a %y' team/rfc8603.txt)"

# ---- a file gets its name by link and unlink, as from an SFTP server
document upload 8605
freeze "${pid[b]}"
ln upload/rfc8605.txt b.rfcs && rm upload/rfc8605.txt
kill -CONT "${pid[b]}"
offer b 4

# ---- other users
cp "$P2PDI" p2pdi
chmod 755 .
mkdir -m 777 states
for user in 65533 65534; do
    printf '#!/bin/sh\nXDG_CONFIG_HOME=/nonexistent exec setpriv --reuid=%s --regid=%s --clear-groups ./p2pdi "$@"\n' \
        $user $user >as$user
    chmod +x as$user
done
./as65534 library --share good >/dev/null 2>&1 || { echo "not tried with other users"; exit 0; }

# In a folder with the sticky bit nobody may delete the unfinished download of another user.
for n in {8700..8799}; do document b.rfcs "$n" 20; done
offer b 104
mkdir -m 1777 all
head -c 100 good/rfc8603.txt >"all/.rfc8603.$(sha256sum <good/rfc8603.txt | cut -c -64).part"
for user in 65533 65534; do
    P2PDI=$work/as$user start "u$user" get all --rs "$rs" --share all --state "states/$user"
done
ended u65533 0
ended u65534 0
[[ $(find all -name 'rfc*' | wc -l) == 104 ]] || fail "$(find all -name 'rfc*' | wc -l) files, not 104"

# Another user's private part may be in use, even where it could be deleted.
mkdir -m 777 open
document b.rfcs 8800 4000
offer b 105
part=open/.rfc8800.$(sha256sum <b.rfcs/rfc8800.txt | cut -c -64).part
(umask 077 && : >"$part")
P2PDI=$work/as65534 start slow get 8800 --down 1k --rs "$rs" --share open --state states/65534
has_own_part() { [[ -n $(find open -name '*.part' -user 65534) ]]; }
eventually has_own_part
[[ $(stat -c %u "$part") == 0 ]] || fail "the other user's part was deleted"
kill "${pid[slow]}"
ended slow 143

# If the part is readable, its lock shows that it is in use, so the RFC is not downloaded twice.
document b.rfcs 8801 20
offer b 106
part=open/.rfc8801.$(sha256sum <b.rfcs/rfc8801.txt | cut -c -64).part
exec 8>"$part"
chmod 644 "$part"
flock 8
P2PDI=$work/as65534 start second get 8800 8801 --down 200k --rs "$rs" --share open --state states/65534 8>&-
eventually test -e open/rfc8800.txt
[[ ! -e open/rfc8801.txt ]] || fail 'an RFC that another user is downloading was downloaded again'
exec 8>&-
ended second 0
cmp {b.rfcs,open}/rfc8801.txt

# The system does not tell a peer that another user is writing.
document whole 8606 4000
document c.rfcs 8607
exec 8>c.rfcs/rfc8606.txt
head -c 30000 whole/rfc8606.txt >&8
P2PDI=$work/as65534 start_peer c --state "states/c" 8>&-
event c library
[[ $(field documents) == 1 ]] || fail "the half file is offered: $line"
tail -c +30001 whole/rfc8606.txt >&8
exec 8>&-
offer c 2
expect 0 get get 8606 --rs "$rs" --share team --state "$work/a.state"
cmp whole/rfc8606.txt team/rfc8606.txt

# The doctor fails if root owns a library in the user's own directory, as after `sudo p2pdi update`.
install -d -o 65534 guest
mkdir -m 755 guest/rfcs
P2PDI=$work/as65534 expect 6 doctor doctor --rs "$rs" --listen 127.0.0.1:0 --share guest/rfcs --state guest/state
has doctor.log 'failed  library' 'sudo chown -R'

# A team's disk that is mounted there is not such a mistake.
if unshare -m mount -t tmpfs none guest/rfcs 2>/dev/null; then
    P2PDI=unshare expect 0 doctor -m sh -c 'mount -t tmpfs -o mode=755 none guest/rfcs && exec "$@"' sh \
        "$work/as65534" doctor --rs "$rs" --listen 127.0.0.1:0 --share guest/rfcs --state guest/state
    has_not doctor.log 'chown'
fi
