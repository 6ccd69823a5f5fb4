#!/bin/bash
# A directory that the user has not chosen is not used if it may hold a project's own documents.
here=$(dirname "$(realpath "$0")")
# shellcheck source=tests/integration/helpers/lib.sh
source "$here/../helpers/lib.sh"
# shellcheck source=tests/integration/helpers/signed.sh
source "$here/../helpers/signed.sh"

export HOME=$work/home
unset XDG_STATE_HOME XDG_CONFIG_HOME
mkdir "$HOME" stick
signer librarian
echo 'A stub for the lab' >stick/rfc5.txt
mkdir b.rfcs
echo 'Another stub' | tee b.rfcs/rfc6.txt >b.rfcs/rfc7.txt
for n in 13 8601 8602; do document b.rfcs $n; done
start_rs rs
start_peer b
offer b 5
network=(--rs "$rs" --listen 127.0.0.1:0)
update=(update --search=no --from "$work/b.rfcs")
proposal='Proposal\n\nClose an office.\nConfidential.\n'

# in_project CODE ARGUMENT...: like expect, in the project's directory. The errors are in run.err.
in_project() {
    (cd "$work/project" && expect "$1" "$work/run" "${@:2}")
}
# new_project [FILE FORMAT]...: a new user, and a project with these files in its directory rfcs.
new_project() {
    rm -rf project "$HOME"
    mkdir -p project/rfcs/accepted "$HOME"
    while (($# > 0)); do
        # shellcheck disable=SC2059
        printf "$2" >"project/rfcs/$1"
        shift 2
    done
}
disk() { find project "$HOME" -printf '%p %s %T@\n' | sort; }
# is_refused FILE ARGUMENT...: the command names that file, and changes nothing.
is_refused() {
    local before
    before=$(disk)
    in_project 2 "${@:2}"
    has run.err "$1 is not recognised" 'to use the directory anyway, pass --share'
    diff <(echo "$before") <(disk)
}
# follow_hint: runs the suggested command in the project.
follow_hint() {
    local hint
    hint=$(sed -n 's/^ *try: .*\bp2pdi //p' run.err)
    eval "in_project 0 $hint"
}

# Every command that serves or writes refuses. Lookups and diagnoses do not.
new_project rfc0014.txt "$proposal"
document project/rfcs 8601
is_refused rfc0014.txt peer "${network[@]}"
is_refused rfc0014.txt mirror "${network[@]}"
is_refused rfc0014.txt open --json
is_refused rfc0014.txt verify --repair --rs "$rs"
is_refused rfc0014.txt update --from https://ann:secret@127.0.0.1:1/ 8602
has run.err 'run the same command with --share'
has_not run.err secret
is_refused rfc0014.txt "${update[@]}"
is_refused rfc0014.txt get "${network[@]}" 8602
follow_hint
cmp b.rfcs/rfc8602.txt "$HOME/rfcs/rfc8602.txt"
in_project 0 read 8601
in_project 0 library
has run.log 'rfc0014.txt: it is not recognised'
in_project 2 doctor --rs "$rs"
has run.log 'rfc0014.txt: it is not recognised' '--share ./rfcs'
in_project 0 library --share rfcs
has_not run.log rfc0014.txt

# Saving the default settings chooses no directory.
expect 0 printed peer --print-config
install -D printed.log "$HOME/.config/p2pdi/config"
is_refused rfc0014.txt "${update[@]}"
expect 0 printed peer --print-config --share elsewhere
grep -q '^share = ' printed.log || fail "a chosen library is not a setting in printed.log"

# The hint never leads to another directory with private documents, and does not pretend that `sign` could use a new one.
new_project rfc0014.txt "$proposal"
is_refused rfc0014.txt sign --with "$work/librarian" --yes
has run.err 'if none of its files is private'
follow_hint
for file in rfc0014.txt rfc14.pdf; do
    rm -rf "$HOME/rfcs"
    document "$HOME/rfcs" 8601
    cp project/rfcs/rfc0014.txt "$HOME/rfcs/$file"
    is_refused rfc0014.txt "${update[@]}"
    has run.err 'if none of its files is private, p2pdi update --share ./rfcs'
done

# Files that a peer would offer or replace.
while IFS='|' read -r file format; do
    new_project "$file" "$format"
    document project/rfcs 8601
    is_refused "$file" "${update[@]}"
done <<END
accepted/rfc3.txt|$proposal
rfc13.txt|\xff\xfeA\0c\0m\0e\0\n\0
rfc13.txt|Acme Working Group\nRequest for Comments: 13\n\n$proposal
RFC-0013.txt|Acme Working Group\nRequest for Comments: 13\n\n$proposal
rfc13.txt|%5000s$proposal
rfc8602.txt|<!-- a draft -->\n$proposal
rfc8602.txt|<!-- a draft -->\nBegin each page with <html>.\n
rfc8602.txt|<div align="center">Acme</div>\n$proposal
rfc8602.txt|{"proposal": "close an office"}\n
END

# Another format stops only `sign`, and the diagnoses name it.
for file in accepted/rfc3.html RFC2024.pdf rfc8601.xml; do
    new_project "$file" "$proposal"
    document project/rfcs 8601
    is_refused "$file" sign --with "$work/librarian" --yes
    in_project 0 library
    has run.log "$file: it is not recognised"
    in_project 0 "${update[@]}"
done
echo '%PDF-1.4' >project/rfcs/rfc13.pdf
in_project 0 doctor --rs "$rs"
has run.log 'does not offer rfc13.pdf'
cd project
start skipping peer --batch --search=no "${network[@]}"
has skipping.err "files skipped; for details, run \`p2pdi library\`" # with --share, it would not list them
ended skipping 0
cd ..
P2PDI_REMEMBERED=yes is_refused rfc13.pdf sign --with "$work/librarian" --yes

# Such a file in the remembered library does not turn the hint towards the private directory.
mv project/rfcs "$HOME/library"
expect 0 run "${update[@]}" --share "$HOME/library"
mkdir project/rfcs
echo 'A proposal' >project/rfcs/rfc0014.txt
is_refused rfc0014.txt "${update[@]}"
has run.err "P2PDI_REMEMBERED=yes, to use $HOME/library"
is_refused rfc0014.txt open --json
has run.err "p2pdi open --share"
has_not run.err 'open --share ./rfcs'

# Files that are never offered stop nothing, and a failed copy is repaired.
while IFS='|' read -r file format; do
    new_project "$file" "$format"
    document project/rfcs 8601
    in_project 0 "${update[@]}"
    cmp {b.rfcs,project/rfcs}/rfc8602.txt
done <<END
0001-title.md|$proposal
RFC-0002.txt|$proposal
0004-plan.pdf|%%PDF-1.4\n
rfc8601.pdf|%%PDF-1.4\n
rfc8602.txt|
rfc8602.txt| \n\n
rfc8602.txt|\0\0\0\0\0\0\0\0
rfc8602.txt|<html><body>Please log in</body></html>\n
rfc8602.txt|<!-- saved -->\n<html><body>Please log in</body></html>\n
rfc8602.txt|<!-- Padding for\nold browsers%600s-->\n<!DOCTYPE html>\n<html><body>\nPlease log in\n</body></html>\n
rfc8602.txt|<a href="/login">Found</a>.\n\n
rfc8602.txt|<h1>Sorry</h1>\r\n\r\n<p>Try again later.</p>\r\n<hr>\r\n
rfc8602.txt|404: Not Found\n
END

# Downloads are recognised, however the library was chosen. An edited one is not.
new_project
in_project 0 get 6 --share rfcs "${network[@]}"
in_project 0 update --search=no --from "$work/stick"
in_project 0 get 7 "${network[@]}"
in_project 0 get all "${network[@]}"
echo 'A private note' >>project/rfcs/rfc6.txt
is_refused rfc6.txt get all "${network[@]}"

# That project is the remembered library, which is no choice. An option, a variable or the configuration is one.
(cd project/rfcs && expect 2 "$work/run" "${update[@]}")
has run.err 'rfc6.txt is not recognised'
expect 2 run open --json
has run.err 'rfc6.txt is not recognised'
document elsewhere/rfcs 8601 # here, the remembered library is the second one
(cd elsewhere && expect 2 "$work/run" open --json)
has run.err 'rfc6.txt is not recognised'
P2PDI_REMEMBERED=yes in_project 0 "${update[@]}"
mkdir project/.git # in a checkout, a service's library is checked too
P2PDI_REMEMBERED=yes is_refused rfc6.txt "${update[@]}"
P2PDI_SHARE=rfcs in_project 0 "${update[@]}"
in_project 0 "${update[@]}" --share rfcs
mkdir -p "$HOME/.config/p2pdi"
echo "share = $work/project/rfcs" >"$HOME/.config/p2pdi/config"
in_project 0 "${update[@]}"

# A mirror of the RFC Editor's site is a library, although it has placeholders. In a checkout, its size proves nothing.
new_project rfc14.txt 'Never issued.\n'
memos project/rfcs 5001 6000
in_project 0 get 8601 "${network[@]}"
for marker in project/.git project/rfcs/.hg .svn .jj .sl .bzr .fslckout _FOSSIL_; do
    touch "$marker"
    HOME=$PWD.home XDG_STATE_HOME=$work/state in_project 2 get 8601 "${network[@]}"
    has run.err 'rfc14.txt is not recognised'
    rm "$marker"
done
mkdir project/.git
HOME=$work/project in_project 0 get 8601 "${network[@]}"
