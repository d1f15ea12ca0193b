package sso

import (
	"errors"
	"fmt"
	"strings"

	"raftbank/internal/network/keys"
)

// maxGroupsShown bounds the list in DescribeGroups.
const maxGroupsShown = 20

// DescribeGroups returns a sentence that says which groups a token has, or why it has none. It
// explains a lack of rights to the token's user. It returns "" if the token is not valid.
func (v *Verifier) DescribeGroups(token string) string {
	claims, _, err := v.claimsOf(token)
	if err != nil {
		return ""
	}
	groups, err := v.groupsOf(claims)
	if err != nil {
		return fmt.Sprintf("The ID token's claim %q (--sso-groups-claim) %v", v.options.GroupsClaim, err)
	}
	var shown []string
	for _, group := range groups[:min(len(groups), maxGroupsShown)] {
		shown = append(shown, fmt.Sprintf("%.200q", group))
	}
	list := strings.Join(shown, ", ")
	if more := len(groups) - len(shown); more > 0 {
		list += fmt.Sprintf(" and %d more", more)
	}
	return fmt.Sprintf("The ID token's claim %q has %s; --sso-group must match a name exactly", v.options.GroupsClaim, list)
}

// groupsOf returns at least one group, or an error that says what is wrong with the claim.
func (v *Verifier) groupsOf(claims map[string]any) ([]string, error) {
	name := v.options.GroupsClaim
	claim := claims[name]
	elsewhere, _ := claims["_claim_names"].(map[string]any) // OpenID Connect Core 5.6.2
	switch {
	case claim == nil && elsewhere[name] != nil:
		return nil, errors.New("was left out by the provider, as Entra ID does for a user with more than 200 groups")
	case claim == nil:
		return nil, errors.New("is absent; the provider must add it")
	case isUnverifiedEmail(claims, name):
		return nil, errors.New("has an unverified address")
	case isPrivateGoogleAccount(claims, name):
		return nil, errors.New("has the address of a private Google account; outside gmail.com, only the accounts of an organization get rights")
	}
	values, isList := claim.([]any)
	if !isList { // some providers send a single group as a string
		values = []any{claim}
	}
	var groups []string
	for _, value := range values {
		if group, ok := value.(string); ok {
			groups = append(groups, group)
		}
	}
	if len(groups) == 0 {
		return nil, errors.New("has no group names")
	}
	return groups, nil
}

func (v *Verifier) rightsOf(claims map[string]any) keys.Rights {
	groups, _ := v.groupsOf(claims) // a user without groups has no rights
	var rights keys.Rights
	for _, group := range groups {
		rights |= v.options.Groups[group]
	}
	return rights
}
