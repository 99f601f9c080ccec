#include "api/server/definitions_load.h"

#include "api/routing/api_services.h"
#include "api/routing/definitions.h"
#include "api/server/kind_load.h"
#include "proto/log/recording.h"

static void put_definition(void *table, const struct object *crd)
{
    definitions_put(table, crd);
}

static void put_service(void *table, const struct object *service)
{
    api_services_put(table, (struct object *)service);
}

void definitions_load(struct api *a)
{
    if (a->api_services) {
        api_services_clear(a->api_services);
        kind_load(a, kind_apiservice, put_service, a->api_services);
    }
    definitions_clear(a->definitions);
    if (a->recording || (a->options.gate->read_only && kind_known(STR(RECORDING_DEFINITIONS))))
        kind_load(a, kind_by_key(STR(RECORDING_DEFINITIONS)), put_definition, a->definitions);
    kind_load(a, kind_crd, put_definition, a->definitions);
}
