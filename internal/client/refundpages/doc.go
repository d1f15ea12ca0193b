// Package refundpages lets one request read a payment and its refunds with one query to each
// cluster. A cluster's answer to the lookup includes its page of refunds if there are none, and the
// client keeps that page in the context until the request asks for the refunds.
//
// A page is a strong read made during the request, so the context must not outlive the request, nor
// be used to read the refunds after sending one.
//
// Read first: Collect in refundpages.go.
package refundpages
