/* Splits the lines of resolv.conf into words. Words are separated by whitespace, and lines may end with CRLF. */
#ifndef LOGSHIP_NODE_RESOLV_CONF_H
#define LOGSHIP_NODE_RESOLV_CONF_H

#include "base/str.h"

/* Removes the next word from *line and stores it in *word. Returns false if the line has no more words. */
bool resolv_conf_word(struct str *line, struct str *word);

#endif
