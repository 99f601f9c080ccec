/* CustomResourceDefinitions: crd.c decides on commands; controllers/crd.c accepts names and deletes
 * the objects of a deleted definition. */
#ifndef LOGSHIP_ACTORS_OBJECTS_KINDS_CRD_H
#define LOGSHIP_ACTORS_OBJECTS_KINDS_CRD_H

/* Holds a definition until its objects are gone. */
#define CRD_FINALIZER "customresourcecleanup.apiextensions.k8s.io"

#endif
