/* Asks the user before a command does something that cannot be undone. */
#pragma once

/* Prints the question, followed by "? [y/N] ", on stderr, and returns whether the answer on stdin is yes. */
bool confirm(const char *format, ...) __attribute__((format(printf, 1, 2)));
