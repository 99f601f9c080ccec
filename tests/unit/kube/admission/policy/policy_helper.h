/* A request for tests of policies and match conditions. */
#pragma once

#include "kube/admission/policy/policy_input.h"
#include "proto/document_helper.h"

enum {
    REQUEST_OBJECT,
    REQUEST_OLD,
    REQUEST_INFO,
    REQUEST_PARAMS,
    REQUEST_NAMESPACE,
    REQUEST_PARTS
};

struct request {
    struct buf parts[REQUEST_PARTS];
    struct policy_input in;
};

/* Only alice may do something: delete pods. */
static inline struct cel_decision request_decide(void *context, const struct cel_access *access)
{
    (void)context;
    struct cel_decision d = {.allowed = str_is(access->verb, "delete") &&
                                        str_is(access->resource, "pods") && !access->account_name.n,
                             .reason = STR("by a test")};
    return d;
}

static inline struct request request_of(const char *object)
{
    static const struct cel_authorizer authorizer = {NULL, request_decide};
    static const char *const others[] = {
        [REQUEST_OLD] = "{'metadata':{'name':'x'},'spec':{'replicas':1}}",
        [REQUEST_INFO] = "{'operation':'UPDATE','name':'x','namespace':'n','dryRun':false,"
                         "'requestResource':{'group':'','version':'v1','resource':'pods'},"
                         "'userInfo':{'username':'alice','groups':['a','b']}}",
        [REQUEST_PARAMS] = "{'max':5}",
        [REQUEST_NAMESPACE] = "{'metadata':{'name':'n','labels':{'env':'test'},"
                              "'creationTimestamp':'2026-01-02T03:04:05Z'}}"};
    struct request r = {0};
    for (int i = 0; i < REQUEST_PARTS; i++) r.parts[i] = doc_of(others[i] ? others[i] : object);
    r.in = (struct policy_input){.object = doc_mp(&r.parts[REQUEST_OBJECT]),
                                 .old_object = doc_mp(&r.parts[REQUEST_OLD]),
                                 .request = doc_mp(&r.parts[REQUEST_INFO]),
                                 .params = doc_mp(&r.parts[REQUEST_PARAMS]),
                                 .namespace_object = doc_mp(&r.parts[REQUEST_NAMESPACE]),
                                 .authorizer = &authorizer};
    return r;
}

static inline void request_free(struct request *r)
{
    for (int i = 0; i < REQUEST_PARTS; i++) buf_free(&r->parts[i]);
}
