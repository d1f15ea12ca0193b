package human

import "strings"

// Decimal writes a number of minor units with a currency's decimal places: "1250" with 2 places is
// "12.50". A text that is not a whole number is returned unchanged.
func Decimal(minorUnits string, places int) string {
	number := strings.TrimPrefix(minorUnits, "-")
	if places == 0 || number == "" || strings.Trim(number, "0123456789") != "" {
		return minorUnits
	}
	sign := minorUnits[:len(minorUnits)-len(number)]
	number = strings.Repeat("0", max(0, places+1-len(number))) + number
	return sign + number[:len(number)-places] + "." + number[len(number)-places:]
}
