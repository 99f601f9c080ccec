/* Short forms of schemas for tests. */
#pragma once

#include "kube/structural/regex.h"
#include "kube/validation/rules/rules_crd_schema.h"
#include "kube/validation/structural_validate.h"
#include "proto/document_helper.h"

/* A schema of objects with these properties, or with only the property a. */
#define OBJECT(properties) "{'type':'object','properties':{" properties "}}"
#define OF_A(schema)       OBJECT("'a':{" schema "}")
