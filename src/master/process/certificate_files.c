#include "master/process/certificate_files.h"

#include "api/server/advice.h"
#include "base/trace.h"
#include "net/tls/tls.h"

void certificate_files_tick(struct certificate_files *f, struct core *core)
{
    struct error err = {0};
    int changed = 0;
    if (core_now_ms(core) < f->due_ms) return;
    f->due_ms = core_now_ms(core) + CERTIFICATE_LOOK_MS;
    for (unsigned i = 0; changed >= 0 && i < CERTIFICATE_CONFIGS; i++)
        changed = tls_config_refresh(f->configs[i], &err);
    if (changed < 0)
        health_problem_set(&core->health_problems, HEALTH_CERTIFICATE_FILES, HEALTH_NOTICE,
                           ADVICE(ADVICE_CORRECT_CERTIFICATE),
                           "its certificate files have changed and cannot be used, so it keeps the "
                           "previous certificates: %s. As it is, " PROBLEM_NO_RESTART,
                           err.text);
    else
        health_problem_clear(&core->health_problems, HEALTH_CERTIFICATE_FILES);
    if (changed > 0) trace_info("core", "reloaded the changed certificate files");
    struct tls_expiry expiry = tls_config_expiry(f->configs[0]);
    core->members.own.certificate_s = expiry.certificate_s;
    core->members.own.authority_s = expiry.authority_s;
}
