# Read by cpack. Each build gets a Debian version of its own, so that apt takes a newer package for newer:
# 0.2.0~20261221.053012.0d868acb has the time of the commit, also from a source archive; of a tree with changes,
# that of the build.
# The file's name stays the same. With PRINT, the script prints the version for scripts/release.
set(header ${CPACK_LOGSHIP_BUILD}/gen/version.h)
foreach(name VERSION COMMIT BUILD_VERSION TREE_STATE)
  file(STRINGS ${header} line REGEX "^#define LOGSHIP_${name} ")
  string(REGEX REPLACE ".*\"(.*)\"" "\\1" ${name} "${line}")
endforeach()
execute_process(COMMAND dpkg --print-architecture OUTPUT_VARIABLE architecture OUTPUT_STRIP_TRAILING_WHITESPACE)
set(CPACK_DEBIAN_FILE_NAME logship_${VERSION}_${architecture}.deb)
set(CPACK_DEBIAN_PACKAGE_VERSION ${BUILD_VERSION})
if(TREE_STATE STREQUAL dirty)
  file(TIMESTAMP ${CPACK_LOGSHIP_BUILD}/logship time "%Y%m%d.%H%M%S" UTC)
  if(DEFINED ENV{LOGSHIP_BUILD_TIME}) # All architectures of a release share one version.
    set(time $ENV{LOGSHIP_BUILD_TIME})
  endif()
  # The time of a commit may be ahead of this machine's clock, and changes to that commit must still sort after it.
  string(REGEX MATCH "~([0-9]+\\.[0-9]+)" ignored ${BUILD_VERSION})
  if(time STRLESS CMAKE_MATCH_1)
    set(time ${CMAKE_MATCH_1})
  endif()
  string(SUBSTRING ${COMMIT} 0 8 commit)
  set(CPACK_DEBIAN_PACKAGE_VERSION ${VERSION}~${time}.${commit}.changed)
endif()
if(PRINT)
  message(STATUS ${CPACK_DEBIAN_PACKAGE_VERSION})
endif()
