#!/bin/sh
# Pays 1 from account 1 to account 1001, and prints the payer's statement: pay.sh [URL]
set -eu
url=${1:-http://localhost:9000}

# The id is the idempotency key. A real application stores it with its order before the first request.
id=$(cat /proc/sys/kernel/random/uuid 2>/dev/null || uuidgen)

# It is always safe to repeat a request with the same id, which is what --retry does.
curl --silent --show-error --fail-with-body --retry 10 --retry-all-errors --retry-max-time 60 \
  --request PUT "$url/v1/transfers/$id" --header 'Content-Type: application/json' \
  --data '{"parts": [{"from": "1", "to": "1001", "amount": "1"}]}'

curl --silent --show-error --fail-with-body "$url/v1/accounts/1/entries?limit=3"
