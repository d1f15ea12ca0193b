// The types of what the console reads. Those of the public API are generated from docs/openapi.json,
// so a change of the API that the console has not followed fails the type check.

type Schemas = import("./openapi.js").components["schemas"];

declare namespace api {
  type Account = Schemas["Account"];
  type AccountChange = Schemas["AccountChange"];
  type AccountChangePage = Schemas["AccountChangePage"];
  type AccountPage = Schemas["AccountPage"];
  type AccountSummary = Schemas["AccountSummary"];
  type Audit = Schemas["Audit"];
  type Cluster = Schemas["ClusterStatus"];
  type Currency = Schemas["Currency"];
  type Entry = Schemas["StatementEntry"];
  type Hold = Schemas["Hold"];
  type HoldPage = Schemas["HoldPage"];
  type HoldSearchPage = Schemas["HoldSearchPage"];
  type Learner = Schemas["LearnerStatus"];
  type Part = Schemas["TransferPart"];
  type PastAudit = Schemas["PastAudit"];
  type Period = Schemas["PeriodTotal"];
  type Problem = Schemas["Problem"];
  type Server = Schemas["ServerStatus"];
  type Split = Schemas["SplitStatus"];
  type StatementPage = Schemas["StatementPage"];
  type Status = Schemas["BankStatus"];
  type Step = Schemas["TransferStep"];
  type Totals = Schemas["PaymentTotals"];
  type Transfer = Schemas["Transfer"];
  type TransferPage = Schemas["TransferPage"];

  /** GET /console/login */
  interface Holder { name: string; owner?: string; rights: string[] | null }

  /** GET /console/live */
  interface Live { seconds: Second[]; failed: Failed[]; bank_accounts: string[] }
  interface Second { committed: number; refused: number; between: number; p50_us: number }
  interface Movement { id: string; from: string; to: string; amount: string; currency?: string }
  interface Failed extends Movement { at: string; outcome: string; reason?: string; available?: string }

  /** GET /console/seen/{id} */
  interface Seen { steps: { at_us: number; actor: string; text: string }[] | null }

  /** GET /console/in-doubt */
  interface InDoubt { transfers: Movement[]; more: boolean }

  /** GET /demo */
  interface Demo { servers: Record<string, string> }
}
