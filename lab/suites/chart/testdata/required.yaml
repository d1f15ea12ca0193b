image: {repository: registry.example/raftbank}
keySecret: bank-key
