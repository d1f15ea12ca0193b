package wire

// AdminRepair is a kind of AdminRequest: serverapi.RepairRequest -> serverapi.RepairReply. A server answers it
// even while it waits for a repair of its history.
const AdminRepair = "repair"
