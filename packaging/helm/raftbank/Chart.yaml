apiVersion: v2
name: raftbank
description: A replicated, sharded ledger for accounts and payments
type: application
version: 0.11.0
appVersion: 0.11.0
# Start ordinals of StatefulSets are stable from 1.31.
kubeVersion: ">=1.31.0-0"
keywords: [ledger, payments, database, raft]
annotations:
  licenses: Apache-2.0
