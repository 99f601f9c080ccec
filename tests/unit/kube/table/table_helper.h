/* Compares the row of an object with the expected cells. */
#pragma once

#include "kube/table/table.h"
#include "proto/document_helper.h"

enum { NOW = 1000000 };

/* The parts of an object as the core stores them; NULL: none. */
struct given {
    const char *kind, *body, *status, *node;
    int64_t deleted_s;
};

static inline void assert_cells(struct given g, const char *want)
{
    const struct kind *kind = kind_by_key(str_of(g.kind));
    assert_non_null(kind);
    struct buf body buf_auto = doc_of(g.body), status buf_auto = BUF_INIT, row buf_auto = BUF_INIT;
    if (g.status) {
        buf_free(&status);
        status = doc_of(g.status);
    }
    struct ident *id = ident_new(kind, kind->namespaced ? istr_of("default") : NULL, STR("obj"));
    id->created_s = NOW - 90;
    struct object *o = object_new(id, doc_from_buf(&body), g.status ? doc_from_buf(&status) : NULL);
    o->node = g.node ? istr_of(g.node) : NULL;
    o->deleted_s = g.deleted_s;
    table_put_cells(&(struct table){.now_s = NOW}, o, &row);
    object_unref(o);
    struct buf cells buf_auto = BUF_INIT;
    assert_int_equal(json_parse(row.data, row.len, &cells, NULL), 0);
    assert_doc(doc_mp(&cells), want);
}

#define AGE "'90s'"
