#!/bin/sh
# Prints the manual page, which is docs/CLI.md in another form: packaging/manual.sh VERSION
set -eu
cd "$(dirname "$0")/.."
{
  printf '%% raftbank 1 "" "raftbank %s"\n\n# NAME\n\nraftbank - replicated, sharded ledger for accounts and payments\n\n' "$1"
  # Links lose their targets. A row of a table becomes a term and its meaning: tables are wider than terminals.
  sed -E 's/^# .*/# DESCRIPTION/; s/\[([^]]+)\]\([^)]*\)/\1/g; s/\\[|]/\x01/g' docs/CLI.md | awk -F ' *[|] *' '
    /^[|]-/ { split(heading, head); line = ""; next }
    { print line; line = heading = $0 }
    /^[|]/ {
      line = $2 "\n: " $3
      for (i = 4; i < NF; i++) if ($i != "") line = line ". " head[i] ": " $i
      line = line "\n"
    }
    END { print line }' | tr '\001' '|'
} | go run github.com/cpuguy83/go-md2man/v2@v2.0.7
