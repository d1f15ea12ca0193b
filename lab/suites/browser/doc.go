// Package browser tests the console in Chromium. It presses every button and checks the result with
// the bank, and fails if the console has a button that it has not pressed. It inspects the layout
// and accessibility of every page and dialog (inspect_test.go), and makes the documents' pictures
// and recording. apipage_test.go tests the page /docs.
//
//	make console
//	make screenshots
//	make recording
//
// Each page and dialog is inspected at 1,360 and 390 pixels, once in the light and once in the dark
// color scheme. A planted defect of each kind must be found. The inspection fails if:
//
//   - axe-core reports a serious or critical violation,
//   - a number wraps or is cut off, or a column is not aligned on its decimal point,
//   - the page, a dialog or a table scrolls sideways, or
//   - a control is not in the Tab order, or does not show its focus.
//
// With -every-story, every form that moves money goes through a lost request, a lost response, a
// reload, a closed tab, a cancellation and a second user. Otherwise each form gets a third of these,
// and -short keeps only the main forms and a few pages. Every list is compared with its download
// under each filter. To save a picture of everything that is inspected:
//
//	go test -tags browser ./lab/suites/browser -screens DIR
package browser
