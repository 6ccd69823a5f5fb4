#!/bin/bash
# With SYSTEM=posix the program takes from the C library only what POSIX declares, and a few calls that macOS has, too.
# The Linux build shows that this check finds others.
# shellcheck source=tests/integration/helpers/lib.sh
source "$(dirname "$0")/../helpers/lib.sh"

also_on_macos='asprintf vasprintf flock fstatfs getentropy getifaddrs freeifaddrs getopt_long_only ioctl memmem
    pthread_setname_np strcasestr strsep timegm'
only_in_linux_host='setmntent getmntent_r endmntent gnu_dev_major gnu_dev_minor' # darwin.c replaces that file
from_the_compiler='bcmp sincos getdelim errno_location assert_fail ctype_.*_loc cxa_.* libc_start_main stack_chk_.* fdelt
    tls_get_addr [fl]?xstat(at)?'

# With -std=c23, the headers would also declare functions that this version of POSIX lacks.
printf '#include <%s.h>\n' arpa/inet ctype dirent fcntl fnmatch ftw glob grp inttypes langinfo libgen locale math net/if netdb \
    poll pthread pwd regex search signal spawn stdio stdlib string strings sys/{mman,resource,select,socket,stat,statvfs} \
    sys/{uio,utsname,wait} termios time unistd wchar wctype |
    cc -std=c17 -D_XOPEN_SOURCE=700 -E -P -x c - | grep -oE '\w+ \(' | tr -d ' (' >allowed
tr -s ' ' '\n' <<<"$also_on_macos $only_in_linux_host $from_the_compiler" >>allowed
nm -D --undefined-only "$P2PDI" | sed -nE 's/.* (__(isoc[0-9]+_)?)?(\w+)@+GLIBC.*/\3/p' | sed -E 's/(_chk|_2)$//' >imported
[[ -s imported ]] || { echo 'only glibc marks its functions'; exit 77; }
grep -vxEf allowed imported >others || true
if [[ ${SYSTEM-} == posix ]]; then
    [[ ! -s others ]] || fail "these belong into src/common/system/linux*.c: $(xargs <others)"
else
    has others epoll_wait syncfs accept4
fi
