#!/bin/sh
# Installs or removes the release that this script is part of. It needs only a POSIX shell and tools, such as BusyBox.
set -eu
umask 022

usage() {
  cat <<TEXT
usage: ./install.sh [--remove] [PREFIX]

Installs Logship and its systemd units under PREFIX (default: /usr/local), replacing an earlier version.
Running masters and nodes keep the old program until you restart them.

  --remove   stop the units and delete the installed files; data and options stay
TEXT
}

fail() {
  echo "install.sh: $*" >&2
  exit 1
}

# Prints the files and directories of the release, relative to the prefix. No other software uses these names.
entries() {
  (cd "$release" && find lib share bin \( -name '*logship*' -o -name kubectl-past \) -prune -print)
  for unit in "$release"/systemd/*; do echo "lib/systemd/system/${unit##*/}"; done
}

# Succeeds if systemd is running and has loaded the unit $1 from this prefix.
systemd_uses() {
  [ -d /run/systemd/system ] || return 1
  loaded=$(systemctl show --property=FragmentPath --value "$1") || return 1
  [ -n "$loaded" ] && [ "$(readlink -f "$loaded")" = "$(readlink -f "$prefix/lib/systemd/system/$1")" ]
}

reload_systemd() {
  if [ -d /run/systemd/system ] && [ "$(id -u)" = 0 ]; then systemctl daemon-reload; fi
}

# The master's unit also starts without this user, but then under a user ID that systemd may give to another service.
create_user() {
  if [ -d /run/systemd/system ] && [ "$(id -u)" = 0 ] && command -v systemd-sysusers >/dev/null; then
    systemd-sysusers "$prefix/lib/sysusers.d/logship.conf"
  fi
}

remove() {
  [ -d "$prefix/lib/logship" ] || fail "no release is installed under $prefix; pass the PREFIX that you installed to"
  for unit in "$release"/systemd/*; do
    if systemd_uses "${unit##*/}"; then systemctl disable --now "${unit##*/}"; fi
  done
  for entry in $(entries); do rm -rf "$prefix/${entry:?}"; done
  reload_systemd
  echo "Removed Logship from $prefix."
}

# Everything is copied and tried first, so that a full disk or a wrong architecture leaves the installed version alone.
# Files are then renamed into place, because overwriting a library would crash the processes that use it.
install() {
  mkdir -p "$prefix/lib" && stage=$(mktemp -d "$prefix/lib/.logship.XXXXXX") ||
    fail "cannot write to $prefix; run as root, or pass another PREFIX"
  trap 'rm -rf "$stage"' EXIT
  cp -RP "$release/bin" "$release/lib" "$release/share" "$stage"
  mkdir -p "$stage/lib/systemd/system"
  for unit in "$release"/systemd/*; do
    sed "s|/usr/local/bin/|$prefix/bin/|g" "$unit" >"$stage/lib/systemd/system/${unit##*/}"
  done
  chmod -R go=rX "$stage/bin" "$stage/lib" "$stage/share"
  version=$("$stage/bin/logship" --version) ||
    fail "this release does not run here; is it the one for $(uname -m)? Nothing was changed"
  for entry in $(entries); do
    mkdir -p "$prefix/${entry%/*}"
    if [ -d "$prefix/$entry" ]; then mv "$prefix/$entry" "$stage/$entry.old"; fi
    mv -f "$stage/$entry" "$prefix/$entry"
    # Under SELinux, a renamed file keeps the label of the directory that it was created in.
    if command -v restorecon >/dev/null; then restorecon -R "$prefix/$entry"; fi
  done
  create_user
  reload_systemd
  echo "Installed Logship ${version##*build } as $prefix/bin/logship."
}

action=install
prefix=
for word in "$@"; do
  case $word in
    -h | --help) usage && exit 0 ;;
    --remove) action=remove ;;
    -* | '') usage >&2 && exit 2 ;;
    *) [ -z "$prefix" ] || { usage >&2 && exit 2; } && prefix=$word ;;
  esac
done
prefix=${prefix:-/usr/local}
case $prefix in
  [!/]* | *[!A-Za-z0-9/._+~-]*) fail "PREFIX must be an absolute path of letters, digits and /._+~-, as units need it" ;;
esac
release=$(cd "$(dirname "$0")" && pwd -P)
[ -d "$release/lib/logship" ] || fail "$release is not an unpacked release"
[ "$(cd "$prefix" 2>/dev/null && pwd -P)" != "$release" ] || fail "PREFIX is the unpacked release; pass another one"
prefix=${prefix%/}
if dpkg-query --search "$prefix/bin/logship" >/dev/null 2>&1; then
  fail "$prefix/bin/logship belongs to the Debian package; upgrade or remove that with apt"
fi
$action
