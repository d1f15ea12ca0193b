package payfile

import (
	"strings"
	"testing"

	"github.com/stretchr/testify/require"
)

func TestDateIsReadOrRefused(t *testing.T) {
	const file = "from,to,amount,effective_date\na:x,b:x,1,"
	o := Options{Today: "2026-05-10"}
	for day, cells := range map[string][]string{
		"2025-11-03": {"3 Nov 2025", "3. November 2025", "3 de noviembre de 2025", "3. listopadu 2025", "mar. 3 nov. 2025", "3 nov 2025 mar", "3 nov 2025 mardi", "03-Nov-25"},
		"2025-03-03": {"3. März 2025", "3 mars 2025", "mar 3 mar 2025", "March 3rd 2025", "3. Mrz. 2025"},
		"2026-01-31": {"31-01-26", "31.01.26", "1/31/26", "01-31-26"},
		"2026-03-25": {"25.03.26", "25/03/2026", "3/25/26"},
		"2026-03-26": {"26/03/26"},
		"2004-03-25": {"25.03.04", "25-Mar-04", "25-03-2004"},
	} {
		for _, c := range cells {
			require.Equal(t, "a:x>b:x 1 effective "+day, describePayments(strings.NewReader(file+c), o), c)
		}
	}
	for c, cause := range map[string]string{
		"3. marraskuuta 2025": `unknown month "marraskuuta"`,
		"3. lipnja 2025":      "write 2025-07-03, as it was read then", // June in Croatian
		"settimana 3 2025":    `unknown month "settimana"`,
		"25-03-04":            "may begin with its year: pass --date-order ymd if it means 2025-03-04",
		"25-03-26":            "may begin with its year",
		"25/12/15":            "may begin with its year",
		"27/02/15":            "may begin with its year",
		"9. listopada 2024.":  "2024-11-09 in Polish, but 2024-10-09 in Croatian",
		"9 lip 2024":          "2024-07-09 in Polish, but 2024-06-09 in Croatian",
		"26-05-09 10:00":      "may begin with its year",
	} {
		require.Contains(t, describePayments(strings.NewReader(file+c), o), cause, c)
	}
}

func TestOrderOrAnotherDateSettlesTheYear(t *testing.T) {
	const file = "from,to,amount,effective_date\na:x,b:x,1,25/03/26\n"
	read := func(order DateOrder, more string) string {
		return describePayments(strings.NewReader(file+more), Options{Today: "2026-05-10", DateOrder: order})
	}
	require.Equal(t, "a:x>b:x 1 effective 2025-03-26", read(YearFirst, ""))
	require.Equal(t, "a:x>b:x 1 effective 2026-03-25", read(DayFirst, ""))
	require.Contains(t, read("", "a:x,b:x,1,31/03/26\n"), "effective 2026-03-25")
	require.Contains(t, read("", "a:x,b:x,1,31/03/2026\n"), "may begin with its year")
}

func TestEveryNameOfAMonthHasAnAbbreviation(t *testing.T) {
	require.NotEmpty(t, monthNames)
	for name := range monthNames {
		_, whole := monthOf(name)
		require.True(t, whole, name)
	}
}

func TestZoneOfAHeader(t *testing.T) {
	for zone, headers := range map[string][]string{
		"UTC":                 {"Created (UTC)", "created_at_utc", "createdAtUTC", "Date GMT", "Time (Z)"},
		"-08:00":              {"Date (UTC-8)", "Date (GMT -08:00)", "Date (UTC−8)", "Date (-0800)"},
		"+05:30":              {"Date UTC+5:30", "Date (+05:30)"},
		"America/Los_Angeles": {"Created (America/Los_Angeles)"},
		"PST":                 {"Date (PST)", "Date PST"},
		"cet":                 {"date_cet"},
		"ET":                  {"Time ET"},
		"Pacific":             {"Date, Pacific Time"},
		"Berlin":              {"Date (Berlin time)"},
		"":                    {"Effective date", "CREATED AT", "DATE ET HEURE", "Date (DD/MM/YYYY)", "Date (YYYY-MM-DD)", "Date (local time)", "Date-1", "Dutch date", "POST DT"},
	} {
		for _, header := range headers {
			require.Equal(t, zone, zoneOf(header), header)
		}
	}
}
