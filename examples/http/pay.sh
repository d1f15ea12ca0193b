#!/bin/sh
# Pays 1 from account 1 to account 1001, and prints the payer's statement: pay.sh [URL [ID]]
# It shows the retry rule in plain HTTP, for languages without an SDK.
set -eu
url=${1:-http://localhost:9000}

# The id is the idempotency key. A real application stores it with its order before the first request.
id=${2:-$(cat /proc/sys/kernel/random/uuid 2>/dev/null || uuidgen)}

for pause in 0 1 2 4 8 16; do
  sleep "$pause"
  failure=0
  response=$(curl --silent --show-error --max-time 30 \
    --request PUT "$url/v1/transfers/$id" --header 'Content-Type: application/json' \
    --data '{"parts": [{"from": "1", "to": "1001", "amount": "1"}]}') || failure=$?
  printf '%s\n' "$response"

  case $failure in
    60 | 77 | 90) break ;; # The server could not be verified, and waiting does not fix that.
  esac
  case $response in
    *'"status":"committed"'*) exec curl --silent --show-error --fail-with-body "$url/v1/accounts/1/entries?limit=3" ;;
    *'"applied":"no"'*)
      echo "payment $id was refused" >&2
      exit 3
      ;;
    *'"retry":"no"'*) break ;;
  esac
  # What remains is safe to retry: "retry":"same_id", a lost response, or an error from a proxy.
done
echo "the outcome is unknown; fix the cause, then retry with the same id: $0 $url $id" >&2
exit 5
