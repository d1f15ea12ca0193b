package httpapi

import (
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"
)

// amountMark is the extension by which the SDKs know which strings to convert to integers.
const amountMark = "x-amount"

// amountDigits occurs in the patterns of amounts, and in no others.
const amountDigits = `[1-9][0-9]*`

// amountsWithoutPattern are the remaining amounts, and lists and maps of amounts.
var amountsWithoutPattern = []string{
	"Account.balances",
	"Account.shortfall",
	"DatedBalance.balances",
	"Problem.refundable",
	"Transfer.company_amounts",
	"Transfer.refundable",
	"Transfer.refundable_with_company_parts",
	"Transfer.refunded",
	"TransferStep.amount",
}

// markAmount marks the schema of the field "Schema.name", or that of its elements, if it is an
// amount in minor units.
func markAmount(field string, s *huma.Schema) {
	if s.Items != nil {
		s = s.Items
	}
	if values, ok := s.AdditionalProperties.(*huma.Schema); ok {
		s = values
	}
	if strings.Contains(s.Pattern, amountDigits) || slices.Contains(amountsWithoutPattern, field) {
		s.Extensions = map[string]any{amountMark: true}
	}
}
