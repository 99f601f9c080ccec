/* Tables of cases for CEL: one a line, fields split by tabs. In expressions and details, \\ \t \n \r \0
 * stand for the characters; the first line names the columns. "=" repeats the column of the line before.
 *
 * Two forms are known, by their first column:
 * - "group" has a schema (OpenAPI v3), an object, and what Kubernetes answers: cases.tsv is such a table.
 * - "file" is the CEL specification's own form, without schemas. */
#pragma once

#include "kube/cel/cel.h"

enum { TABLE_COLUMNS = 16 };

struct table_case {
    struct str columns[TABLE_COLUMNS];
    struct arena *memory; /* of this case */
};

/* Both append what is wrong; nothing: the case passes. */
void table_check_schema(struct table_case *c, struct buf *wrong);
void table_check_specification(struct table_case *c, struct buf *wrong);

/* Values carry their type: {"int":"-5"}, {"list":[...]}, {"map":[[key,value],...]}. */
struct cel_value table_value(struct cel_run *run, struct mp typed);
/* Appends the difference, if there is one. */
void table_compare(struct cel_run *run, struct cel_value found, struct str expected,
                   struct buf *wrong);
/* "map(string, int)" */
const struct cel_type *table_type(struct arena *memory, struct str *text);
struct mp table_json(struct arena *memory, struct str text);
void table_show(struct cel_value v, struct buf *out);
