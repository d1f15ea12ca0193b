package httpapi

import (
	"context"
	"net/http"
	"time"
	_ "time/tzdata" // a container may have no time zones

	"github.com/danielgtaylor/huma/v2"

	"raftbank/client"
	"raftbank/internal/text/zonename"
)

type totalsRequest struct {
	From     string `query:"from" format:"date" doc:"The first day. The default is the last day."`
	To       string `query:"to" format:"date" doc:"The last day, which is included. The default is today."`
	TimeZone string `query:"time_zone" default:"UTC" minLength:"1" maxLength:"64" example:"Europe/Berlin" doc:"The IANA name of the time zone in which days begin."`
	Interval string `query:"interval" default:"day" enum:"day,hour,15m" doc:"The length of a period. One request can have 366 days by day, 31 by hour, and 7 by 15m."`
	Owner    string `query:"owner" minLength:"1" maxLength:"64" doc:"Add up only this owner's accounts. A token with an owner is always limited to that owner."`
	PartialOption
}

// totalsAnswer has the totals of some periods.
type totalsAnswer struct {
	TimeZone string               `json:"time_zone" doc:"The time zone of the periods."`
	Totals   []client.PeriodTotal `json:"totals" nullable:"false" doc:"The totals by period and then by currency. Periods without any are left out."`
	client.Coverage
}

func (a *API) totalsRoute(api huma.API) {
	route(api, huma.Operation{
		OperationID: "getTotals", Method: http.MethodGet, Path: "/v1/totals", Summary: "Get daily totals",
		Description: "Adds up the payments of the bank or of one owner by day and currency. The volume is what customers paid to other customers, minus refunds. " +
			"Fees, top-ups and payouts are reported separately, and so is what customers paid to and received from each type of company account. Exchanges do not count.",
	}, []string{codeBusy, codeUnavailable, codeConfigurations}, a.getTotals)
}

// timeZone returns the zone that the parameter time_zone names. Without a name it is UTC.
func timeZone(name string) (*time.Location, *Problem) {
	zone, err := zonename.Load(name)
	if err != nil || name == "Local" {
		return nil, invalid("query.time_zone: unknown time zone %.100q; use an IANA name such as Europe/Berlin", name)
	}
	return zone, nil
}

func (a *API) getTotals(ctx context.Context, in *totalsRequest) (*body[totalsAnswer], error) {
	zone, p := timeZone(in.TimeZone)
	if p != nil {
		return nil, p
	}
	v, err := a.payments.Totals(ctx, callerOf(ctx), client.TotalsQuery{
		From: in.From, To: in.To, Location: zone, Interval: client.Interval(in.Interval), Owner: in.Owner, AllowPartial: in.AllowPartial,
	})
	if err != nil && v.Incomplete() != nil {
		return nil, incompleteProblem(ctx, v.Coverage)
	}
	if err != nil {
		return nil, readProblem(err)
	}
	return answer(totalsAnswer{TimeZone: in.TimeZone, Totals: append([]client.PeriodTotal{}, v.Totals...), Coverage: v.Coverage})
}
