package wire

// AdminAddresses is a kind of AdminRequest: none -> shard.Addresses, as the server has them now. A
// server answers it even before it has joined its cluster.
const AdminAddresses = "addresses"
