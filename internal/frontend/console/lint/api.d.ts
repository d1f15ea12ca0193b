// The types of what the console reads. Those of the public API are generated from docs/openapi.json,
// so a change of the API that the console has not followed fails the type check.

type Schemas = import("./openapi.js").components["schemas"];

declare namespace api {
  type Account = Schemas["Account"];
  type AccountChange = Schemas["AccountChange"];
  type AccountPage = Schemas["AccountPage"];
  type AccountSummary = Schemas["AccountSummary"];
  type Actor = Schemas["Actor"];
  type Audit = Schemas["Audit"];
  type BalanceSheet = Schemas["BalanceSheet"];
  type Chart = Schemas["Chart"];
  type Cluster = Schemas["ClusterStatus"];
  type Condition = Schemas["StoredCondition"];
  type Entry = Schemas["StatementEntry"];
  type GroupPage = Schemas["GroupPage"];
  type Hold = Schemas["Hold"];
  type IncomeStatement = Schemas["IncomeStatement"];
  type JournalPage = Schemas["JournalPage"];
  type JournalPayment = JournalPage["payments"][number];
  type Learner = Schemas["LearnerStatus"];
  type Part = Schemas["TransferPart"];
  type PastAudit = Schemas["PastAudit"];
  type Posting = JournalPayment["postings"][number];
  type Problem = Schemas["Problem"];
  type RefundRequest = Schemas["RefundRequest"];
  type ReportSection = IncomeStatement["currencies"][number]["revenue"];
  type Roles = Pick<NonNullable<Transfer["summary"]>, "outside_accounts" | "fee_accounts">;
  type Server = Schemas["ServerStatus"];
  type Split = Schemas["SplitStatus"];
  type Status = Schemas["BankStatus"];
  type Step = Schemas["TransferStep"];
  type Totals = Schemas["PaymentTotals"];
  type Transfer = Schemas["Transfer"];
  type TrialBalance = Schemas["TrialBalance"];
  type TrialLine = GroupPage["lines"][number];
  type TrialSums = TrialBalance["currencies"][number]["total"];

  // The responses of the routes that are not in the document (routes.Private).
  interface Holder { name: string; bank: string; session: string; owner?: string; rights: string[] | null; via?: string; pays_from?: string; up_to?: string }
  interface Live { seconds: Second[]; failed: Failed[] }
  interface Second { committed: number; refused: number; between: number; p50_us: number }
  interface Movement { id: string; from: string; to: string; amount: string; currency?: string }
  interface Failed extends Omit<Movement, "id"> { id?: string; at: string; outcome: string; reason?: string; available?: string }
  interface Owed { balances: Partial<Record<string, string>>; gross?: Partial<Record<string, { owed: string; overdrawn: string }>>; lends?: boolean }
  interface Figure { name: "volume" | "fees" | "revenue" | "top_ups"; total: string; days: string[]; change?: string }
  interface Activity { currency: string; figures: Figure[]; to_company: Record<string, string>; from_company: Record<string, string> }
  interface Activities extends Omit<Totals, "totals" | "time_zone"> { days: string[]; currencies: Activity[] }
  interface Share { account: string; currency?: string; changes: Partial<Record<string, string>>; total: string }
  interface PaymentSums { currency?: string; paid: string; refunded: string; captured: string; shares: Share[] }
  interface Coverage { silent?: string[]; behind?: string[] }
  interface ShopMoney { currency?: string; balance?: string; earned_today?: string; paid_out?: string }
  interface ShopSums extends Coverage { currencies: ShopMoney[]; payout_days: number; in_doubt?: boolean }
  type ShopList = "payments" | "payouts" | "refunds";
  interface ShopLine { transfer: Transfer; currency?: string; gross: string; fees: string; net: string }
  interface ShopPage extends Coverage { lines: ShopLine[]; next?: string; names_missing?: string[] }
  interface Seen { steps: { at_us: number; actor: string; text: string }[] | null }
  interface InDoubt { transfers: Movement[]; more: boolean }
  interface Demo { servers: Record<string, string>; marketplace: boolean }

  // Package scenes documents these.
  interface Consensus { clusters: Group[]; servers: Replica[]; actions: Action[]; scene?: Scene }
  interface Recording { clusters: Group[]; scenes: Scene[] }
  interface Group { name: string; first: number; last: number; servers: number[] }
  interface Replica { server: number; role: string; term: number; term_suffix?: string; commit: number; condition: string; log?: LogEntry[] }
  interface LogEntry { index: number; term: number; kind: "empty" | "transfer" | "prepare" | "finish" | "tombstone" | "bookkeeping" }
  interface Action { number: number; title: string; running: boolean; result: string }
  interface Scene extends Action {
    topic: string;
    before: Replica[];
    steps: SceneStep[];
    heartbeats: number;
    unsent: boolean;
    shortened: boolean;
    too_many_accounts: boolean;
  }
  interface SceneAccount { number: string; amounts?: SceneAmounts; effect: string }
  interface SceneAmounts { cluster: string; unit: string; balance: string; reserved: string; pending_in: string; available: string }
  interface SceneStep {
    at_us: number;
    style: "raft" | "request" | "note" | "decision" | "fault" | "gap";
    from: number;
    to?: number[];
    lost?: number[];
    label: string;
    sentence: string;
    repeats?: number;
    message?: string;
    fields?: { name: string; value: string }[];
    changed: Replica[];
    accounts?: SceneAccount[];
  }
}
