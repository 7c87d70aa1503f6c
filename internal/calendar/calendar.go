// Package calendar has the length of a day, for code that calculates with Unix seconds.
package calendar

// DaySeconds is the length of every day in UTC, since Unix time has no leap seconds.
const DaySeconds = 24 * 60 * 60
