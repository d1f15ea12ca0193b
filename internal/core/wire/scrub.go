package wire

// AdminScrub is a kind of AdminRequest: serverapi.ScrubRequest -> serverapi.ScrubReply. Only servers whose
// status has Storage know it.
const AdminScrub = "scrub"
