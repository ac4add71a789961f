#!/usr/bin/env bash
# Builds the programs and the libraries of an earlier commit, once, and prints the folder with its sources and build output.
# usage: tests/System/Compatibility/build.sh [COMMIT]    (by default the release, which the file "release" names)
set -euo pipefail
cd "$(dirname "$0")/../../.."

fail() { echo "$1" >&2; exit 1; }

wanted=${1:-$(cat tests/System/Compatibility/release)}
commit=$(git rev-parse --verify --quiet "$wanted^{commit}") || fail "Commit $wanted is not in this clone. Run git fetch --unshallow."
folder=$PWD/obj/releases/${commit:0:7}

# The marker is written last, so an interrupted build is never used.
if [ ! -e "$folder/built" ]; then
  rm -rf "$folder"
  mkdir -p "$folder"
  git archive "$commit" | tar -x -C "$folder"
  # Without these, MSBuild would use the files of the checkout around the folder.
  for file in Directory.Build.targets Directory.Solution.props; do
    [ -e "$folder/$file" ] || echo '<Project />' >"$folder/$file"
  done
  {
    echo '<Solution>'
    for project in "$folder"/src/*/*.csproj; do
      if [[ $project = */Paxos.Ctl.csproj ]] || ! grep -q '<IsPackable>false' "$project"; then
        echo "  <Project Path=\"${project#"$folder"/}\" />"
      fi
    done
    echo '</Solution>'
  } >"$folder/packages.slnx"
  (cd "$folder" && dotnet build packages.slnx --nologo -v q -nodeReuse:false -p:RunAnalyzers=false -p:NuGetAudit=false \
    -p:EnableSourceControlManagerQueries=false) >&2 || fail "The build of commit $wanted failed."
  touch "$folder/built"
fi
echo "$folder"
