#!/bin/sh
# Prints the commit of this source tree for package buildinfo: its hash and its time in Unix
# seconds, followed by the current time if there are uncommitted changes. With --author it prints
# the commit's author instead. It works in a clone of any depth and in a tree made by git archive,
# and prints nothing anywhere else.
set -eu
cd "$(dirname "$0")/.."

if [ -e .git ]; then
  if [ "${1:-}" = --author ]; then exec git log -1 --no-show-signature --format='%an <%ae>'; fi
  commit=$(git log -1 --no-show-signature --format='%H %ct')
  changes=$(git status --porcelain)
  echo "$commit${changes:+ $(date +%s)}"
  exit
fi

# git archive fills in these two lines (see .gitattributes).
{ read -r commit && read -r author; } <<'END'
$Format:%H %ct$
$Format:%an <%ae>$
END
case $commit in '$'*) exit ;; esac
if [ "${1:-}" = --author ]; then echo "$author"; else echo "$commit"; fi
