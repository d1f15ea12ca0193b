package wire

// AdminHello is the kind of AdminRequest that asks a server for the HelloReply that a new connection
// would get now, with its keys and revocations. The request has no body, and the reply's Body is the
// frame of that message. A server answers it outside its event loop, in every state. Releases up to
// 0.7.0 refuse it with StatusBadRequest.
const AdminHello = "hello"
