package wire

// AdminAddresses is the kind of AdminRequest that asks a server for the addresses that it currently
// knows. The request has no body, and the reply is a shard.Addresses. A server answers it even
// before it has joined its cluster.
const AdminAddresses = "addresses"
