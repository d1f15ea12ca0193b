package wire

// AdminHello is the kind of AdminRequest that asks a server for its current keys and revocations. The
// request has no body. The reply's Body is the frame of the HelloReply that a new connection would
// get, without Topology and Table. A server answers it outside its event loop, in every state.
const AdminHello = "hello"
