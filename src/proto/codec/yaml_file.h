/* Parses a file with one YAML or JSON document that a person has written. This code does no I/O. */
#pragma once

#include "proto/codec/yaml.h"
#include "proto/codec/yaml_place.h"

struct yaml_file {
    bool keeps_spelling; /* The caller sets this, as in struct yaml_source. */
    struct buf packed;   /* The document as msgpack. */
    struct yaml_place place;
    struct buf text; /* The storage for `place`. */
};
#define yaml_file_auto __attribute__((cleanup(yaml_file_free)))
void yaml_file_free(struct yaml_file *f);

/* Accepts any line endings, and refuses duplicate keys. Returns E_NOTFOUND if the text has no document and E_EXISTS if
 * it has several, and leaves the message for these two cases to the caller. */
MUST_CHECK int yaml_file_parse(struct str saved, struct yaml_file *out, struct error *err);
