/* What tests of claims and volumes share. */
#pragma once

#include "actors/fixture.h"

/* `more` has further fields of the spec, each with a comma after it. */
static inline void create_volume(struct fixture *s, const char *name, const char *size,
                                 const char *more)
{
    mem_auto char *text = mem_printf("{'metadata':{'name':'%s','labels':{'disk':'%s'}},'spec':{%s"
                                     "'accessModes':['ReadWriteOnce'],'capacity':{'storage':'%s'},"
                                     "'hostPath':{'path':'/x'}}}",
                                     name, name, more, size);
    fixture_create(s, kind_pv, text);
}

static inline void create_claim(struct fixture *s, const char *name, const char *size,
                                const char *more)
{
    mem_auto char *text = mem_printf("{'metadata':{'name':'%s'},'spec':{%s'accessModes':["
                                     "'ReadWriteOnce'],'resources':{'requests':{'storage':'%s'}}}}",
                                     name, more, size);
    fixture_create(s, kind_pvc, text);
}

static inline void create_class(struct fixture *s, const char *name, const char *provisioner,
                                const char *mode, const char *more)
{
    mem_auto char *text = mem_printf("{'metadata':{'name':'%s'},%s'provisioner':'%s',"
                                     "'reclaimPolicy':'Delete','volumeBindingMode':'%s'}",
                                     name, more, provisioner, mode);
    fixture_create(s, kind_storageclass, text);
}

#define CLASS(name) "'storageClassName':'" name "',"

static inline void assert_field(struct mp value, const char *wanted)
{
    struct str text = mp_str(value);
    if (!str_is(text, wanted))
        fail_msg("is \"%.*s\", not \"%s\"", (int)text.n, text.n ? text.p : "", wanted);
}

static inline void assert_phase(struct fixture *s, const struct kind *kind, const char *name,
                                const char *phase)
{
    assert_non_null(fixture_get(s, kind, name));
    assert_field(status_path(fixture_get(s, kind, name)->status, "phase"), phase);
}

/* The claim and the volume name each other, and both say so. volume "": the claim waits. */
static inline void assert_bound(struct fixture *s, const char *claim, const char *volume)
{
    const struct object *c = fixture_get(s, kind_pvc, claim);
    assert_non_null(c);
    assert_field(doc_path(c->body, "spec.volumeName"), volume);
    assert_phase(s, kind_pvc, claim, *volume ? "Bound" : "Pending");
    if (!*volume) return;
    assert_phase(s, kind_pv, volume, "Bound");
    assert_field(doc_path(fixture_get(s, kind_pv, volume)->body, "spec.claimRef.name"), claim);
}

/* Whether there is an Event about this object, with this reason and message. */
static inline bool was_told(struct fixture *s, const char *about, const char *reason,
                            const char *message)
{
    for (struct actor *a = world_first(s->world, kind_event, NULL); a; a = world_next(a, NULL)) {
        const struct doc *body = a->object->body;
        if (mp_is(doc_path(body, "involvedObject.name"), about) &&
            mp_is(doc_path(body, "reason"), reason) && mp_is(doc_path(body, "message"), message))
            return true;
    }
    return false;
}
