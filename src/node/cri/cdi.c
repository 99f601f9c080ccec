#include "node/cri/cdi.h"

#include "base/mem.h"
#include "proto/codec/json.h"

#include <string.h>

#define NEEDS_CDI "the container's devices need the Container Device Interface (CDI), "

/* The first versions that read the names from the container's configuration. */
static const struct cdi_runtime {
    const char *name, *since;
} cdi_runtimes[] = {
    {.name = "containerd", .since = "1.7.2"},
    {.name = "cri-o", .since = "1.28.0"},
};

/* Converts a version such as "v1.7.2-k3s1" or "1.6.20~ds1" to a number. Missing parts count as 0. */
static uint64_t cdi_version_number(const char *text)
{
    uint64_t number = 0;
    text += *text == 'v';
    for (unsigned i = 0; i < 3; i++) {
        uint64_t part = 0;
        size_t n = strspn(text, "0123456789");
        if (!str_to_u64((struct str){text, n}, &part) || part > UINT16_MAX) part = 0;
        number = number << 16 | part;
        text += n + (text[n] == '.');
    }
    return number;
}

/* From version 2 on, CDI is enabled unless the configuration says otherwise. */
static bool containerd_enables_cdi(const char *version, const char *config)
{
    buf_auto struct buf packed = BUF_INIT;
    return json_parse(config, strlen(config), &packed, NULL) == 0 &&
           mp_bool(mp_get(mp_read_buf(&packed), "enableCDI"),
                   cdi_version_number(version) >= cdi_version_number("2"));
}

int cdi_check_description(const char *name, const char *version, const char *config,
                          struct error *err)
{
    for (size_t i = 0; i < COUNT_OF(cdi_runtimes); i++) {
        const struct cdi_runtime *r = &cdi_runtimes[i];
        if (strcmp(name, r->name) != 0) continue;
        if (cdi_version_number(version) < cdi_version_number(r->since))
            return error_set(err, E_UNSUPPORTED,
                             NEEDS_CDI "which %s %s lacks: install %s %s or later, and restart the "
                                       "node agent",
                             name, version, name, r->since);
        if (strcmp(name, "containerd") != 0 || containerd_enables_cdi(version, config)) return 0;
        return error_set(err, E_UNSUPPORTED,
                         NEEDS_CDI "which is disabled in containerd: set enable_cdi = true in its "
                                   "configuration, and restart it");
    }
    return error_set(err, E_UNSUPPORTED,
                     NEEDS_CDI "and the runtime %s is not known to support it: use containerd or "
                               "CRI-O",
                     name);
}

int cdi_check_runtime(const struct cri *cri, struct error *err)
{
    Cri__VersionRequest version_request = CRI__VERSION_REQUEST__INIT;
    Cri__StatusRequest status_request = CRI__STATUS_REQUEST__INIT;
    Cri__VersionResponse *version = NULL;
    Cri__StatusResponse *status = NULL;
    const char *config = "";
    status_request.verbose = true;
    int rc = cri_call(cri, CRI_VERSION, &version_request, NULL, &version, err);
    if (rc == 0) rc = cri_call(cri, CRI_STATUS, &status_request, NULL, &status, err);
    for (size_t i = 0; rc == 0 && i < status->n_info; i++)
        if (strcmp(status->info[i]->key, "config") == 0) config = status->info[i]->value;
    if (rc == 0)
        rc = cdi_check_description(version->runtime_name, version->runtime_version, config, err);
    else
        error_wrap(err, rc, "cannot determine whether the runtime supports CDI");
    cri_answer_free(version);
    cri_answer_free(status);
    return rc;
}
