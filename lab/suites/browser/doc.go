// Package browser tests the console in Chromium. It presses every button and checks the result with
// the bank, and fails if the console has a button that it has not pressed. It also makes the pictures
// for the documents.
//
//	make console
//	make screenshots
package browser
