/* The stand-in for kube-apiserver: a single master that takes its options, and does only its work unless the
 * tests ask for controllers. */
#pragma once

#include "setup/envtest/added_controllers.h"
#include "terminal/options.h"

/* Appends the supported options to an array of rows. Their values are global, like those of a master. */
void envtest_apiserver_put_options(struct buf *rows);
/* Checks that Logship can honor the parsed options. */
MUST_CHECK int envtest_apiserver_check(struct error *err);
/* Returns whether the parsed options name a CA key. */
bool envtest_apiserver_can_sign(void);
/* Runs the master until a signal ends the process. It returns only an error. */
MUST_CHECK int envtest_apiserver_run(const struct envtest_controllers *controllers,
                                     struct error *err);
