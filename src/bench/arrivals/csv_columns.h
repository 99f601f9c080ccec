/* Finds the header of a trace's CSV file, decides what its columns mean, and parses its rows. This code does no I/O. */
#pragma once

#include "base/buf.h"
#include "bench/arrivals/csv.h"
#include "terminal/options.h"

enum csv_field {
    CSV_NAME,
    CSV_CPU,    /* In cores. */
    CSV_MEMORY, /* In bytes. */
    CSV_GPU,
    CSV_GPU_SHARE, /* The fraction of each GPU that a pod uses. */
    CSV_GPU_MODEL,
    CSV_CREATED,
    CSV_SCHEDULED,
    CSV_DELETED,
    CSV_DURATION,
    CSV_PRIORITY,
    CSV_PRIORITY_CLASS, /* A word that stands for a priority. */
    CSV_NAMESPACE,
    CSV_MAX_PODS,
    CSV_COUNT,
    CSV_FIELDS
};

enum csv_subject { CSV_PODS = 1, CSV_NODES = 2 };

struct csv_options {
    /* Mappings of the form "MEANING=HEADER". An empty header makes the reader ignore that meaning. */
    struct option_list columns;
    double time_unit_s; /* The unit of numeric times, or 0 if none was given. */
};

struct csv_meaning;
struct csv_sheet {
    struct csv csv;
    double time_unit_s;
    struct str *headers;
    size_t header_count;
    struct {
        const struct csv_meaning *meaning; /* NULL if the file lacks the field. */
        size_t column;
    } fields[CSV_FIELDS];
    /* The current row. A missing value has an empty text, and NAN as its number. */
    struct str texts[CSV_FIELDS];
    double numbers[CSV_FIELDS];
};

/* Reads up to the header. It appends a line to `notes` for skipped lines and for unused columns. The caller frees the
 * table, even after an error. */
int csv_sheet_open(struct csv_sheet *t, struct str text, enum csv_subject subject,
                   const struct csv_options *options, struct buf *notes, struct error *err);
/* Reads the next row. Returns E_NOTFOUND at the end of the text. */
int csv_sheet_next(struct csv_sheet *t, struct error *err);
/* Sets and returns an error about a cell of the current row, such as "line 7, column 2 (cpu): 'x' PROBLEM". */
int csv_sheet_refuse(const struct csv_sheet *t, enum csv_field field, const char *problem,
                     struct error *err);
void csv_sheet_free(struct csv_sheet *t);
