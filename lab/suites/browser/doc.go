// Package browser tests the console in Chromium. It presses every button and checks the result with
// the bank, and fails if the console has a button that it has not pressed. It inspects the layout
// and accessibility of every page and dialog (inspect_test.go), and makes the documents' pictures
// and recording. apipage_test.go tests the page /docs.
//
//	make console
//	make screenshots
//	make recording
package browser
