/* Reading single entries of the log. */
#pragma once

struct store_cursor;
/* Makes a new cursor read nothing ahead for its first few records. It checks the hash chain as always, but hashes such
 * a record only when the next one is read. */
void store_cursor_read_few(struct store_cursor *c);
