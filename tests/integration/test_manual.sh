#!/bin/bash
# The version, the manual page and the completions are well-formed.
# shellcheck source=tests/integration/lib.sh
source "$(dirname "$0")/lib.sh"

expect 0 version --version
grep -qxE 'p2pdi [0-9]+\.[0-9]+\.[0-9]+(\+[0-9a-f]{7,}(-dirty)?)?' version.log || fail "version: $(<version.log)"

"$P2PDI" man >p2pdi.1
mandoc -T lint -W warning p2pdi.1 >lint.log || fail "mandoc: $(<lint.log)"
mandoc -T utf8 p2pdi.1 | sed 's/.\x08//g' >page.log
has page.log --downloads rfcquery 'EXIT STATUS'
groff -ww -mdoc -Tutf8 -P-cbou -rLL=2000n p2pdi.1 >page.log 2>groff.log
[[ ! -s groff.log ]] || fail "groff: $(<groff.log)"
# shellcheck disable=SC1111 # the page has these quotes
has page.log "with ‘;’ between them" "is for ‘demo’ and ‘experiment’." \
    'Renew the registration.' 'The program asks first if' 'The object has rfc, tried.'
"$P2PDI" completion bash >bash.completion
bash -n bash.completion
# shellcheck source=/dev/null
source bash.completion
complete_words() {
    COMP_WORDS=("$@") COMP_CWORD=$(($# - 1)) COMPREPLY=()
    _p2pdi
    printf '%s ' "${COMPREPLY[@]}"
}
[[ $(complete_words p2pdi ex) == 'experiment ' ]] || fail "completion of a command"
[[ $(complete_words p2pdi peer --do) == '--downloads --down ' ]] || fail "completion of an option"
# Tab goes on into directories, also those with blanks in their names.
if script -qec true /dev/null </dev/null >/dev/null 2>&1; then # there is a pseudo-terminal
    mkdir -p 'My Docs/Inner' "$HOME/homely"
    touch only-a-file
    # shellcheck disable=SC2016
    printf '%s\n' '. ./bash.completion; p2pdi() { printf "<%s>" "$@" >>tabs.log; }' \
        $'p2pdi get --share My\tIn\t.' $'p2pdi get --share=My\t.' $'p2pdi get --share ~/hom\t.' \
        $'p2pdi get --share only\t.' $'p2pdi peer --batch=only\t.' exit |
        TERM=xterm script -qec 'bash --norc --noprofile -i' /dev/null >screen.log
    has tabs.log '<--share><My Docs/Inner/.>' '<--share=My Docs/.>' "<$HOME/homely/.>" '<--share><only.>' \
        '<--batch=only-a-file><.>'
fi
"$P2PDI" completion zsh >zsh.completion
zsh -n zsh.completion
"$P2PDI" completion fish >fish.completion
fish --no-execute fish.completion
expect 2 shell completion tcsh
has shell.err 'bash, zsh, fish'
