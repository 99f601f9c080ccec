#include "node/runtime/cgroup_driver.h"

#include "proto/codec/json.h"
#include "proto/codec/mp.h"

#include <string.h>

#define CGROUPFS "cgroupfs"
#define SYSTEMD  "systemd"

/* Returns the cgroup driver in `json`, the configuration of containerd's CRI plugin, or NULL if it names none. */
static const char *driver_in_config(const char *json)
{
    struct buf buf_auto packed = BUF_INIT;
    if (json_parse(json, strlen(json), &packed, NULL) < 0) return NULL;
    struct mp containerd = mp_get(mp_read_buf(&packed), "containerd");
    struct str name = mp_str(mp_get(containerd, "defaultRuntimeName"));
    if (!name.n) return NULL;
    struct mp runtime = mp_get_str(mp_get(containerd, "runtimes"), name);
    struct mp setting = mp_path(runtime, "options.SystemdCgroup");
    if (setting.type != MP_BOOL) return NULL;
    return mp_bool(setting, false) ? SYSTEMD : CGROUPFS;
}

/* containerd before 2.0 lacks the RuntimeConfig call, but includes its configuration in a verbose Status response. */
static int ask_status(const struct cri *cri, const char **driver, struct error *err)
{
    Cri__StatusRequest request = CRI__STATUS_REQUEST__INIT;
    Cri__StatusResponse *answer = NULL;
    request.verbose = true;
    int rc = cri_call(cri, CRI_STATUS, &request, NULL, &answer, err);
    for (size_t i = 0; rc == 0 && i < answer->n_info; i++)
        if (strcmp(answer->info[i]->key, "config") == 0)
            *driver = driver_in_config(answer->info[i]->value);
    cri_answer_free(answer);
    return rc;
}

static int ask_runtime(const struct cri *cri, const char **driver, struct error *err)
{
    Cri__Nothing request = CRI__NOTHING__INIT;
    Cri__RuntimeConfigResponse *answer = NULL;
    int rc = cri_call(cri, CRI_RUNTIME_CONFIG, &request, NULL, &answer, err);
    if (rc == 0 && answer->of_linux)
        *driver = answer->of_linux->cgroup_driver == CRI__CGROUP_DRIVER__CGROUP_SYSTEMD ? SYSTEMD
                                                                                        : CGROUPFS;
    cri_answer_free(answer);
    return rc == E_UNSUPPORTED ? ask_status(cri, driver, err) : rc;
}

int cgroup_driver_find(const struct cri *cri, const char *option, bool *systemd, struct error *err)
{
    const char *driver = NULL;
    int rc = ask_runtime(cri, &driver, err);
    if (rc < 0) return error_wrap(err, rc, "cannot determine its cgroup driver");
    if (driver && option && strcmp(driver, option) != 0)
        return error_set(err, E_INVALID,
                         "it uses the cgroup driver %s, but --cgroup-driver says %s: remove the "
                         "option, or change the runtime's configuration",
                         driver, option);
    if (!driver) driver = option;
    *systemd = driver && strcmp(driver, SYSTEMD) == 0;
    return 0;
}
