package tidy

// allowedCalls is all that frontends may call on the client and its hooks. Anything else goes through
// internal/bank, so that each rule about payments, accounts and callers exists once.
var allowedCalls = []allowance{
	{
		why:   "connecting, and finding out who the caller is",
		calls: "client.OpenWith clienthook.With clienthook.Topology clienthook.Health Client.Close Client.Verify client.ActingFor clienthook.ReadingFor",
	},
	{
		why:   "formatting: names and currencies never change",
		calls: "Client.Names Client.CurrencyOf Client.Decimals Client.DecimalPlaces",
	},
	{
		why:   "the clusters' health belongs to no account",
		calls: "Client.BankID Client.Ready Client.Status Client.Capacity Client.Forecast Client.InDoubt",
	},
	{
		why:   "an audit covers the whole bank, and is the same for every caller",
		calls: "Client.Audit Client.AuditAt Client.Closing Client.ClosingAt Client.ClosingPage",
	},
	{
		why:   "diagnostics show what single servers have",
		where: "cli/",
		calls: "Client.Replicas Client.Datastore Client.CheckConservation Client.CheckIDs Client.CheckStorage",
	},
	{
		why:   "operating the servers moves no money",
		where: "cli/",
		calls: "Client.BackupTo Client.RepairFrom Client.Replace Client.Abandon Client.RevokeToken Client.RevokeTokensNamed Client.Upgrade Client.FinishUpgrade Client.CheckGrow Client.Grow Client.CancelGrow",
	},
	{
		why:   "the overview's sums over all customers are the same for every caller",
		where: "console/overview.go",
		calls: "Client.Books Client.Owed Books.CustomerBalances Books.Chart Client.PaymentTotals",
	},
	{
		why:   "a read shows that started servers are ready",
		where: "cli/supervisor/",
		calls: "Client.Balance",
	},
	{
		why:   "a read shows that a temporary bank is ready",
		where: "tempbank/",
		calls: "Client.Balance",
	},
	{
		why:   "the load generator measures the client itself",
		where: "loadtest/",
		calls: "Client.Transfer Client.TransferMany Client.Balance Client.OpenAccounts Client.FindAll Client.CheckConservation " +
			"Client.Find Client.PlaceHold Client.AdjustHold Client.CaptureHold Client.Accounts Client.Books Books.Chart Books.OpenAccountWith",
	},
	{
		why:   "the demo plays an application that uses the Go client",
		where: "cli/demo/",
		calls: "Client.OpenAccounts Client.ChangeAccount Client.Transfer Client.PlaceHold Client.CaptureHold Client.Refund Client.LookUp",
	},
	{
		why:   "the sandbox injects faults into its own bank",
		where: "cli/sandbox/",
		calls: "client.Open Client.Balance Client.Transfer Client.GetTransfer Client.Resolve clienthook.Ask clienthook.Fault clienthook.Lie clienthook.SendLatePrepare",
	},
	{
		why:   "the user of --unchanged vouches for the ids of the lines",
		where: "files/payrun/",
		calls: "clienthook.SkippingIDCheck",
	},
	{
		why:   "a crash point ends the process in the middle of a transfer",
		where: "cli/",
		calls: "clienthook.Crash",
	},
}
