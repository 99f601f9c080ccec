/* Finds the network addresses in a program's arguments, variables and files. This code does no I/O. */
#pragma once

#include "base/str.h"

struct named_address {
    /* The word before the address, such as a variable's name, by which two versions of it are matched. */
    struct str setting;
    struct str host;
    unsigned port; /* It may follow from the scheme, and is 0 if it is unknown. */
    /* The text is certainly an address, whereas a bare "redis:7" may as well be an image. */
    bool is_certain;
};

struct address_search {
    struct str text, rest;
    struct str previous; /* The last word that was no address. */
    unsigned siblings;   /* How often a port was sought in another variable. */
};
static inline struct address_search addresses_in(struct str text)
{
    return (struct address_search){text, .rest = text};
}
/* Stores the next address, which points into the text. Returns false if there is none. */
bool addresses_next(struct address_search *s, struct named_address *out);
