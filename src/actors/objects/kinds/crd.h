/* Definitions shared by the code that handles CustomResourceDefinitions (CRDs). crd.c in this directory decides their
 * commands. actors/controllers/crd.c accepts their names, and deletes the custom resources of a deleted CRD. */
#pragma once

/* This finalizer keeps a deleted CRD until all its custom resources are gone. */
#define CRD_FINALIZER "customresourcecleanup.apiextensions.k8s.io"
