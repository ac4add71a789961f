# shellcheck shell=bash disable=SC2154,SC2034,SC2004 # cluster.sh defines the variables, and reads the associative array pids.
# Builds the README's app, and runs three copies of it. compare sources this file.
# Environment:
#   APP    a directory for the build. If it has one, that build is used
#   RECIPE further lines for the project file
#   TUNED  the variables of the system app-tuned, such as DOTNET_gcServer=0
app_folder=${APP:-$work/app-build}

add_recipe() { # PROJECT-FILE: adds RECIPE
  { sed '/^<\/Project>/d' "$1"; echo "${RECIPE:-}"; echo '</Project>'; } >"$1.new"
  mv "$1.new" "$1"
}

build_app() {
  dotnet new web --no-restore --no-update-check --force -n app -o "$app_folder" || return
  dotnet add "$app_folder" reference "$root/src/Paxos.Hosting" || return
  add_recipe "$app_folder/app.csproj" || return
  cp "$here"/app/*.cs "$app_folder"
  # The ports and the journal become arguments. Without a journal, the app has no node.
  # shellcheck disable=SC2016 # The backticks are Markdown.
  sed -n '/^```csharp$/,/^```$/{/^```$/q;/```/!p}' "$root/README.md" | sed -E \
    -e 's/\["(.)"\] = "127[^"]*"/["\1"] = builder.Configuration["\1"]!/g' \
    -e '/options\.DataDirectory/a options.Journal = builder.Configuration.GetValue<PaxosJournal>("journal");' \
    -e '/options\.DataDirectory/a options.UseSleepingScheduler = builder.Configuration["TICKS"] is null;' \
    -e 's/akka => akka\.WithPaxos/akka => _ = builder.Configuration["journal"] == "none" ? akka.WithTimer() : akka.Tuned().WithPaxos/' \
    -e '/^app\.Run/i app.MapPost("/hot/{op}/{callers}/{seconds}", HotKey.RunAsync);' \
    -e '/^app\.Run/i app.MapPost("/overload/{load}/{seconds}", HotKey.OverloadAsync);' \
    -e 's|^app\.Run|app.MapPost("/load/{op}/{callers}/{total}", Load.RunAsync);\n&|' >"$app_folder/Program.cs"
  dotnet publish "$app_folder" --nologo -v q -p:RunAnalyzers=false -o "$app_folder/bin/out"
}

have_app() { [[ -f $app_folder/bin/out/app.dll ]] || build_app >&2 || fail "the README's app does not build."; }

start_app_with() { # JOURNAL [VARIABLE=VALUE...]
  local id members=() folder=$work/${ids[0]%-a}/root deadline=$((SECONDS + 120)) fails=(-f)
  [[ $1 != none ]] || fails=()
  mkdir -p "$folder"
  cp "$app_folder/appsettings.json" "$folder"
  for id in "${ids[@]}"; do members+=("--${id##*-}" "$(remoting "$id")"); done
  for id in "${ids[@]}"; do
    env -C "$folder" "${@:2}" dotnet "$app_folder/bin/out/app.dll" --node "${id##*-}" "${members[@]}" \
      --journal "$1" --urls "$(http "$id")" >"$work/$id.log" 2>&1 &
    pids[$id]=$!
  done
  for id in "${ids[@]}"; do
    until curl -s "${fails[@]}" -o /dev/null "$(http "$id")/lamp"; do
      if ! is_running "$id" || ((SECONDS >= deadline)); then tail -5 "$work/$id.log" >&2; return 1; fi
      sleep 0.2
    done
  done
}

start_app() { start_app_with Segments; }
bench_app() { exec python3 "$here/app/load.py" "$@" "$(http "${ids[0]}")" "$(http "${ids[1]}")" "$(http "${ids[2]}")"; }
have_app-sql() { have_app; }
start_app-sql() { start_app_with Sql; }
bench_app-sql() { bench_app "$@"; }
have_app-tuned() { have_app; }
# shellcheck disable=SC2086 # TUNED may have several words.
start_app-tuned() { start_app_with Segments ${TUNED:-}; }
bench_app-tuned() { bench_app "$@"; }
have_app-ticks() { have_app; }
start_app-ticks() { start_app_with Segments TICKS=1; }
have_app-bare() { have_app; }
start_app-bare() { start_app_with none; }
have_app-timer() { have_app; }
start_app-timer() { start_app_with none TIMER=1; }
