# Starts and measures etcd with three members and default settings. Debian has a package with etcd's Go client.
. "$here/peers/packages.sh"
etcd_packages=(etcd-server golang-go golang-etcd-server-dev)

build_go() { # NAME: compiles peers/NAME.go to $work/NAME
  (cd "$here/peers" && GO111MODULE=off GOPATH=/usr/share/gocode GOCACHE="${GOCACHE:-$work/go}" go build -o "$work/$1" "$1.go") >&2
}

install_etcd() {
  local was_here=1
  installed etcd-server || was_here=0
  need "${etcd_packages[@]}" || return 1
  # The package also installs a service that starts etcd now and at every boot.
  ((was_here)) || ! command -v systemctl >/dev/null || systemctl disable --now etcd >/dev/null 2>&1 || true
}

have_etcd() {
  install_etcd || { note "SKIPPED: etcd: the packages ${etcd_packages[*]} are missing and could not be installed."; return 1; }
  build_go etcdbench || does_not_compile "etcd: etcdbench.go does not compile with the installed version of etcd's Go client."
}

version_etcd() { etcd --version | sed -n 's/^etcd Version: /etcd /p'; }

etcd_client() { echo "http://127.0.0.1:$((port + 200 + $1))"; }
etcd_peer() { echo "http://127.0.0.1:$((port + 210 + $1))"; }

launch_etcd() {
  local i cluster="1=$(etcd_peer 1),2=$(etcd_peer 2),3=$(etcd_peer 3)"
  for i in 1 2 3; do
    etcd --name $i --data-dir "$work/etcd-$i" --log-level error --initial-cluster "$cluster" \
      --listen-client-urls "$(etcd_client $i)" --advertise-client-urls "$(etcd_client $i)" \
      --listen-peer-urls "$(etcd_peer $i)" --initial-advertise-peer-urls "$(etcd_peer $i)" >"$work/etcd-$i.log" 2>&1 &
    pids[etcd-$i]=$!
  done
}

wait_etcd() {
  local i deadline=$((SECONDS + 120))
  for i in 1 2 3; do
    until curl -sf --max-time 2 "$(etcd_client $i)/health" | grep -q '"health":"true"'; do
      kill -0 "${pids[etcd-$i]}" 2>/dev/null && ((SECONDS < deadline)) \
        || { echo "etcd-$i did not become healthy:" >&2; tail -5 "$work/etcd-$i.log" >&2; return 1; }
      sleep 0.1
    done
  done
}

start_etcd() { launch_etcd && wait_etcd; }

bench_etcd() { # OP CLIENTS TOTAL
  local connections=$(($2 == 1 ? 1 : $2 == 16 ? 4 : $2 == 256 ? 16 : 32)) # several clients share a connection
  local size=256
  [[ $1 != decide ]] || size=8
  exec "$work/etcdbench" -op "$1" -clients "$2" -connections $connections -size $size -total "$3" \
    -endpoints "$(etcd_client 1),$(etcd_client 2),$(etcd_client 3)"
}
