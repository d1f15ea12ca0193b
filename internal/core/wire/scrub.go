package wire

// AdminScrub is a kind of AdminRequest: api.ScrubRequest -> api.ScrubReply. Only servers whose
// status has Storage know it.
const AdminScrub = "scrub"
