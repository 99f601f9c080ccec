/* A view that is filled from objects written as JSON with ' in place of ". */
#pragma once

#include "base/mem.h"
#include "node/network/view/view.h"
#include "proto/codec/json.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>

#include <cmocka.h>

static inline void view_put_bytes(struct view *v, struct str bytes)
{
    struct network_record r;
    struct error err = {0};
    for (size_t used; network_record_read(bytes, &r, &used, &err) == 1;) {
        if (view_put(v, &r, &err)) fail_msg("%s", err.text);
        bytes = (struct str){bytes.p + used, bytes.n - used};
    }
    assert_int_equal(bytes.n, 0);
}

/* The object as the masters would tell it, created at this revision; json NULL: it has gone. */
static inline void view_put_created(struct view *v, const char *resource, const char *ns,
                                    const char *name, const char *json, uint64_t revision)
{
    struct buf buf_auto whole = BUF_INIT, record = BUF_INIT;
    struct object_parts parts;
    struct error err = {0};
    const struct kind *kind = kind_by_key(str_of(resource));
    struct ident *id = ident_new(kind, *ns ? istr_of(ns) : NULL, str_of(name));
    struct object *o = NULL;
    id->created_revision = revision;
    id->created_s = revision > 0; /* all in the same second */
    if (json) {
        mem_auto char *text = mem_strdup(json);
        for (char *p = text; *p; p++)
            if (*p == '\'') *p = '"';
        if (json_parse(text, strlen(text), &whole, &err)) fail_msg("%s: %s", json, err.text);
        assert_int_equal(object_split(kind, mp_read(whole.data, whole.len), &parts, &err), 0);
        o = object_new(ident_ref(id), parts.body, parts.status);
        if (parts.node.n) o->node = istr_get(parts.node);
    }
    network_record_write(id, o, &record);
    view_put_bytes(v, (struct str){record.data, record.len});
    object_unref(o);
    ident_unref(id);
}

static inline void view_put_object(struct view *v, const char *resource, const char *ns,
                                   const char *name, const char *json)
{
    view_put_created(v, resource, ns, name, json, 0);
}

/* A slice with the ports "[{...}]" and the endpoints "[{...}]" of the service. */
static inline void view_put_slice(struct view *v, const char *ns, const char *service,
                                  const char *name, const char *ports, const char *endpoints)
{
    mem_auto char *json =
        mem_printf("{'metadata':{'labels':{'kubernetes.io/service-name':'%s'}},'addressType':"
                   "'IPv4','ports':%s,'endpoints':%s}",
                   service, ports, endpoints);
    view_put_object(v, "endpointslices.discovery.k8s.io", ns, name, json);
}

static inline void view_tell_revision(struct view *v, uint64_t revision)
{
    view_end_sync(v, VIEW_CLUSTER, revision);
    view_settle(v);
}
