#!/bin/bash
# For each kind of source, request and library, `update` fetches the requested files, and its summary
# calls only those files up to date that it has compared.
# shellcheck source=tests/integration/helpers/rfc_site.sh
source "$(dirname "$0")/../helpers/rfc_site.sh"

cp -r site/rfc stick
cp site/rfc-index.txt site/api/v1/errata.json stick
mkdir nested
cp -a stick nested/rfcs
printf 'use chroot = no\nreverse lookup = no\n[rfcs]\npath = %s/stick\n' "$work" >rsyncd.conf
"${not_root[@]}" rsync --daemon --no-detach --address 127.0.0.1 --port 8873 --config rsyncd.conf --log-file rsyncd.log </dev/null &
pid[rsyncd]=$!
says rsyncd.log listening

mkdir empty
cp -a stick complete
cp -a stick wrong
sed -i 's/Line 1 /Lime 1 /' wrong/rfc8603.txt
touch -r stick/rfc8603.txt wrong/rfc8603.txt

declare -A address=([stick]=stick [nested]=nested [rsync]=rsync://127.0.0.1:8873/rfcs [web]=https://mirror.example)
declare -A arguments=([all]='' [range]=8601-8610 [numbers]='8603 8605')
declare -A requested=([all]="$(echo {8601..8630})" [range]="$(echo {8601..8610})" [numbers]='8603 8605')
top_level=" (only standard file names in the source's top-level directory were read)"

# summary_is SOURCE TEXT: that is the whole summary of the last update.
summary_is() {
    local want=$2
    [[ $1 != rsync ]] || want+=$top_level
    grep -qxF "$want" update.err || fail "the summary from $1 is not '$want': see update.err"
}

# The column "kept" names the requested RFC that still differs from the source afterwards.
while read -r sources request library kept new replaced rest; do
    for source in ${sources//,/ }; do
        echo "$source, $request, $library"
        rm -rf a
        cp -a "$library" a
        # shellcheck disable=SC2086 # a list of words
        update 0 a --from "${address[$source]}" --search=no ${arguments[$request]}
        [[ $rest == *differs* ]] && rejected=1 || rejected=0
        summary_is "$source" "$new new, $replaced replaced, $rejected rejected; $rest"
        for name in ${requested[$request]} -index; do
            [[ $name == "$kept" ]] || cmp "stick/rfc$name.txt" "a/rfc$name.txt"
        done
        [[ $kept == - ]] || cmp "wrong/rfc$kept.txt" "a/rfc$kept.txt"
        cmp stick/errata.json a/errata.json
    done
done <<'END'
stick,nested,rsync,web all     empty    -    32 0 everything else is up to date
stick,nested,rsync     all     complete -    0  0 everything else is up to date
web                    all     complete -    0  0 30 existing RFCs were not compared with the source
stick,nested           all     wrong    8603 0  0 1 existing RFC differs from the source
rsync                  all     wrong    8603 0  0 everything else is up to date
web                    all     wrong    8603 0  0 30 existing RFCs were not compared with the source
stick,nested,rsync,web range   empty    -    12 0 only the requested RFCs were checked
stick,nested,rsync     range   complete -    0  0 only the requested RFCs were checked
web                    range   complete -    0  0 10 existing RFCs were not compared with the source
stick,nested           range   wrong    8603 0  0 1 existing RFC differs from the source
rsync                  range   wrong    8603 0  0 only the requested RFCs were checked
web                    range   wrong    8603 0  0 10 existing RFCs were not compared with the source
stick,nested,rsync,web numbers empty    -    4  0 only the requested RFCs were checked
stick,nested,rsync,web numbers complete -    0  0 only the requested RFCs were checked
stick,nested,rsync,web numbers wrong    -    0  1 only the requested RFCs were checked
END

echo 'the library has files that the source does not have'
document a 8700
for source in "${!address[@]}"; do
    from=(--from "${address[$source]}" --search=no)
    update 0 a "${from[@]}" 8700
    summary_is "$source" '0 new, 0 replaced, 0 rejected; 1 existing RFC was not compared with the source'
    update 1 a "${from[@]}" 8700-
    has update.err 'it has none of the requested RFCs'
    update 0 a "${from[@]}"
    has_not update.err 'up to date'
    update 0 a "${from[@]}" -q
    [[ ! -s update.err && ! -s update.log ]] || fail "-q is not quiet: see update.err"
done
rm a/rfc8700.txt stick/errata.json
for source in stick rsync; do
    update 0 a --from "${address[$source]}" --search=no
    summary_is $source '0 new, 0 replaced, 0 rejected; the other RFCs are up to date; errata.json was not compared'
done

echo 'the newest index is taken from beside the RFCs or above them, and unusable ones are reported'
mkdir nested/rfcs/texts nested/book
mv nested/rfcs/rfc8*.txt nested/rfcs/texts
index 01/01/2020 >nested/rfc-index.txt
index 01/03/2020 >nested/rfcs/texts/rfc-index.txt
errata 2020-01-05 >nested/book/errata.json
update 0 b --from nested --search=no 8601
cmp nested/rfcs/texts/rfc-index.txt b/rfc-index.txt
cmp nested/rfcs/errata.json b/errata.json
: >nested/rfcs/errata.json
ln -s rfc-index.txt stick/errata.json
for source in nested rsync; do
    update 1 c --from "${address[$source]}" --search=no
    has update.err 'errata.json was rejected'
done

echo "a project's own errata.json beside a few RFCs is unrelated"
mkdir -p home/rfcs home/project
cp stick/rfc860[12].txt home/rfcs
cp stick/rfc8603.txt home/project
echo '{"typos": 1}' >home/project/errata.json
update 0 e --from home --search=no -q
[[ ! -s update.err ]] || fail "-q is not quiet: see update.err"

echo 'a named RFC is compared even if its number is padded with zeros'
rm stick/errata.json
document stick 791
mv stick/rfc791.txt stick/rfc0791.txt
sed 's/Line 1 /Lime 1 /' stick/rfc0791.txt >a/rfc0791.txt
touch -r stick/rfc0791.txt a/rfc0791.txt
update 0 a --from "${address[rsync]}" --search=no 791
cmp stick/rfc0791.txt a/rfc791.txt

echo 'a response of at most two lines is not an RFC, but such a file in a directory may be one'
cp a/rfc8607.txt sound
while read -r verdict text; do
    printf '%b' "$text" | tee site/rfc/rfc8607.txt >stick/rfc8607.txt
    update 0 a "${mirror[@]}" --search=no 8607
    has update.err "1 $verdict"
    [[ $verdict == replaced ]] || cmp sound a/rfc8607.txt
done <<'END'
rejected Server busy
rejected \r\nServer busy\r\nTry later\r\n\r\n
replaced A title\n\nSee the paper copy.\n
END
echo 'Server busy' | tee site/rfc/rfc8607.txt >stick/rfc8607.txt
update 0 d --from stick --search=no 8607

# Such a response does not count as the one comparison of a truncated RFC.
head -c 300 sound >a/rfc8607.txt
update 0 a "${mirror[@]}" --search=no
cp sound site/rfc/rfc8607.txt
update 0 a "${mirror[@]}" --search=no
cmp sound a/rfc8607.txt
