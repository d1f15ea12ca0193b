#!/bin/sh
# Prints the manual page, made of the pages in docs/reference: packaging/manual.sh VERSION
set -eu
cd "$(dirname "$0")/.."

# section PAGE TITLE prints a page under another title, without its comments.
section() {
  sed "1s/.*/# $2/; /^<!--.*-->\$/d" "docs/reference/$1.md"
  echo
}

{
  printf '%% raftbank 1 "" "raftbank %s"\n\n# NAME\n\nraftbank - replicated, sharded ledger for accounts and payments\n\n' "$1"
  # Links lose their targets. Each table row becomes a term and its definition, because tables are wider than a terminal.
  {
    section commands DESCRIPTION
    section cli USAGE
    section shell SHELL
    section json-fields "JSON FIELDS"
    section errors ERRORS
    section refusals REFUSALS
    section configuration CONFIGURATION
    section metrics METRICS
    section limits LIMITS
  } |
    sed -E 's/\[([^]]+)\]\([^)]*\)/\1/g; s/\\[|]/\x01/g' | awk -F ' *[|] *' '
    /^[|]-/ { split(heading, head); line = ""; next }
    { print line; line = heading = $0 }
    /^[|]/ {
      line = $2 "\n: " $3
      for (i = 4; i < NF; i++) if ($i != "") line = line ". " head[i] ": " $i
      line = line "\n"
    }
    END { print line }' | tr '\001' '|'
} | go run github.com/cpuguy83/go-md2man/v2@v2.0.7
