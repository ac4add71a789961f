# Checks for Debian packages and installs them.

installed() { # PACKAGE...
  (($(dpkg-query -W -f='${db:Status-Status}\n' "$@" 2>/dev/null | grep -cx installed || true) >= $#))
}

need() { # PACKAGE...: succeeds if the packages are installed; installs missing packages if it runs as root
  ! installed "$@" || return 0
  [[ $(id -u) == 0 ]] && command -v apt-get >/dev/null || return 1
  echo "installing $*" >&2
  local apt=(apt-get -q -y -o DPkg::Lock::Timeout=60 -o Acquire::http::Timeout=30)
  { "${apt[@]}" update && DEBIAN_FRONTEND=noninteractive "${apt[@]}" install --no-install-recommends "$@"; } </dev/null >"$work/apt" 2>&1 \
    || { tail -5 "$work/apt" >&2; return 1; }
}

# A benchmark continues without that system. A quick run fails, because its purpose is to find such faults.
does_not_compile() { # MESSAGE
  ! is_quick || fail "$1"
  note "SKIPPED: $1"
  return 1
}
