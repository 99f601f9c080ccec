# Read by cpack. Each build gets a Debian version of its own, so that apt takes a newer package for newer:
# 0.2.0~20261221.053012.0d868acb has the time of the commit, also from a source archive; of a tree with changes,
# that of the build.
# The file's name stays the same.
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
  string(SUBSTRING ${COMMIT} 0 8 commit)
  set(CPACK_DEBIAN_PACKAGE_VERSION ${VERSION}~${time}.${commit}.changed)
endif()
